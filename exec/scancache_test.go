package exec

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// dirtyFormat is a table whose records have faults of every kind that scans count.
type dirtyFormat struct {
	format  string
	props   map[string]string
	nested  bool                         // it has the columns l and m too
	record  func(values []string) string // of the columns s, n, t, and d
	strange []string                     // whole records
}

func dirtyFormats() []dirtyFormat {
	joined := func(v []string) string { return strings.Join(v, ",") }
	nested := func(v []string) string { return fmt.Sprintf("%s,%s;%s,k:%s;j:7", joined(v), v[1], v[3], v[1]) }
	lists := map[string]string{"field.delim": ",", "collection.delim": ";", "mapkey.delim": ":"}
	lines := []string{"", "x", "x,1", "a,1,2,3,4,5,6,7", strings.Repeat("y", 300)}
	return []dirtyFormat{
		{"", lists, true, nested, lines},
		{"", map[string]string{"field.delim": ",", "escape.delim": `\`, "skip.header.line.count": "1"}, false, joined, append(lines, `end\`)},
		{"", map[string]string{"field.delim": ",", "serialization.encoding": "shift_jis"}, false, joined, lines},
		{"csv", map[string]string{"typed": "true"}, false, joined, append(lines, `"open,1`, `"a,b","2"`)},
		{"csv", map[string]string{"typed": "spark"}, false, joined, lines},
		{"regex", map[string]string{"input.regex": "([^,]*),([^,]*),([^,]*),([^,]*)"}, false, joined, lines},
		{"json", map[string]string{}, true, func(v []string) string {
			return fmt.Sprintf(`{"s":"%s","n":"%s","t":"%s","d":"%s","l":["%[2]s",1],"m":{"k":"%[2]s"}}`, v[0], v[1], v[2], v[3])
		}, append(lines, `{"s":"a","n":`, `{"n":1} x`, `{"s":"\ud800","n":2}`, `{"n":"x","n":3,"l":5,"m":[]}`, `{"n":1.5,"d":tru}`, `{"n":"bad","d":1x}`)},
	}
}

// text returns a file of n records, of which about one in rare has each kind of fault.
func (f dirtyFormat) text(r *rand.Rand, n, rare int) string {
	var b strings.Builder
	pick := func(good string, bad ...string) string {
		if r.IntN(rare) > 0 {
			return good
		}
		return bad[r.IntN(len(bad))]
	}
	for range n {
		b.WriteString(pick(f.record([]string{
			pick("v"+strconv.Itoa(r.IntN(5)), "", "\xff", "é"),
			pick(strconv.Itoa(r.IntN(6)), "", "1.5", "99999999999", "x"+strconv.Itoa(r.IntN(20))),
			pick(fmt.Sprintf("2024-03-0%d 10:00:00", 1+r.IntN(5)), "2024-03-02T10:00:00+02:00", "never"),
			pick(strconv.Itoa(r.IntN(9)), "NaN", "-", "bad"),
		}), f.strange...) + "\n")
	}
	return b.String()
}

// scan returns a scan of some columns with some filters.
func (f dirtyFormat) scan(r *rand.Rand) *winnowpb.Node {
	columns := []string{"s string", "n int", "t timestamp", "d double"}
	if f.nested {
		columns = append(columns, "l array<int>", "m map<string,int>")
	}
	f.props["max_line_bytes"] = "200"
	n := scanOf(f.format, f.props, columns...)
	s, all := n.GetScan(), n.Schema
	s.Columns, n.Schema = nil, nil
	for _, i := range r.Perm(len(all))[:r.IntN(len(all)+1)] {
		c, field, at := &winnowpb.ScanColumn{Index: uint32(i)}, all[i], len(s.Columns)
		if field.Name == "m" && r.IntN(2) == 0 {
			c.Path, field = []string{"k"}, &winnowpb.Field{Name: "mk", Type: "int"}
		}
		s.Columns, n.Schema = append(s.Columns, c), append(n.Schema, field)
		column := col(at, field.Type)
		filters := []expr.Expr{call("isnotnull", column), call("isnull", column)}
		switch field.Type {
		case "string":
			filters = append(filters, call("<>", column, expr.String("v1")), call("like", column, expr.String("%2%")))
		case "int":
			filters = append(filters, call(">", column, expr.Int(1)), call("=", call("+", column, expr.Int(1)), expr.Int(3)))
		}
		if k := r.IntN(2 * len(filters)); k < len(filters) {
			s.Filters = append(s.Filters, pb(filters[k]))
		}
	}
	if r.IntN(8) == 0 {
		with(n, winnowpb.ScanColumn_LINE, "line", "string")
	}
	return with(n, winnowpb.ScanColumn_FILE_NAME, "file", "string")
}

// reported returns what users see of the statistics of a scan.
func reported(st *winnowpb.Stats) string {
	var bad []string
	for _, b := range st.Bad {
		bad = append(bad, fmt.Sprint(b.File, b.Column, b.Count))
	}
	slices.Sort(bad)
	return fmt.Sprintln(st.Files+st.FilesCached, st.RowsRead, st.BytesDecoded, st.BadRows, st.BadValues, st.ExtraFields, st.LongLines, st.BadUtf8, st.BadTexts,
		bad, strings.Join(st.WarningList().Texts(), "\n"))
}

// flipBit damages one of the files below dir.
func flipBit(t *testing.T, r *rand.Rand, dir string) {
	t.Helper()
	var paths []string
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			paths = append(paths, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(paths) == 0 {
		return
	}
	path := paths[r.IntN(len(paths))]
	b, err := os.ReadFile(path)
	if err == nil && len(b) > 0 {
		b[r.IntN(len(b))] ^= 4
		err = os.WriteFile(path, b, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestScanOfCachedColumns checks that the rows, counts and warnings of a scan are the same without a cache, while it fills one, and when it reads
// columns that scans of other columns and rows have stored.
func TestScanOfCachedColumns(t *testing.T) {
	formats := dirtyFormats()
	for seed := range scaletest.AtLeast(t, len(formats)) {
		f, r := formats[seed%len(formats)], rand.New(rand.NewPCG(uint64(seed), 0))
		t.Run(fmt.Sprint(seed, f.format), func(t *testing.T) {
			w, dir := newScanWorld(t), t.TempDir()
			var err error
			if w.env.Cache, err = diskcache.New(dir, 1<<30, time.Now); err != nil {
				t.Fatal(err)
			}
			var packed bytes.Buffer
			z := gzip.NewWriter(&packed)
			if _, err := z.Write([]byte(f.text(r, 200, 12))); err != nil || z.Close() != nil {
				t.Fatal(err)
			}
			long := w.file("long", f.text(r, 300+seed*20%9000, 200))
			files := []*winnowpb.FileRange{
				w.file("a.gz", packed.String()), w.file("clean", f.text(r, 50, 1<<30)), w.file("dirty", f.text(r, 30, 3)),
				part(long, 0, long.Size/2), part(long, long.Size/2, long.Size),
			}
			for i, file := range files {
				file.Pack = uint64(1 + i/3)
			}
			cached := int64(0)
			for range 30 {
				cached += compareWithCache(t, w, r, f.scan(r), files)
				if r.IntN(3) == 0 {
					flipBit(t, r, dir)
				}
			}
			if cached == 0 {
				t.Error("no file came from the cache")
			}
		})
	}
}

// compareWithCache runs a scan without and with the cache, and returns the number of files that came from it.
func compareWithCache(t *testing.T, w *scanWorld, r *rand.Rand, n *winnowpb.Node, files []*winnowpb.FileRange) int64 {
	t.Helper()
	caching := &winnowpb.Caching{Again: r.IntN(4) > 0}
	if i := slices.IndexFunc(n.Schema, func(f *winnowpb.Field) bool { return f.Type == "int" || f.Name == "line" }); i >= 0 && r.IntN(2) == 0 {
		caching.Summaries = []*winnowpb.WantedSummary{{Column: uint32(i), Need: uint32(bounds.Range)}}
	}
	for _, f := range files {
		f.Summarize = caching.Summaries != nil
	}
	var rows [2][]string
	var stats [2]*winnowpb.Stats
	w.env.Shared = op.NewShared()
	for i, c := range []*winnowpb.Caching{nil, caching} {
		var err error
		w.env.Counters, w.env.BatchRows = op.NewCounters(), []int{7, 100, 16384}[r.IntN(3)]
		w.task.Splits = []*winnowpb.Split{{Files: files, Caching: c}}
		if rows[i], err = w.rows(n); err != nil {
			t.Fatal(err)
		}
		stats[i] = w.env.Counters.Snapshot()
	}
	if !slices.Equal(rows[0], rows[1]) {
		t.Fatalf("%v\n%d rows with the cache differ from the %d without", n, len(rows[1]), len(rows[0]))
	}
	if got, want := reported(stats[1]), reported(stats[0]); got != want {
		t.Fatalf("%v\nwith the cache:\n%s\nwithout:\n%s", n, got, want)
	}
	return stats[1].FilesCached
}
