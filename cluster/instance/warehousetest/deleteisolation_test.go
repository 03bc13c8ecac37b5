package warehousetest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	finishedFiles = "set winnow.force.overwrite=true; set winnow.merge.min.age=0"
	deleteEven    = "delete from t where a % 2 = 0"
	// threeFiles are two files that deleteEven copies, and one that it removes with its partition.
	threeFiles = "insert into t values (1, 1), (2, 1); insert into t values (3, 1), (4, 1), (6, 2)"
	beforeEven = "1 2 3 4 6"
)

// TestPairsWithDeleteOfRows lets a quick statement run while a slow one of the same warehouse is about to commit,
// or one of another warehouse writes its files. A slow statement that fails must leave the rows of the quick one.
func TestPairsWithDeleteOfRows(t *testing.T) {
	const (
		merge     = "alter table t concatenate"
		insert    = "insert into t values (7, 1), (8, 1), (10, 2)"
		overwrite = "insert overwrite table t partition (p = 1) values (7), (8)"
		rewrite   = "insert overwrite table t select * from t"
	)
	for _, c := range []struct {
		slow, quick string
		onlyQuick   string
		both        []string // in either order
	}{
		{deleteEven, merge, beforeEven, []string{"1 3"}},
		{merge, deleteEven, "1 3", []string{"1 3"}},
		{deleteEven, insert, "1 2 3 4 6 7 8 10", []string{"1 3 7", "1 3 7 8 10"}},
		{insert, deleteEven, "1 3", []string{"1 3 7 8 10"}},
		{deleteEven, overwrite, "6 7 8", []string{"7", "7 8"}},
		{overwrite, deleteEven, "1 3", []string{"7 8"}},
		{deleteEven, rewrite, beforeEven, []string{"1 3"}},
		{rewrite, deleteEven, "1 3", []string{"1 3"}},
		{deleteEven, deleteEven, "1 3", []string{"1 3"}},
		{deleteEven, "delete from t where a = 1", "2 3 4 6", []string{"3"}},
		{"delete from t where a = 1", "delete from t where a = 2", "1 3 4 6", []string{"3 4 6"}},
		{"delete from t where a < 3", "delete from t where a = 1", "2 3 4 6", []string{"3 4 6"}},
		{"delete from t where a = 1", "delete from t where a < 3", "3 4 6", []string{"3 4 6"}},
		{deleteEven, "delete from t where p = 1", "6", []string{""}},
		{"delete from t where p = 1", deleteEven, "1 3", []string{""}},
	} {
		for _, at := range []struct {
			point         string
			sameWarehouse bool
		}{{"catalog.change", true}, {"write.close", false}} {
			copiesNothing := c.slow == "delete from t where p = 1" || c.slow == "delete from t where a < 3"
			if copiesNothing && at.point == "write.close" {
				continue
			}
			t.Run(fmt.Sprint(c.slow, " and ", c.quick, " ", at), func(t *testing.T) {
				onEachStore(t, func(t *testing.T, shared string) {
					slow, quick := pairAt(t, shared+"/t", at.sameWarehouse)
					slow.do(threeFiles)
					var met atomic.Bool
					slow.onceAt(at.point, func() {
						met.Store(true)
						quick.do(c.quick)
					})
					_, _, err := enginetest.Rows(slow.conn, c.slow)
					got := quick.numbers()
					isRight := err == nil && slices.Contains(c.both, got) || diag.KindOf(err) == diag.Conflict && got == c.onlyQuick
					if !isRight || !met.Load() {
						t.Errorf("the table has %q after %v; the statements met: %t", got, err, met.Load())
					}
					slow.has("t", got)
					slow.vacuum()
					if lines, want := quick.lines(shared+"/t"), asText(got); lines != want {
						t.Errorf("the folder has %q, want %q", lines, want)
					}
				})
			})
		}
	}
}

// pairAt returns two processes that have the table t in folder, and may replace any of its files.
func pairAt(t *testing.T, folder string, sameWarehouse bool) (first, second process) {
	create := "create external table if not exists t (a int) partitioned by (p int) location '" + folder + "';"
	dir := t.TempDir()
	if first = processIn(t, dir); !sameWarehouse {
		dir = t.TempDir()
	}
	second = processIn(t, dir)
	for _, p := range []process{first, second} {
		p.Coord.Trash().Leases.Beat = 20 * time.Millisecond
		p.do(create + finishedFiles)
	}
	return first, second
}

// numbers returns the column a of the table t, as has expects it.
func (p process) numbers() string {
	p.t.Helper()
	rows, _, err := enginetest.Rows(p.conn, "select a from t order by a")
	p.check(err)
	return strings.Join(strings.Fields(rows), " ")
}

// asText sorts numbers as lines does.
func asText(numbers string) string {
	return strings.Join(slices.Sorted(strings.FieldsSeq(numbers)), " ")
}

