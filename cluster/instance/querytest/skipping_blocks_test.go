package querytest

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/klauspost/compress/zstd"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/coord/coordtest"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// withPoints compresses text so that it can be entered after each step bytes.
func (r *rig) withPoints(codec, text string, step int) string {
	var file bytes.Buffer
	gz, err := gzip.NewWriterLevel(&file, gzip.BestSpeed)
	r.check(err)
	frames, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest))
	r.check(err)
	for rest := bytes.NewBufferString(text); rest.Len() > 0; {
		switch piece := rest.Next(step); {
		case codec == "none":
			file.Write(piece)
		case codec == "zstd":
			file.Write(frames.EncodeAll(piece, nil))
		case codec == "members" || rest.Len() == 0:
			_, err := gz.Write(piece)
			r.check(errors.Join(err, gz.Close()))
			gz.Reset(&file)
		default:
			_, err := gz.Write(piece)
			r.check(errors.Join(err, gz.Flush()))
		}
	}
	return file.String()
}

// numberedRecords returns records whose pattern has their time and their ID. They are a second apart.
func numberedRecords(pattern string, count int) string {
	var text strings.Builder
	for n := range count {
		fmt.Fprintf(&text, pattern, timeOfRecord(n), fmt.Sprintf("id%dx", n))
	}
	return text.String()
}

func timeOfRecord(n int) string { return fmt.Sprintf("2024-03-01 10:%02d:%02d", n/60, n%60) }

const (
	jsonRecord   = `{"ts":"%s","id":"%s"}` + "\n"
	largeRecords = 1000
)

// analyzeInBlocks runs ANALYZE in a session of its own, so that queries do not know the size of the blocks.
func (r *rig) analyzeInBlocks(table string, blockBytes int) *winnowpb.Stats {
	conn := r.coord.Connect("ann")
	r.run(conn, fmt.Sprint("set winnow.index.block.bytes=", blockBytes))
	_, sum := r.run(conn, "analyze table "+table+" compute statistics for columns `$raw`")
	return sum.Stats
}

func (r *rig) createLarge(format, properties string) {
	r.run(r.cached, fmt.Sprintf("create external table large (ts timestamp, id string) %s location '$DIR/large' "+
		"tblproperties ('comment'=''%s)", format, properties))
}

// newLargeRig returns a rig whose table large has one file of about 20 blocks, and the folder of its index.
func newLargeRig(t *testing.T, name, codec string) (_ *rig, index string) {
	index = t.TempDir()
	r := newRig(t, withoutDiskCache, withIndex(index))
	r.write("large/"+name, r.withPoints(codec, numberedRecords(jsonRecord, largeRecords), 1000))
	r.createLarge("stored as jsonfile", "")
	if stats := r.analyzeInBlocks("large", 2000); stats.Files != 1 || stats.FilesSkipped != 0 {
		t.Fatalf("ANALYZE has the statistics %v", stats)
	}
	return r, index
}

// costOf is like skipped, but returns all statistics.
func (r *rig) costOf(sql string) *winnowpb.Stats {
	r.Helper()
	got, sum := r.run(r.cached, sql)
	if want, _ := r.run(r.plain, sql); got != want {
		r.Fatalf("%s\ngot:\n%s\nwant:\n%s", sql, got, want)
	}
	return sum.Stats
}

func TestHitReadsItsBlock(t *testing.T) {
	files := map[string]string{"a.gz": "gzip", "b.gz": "members", "a.zst": "zstd", "a.json": "none", "unnamed": "gzip"}
	middle := timeOfRecord(largeRecords / 2)
	for name, codec := range files {
		r, _ := newLargeRig(t, name, codec)
		for _, rest := range []string{
			"large where id = 'id700x'", "large where id = 'id1x'", "'$DIR/large' where " + grep(true, "id700x"),
			"large where ts = '" + middle + "'", "large order by ts desc nulls last limit 3",
			"large where `$offset` between 20000 and 20100", "'$DIR/large' where `$offset` div 100 in (300, 301)",
		} {
			stats := r.costOf("select id, `$offset` from " + rest)
			if stats.RowsRead > largeRecords/10 || stats.Files != 1 || stats.FilesSkipped != 0 {
				t.Errorf("%s, %s: %v", name, rest, stats)
			}
		}
		for _, cond := range []string{"id = 'absent'", "ts < '2020-01-01'"} {
			if stats := r.costOf("select id from large where " + cond); stats.Files != 0 || stats.FilesSkipped != 1 {
				t.Errorf("%s, %s: %v", name, cond, stats)
			}
		}
		all, part := r.costOf("select count(*) from large"), r.costOf("select count(*) from large where ts > '"+middle+"'")
		if part.Files != 1 || max(all.BytesDecoded, part.BytesDecoded) > 5000 { // a block that warns is read too
			t.Errorf("%s: counts have the statistics %v and %v", name, all, part)
		}
		if stats := r.analyzeInBlocks("large", 700); stats.Splits != 0 || stats.FilesSkipped != 1 {
			t.Errorf("%s: the second ANALYZE has the statistics %v", name, stats)
		}
	}
}

