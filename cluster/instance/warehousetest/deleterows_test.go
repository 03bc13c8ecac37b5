package warehousetest

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// TestDeleteCutsRandomArchives compares DELETE with a model that knows the bytes of each record, and evaluates the
// condition itself. A failing seed prints its statements, and -artifacts keeps its files. -v prints the totals.
func TestDeleteCutsRandomArchives(t *testing.T) {
	totals := map[string]int{}
	for seed := range scaletest.AtLeast(t, 20) {
		format := recordFormats[seed%len(recordFormats)]
		t.Run(fmt.Sprintf("%s-%d", format.name, seed), func(t *testing.T) {
			d := dice{rand.New(rand.NewPCG(uint64(seed), 23))}
			onS3 := d.oneIn(4)
			run := startArchiveRun(t, randomArchive(d, format.choose(d), onS3), onS3, totals)
			totals["archives in "+format.name]++
			run.deleteAndUndo(1 + d.IntN(2))
		})
	}
	for _, name := range slices.Sorted(maps.Keys(totals)) {
		t.Logf("%s: %d", name, totals[name])
	}
}

// archiveRun has an engine whose table t reads the files of an archive.
type archiveRun struct {
	process
	*archive
	uncached *coord.Conn // its queries neither use nor fill the caches
	location string
	onS3     bool
	script   []string // the statements so far
	totals   map[string]int

	hasStatistics bool // a statement has read the files with caches on
}

func startArchiveRun(t *testing.T, a *archive, onS3 bool, totals map[string]int) *archiveRun {
	r := &archiveRun{archive: a, location: filepath.ToSlash(t.ArtifactDir()) + "/t", onS3: onS3, totals: totals}
	if onS3 {
		enginetest.StartBucket(t)
		r.location = "s3://b/t"
		totals["archives on S3"]++
	}
	config := enginetest.Config(t.TempDir())
	config.Index = t.TempDir()
	e := enginetest.Open(t, config, instance.Cluster{})
	r.process, r.uncached = process{e, t, enginetest.ConnectTo(t, e)}, enginetest.ConnectTo(t, e)
	enginetest.SortedRows(t, r.uncached, "set winnow.cache=false")
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("the statements:\n" + strings.Join(r.script, ";\n"))
		}
	})
	for _, f := range a.files {
		r.deliverFile(f)
	}
	r.run(a.definition(r.location))
	if a.isPartitioned && a.hasKnownTimes && !a.oneIn(3) {
		r.run("alter table t set tblproperties ('winnow.time.column'='$time')")
		totals["archives with a declared time column"]++
	}
	r.run(forced)
	if a.oneIn(2) {
		r.run(fmt.Sprint("set winnow.split.bytes=", 100+a.IntN(2000)))
		totals["archives with small splits"]++
	}
	return r
}

func (r *archiveRun) must(err error) {
	if r.t.Helper(); err != nil {
		r.t.Fatal(err)
	}
}

func (r *archiveRun) run(sql string) coord.Summary {
	r.t.Helper()
	r.script = append(r.script, sql)
	_, summary, err := enginetest.Rows(r.conn, sql)
	r.must(err)
	r.Coord.Trash().Background.Wait()
	return summary
}

func (r *archiveRun) deliverFile(f *archiveFile) {
	text, records := f.text()
	data, err := f.codec.encode(r.dice, text)
	r.must(err)
	path := r.location + "/" + f.stem + f.extension
	r.deliver(path, string(data))
	if !r.onS3 {
		r.must(errors.Join(os.Chmod(path, f.mode), os.Chtimes(path, f.modified, f.modified)))
	}
	r.totals["files"]++
	r.totals["files in "+f.codec.name]++
	r.totals["records"] += records
}

