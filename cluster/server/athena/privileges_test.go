package athena

import (
	"os"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/planner/privileges"
)

func TestResultsBelongToTheirUser(t *testing.T) {
	shared, policy := t.TempDir(), &privileges.Policy{Admins: []string{"root"}}
	ann := serve(t, func(cfg *coord.Config) {
		cfg.Rights, cfg.Paths = func() *privileges.Policy { return policy }, []string{shared}
	})
	root, bob := ann.another(), ann.another()
	root.User, bob.User = "root", "bob"
	to := func(folder string) object { return object{"ResultConfiguration": object{"OutputLocation": folder}} }
	says := func(a *api, sql, want string) {
		t.Helper()
		id := a.begin(strings.ReplaceAll(sql, "DIR", shared))
		status := a.end(id).QueryExecution.Status
		got := status.StateChangeReason
		if status.State == succeeded {
			rows, _ := a.pages(object{"QueryExecutionId": id})
			got = strings.Join(rows, ";")
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s: got %q, want %q", a.User, sql, got, want)
		}
	}
	id := ann.succeed("select 'secret'", to(shared))
	ann.succeed("select 'secret'", to(shared+"/sub/_hidden"))
	for _, name := range []string{"11111111-2222-4333-8444-555555555555.csv", ".winnow-0123456789abcdef"} {
		if err := os.WriteFile(shared+"/"+name, []byte("plain\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for user, files := range map[*api]string{root: "4", ann: "3", bob: "1"} {
		says(user, "select count(*) n from read_text('DIR')", "n;"+files)
	}
	says(bob, "select * from 'DIR/"+id+".csv'", "another user's statement")
	says(bob, "select in_file('a', 'DIR/"+id+".csv')", "another user's statement")
	root.succeed("grant create on database default to user bob")
	bob.succeed("create table loaded (s string)")
	says(bob, "load data inpath 'DIR/sub/*/*.csv' into table loaded", "no files found")
	bob.succeed("create external table mine (s string) location '" + shared + "'")
	says(bob, "select count(*) n from mine", "n;1")
	root.succeed("create external table published (s string) location '" + shared + "'")
	root.succeed("grant select on published to user bob")
	says(bob, "select count(*) n from published", "n;3")

	private := ann.Output + "/ann"
	ann.succeed("select 1", to(private))
	says(bob, "unload (select 1 a) to '"+private+"' with (format = 'json')", "--allow-path")
	says(bob, "create table early with (external_location = '"+private+"/later') as select 1 a", "--allow-path")
	ann.try("select 1", to(ann.Output+"/../other")).refuses(t, "AccessDeniedException", "--allow-path")
}
