package querytest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/warning"
)

// These tests use a shared index. Unless they say otherwise there is no disk cache, as on a machine that is new.

const analyzeRequests = "analyze table requests compute statistics for columns `$raw`"

func withIndex(folder string) func(*coord.Config) {
	return func(cfg *coord.Config) { cfg.Index = folder }
}

// elsewhere returns a rig for the same files with another warehouse and cache.
func (r *rig) elsewhere(change ...func(*coord.Config)) *rig {
	other := newRig(r.T, change...)
	other.dir = r.dir
	return other
}

func (r *rig) check(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *rig) segments(index string) []string {
	all, err := filepath.Glob(filepath.Join(index, connectors.IndexFolder, "_*"))
	r.check(err)
	return all
}

func TestSharedIndexServesOtherMachines(t *testing.T) {
	r := newRig(t)
	r.requests(20)
	r.run(r.cached, analyzeRequests) // into the cache, whose filters are of no use to the index
	r.run(r.cached, "alter table requests set tblproperties ('winnow.index'='$DIR/requests')")
	r.run(r.cached, analyzeRequests)
	r.hour(8, 20)
	if _, sum := r.run(r.cached, analyzeRequests); sum.Stats.Files != 1 {
		t.Errorf("ANALYZE has read %d files, want only the new one", sum.Stats.Files)
	}
	r.hour(9, 20)
	other := r.elsewhere(withoutDiskCache, withIndex(r.dir+"/requests"))
	other.run(other.cached, requestsTable)
	for _, rest := range []string{
		"requests where id = 'id3x3'", "requests where ts = '2024-03-01 03:30:00'",
		"'$DIR/requests' where ip = '10.3.5.1'", "'$DIR/requests/dt=2024-03-01' where " + grep(true, "id8x1"),
	} {
		if got := other.skipped("select id from " + rest); got != 8 {
			t.Errorf("%s: skipped %d files, want all but the match and the new one", rest, got)
		}
	}
}

func TestSharedIndexKnowsLateFiles(t *testing.T) {
	const path = "'$DIR/requests'"
	for _, c := range []struct {
		analyzed, queried string
		guesses           bool
	}{
		{"requests", "requests", false}, {path, path, false}, {"requests", path, true}, {path, "requests", false},
		{"requests partition (dt='2024-03-01', hour='13')", "requests", false}, {path, "'$DIR/requests/*/*/*'", true},
		{"lenient", "requests", false},
	} {
		r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
		r.requests(2)
		for n := 8; n < 24; n++ {
			r.hour(n, 2)
		}
		r.write("requests/dt=2024-03-01/hour=13/b.json.gz", gzipped(`{"ts":"2024-03-01 01:10:00","id":"late"}`))
		r.run(r.cached, "alter table requests set tblproperties ('winnow.time.column'='ts')")
		r.run(r.cached, "create external table lenient like requests location "+path)
		r.run(r.cached, "alter table lenient set tblproperties ('winnow.time.column'='ts', 'winnow.time.slack'='2d')")
		r.run(r.cached, "analyze table "+c.analyzed+" compute statistics")
		got, sum := r.run(r.cached, "select id from "+c.queried+" where ts = '2024-03-01 01:10:00'")
		if guessed := sum.Stats.WarningList().WithCode(warning.PrunedByPath); got != "late" || (len(guessed) > 0 && !c.guesses) {
			t.Errorf("%v: got %q with %v", c, got, sum.Stats)
		}
	}
}

func TestSubfoldersKnowLateFiles(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	r.write("logs/app=a/dt=2024-03-01/a.json", `{"ts":"2024-03-01 10:00:00","id":"early"}`)
	r.run(r.cached, `create external table a (ts timestamp, id string) partitioned by (dt string) stored as jsonfile
		location '$DIR/logs/app=a' tblproperties ('winnow.time.column'='ts')`)
	r.write("logs/app=a/dt=2024-03-09/a.json", `{"ts":"2024-03-01 11:00:00","id":"late"}`)
	r.run(r.cached, "analyze table '$DIR/logs' compute statistics")
	if got, _ := r.run(r.cached, "select id from a where ts = '2024-03-01 11:00:00'"); got != "late" {
		t.Errorf("got %q", got)
	}
}