// producerChange is what another program does to a table with the files p=1/a (1, 2), p=1/b (3, 4) and p=2/a (6).
type producerChange struct {
	file, text string   // without text, the file is removed
	unchanged  string   // the rows if deleteEven fails
	deleted    []string // the possible rows after deleteEven
}

// TestDeleteOfRowsBesideProducer lets another program change the folder before the search, after it, and after the
// copies. The positions that the search has found must not be applied to another version of a file.
func TestDeleteOfRowsBesideProducer(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		var cases sync.WaitGroup // they mostly wait before their statements start again
		defer cases.Wait()
		for name, c := range map[string]producerChange{
			"new":          {"p=1/new", "7\n8\n", "1 2 3 4 6 7 8", []string{"1 3 7", "1 3 7 8"}},
			"in-emptied":   {"p=2/new", "7\n8\n", "1 2 3 4 6 7 8", []string{"1 3 7", "1 3 7 8"}},
			"same-size":    {"p=1/a", "8\n7\n", "3 4 6 7 8", []string{"3 7"}},
			"longer":       {"p=1/a", "1\n2\n7\n8\n", "1 2 3 4 6 7 8", []string{"1 3 7"}},
			"shorter":      {"p=1/a", "7\n", "3 4 6 7", []string{"3 7"}},
			"only-matches": {"p=2/a", "7\n", "1 2 3 4 7", []string{"1 3 7"}},
			"removed":      {"p=1/a", "", "3 4 6", []string{"3"}},
		} {
			cases.Go(func() {
				t.Run(name, func(t *testing.T) {
					p, producer := processIn(t, t.TempDir()), processIn(t, t.TempDir())
					p.deleteBeside(producer, c, shared+"/"+name+"-before", "scan.open", 1)
					p.deleteBeside(producer, c, shared+"/"+name+"-searched", "scan.open", 4)
					p.deleteBeside(producer, c, shared+"/"+name+"-copied", "write.close", 2)
				})
			})
		}
	})
}

// deleteBeside runs deleteEven on new files in folder, and lets producer make a change at the nth call of a point.
func (p process) deleteBeside(producer process, c producerChange, folder, point string, n int64) {
	for file, text := range map[string]string{"p=1/a": "1\n2\n", "p=1/b": "3\n4\n", "p=2/a": "6\n"} {
		producer.deliver(folder+"/"+file, text)
	}
	p.do("create or replace external table t (a int) partitioned by (p int) location '" + folder + "';" + finishedFiles)
	var calls atomic.Int64
	p.Machine.Fault = func(reached string) error {
		if reached == point && calls.Add(1) == n {
			producer.change(folder+"/"+c.file, c.text)
		}
		return nil
	}
	_, _, err := enginetest.Rows(p.conn, deleteEven)
	if calls.Swap(n) < n {
		p.t.Errorf("%s: nothing was changed", folder)
	}
	got, lines := p.numbers(), producer.lines(folder)
	isRight := err == nil && slices.Contains(c.deleted, got) || err != nil && got == c.unchanged
	if err != nil {
		p.t.Logf("%s: %v", folder, err)
	}
	if !isRight || lines != got {
		p.t.Errorf("%s: the table has %q and the folder %q after %v", folder, got, lines, err)
	}
}

// change writes a finished file as another program would, or removes it if text is empty.
func (p process) change(file, text string) {
	if text == "" {
		p.check(p.Set.RemoveFiles(p.t.Context(), file))
		return
	}
	if p.deliver(file, text); !strings.HasPrefix(file, "s3:") {
		p.check(backdate(file))
	}
}

// TestDeleteOfRowsStopsAtEachRequest freezes a DELETE before one of its changes to the bucket, until another warehouse
// has taken it for dead and has deleted another row of the same file.
func TestDeleteOfRowsStopsAtEachRequest(t *testing.T) {
	const onlyNext, both = "2 3 4 6", "3"
	bucket := enginetest.StartBucket(t)
	for at, reached := int32(1), true; reached; at++ {
		folder := fmt.Sprint("s3://b/t", at)
		first, next := pairAt(t, folder, false)
		next.outlasts(first)
		first.do(threeFiles)
		var requests atomic.Int32
		var running sync.Mutex
		bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
			if r.Method != http.MethodGet && r.Method != http.MethodHead && requests.Add(1) == at {
				running.Lock()
				defer running.Unlock()
				next.do("delete from t where a = 1")
				if got := next.numbers(); got != onlyNext && got != both {
					t.Errorf("killed at request %d: the table has %q", at, got)
				}
			}
			return false
		})
		_, _, err := enginetest.Rows(first.conn, deleteEven)
		running.Lock()
		reached = requests.Swap(at) >= at
		running.Unlock()
		got := next.numbers()
		isRight := err == nil && got == both || diag.KindOf(err) == diag.Conflict && got == onlyNext
		if reached && !isRight {
			t.Errorf("frozen at request %d: the table has %q after %v", at, got, err)
		}
		first.has("t", got)
	}
}
