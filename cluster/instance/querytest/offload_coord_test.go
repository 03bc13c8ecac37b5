package querytest

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/coord/coordtest"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/remote/remotetest"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestRights: an engine gets no query on a table of which its user may see a part or nothing.
func TestRights(t *testing.T) {
	dir := t.TempDir()
	rules, err := privileges.ParseRules([]byte(`{"tables": [
		{"user": "root", "privileges": ["OWNERSHIP"]},
		{"user": "ann", "table": "sales", "filter": "amount < 25", "columns": [{"name": "customer", "mask": "'someone'"}]}
	]}`))
	if err != nil {
		t.Fatal(err)
	}
	policy := &privileges.Policy{Admins: []string{"root"}, Rules: rules}
	there := &remotetest.Engine{Answers: map[string]remotetest.Answer{
		"SHOW CREATE TABLE": {Types: []string{"varchar"}, End: io.EOF, Rows: [][]string{{
			"CREATE TABLE hive.default.sales (customer varchar, amount integer) WITH (format = 'TEXTFILE', external_location = 'file:" + dir + "')",
		}}},
		"SELECT": {Types: []string{"varchar", "integer"}, Rows: [][]string{{"acme", "10"}}, End: io.EOF},
	}}
	c, _ := coordtest.New(t, func(cfg *coord.Config) {
		cfg.Rights = func() *privileges.Policy { return policy }
		cfg.Engines = offload.New(time.Now, offload.Trino(there))
		cfg.Set.Handlers = map[string]connectors.Handler{offload.Handler: cfg.Engines}
	})
	run := func(user, sql string) (string, error) {
		conn := c.Connect(user)
		defer conn.Close(t.Context())
		conn.Session.Option("winnow.engine", "trino")
		res, err := conn.Query(t.Context(), sql)
		if err != nil {
			return "", err
		}
		defer res.Close()
		text := ""
		for {
			rec, err := res.Next(t.Context())
			if err == io.EOF {
				return text + res.Summary().EngineID, nil
			}
			if err != nil {
				return text, err
			}
			for i := range int(rec.NumRows()) {
				for _, col := range rec.Columns() {
					text += col.ValueStr(i) + " "
				}
			}
			rec.Release()
		}
	}
	for _, sql := range []string{"create external table sales (customer string, amount int) location '" + dir + "'", "grant select on table sales to user ann"} {
		if _, err := run("root", sql); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		user, sql, want string
		sent            string // part of the SQL that the engine gets; "": nothing is sent
	}{
		{"root", "select * from sales", "acme 10 q1", `FROM "default"."sales"`},
		{"ann", "select * from sales", "UNSUPPORTED", ""},
		{"ann", "explain select * from sales", "DENIED", ""},
		{"bob", "select * from sales", "UNKNOWN", ""},
	} {
		there.Statements = nil
		got, err := run(step.user, step.sql)
		if err != nil {
			got = string(diag.KindOf(err))
		}
		sent := strings.Join(there.Statements, "\n")
		if got != step.want || !strings.Contains(sent, step.sent) || step.sent == "" && sent != "" {
			t.Errorf("%s> %s: got %s, %v, and the engine %q", step.user, step.sql, got, err, sent)
		}
	}
	if _, err := run("root", "create table t (a int) stored by 'question'"); !strings.Contains(fmt.Sprint(err), "unsupported storage handler") {
		t.Errorf("a table of the handler of remote queries gives %v", err)
	}
}

// TestOverwriteAsksAgain: nobody knows whether an engine has read a file that arrived during its query.
func TestOverwriteAsksAgain(t *testing.T) {
	dir := t.TempDir()
	there := &remotetest.Engine{Answers: map[string]remotetest.Answer{
		"SHOW CREATE TABLE": {Types: []string{"varchar"}, End: io.EOF, Rows: [][]string{{
			"CREATE TABLE hive.default.t (a integer) WITH (format = 'TEXTFILE', external_location = 'file:" + dir + "')",
		}}},
		"SELECT": {Types: []string{"integer"}, Rows: [][]string{{"1"}}, End: io.EOF},
	}}
	deliver := sync.OnceValue(func() error { return os.WriteFile(dir+"/new", []byte("1\n"), 0o644) })
	c, _ := coordtest.New(t, func(cfg *coord.Config) {
		cfg.Engines = offload.New(time.Now, offload.Trino(there))
		cfg.Set.Handlers = map[string]connectors.Handler{offload.Handler: cfg.Engines}
		cfg.Machine.Fault = func(point string) error {
			if point == "write.close" {
				return deliver()
			}
			return nil
		}
	})
	conn := c.Connect("root")
	defer conn.Close(t.Context())
	for _, sql := range []string{
		"create external table t (a int) location '" + dir + "'", "set winnow.engine=trino",
		"set winnow.force.overwrite=true", "insert overwrite table t select * from t",
	} {
		res, err := conn.Query(t.Context(), sql)
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		res.Close()
	}
	queries := strings.Count(strings.Join(there.Statements, "\n"), "\nSELECT")
	if _, err := os.Stat(dir + "/new"); queries != 2 || !os.IsNotExist(err) {
		t.Errorf("after %d queries, the delivered file gives %v", queries, err)
	}
}
