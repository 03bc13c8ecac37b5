package timeindex

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

func newTable(t *testing.T) (*diskcache.Cache, *catalog.Table) {
	cache, err := diskcache.New(t.TempDir(), 64<<20, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	return cache, &catalog.Table{Name: "t", Location: "/logs", Columns: []catalog.Column{{Name: "ts", Type: datatype.Timestamp}}}
}

func recordOf(path string, first, last int64) Record {
	return Record{File: timecolumn.File{Path: path, Extent: timecolumn.Extent{Rows: timecolumn.Seconds(first, last)}}}
}

func wantSecond(second int64) timecolumn.Wanted {
	return func(extents []timecolumn.Extent) (wanted []bool, _ error) {
		for _, e := range extents {
			wanted = append(wanted, e.Rows.Contains(timecolumn.Seconds(second, second)))
		}
		return wanted, nil
	}
}

func TestInheritFindsEntriesOfOtherBuilds(t *testing.T) {
	x := Of(newTable(t))
	released := x
	released.key.Revision = ""
	released.Add([]Record{recordOf("late", 1, 2)})
	released.key.Table = "other"
	released.Add([]Record{recordOf("of another table", 1, 2)})
	x.Add([]Record{recordOf("new", 1, 2)})
	x.Inherit()
	if found, err := x.Find(wantSecond(1)); err != nil || len(found) != 2 || found[1].Path != "late" {
		t.Errorf("got %v, %v; want the new and the late file", found, err)
	}
}

func TestFindReturnsAllFilesOfATime(t *testing.T) {
	const day = 86400
	x, r := Of(newTable(t)), rand.New(rand.NewPCG(1, 2))
	var all []Record
	for i := range 400 {
		first := r.Int64N(200*day) - 100*day
		all = append(all, recordOf(fmt.Sprint(i), first, first+r.Int64N(3*day)))
	}
	for some := range slices.Chunk(all, 70) {
		x.Add(some)
	}
	for _, record := range all[:50] {
		last := record.Rows.To.Unix() - 1
		found, err := x.Find(wantSecond(last))
		has := slices.ContainsFunc(found, func(f timecolumn.File) bool { return f.Path == record.Path && f.Extent == record.Extent })
		if err != nil || !has || len(found) > len(all)/10 {
			t.Errorf("file %s: found %t among %d files; error: %v", record.Path, has, len(found), err)
		}
	}
}

func TestSights(t *testing.T) {
	cache, table := newTable(t)
	file := connectors.Object{Path: "a", Size: 10, ModTime: time.Unix(5, 0)}
	replaced := file
	replaced.ETag = "other"
	half := Record{File: timecolumn.File{Path: "a"}, Length: 5, Version: Version("a", 10, 5e9, "")}
	check := func(want Sight) {
		t.Helper()
		if got := Of(cache, table).Sights([]connectors.Object{file, replaced}); !slices.Equal(got, []Sight{want, Unseen}) {
			t.Errorf("got %v, want %v and %v", got, want, Unseen)
		}
	}
	Of(cache, table).Add([]Record{half})
	check(Unseen)
	half.Offset = 5
	Of(cache, table).Add([]Record{half})
	check(Summarized)
	table.Columns = append(table.Columns, catalog.Column{Name: "n", Type: datatype.Int})
	check(Seen)
}