// deleteAndUndo runs a DELETE, then the further ones, and undoes them in reverse order.
func (r *archiveRun) deleteAndUndo(deletes int) {
	if deletes == 0 {
		return
	}
	files, rows := r.storedFiles(), r.rowsByID(r.uncached)
	if got, want := len(rows), len(r.records()); got != want {
		r.t.Fatalf("the table has %d rows for %d records", got, want)
	}
	condition := r.randomCondition()
	analyzed := r.fillCaches(condition)

	want, summary := r.delete(condition), r.run("delete from t where "+condition.sql)
	// Files and blocks that lack the words of the condition are not read, so their bad records are not counted.
	// A subquery of the table can record statistics within the same statement.
	maySkip := r.hasStatistics || strings.Contains(condition.sql, " from t ")
	if counted := int(summary.Stats.GetSparedRows()); maySkip && counted < want.spared {
		r.totals["bad records that were not counted"] += want.spared - counted
		want.spared = counted
	}
	if summary.Outcome != want.outcome() || summary.Changed != int64(want.rows) {
		r.t.Errorf("got %q and %d rows, want %q", summary.Outcome, summary.Changed, want.outcome())
	}
	r.checkFiles(files, want)
	if analyzed && r.hasKnownTimes {
		r.checkLateRows()
	}
	left := map[string]string{}
	for _, record := range r.records() {
		left[record.id] = rows[record.id]
	}
	r.checkRows(left)
	r.hasStatistics = true
	r.totals["statements"]++
	r.totals["records deleted"] += want.rows
	r.totals["bad records that stayed"] += want.spared
	r.totals["files rewritten"] += want.rewritten
	r.totals["files removed"] += want.removed

	r.deleteAndUndo(deletes - 1)
	if want.rows == 0 {
		return
	}
	notes := strings.Join(summary.Stats.WarningList().Texts(), "\n")
	undo := undeleteInNote.FindString(notes)
	if undo == "" {
		r.t.Fatalf("no UNDELETE in %q", notes)
	}
	notes = strings.Join(r.run(undo).Stats.WarningList().Texts(), "\n")
	if now := r.storedFiles(); !maps.Equal(withoutCopyIDs(now), withoutCopyIDs(files)) {
		r.t.Fatalf("UNDELETE says %q, and the files %q differ from the originals %q", notes,
			slices.Sorted(maps.Keys(now)), slices.Sorted(maps.Keys(files)))
	}
	r.checkRows(rows)
}

var (
	undeleteInNote = regexp.MustCompile(`UNDELETE FROM \S+ ENTRY '\w+'`)
	recordID       = regexp.MustCompile(`\br\d+x\b`)
	copyID         = regexp.MustCompile(`-merged-[^.]*`)
)

// withoutCopyIDs drops the unique part from the names of copies: winnow's own files return from the trash with new ones.
func withoutCopyIDs(files map[string]storedFile) map[string]storedFile {
	renamed := map[string]storedFile{}
	for name, f := range files {
		name = copyID.ReplaceAllString(name, "-merged")
		if _, taken := renamed[name]; taken {
			name += " again"
		}
		renamed[name] = f
	}
	return renamed
}

// fillCaches may index the table in small blocks, and may run queries, so that DELETE can skip files and blocks.
func (r *archiveRun) fillCaches(c rowCondition) (analyzed bool) {
	if analyzed = r.oneIn(2); analyzed {
		r.hasStatistics = true
		r.run(fmt.Sprint("set winnow.index.block.bytes=", 100+r.IntN(2000)))
		if r.format.isParquet || r.oneIn(2) {
			r.run("analyze t")
		} else {
			r.run("analyze table t compute statistics for columns `$raw`")
		}
		r.totals["statements after ANALYZE"]++
	}
	if r.oneIn(2) {
		r.hasStatistics = true
		r.run("select * from t")
		r.run("select count(*) from t where " + c.sql)
		r.totals["statements after queries"]++
	}
	return analyzed
}

// checkLateRows checks that a query by time finds the late rows of a day in the copies, as it did in the originals.
func (r *archiveRun) checkLateRows() {
	records := r.records()
	late := slices.IndexFunc(records, func(e *archiveRecord) bool { return e.time.Format(time.DateOnly) != e.day })
	if late < 0 {
		return
	}
	from := records[late].time.Truncate(24 * time.Hour)
	c, want := timeBetween(from, from.Add(24*time.Hour)), 0
	for _, record := range records {
		if c.test(record) == isTrue {
			want++
		}
	}
	r.shows("select count(*) from t where "+c.sql, fmt.Sprint(want))
	r.totals["queries for late rows"]++
}

