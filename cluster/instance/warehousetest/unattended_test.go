package warehousetest

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// warnsOf checks the codes of the warnings of a statement.
func (p process) warnsOf(sql string, want ...warning.Code) {
	p.t.Helper()
	_, summary, err := enginetest.Rows(p.conn, sql)
	if got := faultsOf(summary); err != nil || !slices.Equal(got.Codes(), want) {
		p.t.Errorf("%s: got %v, %v; want %v", sql, got, err, want)
	}
}

// TestEmptiedTableExists reads external tables whose last file vacuum has deleted.
func TestEmptiedTableExists(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		p := processIn(t, t.TempDir())
		for i, empty := range []string{
			"delete from t; delete from t", "insert overwrite table t select * from t where a < 0",
			"insert overwrite directory 'FOLDER' select * from t where a < 0",
		} {
			script := "create or replace external table t (a int) location 'FOLDER'; insert into t values (1);" + empty
			p.do(strings.ReplaceAll(script, "FOLDER", fmt.Sprint(shared, "/", i)))
			p.vacuum()
			p.has("t", "")
		}
		p.do("create external table c location '" + shared + "/c' as select * from t")
		p.has("c", "")
	})
}

// TestContinuedLog appends to a replaced file that waits in its folder for a reader to end.
func TestContinuedLog(t *testing.T) {
	for _, kind := range []string{"", "external"} {
		p := processIn(t, t.TempDir())
		folder := p.Warehouse + "/t"
		if kind == "external" {
			folder = t.TempDir()
		}
		p.do("set winnow.force.overwrite=true; create " + kind + " table t (a int) location '" + folder + "'")
		enginetest.Write(t, folder, txtar.File{Name: "app.log", Data: []byte("1\n2\n")})
		release := p.hold()
		p.do("insert overwrite table t select * from t")
		enginetest.Write(t, folder, txtar.File{Name: "app.log", Data: []byte("1\n2\n3\n")})
		p.has("t", "1 2")
		p.warnsOf("select * from t", "CONTINUED_FILE")
		release()
		p.vacuum()
		p.has("t", "1 2 3")
		p.warnsOf("select * from t")
	}
}

// TestFolderAheadOfUTC has a folder that is named after the date in Tokyo.
func TestFolderAheadOfUTC(t *testing.T) {
	dir := t.TempDir()
	p := processIn(t, dir)
	p.Machine.Now = func() time.Time { return time.Date(2031, 5, 1, 20, 0, 0, 0, time.UTC) }
	enginetest.Write(t, dir, txtar.File{Name: "t/d=2031-05-01/a", Data: []byte("1\n")})
	p.do("create external table t (a int) partitioned by (d string) location '" + dir + `/t' tblproperties (
		'projection.enabled'='true', 'projection.d.type'='date', 'projection.d.format'='yyyy-MM-dd',
		'projection.d.range'='2031-04-01,NOW')`)
	p.warnsOf("select * from t")
	enginetest.Write(t, dir, txtar.File{Name: "t/d=2031-05-02/a", Data: []byte("2\n")})
	p.warnsOf("select * from t", "UNPROJECTED_FOLDER")
	p.warnsOf("select * from t where d <= '2031-05-01'")
	p.do("alter table t set tblproperties ('projection.d.range'='2031-04-01,NOW+1DAY')")
	p.warnsOf("select * from t")
	p.has("t", "1 2")
}

// caseBlind is a disk that finds folders in any letter case, as that of macOS does.
type caseBlind struct {
	*local.Store
	creating *sync.Mutex // a real disk finds or makes a folder in one step
}

func (caseBlind) spelled(folder string) string {
	entries, _ := os.ReadDir(filepath.Dir(folder))
	for _, e := range entries {
		if strings.EqualFold(e.Name(), filepath.Base(folder)) {
			return filepath.Join(filepath.Dir(folder), e.Name())
		}
	}
	return folder
}

func (c caseBlind) HasFolder(folder string) bool { return c.Store.HasFolder(c.spelled(folder)) }

func (c caseBlind) Create(ctx context.Context, file string) (io.WriteCloser, error) {
	c.creating.Lock()
	defer c.creating.Unlock()
	return c.Store.Create(ctx, filepath.Join(c.spelled(filepath.Dir(file)), filepath.Base(file)))
}

func TestPartitionsThatDifferInCase(t *testing.T) {
	p := processIn(t, t.TempDir())
	p.Set.Stores[""] = caseBlind{p.Set.Stores[""].(*local.Store), &sync.Mutex{}}
	p.do("create table t (a int) partitioned by (c string); insert into t values (1, 'US'); insert into t values (2, 'US')")
	for _, sql := range []string{
		"insert into t values (3, 'us')", "insert overwrite table t partition (c = 'us') values (3)",
		"alter table t add partition (c = 'Us')", "insert into t values (3, 'de'), (4, 'DE')",
		"alter table t add partition (c = 'FR') partition (c = 'fr')",
	} {
		p.fails(sql, "ignores letter case")
	}
	p.has("t", "1 2")
}

// TestInterruptedWrite times out before and after a commit. Only the second error says that rows may be stored.
func TestInterruptedWrite(t *testing.T) {
	for point, rows := range map[string]string{"catalog.change": "", "catalog.changed": "1"} {
		p := processIn(t, t.TempDir())
		p.do("create table t (a int)")
		var done atomic.Bool
		p.Machine.Fault = func(at string) error {
			if at == point && !done.Swap(true) {
				return diag.Errorf(diag.Timeout, "too slow").WithHint("run the statement again")
			}
			return nil
		}
		_, _, err := enginetest.Rows(p.conn, "insert into t values (1)")
		if diag.KindOf(err) != diag.Timeout || strings.Contains(err.Error(), "may have taken effect") != (rows != "") {
			t.Errorf("%s: got %v", point, err)
		}
		if advisesRepeating := strings.Contains(err.Error(), "again"); advisesRepeating != (rows == "") {
			t.Errorf("%s: wrong advice in %v", point, err)
		}
		p.has("t", rows)
	}
}

// TestUnregisteredAmongMany has more folders in a bucket than a query lists.
func TestUnregisteredAmongMany(t *testing.T) {
	enginetest.StartBucket(t)
	p := processIn(t, t.TempDir())
	p.do(`create external table t (a int) partitioned by (d int, h int) location 's3://b/t';
		insert into t select 1, n, 0 from (select explode(sequence(2, 40)) n) x; msck repair table t`)
	for _, day := range []int{1, 40} {
		p.warnsOf("select * from t")
		p.do(fmt.Sprintf("insert overwrite directory 's3://b/t/d=%d/h=1' select 1", day))
		p.warnsOf("select * from t", warning.UnregisteredFolder)
		p.do("msck repair table t")
	}
	p.do("insert overwrite directory 's3://b/t/d=5/h=1' select 1")
	p.warnsOf("select * from t") // beyond the limit
	p.warnsOf("select * from t where d < 10", warning.UnregisteredFolder)
}
