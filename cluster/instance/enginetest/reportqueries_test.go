package enginetest_test

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors"
)

// spellingRules are the optimizer rules that make the cost of a question independent of its spelling.
const spellingRules = "pushfurther,keys,unshare,joinsearch"

// A scannedArchive records which files the tasks open. The planner's samples, whose number is bounded, do not count.
type scannedArchive struct {
	*archive
	mu    sync.Mutex
	paths map[string]bool
}

func (s *scannedArchive) OpenRange(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.paths[o.Path] = true
	return s.archive.OpenRange(ctx, o, off, n)
}

// takePaths returns the sorted paths that were opened since the last call.
func (s *scannedArchive) takePaths() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer clear(s.paths)
	return slices.Sorted(maps.Keys(s.paths))
}

// watchScans returns a connection to a new engine that finds a at s3://, and the record of its scans.
func watchScans(t *testing.T, a *archive) (*coord.Conn, *scannedArchive) {
	scanned := &scannedArchive{archive: a, paths: map[string]bool{}}
	e := a.serve(t, instance.Cluster{Runner: func(here dispatch.InProcess) dispatch.Runner {
		set := *here.Base.Set
		set.Stores = maps.Clone(set.Stores)
		set.Stores["s3"] = scanned
		here.Base.Set = &set
		here.Base.Cache = nil // cached columns would hide a scan
		return here
	}})
	return uncached(t, e, "root"), scanned
}

// A logPeriod names the day or hour of a file, as the lines "-- needs" do.
type logPeriod struct{ log, period string }

// reportLogs returns logs with a row for every six minutes, and the period of each path.
func reportLogs() (*archive, map[string]logPeriod) {
	a, periods := &archive{}, map[string]logPeriod{}
	for _, log := range []struct {
		name, folder, period  string
		firstDay, files, rows int
	}{
		{"events", "dt=2006-01-02", "01-02", 1, 91, 240},
		{"orders", "dt=2006-01-02", "01-02", 1, 91, 240},
		{"app", "date_key=20060102", "01-02", 1, 91, 240},
		{"requests", "year=2006/month=01/day=02", "01-02", 1, 91, 240},
		{"clicks", "year=2006/month=01/day=02/hour=15", "01-02T15", 70, 240, 10},
	} {
		at := func(row int) time.Time { return time.Date(2024, 1, log.firstDay, 0, 6*row, 0, 0, time.UTC) }
		for first := 0; first < log.files*log.rows; first += log.rows {
			var text []byte
			for i := first; i < first+log.rows; i++ {
				kind, status := []string{"view", "cart", "buy"}[i%3], 200
				if i%7 == 0 {
					status = 500
				}
				text = fmt.Appendf(text, "%d\x01%s\x01%d\x01%s\x01/page/%d\x01%d\x01%d\n",
					i, at(i).Format(time.DateTime), i%47, kind, i%11, status, i%101)
			}
			path := "s3://b/" + log.name + "/" + at(first).Format(log.folder) + "/a"
			a.files = append(a.files, archived{path, string(text)})
			periods[path] = logPeriod{log.name, at(first).Format(log.period)}
		}
	}
	return a, periods
}

// neededPaths returns the sorted paths that the lines "-- needs" of a query name.
func neededPaths(sql string, periods map[string]logPeriod) (paths []string) {
	for _, line := range regexp.MustCompile(`-- needs (\w+) (.*)`).FindAllStringSubmatch(sql, -1) {
		for span := range strings.FieldsSeq(line[2]) {
			first, last, _ := strings.Cut(span, "..")
			for path, p := range periods {
				if p.log == line[1] && first <= p.period && p.period <= cmp.Or(last, first) {
					paths = append(paths, path)
				}
			}
		}
	}
	slices.Sort(paths)
	return paths
}

// The queries of dbt models and BI tools scan exactly the partitions that they need.
func TestReportsReadTheirPartitions(t *testing.T) {
	cases, err := txtar.ParseFile("../../../testdata/report-queries.txtar")
	if err != nil {
		t.Fatal(err)
	}
	a, periods := reportLogs()
	conn, scanned := watchScans(t, a)
	const columns = "id bigint, ts timestamp, user_id int, kind string, url string, status int, amount int"
	setup := strings.NewReplacer("$DIR", "s3://b", "$COLUMNS", columns).Replace(string(cases.Files[0].Data))
	for _, sql := range statementsOf(setup) {
		enginetest.SortedRows(t, conn, sql)
	}
	for _, f := range cases.Files[1:] {
		dialect, name, _ := strings.Cut(f.Name, " ")
		t.Run(name, func(t *testing.T) {
			sql := string(f.Data)
			enginetest.SortedRows(t, conn, "set winnow.dialect="+dialect)
			enginetest.SortedRows(t, conn, "set winnow.rules.off="+spellingRules)
			want := enginetest.SortedRows(t, conn, sql)
			enginetest.SortedRows(t, conn, "reset winnow.rules.off")
			scanned.takePaths()
			if got := enginetest.SortedRows(t, conn, sql); got != want || got == "" {
				t.Errorf("rows:\n%swithout the rules:\n%s", got, want)
			}
			read, needed := scanned.takePaths(), neededPaths(sql, periods)
			if !slices.Equal(read, needed) {
				t.Errorf("reads %d files and needs %d", len(read), len(needed))
			}
		})
	}
}