type storedFile struct {
	data string
	mode fs.FileMode // 0 on S3
}

// storedFiles returns the visible files of the table, by their paths below its location.
func (r *archiveRun) storedFiles() map[string]storedFile {
	objects, err := r.Coord.Trash().FilesBelow(r.t.Context(), r.location)
	r.must(err)
	files := map[string]storedFile{}
	for name, object := range objects {
		if visibility.Hidden(name) {
			continue
		}
		reader, _, err := r.Set.Open(r.t.Context(), object.Path)
		r.must(err)
		data, err := io.ReadAll(reader)
		r.must(errors.Join(err, reader.Close()))
		stored := storedFile{data: string(data)}
		if !r.onS3 {
			info, err := os.Stat(object.Path)
			r.must(err)
			stored.mode = info.Mode()
		}
		files[name] = stored
	}
	return files
}

// checkFiles compares the stored files with the model, and with those before a DELETE.
func (r *archiveRun) checkFiles(before map[string]storedFile, done deletion) {
	now := r.storedFiles()
	for _, f := range r.files {
		want, records := f.text()
		if records == 0 {
			continue
		}
		name := nameWithStem(now, f.stem)
		if name == "" {
			r.t.Fatalf("%s is gone, but has %d records that stay", f.stem, records)
		}
		stored := now[name]
		delete(now, name)
		if !done.changed[f] && stored != before[name] {
			r.t.Errorf("%s has changed without a match", name)
		}
		if old := before[nameWithStem(before, f.stem)]; stored.mode != old.mode || !strings.HasSuffix(name, f.extension) {
			r.t.Errorf("%s has the mode %v, want %v and the extension %s", name, stored.mode, old.mode, f.extension)
		}
		if got, err := f.codec.decode([]byte(stored.data)); err != nil {
			r.t.Errorf("%s is not %s: %v", name, f.codec.name, err)
		} else if got != want {
			r.t.Errorf("%s: %s", name, firstDifference(got, want))
		}
	}
	if len(now) > 0 {
		r.t.Errorf("these files should not be there: %q", slices.Sorted(maps.Keys(now)))
	}
	if r.t.Failed() {
		r.t.FailNow()
	}
}

func nameWithStem(files map[string]storedFile, stem string) string {
	for name := range files {
		if strings.HasPrefix(name, stem) {
			return name
		}
	}
	return ""
}

func firstDifference(got, want string) string {
	at := 0
	for at < min(len(got), len(want)) && got[at] == want[at] {
		at++
	}
	return fmt.Sprintf("at byte %d, after %q, got %.80q, want %.80q", at, got[max(at-40, 0):at], got[at:], want[at:])
}

// rowsByID returns all columns of the table, except the path and the offset, by the IDs of the records.
func (r *archiveRun) rowsByID(conn *coord.Conn) map[string]string {
	columns := "*"
	if !r.format.isParquet {
		columns += ", `$raw`"
	}
	if !r.format.hasNoTime {
		columns += ", `$time`"
	}
	const rowEnd = "end of the row" // values have line breaks
	text, _, err := enginetest.Rows(conn, "select "+columns+", '"+rowEnd+"' from t")
	r.must(err)
	rows := map[string]string{}
	for row := range strings.SplitSeq(text, rowEnd+"\n") {
		if row == "" {
			continue
		}
		id := recordID.FindString(row)
		if id == "" || rows[id] != "" {
			r.t.Fatalf("the row %q has no record of its own", row)
		}
		rows[id] = row
	}
	return rows
}

func (r *archiveRun) checkRows(want map[string]string) {
	r.t.Helper()
	for _, conn := range []*coord.Conn{r.uncached, r.conn} {
		got := r.rowsByID(conn)
		for _, record := range r.all {
			if got[record.id] != want[record.id] {
				r.t.Fatalf("the row of %s is %q, want %q", record.id, got[record.id], want[record.id])
			}
		}
	}
}
