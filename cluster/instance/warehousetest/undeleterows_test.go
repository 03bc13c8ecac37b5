package warehousetest

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// undoOf runs a statement, and returns the UNDELETE of its note.
func (p process) undoOf(sql string) string {
	p.t.Helper()
	_, summary, err := enginetest.Rows(p.conn, sql)
	if err != nil {
		p.t.Fatalf("%s: %v", sql, err)
	}
	return undeleteInNote.FindString(strings.Join(summary.Stats.WarningList().Texts(), "\n"))
}

// TestUndoOfRowsAfterChanges has the files 1 and 2, 3, 4, and 5. Deleting 1 writes a copy, and deleting 3 does not.
func TestUndoOfRowsAfterChanges(t *testing.T) {
	const merge, reload = "alter table t concatenate", "insert overwrite table t partition (p = 1) values (1), (3)"
	for _, c := range []struct {
		deleted, then string
		refusal, want string
	}{
		{"1", "insert into t values (6, 1)", "", "1 2 3 4 5 6"},
		{"1", "delete from t where a = 4", "", "1 2 3 5"},
		{"1", "delete from t where a = 2", "have been rewritten, merged or removed", "3 4 5"},
		{"1", merge, "have been rewritten, merged or removed", "2 3 4 5"},
		{"1", reload, "have been rewritten, merged or removed", "1 3"},
		{"3", merge, "", "1 2 3 4 5"},
		{"3", reload, "there are new files", "1 3"},
	} {
		t.Run(c.deleted+" and "+c.then, func(t *testing.T) {
			onEachStore(t, func(t *testing.T, shared string) {
				p, _ := pairAt(t, shared+"/t", true)
				for name, text := range map[string]string{"a": "1\n2\n", "b": "3\n", "c": "4\n", "d": "5\n"} {
					p.deliver(shared+"/t/p=1/"+name, text)
				}
				undo := p.undoOf("delete from t where a = " + c.deleted)
				p.do(c.then)
				if c.refusal == "" {
					p.do(undo)
				} else {
					p.fails(undo, c.refusal)
				}
				if got := p.numbers(); got != c.want {
					t.Errorf("the table has %q, want %q", got, c.want)
				}
			})
		})
	}
}