func TestLateFilesAreNotLostInSilence(t *testing.T) {
	index := t.TempDir()
	r := newRig(t, withoutDiskCache, withIndex(index))
	r.requests(2)
	r.run(r.cached, "alter table requests set tblproperties ('winnow.time.column'='ts')")
	r.write("requests/dt=2024-03-09/hour=13/b.json", `{"ts":"2024-03-01 01:10:00","id":"late"}`)
	const query = "select id from requests where ts = '2024-03-01 01:10:00'"
	if _, sum := r.run(r.cached, query); len(sum.Stats.WarningList().WithCode(warning.Statistics)) != 1 {
		t.Errorf("without an index, the warnings are %q", sum.Stats.Warnings)
	}
	r.run(r.cached, "analyze table requests compute statistics")
	segments, err := filepath.Glob(filepath.Join(index, connectors.IndexFolder, "_*"))
	if err != nil || len(segments) == 0 {
		t.Fatalf("%d segments: %v", len(segments), err)
	}
	for _, name := range segments {
		intact, err := os.ReadFile(name)
		if err := errors.Join(err, os.Truncate(name, 3)); err != nil {
			t.Fatal(err)
		}
		got, sum := r.run(r.cached, query)
		if warned := len(sum.Stats.WarningList().WithCode(warning.Statistics)) > 0; got != "late" && !warned {
			t.Errorf("with %s cut, got %q and no warning", name, got)
		}
		if err := os.WriteFile(name, intact, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestInferredTablesShareTheTimesOfTheirPath(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	for n := range 3 {
		r.write(fmt.Sprintf("web/%c.log", 'a'+n),
			fmt.Sprintf(`10.0.0.1 - - [0%d/Mar/2024:10:00:00 +0000] "GET / HTTP/1.1" 200 5 "-" "curl"`+"\n", n+1))
	}
	r.run(r.cached, "analyze table '$DIR/web' compute statistics")
	r.run(r.cached, "create external table web like file '$DIR/web'")
	r.run(r.cached, "set winnow.dialect=athena")
	for _, from := range []string{"web", "'$DIR/web'"} {
		if got := r.skipped("select status from " + from + " where time > timestamp '2024-03-03 00:00:00'"); got != 2 {
			t.Errorf("%s: skipped %d files, want 2", from, got)
		}
	}
}

func TestIndexIsNoData(t *testing.T) {
	r := newRig(t)
	r.requests(2)
	r.run(r.cached, "alter table requests set tblproperties ('winnow.index'='$DIR/index')")
	if _, sum := r.run(r.cached, "select ip from requests where id = 'a'"); len(sum.Stats.Warnings) != 1 {
		t.Errorf("before ANALYZE, the warnings are %q", sum.Stats.Warnings)
	}
	r.run(r.cached, analyzeRequests)
	r.write("index/_other/_a", "a")
	for pattern, listed := range map[string]bool{"": false, "/_*/_*": false, "/" + connectors.IndexFolder: true} {
		if got, _ := r.run(r.cached, "select name from files('$DIR/index"+pattern+"')"); (got != "_a") != listed {
			t.Errorf("%q has the files %q", pattern, got)
		}
	}
}

func TestUnwritableIndexFailsAnalyzeOnly(t *testing.T) {
	r := newRig(t, withIndex("nowhere://index"))
	r.requests(2)
	if _, err := r.cached.Query(t.Context(), analyzeRequests); !strings.Contains(fmt.Sprint(err), "nowhere://") {
		t.Errorf("ANALYZE gives the error %v", err)
	}
	got, sum := r.run(r.cached, "select ip from requests where id = 'id1x1'")
	if got != "10.1.1.1" || len(sum.Stats.WarningList().WithCode(warning.Statistics)) != 1 {
		t.Errorf("got %q with %v", got, sum.Stats)
	}
}

func TestAnalyzeInRounds(t *testing.T) {
	const files = 600 // a round has 256
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()), func(cfg *coord.Config) { cfg.MemoryBytes = 1 << 20 })
	for n := range files {
		record := fmt.Sprintf(`{"ts":"2024-03-01 01:00:00","id":"id%d"}`+"\n", n)
		r.write(fmt.Sprintf("requests/dt=2024-03-01/hour=%02d/%d.json", n%24, n), strings.Repeat(record, 1+n/590*2000))
	}
	r.run(r.cached, requestsTable)
	r.run(r.cached, "set winnow.index.block.bytes=30000")
	r.run(r.cached, "set winnow.split.bytes=100000")
	for _, want := range []int64{files, 0, 0} {
		_, sum := r.run(r.cached, analyzeRequests)
		if sum.Stats.Files != want || sum.Stats.FilesSkipped != files-want || len(sum.Stats.Warnings) > 0 {
			t.Errorf("want %d files to be read: %v", want, sum.Stats)
		}
	}
	if got := r.skipped("select count(*) from requests where id in ('id0', 'id599')"); got != files-2 {
		t.Errorf("skipped %d files", got)
	}
	r.run(r.cached, "alter table requests set tblproperties ('winnow.time.column'='ts')")
	_, sum := r.run(r.cached, analyzeRequests)
	if late := sum.Stats.WarningList().WithCode(warning.LateRows); len(late) != 1 || !strings.Contains(late[0].Text, "=23/") {
		t.Errorf("want one advice, for the last hour: %v", late)
	}
}

func TestSearchWarnsOfUnreadData(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	r.requests(2)
	r.write("requests/dt=2024-03-01/hour=09/a.json.gz", gzipped("{}\n")+"\x00\x00"+gzipped(`{"id":"hidden1"}`))
	r.run(r.cached, analyzeRequests)
	_, sum := r.run(r.cached, "select ip from requests where id = 'hidden1'")
	if sum.Stats.FilesSkipped != 9 || len(sum.Stats.WarningList().WithCode(warning.TrailingBytes)) != 1 {
		t.Errorf("got %v", sum.Stats)
	}
}

func TestAdviceEndsWithAnalyze(t *testing.T) {
	r := newRig(t, withIndex(t.TempDir()))
	r.requests(2)
	r.hour(8, 5000)
	conn := r.coord.Connect("ann") // with the result cache
	r.run(conn, "set winnow.index.block.bytes=5000")
	const query = "select ip from requests where id = 'id1x1'"
	for i, sql := range []string{query, analyzeRequests, query} {
		if _, sum := r.run(conn, sql); (len(sum.Stats.Warnings) > 0) != (i == 0) {
			t.Errorf("statement %d has the warnings %q", i, sum.Stats.Warnings)
		}
	}
}