func TestUndividedFilesAreReadOnce(t *testing.T) {
	lines := numberedRecords(jsonRecord, 200)
	for name, c := range map[string]struct {
		file, properties string
		firstBlockBytes  int
	}{
		"document.json":    {"[" + numberedRecords("{\n\"ts\":\"%s\",\n\"id\":\"%s\"},\n", 200) + "{}]", "", 500},
		"twice.gz":         {gzipped(gzipped(lines)), "", 500},
		"footer.json":      {lines, ", 'skip.footer.line.count'='1'", 500},
		"known-whole.json": {lines, "", 1 << 20},
	} {
		r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
		r.write("large/"+name, c.file)
		r.createLarge("stored as jsonfile", c.properties)
		r.analyzeInBlocks("large", c.firstBlockBytes)
		r.costOf("select id from large where id = 'id150x'")
		again, absent := r.analyzeInBlocks("large", 500), r.costOf("select id from large where "+grep(true, "absent"))
		if again.Splits+absent.Splits != 0 {
			t.Errorf("%s: ANALYZE has the statistics %v, and a search %v", name, again, absent)
		}
	}
}

func TestAnalyzeNotesUndividedFiles(t *testing.T) {
	lines := numberedRecords(jsonRecord, largeRecords)
	for _, c := range []struct {
		name, codec, properties string
		step                    int
		remedy                  string // "": there is no note
	}{
		{"a.zst", "zstd", "", len(lines), "write smaller files, or compress them with gzip"},
		{"a.gz", "gzip", ", 'skip.footer.line.count'='1'", 1000, "write smaller files"},
		{"a.gz", "gzip", "", 1000, ""},
	} {
		r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
		r.write("large/"+c.name, r.withPoints(c.codec, lines, c.step))
		r.write("large/small.json", numberedRecords(jsonRecord, 10))
		r.createLarge("stored as jsonfile", c.properties)
		r.run(r.cached, "set winnow.index.block.bytes=2000")
		for _, want := range []string{c.remedy, ""} {
			_, sum := r.run(r.cached, "analyze large")
			got := ""
			for _, note := range sum.Stats.WarningList().WithCode(warning.Statistics) {
				got += strings.TrimPrefix(note.Text, "1 file of default.large cannot be divided into blocks, "+
					"so a match reads the whole file, as with "+r.dir+"/large/"+c.name+": ")
			}
			if got != want {
				t.Errorf("%+v: got %q, want %q", c, got, want)
			}
		}
	}
}

func TestOffsetsAtTheBordersOfBlocks(t *testing.T) {
	for _, shape := range recordShapes {
		r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
		text := shape.head + numberedRecords(shape.pattern, 3)
		r.write("large/a.gz", r.withPoints("gzip", text, 2))
		r.write("large/b", text)
		r.createLarge(shape.format, shape.properties)
		r.run(r.cached, "create external table plain (line string) location '$DIR/large'")
		r.analyzeInBlocks("plain", 2) // also the file that large cannot divide
		offsets, _ := r.run(r.plain, "select distinct `$offset` from large")
		for offset := range strings.FieldsSeq(offsets) {
			r.costOf("select `$path`, `$raw` from large where `$offset` = " + offset)
		}
	}
}

