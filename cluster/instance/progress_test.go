package instance_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestRepairShowsProgress watches MSCK from another connection before each folder that it lists, and cancels it.
func TestRepairShowsProgress(t *testing.T) {
	dir := t.TempDir()
	for _, folder := range []string{"a=1/b=1/c=1", "a=1/b=1/c=2"} {
		if err := os.MkdirAll(dir+"/logs/"+folder, 0o777); err != nil {
			t.Fatal(err)
		}
	}
	e := enginetest.Open(t, enginetest.Config(t.TempDir()), instance.Cluster{})
	conn, other := enginetest.ConnectTo(t, e), enginetest.ConnectTo(t, e)
	enginetest.SortedRows(t, conn, "create external table logs (x int) partitioned by (a int, b int, c int) location '"+dir+"/logs'")
	const repair = "msck repair table logs"
	var seen []string
	e.Machine.Fault = func(point string) error {
		if point != "local.list" {
			return nil
		}
		id, p := conn.Current()
		listed, _, err := enginetest.Rows(other, "select listed from sys.queries where id = '"+id+"'")
		if seen = append(seen, fmt.Sprint(p.Listed, " ", strings.TrimSpace(listed))); err == nil && p.Listed == 2 {
			_, _, err = enginetest.Rows(other, "cancel query '"+id+"'")
		}
		return err
	}
	if _, _, err := enginetest.Rows(conn, repair); diag.KindOf(err) != diag.Cancelled {
		t.Errorf("it ends with %v", err)
	}
	if want := []string{"0 0", "1 1", "2 2"}; !slices.Equal(seen, want) {
		t.Errorf("progress %q, want %q", seen, want)
	}
	e.Machine.Fault = func(string) error { return nil }
	enginetest.SortedRows(t, conn, repair)
	if got := enginetest.SortedRows(t, other, "select listed from sys.queries where state = 'finished' and query = '"+repair+"'"); strings.TrimSpace(got) != "4" {
		t.Errorf("the history has %q", got)
	}
}
