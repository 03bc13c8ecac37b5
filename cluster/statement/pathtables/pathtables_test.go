package pathtables_test

import (
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/member"
)

func TestEnvelopesNeedOneUpgradedWorker(t *testing.T) {
	const twoParts = `{"log":"one event ","stream":"stdout","time":"2024-05-01T10:00:00.000000001Z"}
{"log":"in two parts\n","stream":"stdout","time":"2024-05-01T10:00:00.000000002Z"}
`
	earlier, upgraded := member.Worker{Name: "a", Slots: 1, Earlier: true}, member.Worker{Name: "b", Slots: 1}
	for _, c := range []struct {
		workers member.Fixed
		count   string
		warns   bool
	}{
		{member.Fixed{earlier}, "2", true},
		{member.Fixed{earlier, upgraded}, "1", false},
	} {
		dir := t.TempDir()
		enginetest.Write(t, dir, txtar.File{Name: "t/a.log", Data: []byte(twoParts)})
		engine := enginetest.Open(t, enginetest.Config(dir), instance.Cluster{
			Members: c.workers,
			Runner:  func(here dispatch.InProcess) dispatch.Runner { return here },
		})
		conn := enginetest.ConnectTo(t, engine)
		enginetest.SortedRows(t, conn, "create temporary table t like file '"+dir+"/t'")
		if rows := enginetest.SortedRows(t, conn, "select count(*) from t"); strings.TrimSpace(rows) != c.count {
			t.Errorf("%v: the temporary table has %q rows", c.workers, rows)
		}
		rows, sum, err := enginetest.Rows(conn, "select count(*) from '"+dir+"/t'")
		if err != nil {
			t.Fatal(err)
		}
		warns := strings.Contains(strings.Join(sum.Stats.Warnings, "\n"), "no worker has been upgraded")
		if strings.TrimSpace(rows) != c.count || warns != c.warns {
			t.Errorf("%v: got %q and the warnings %q", c.workers, rows, sum.Stats.Warnings)
		}
	}
}