func TestCompressedFileInSeveralRangesHasBlocks(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	r.write("large/unnamed", r.withPoints("gzip", numberedRecords(jsonRecord, largeRecords), 1000))
	r.createLarge("stored as jsonfile", "")
	r.run(r.cached, "set winnow.split.bytes=2000")
	r.run(r.cached, "set winnow.index.block.bytes=2000")
	r.run(r.cached, "analyze large")
	r.costOf("select id from large")
	hit, miss := r.costOf("select id from large where id = 'id700x'"), r.costOf("select id from large where id = 'id7'")
	if hit.RowsRead > largeRecords/10 || miss.Splits > 0 {
		t.Error(hit, miss)
	}
}

func TestSeveralTasksReadOneFileInOrder(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	r.run(r.cached, "create external table large (line string) location '"+coordtest.LargeFile(t)+"'")
	r.analyzeInBlocks("large", 256<<10)
	res, err := r.cached.Query(t.Context(), "select `$offset` div 1024 from large")
	r.check(err)
	defer res.Close()
	rows := int64(0)
	for rec, err := res.Next(t.Context()); !errors.Is(err, io.EOF); rec, err = res.Next(t.Context()) {
		r.check(err)
		for _, line := range rec.Column(0).(*array.Int64).Int64Values() {
			if line != rows {
				t.Fatalf("row %d is line %d", rows, line)
			}
			rows++
		}
		rec.Release()
	}
	_, whole := r.run(r.plain, "select max(line) from large")
	stats := res.Summary().Stats
	if rows != coordtest.LargeRows || stats.Splits <= whole.Stats.Splits || stats.Files != 1 {
		t.Errorf("%d rows with the statistics %v", rows, stats)
	}
}

func TestFileIsReplacedBetweenBlocks(t *testing.T) {
	var machine *sys.Machine
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()), func(cfg *coord.Config) { machine = cfg.Machine })
	r.write("large/a.gz", r.withPoints("gzip", numberedRecords(jsonRecord, 200), 500))
	r.write("next.gz", r.withPoints("gzip", numberedRecords("  "+jsonRecord, 300), 400))
	r.createLarge("stored as jsonfile", "")
	r.analyzeInBlocks("large", 500)
	var opened atomic.Int32
	machine.Fault = func(point string) error {
		if point == "scan.open" && opened.Add(1) == 2 {
			return os.Rename(r.dir+"/next.gz", r.dir+"/large/a.gz")
		}
		return nil
	}
	r.costOf("select sum(`$offset`) from large where id in ('id50x', 'id150x')")
}

func TestDamagedFileIsNotDivided(t *testing.T) {
	for _, policy := range []string{"skip", "salvage"} {
		r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
		file := r.withPoints("gzip", numberedRecords(jsonRecord, 200), 500)
		r.write("large/a.gz", file[:len(file)-300])
		r.createLarge("stored as jsonfile", ", 'on_bad_file'='"+policy+"'")
		r.analyzeInBlocks("large", 500)
		stats := r.costOf("select id from large where id = 'id50x'")
		if len(stats.WarningList().WithCode(warning.DamagedFile)) != 1 {
			t.Errorf("%s: %v", policy, stats)
		}
	}
}

func (r *rig) layoutSegments(index string) []string {
	all, err := filepath.Glob(fmt.Sprintf("%s/*/_1_%x*", index, "block layouts"))
	r.check(err)
	return all
}

func TestDamagedWindowsLoseNoRows(t *testing.T) {
	const query = "select id from large where id = 'id900x'"
	r, index := newLargeRig(t, "a.gz", "gzip")
	name := r.layoutSegments(index)[0]
	data, err := os.ReadFile(name)
	r.check(err)
	clear(data[len(data)/3:])
	for _, damaged := range [][]byte{data, data[:len(data)/2]} {
		r.check(os.WriteFile(name, damaged, 0o600))
		if stats := r.costOf(query); len(stats.WarningList().WithCode(warning.Statistics)) != 1 {
			t.Errorf("with %d bytes: %v", len(damaged), stats)
		}
	}
	r.analyzeInBlocks("large", 2000)
	if stats := r.costOf(query); stats.RowsRead > largeRecords/10 || len(stats.Warnings) > 0 {
		t.Errorf("after ANALYZE: %v", stats)
	}
}

func TestAnalyzeRestoresTheLayoutOfATableWithoutTimes(t *testing.T) {
	r, index := newLargeRig(t, "a.gz", "gzip")
	r.check(os.Remove(r.layoutSegments(index)[0]))
	r.run(r.cached, "create external table plain (line string) location '$DIR/large'")
	r.analyzeInBlocks("plain", 2000)
	if stats := r.costOf("select line from plain where " + grep(true, "id900x")); stats.RowsRead > largeRecords/10 {
		t.Error(stats)
	}
}

