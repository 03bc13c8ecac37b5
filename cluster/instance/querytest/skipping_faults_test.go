package querytest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	parquetfile "github.com/apache/arrow/go/v15/parquet/file"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/warning"
)

// faultyFormats has the definition of a table, a record with a placeholder for its ID, and records with faults.
var faultyFormats = []struct {
	definition, record string
	faults             []string
}{
	{"stored as jsonfile", `{"id":"%s","n":1,"msg":"fine"}`, []string{
		`{"id":"%s","n":"many"}`, `{"id":"%s",`, `{"id":"%s","n":99999999999}`, `{"id":"%s","msg":"` + "\xff" + `"}`,
		`{"id":"%s","added":"text"}`,
	}},
	{"row format delimited fields terminated by ','", "%s,1,fine", []string{
		"%s,many,fine", "%s,1,fine,extra", "%s", "%s,1,\xff", "%s,1.5,fine",
	}},
}

// attempt returns the rows of a query and whether a warning affects them, or that it has failed.
func (r *rig) attempt(sql string, usesIndex bool) (text string, skipped int64) {
	conn := r.plain
	if usesIndex {
		conn = r.cached
	}
	rows, summary, err := enginetest.Rows(conn, sql)
	if err != nil {
		return "failed", 0
	}
	return fmt.Sprint(enginetest.Sort(rows), len(summary.Stats.WarningList().Affecting()) > 0), summary.Stats.FilesSkipped
}

func (r *rig) beStrict() {
	r.run(r.cached, "set winnow.strict=true")
	r.run(r.plain, "set winnow.strict=true")
}

// A strict search must fail exactly if a strict scan of all files does.
func TestRandomFaultsFailStrictSearches(t *testing.T) {
	var skipping, failing int
	for seed := range scaletest.AtLeast(t, 12) {
		rnd, r := rand.New(rand.NewPCG(uint64(seed), 6)), newRig(t, withoutDiskCache, withIndex(t.TempDir()))
		format := pick(rnd, faultyFormats...)
		for file := range 8 {
			text := format.record + "\n"
			if rnd.IntN(8) == 0 {
				text += pick(rnd, format.faults...) + "\n"
			}
			r.write(fmt.Sprintf("t/%d.txt", file), strings.ReplaceAll(text, "%s", traceOf(file)))
		}
		r.run(r.cached, "create external table t (id string, n int, msg string) "+format.definition+" location '$DIR/t'")
		r.run(r.cached, "analyze table t compute statistics for columns "+pick(rnd, "`$raw`", "id", "`$raw`, n"))
		if rnd.IntN(3) == 0 {
			r.run(r.cached, pick(rnd, "alter table t add columns (added int)", "alter table t change msg msg int"))
		}
		r.beStrict()
		for range 8 {
			sql := fmt.Sprintf("select %s from t where id = '%s'%s", pick(rnd, "count(*)", "id", "n", "msg", "*"),
				traceOf(rnd.IntN(9)), pick(rnd, "", "", " and n > 0", " and cast(msg as int) > 0"))
			got, skipped := r.attempt(sql, true)
			if want, _ := r.attempt(sql, false); got != want {
				t.Errorf("seed %d: %s\ngot %q, want %q", seed, sql, got, want)
			}
			skipping += int(min(1, skipped))
			failing += strings.Count(got, "failed")
		}
	}
	if skipping == 0 || failing == 0 {
		t.Errorf("%d searches have skipped files, and %d have failed", skipping, failing)
	}
}

// parquetFiles creates the table t over six files. In the last, n does not fit its declared type.
func (r *rig) parquetFiles() {
	for file := range 6 {
		n := fmt.Sprint(file)
		if file == 5 {
			n = "99999999999"
		}
		r.run(r.cached, fmt.Sprintf(`copy (select * from (values ('%s', cast(%s as bigint), 'order %d paid', array('a')),
			('0', 0, 'a', array('b')), ('z', 0, 'z', array('c'))) v (id, n, msg, tags)) to '$DIR/t/%[3]d.parquet'`,
			traceOf(file), n, 7_000_000+file))
	}
	r.run(r.cached, `create external table t (id string, n int, msg string, tags array<string>) stored as parquet
		location '$DIR/t'`)
}

func TestIndexServesParquet(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	r.parquetFiles()
	r.run(r.cached, "analyze table t compute statistics for columns id, msg")
	byID := " from t where id = '" + traceOf(2) + "'"
	for _, isStrict := range []bool{false, true} {
		if isStrict {
			r.beStrict()
		}
		for sql, want := range map[string]int64{
			"select msg" + byID:                                             5,
			"select id from t where search(msg, '7000003')":                 5,
			"select id from t where id in ('" + traceOf(1) + "', 'absent')": 5,
			"select n" + byID:                                               4, // the file in which n does not fit is read
			"select id from t where msg like '%paid%'":                      0,
		} {
			got, skipped := r.attempt(sql, true)
			if rows, _ := r.attempt(sql, false); got != rows || skipped != want {
				t.Errorf("strict %v: %s\ngot %q after skipping %d files, want %q and %d", isStrict, sql, got, skipped, rows, want)
			}
		}
	}
}

func TestStrictSearchFindsDamageInAnotherColumn(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	r.parquetFiles()
	data, err := os.ReadFile(r.dir + "/t/7000001.parquet")
	r.check(err)
	file, err := parquetfile.NewParquetReader(bytes.NewReader(data))
	r.check(err)
	msg, err := file.MetaData().RowGroup(0).ColumnChunk(2)
	r.check(err)
	copy(data[msg.DataPageOffset():], "\xff\xff\xff\xff")
	r.write("t/7000001.parquet", string(data))
	r.run(r.cached, "analyze table t compute statistics for columns id")
	r.beStrict()
	byID := " from t where id = '" + traceOf(2) + "'"
	if _, skipped := r.attempt("select id"+byID, true); skipped != 4 {
		t.Errorf("a query without the damaged column has skipped %d files", skipped)
	}
	if got, _ := r.attempt("select id"+byID+" and msg like '%paid'", true); got != "failed" {
		t.Errorf("got %q", got)
	}
}

func TestNoteWhereTheIndexCannotServe(t *testing.T) {
	for _, c := range []struct{ format, analyzed, change, column, note string }{
		{"parquet", "id", "select 1", "id", ""},
		{"parquet", "msg", "select 1", "id", "run ANALYZE with FOR COLUMNS id"},
		{"parquet", "id", "select 1", "upper(id)", "use =, IN or search() on the column"},
		{"parquet", "id", "select 1", "concat_ws(' ', cast(now() as string), id, msg)", "COLUMN:VALUE in the Logs view"},
		{"jsonfile", "`$raw`", "set winnow.strict=true", "id", ""},
		{"jsonfile", "`$raw`", "alter table t set tblproperties ('strict'='true')", "id", "a strict table is read completely"},
	} {
		r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
		if c.format == "parquet" {
			r.parquetFiles()
		} else {
			r.write("t/a.json", `{"id":"`+traceOf(1)+`"}`)
			r.run(r.cached, "create external table t (id string, msg string) stored as jsonfile location '$DIR/t'")
		}
		r.run(r.cached, "analyze table t compute statistics for columns "+c.analyzed)
		r.run(r.cached, c.change)
		_, summary := r.run(r.cached, "select msg from t where "+c.column+" = '"+traceOf(2)+"'")
		notes := fmt.Sprint(summary.Stats.WarningList().WithCode(warning.Statistics))
		if !strings.Contains(notes, c.note) || (c.note == "") != (notes == "[]") {
			t.Errorf("%+v: got %s", c, notes)
		}
	}
}