func TestBlocksOutlastSummariesOfTheWholeFile(t *testing.T) {
	r, index := newLargeRig(t, "a.gz", "gzip")
	ofWholes := t.TempDir()
	other := r.elsewhere(withoutDiskCache, withIndex(ofWholes))
	other.createLarge("stored as jsonfile", "")
	other.analyzeInBlocks("large", 1<<20)
	r.check(os.CopyFS(index, os.DirFS(ofWholes)))
	r.analyzeInBlocks("large", 2000)
	if stats := r.costOf("select count(*) from large where ts > '" + timeOfRecord(500) + "'"); stats.BytesDecoded > 5000 {
		t.Error(stats)
	}
}

func TestLayoutEndsWithItsFile(t *testing.T) {
	r, index := newLargeRig(t, "a.gz", "gzip")
	r.write("large/a.gz", r.withPoints("gzip", numberedRecords(" "+jsonRecord, largeRecords), 900))
	r.costOf("select id, `$offset` from large where id = 'id900x'")
	r.analyzeInBlocks("large", 1<<20)
	if left := r.layoutSegments(index); len(left) > 0 {
		t.Errorf("%s is left", left)
	}
}

// recordShapes are texts, with tables that divide them into records in different ways.
var recordShapes = []struct{ head, pattern, format, properties string }{
	{"", jsonRecord, "stored as jsonfile", ""},
	{"\ufeff", `{"ts":"%s","id":"%s"}` + "\r\n", "stored as jsonfile", ""},
	{"", "{\n \"ts\": \"%s\",\n \"id\": \"%s\"\n}\n", "stored as jsonfile", ""},
	{"ts,id\n", "%s,%s\n", "row format delimited fields terminated by ','", ", 'skip.header.line.count'='1'"},
	{"", "%s,%s<E>", "row format delimited fields terminated by ','", ", 'textinputformat.record.delimiter'='<E>'"},
	{"", "%s,a\r%s\n", `row format delimited fields terminated by ',' lines terminated by '\n'`, ""},
	{"", "%s ERROR failed\n\tat a.B(B.java:1)\n\tat %s\n", `row format serde 'org.apache.hadoop.hive.serde2.RegexSerDe'
		with serdeproperties ('input.regex'='(?s)(.{19}) .* (.*)')`, `, 'record.start'='\\d{4}-'`},
}

func TestBlocksHaveTheRowsOfTheirFiles(t *testing.T) {
	const records = 60
	for seed := range scaletest.AtLeast(t, len(recordShapes)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rnd, shape := rand.New(rand.NewPCG(uint64(seed), 5)), recordShapes[seed%len(recordShapes)]
			r := newRig(t, []func(*coord.Config){withIndex(t.TempDir()), withoutDiskCache}[:1+rnd.IntN(2)]...)
			text := shape.head + numberedRecords(shape.pattern, records)
			for _, f := range [][2]string{{"a.gz", "gzip"}, {"b.gz", "members"}, {"c.zst", "zstd"}, {"d", "none"}} {
				r.write("large/"+f[0], r.withPoints(f[1], text, 10+rnd.IntN(100)))
			}
			r.createLarge(shape.format, shape.properties)
			r.run(r.cached, "create external table plain (line string) location '$DIR/large'")
			tables := []string{"large", "plain", "'$DIR/large'"}
			for _, analyzed := range rnd.Perm(len(tables)) {
				r.analyzeInBlocks(tables[analyzed], 20+rnd.IntN(200))
				for _, table := range tables {
					id := func() string { return fmt.Sprintf("id%dx", rnd.IntN(records)) }
					r.costOf("select `$path`, `$offset`, `$raw` from " + table + " where " + grep(true, id(), id(), id()))
					r.costOf(fmt.Sprintf("select `$path`, `$raw` from %s where `$offset` div 20 in (%d, %d)",
						table, rnd.IntN(len(text)/20), rnd.IntN(len(text)/20)))
				}
				r.costOf("select `$path`, id from large where ts >= '" + timeOfRecord(rnd.IntN(records)) + "'")
				r.costOf("select count(*) from large where ts < '" + timeOfRecord(rnd.IntN(records)) + "'")
			}
		})
	}
}
