package exec

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/parquet"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// listedFile writes rows, which are JSON objects, to a file without field IDs and with row groups of 100.
func (w *scanWorld) listedFile(name, columns string, rows ...string) *winnowpb.FileRange {
	w.t.Helper()
	must := func(err error) {
		if err != nil {
			w.t.Fatal(err)
		}
	}
	var cols []columnar.Column
	var schema []arrow.Field
	for _, f := range fields(columns) {
		cols = append(cols, columnar.Column{Name: f.Name, Type: typ(f.Type)})
		schema = append(schema, arrow.Field{Name: f.Name, Type: typ(f.Type), Nullable: true})
	}
	format, err := parquet.NewFormat(cols, nil)
	must(err)
	var out bytes.Buffer
	writer, err := format.NewWriter(&out)
	must(err)
	for group := range slices.Chunk(rows, 100) {
		text := strings.NewReader("[" + strings.Join(group, ",") + "]")
		rec, _, err := array.RecordFromJSON(memory.DefaultAllocator, arrow.NewSchema(schema, nil), text)
		must(err)
		must(errors.Join(writer.Write(rec), writer.Flush()))
	}
	must(writer.Close())
	f := w.file(name, out.String())
	f.Etag, f.ModTimeUnixNanos, f.Listed = "", 0, &winnowpb.ListedFile{Format: "PARQUET", Rows: int64(len(rows))}
	return f
}

// deleteRows adds a delete file to f. It also names a row of another file.
func (w *scanWorld) deleteRows(f *winnowpb.FileRange, positions ...any) *winnowpb.DeleteFile {
	f.Listed.Name = "file:" + f.Path
	rows := []string{`{"file_path": "other", "pos": 1}`}
	for _, p := range positions {
		rows = append(rows, fmt.Sprintf(`{"file_path": %q, "pos": %v}`, f.Listed.Name, p))
	}
	r := w.listedFile(fmt.Sprint("deletes", len(f.Listed.Deletes)), "file_path string, pos bigint", rows...)
	d := &winnowpb.DeleteFile{Path: r.Path, Size: r.Size, Format: r.Listed.Format, Rows: r.Listed.Rows}
	f.Listed.Deletes = append(f.Listed.Deletes, d)
	return d
}

func fieldID(id int32, parts ...*winnowpb.FieldID) *winnowpb.FieldID {
	return &winnowpb.FieldID{Id: id, Parts: parts}
}

func mappedName(name string, id int32, parts ...*winnowpb.MappedName) *winnowpb.MappedName {
	return &winnowpb.MappedName{Names: []string{name}, Id: id, Parts: parts}
}

func listedScan(columns ...string) *winnowpb.Node {
	n := scanOf("listed", map[string]string{"on_bad_file": "skip"}, columns...)
	s := n.GetScan()
	for i, c := range s.DataColumns {
		s.FieldIds = append(s.FieldIds, fieldID(int32(i)))
		s.NameMapping = append(s.NameMapping, mappedName(c.Name, int32(i)))
	}
	return n
}

func TestListedColumns(t *testing.T) {
	w := newScanWorld(t)
	f := w.listedFile("data", "a int, b int, c int, m map<int,array<struct<x:int,y:int>>>",
		`{"a": 1, "b": 20, "c": 3, "m": [{"key": 4, "value": [{"x": 5, "y": 6}, null]}]}`)
	for _, id := range []int32{1, 11, 13} {
		f.Listed.Constants = append(f.Listed.Constants, &winnowpb.FieldConstant{Id: id, Value: pb(expr.Int(-id))})
	}
	// a and b have swapped their names, and c and y were dropped and added again.
	n := listedScan("a bigint", "b int", "c int", "day int", "m map<int,array<struct<y:int,z:bigint,k:int>>>")
	s := n.GetScan()
	s.FieldIds = []*winnowpb.FieldID{fieldID(2), fieldID(1), fieldID(10), fieldID(11),
		fieldID(4, fieldID(5), fieldID(6, fieldID(7, fieldID(12), fieldID(8), fieldID(13))))}
	s.NameMapping = []*winnowpb.MappedName{mappedName("A", 1), mappedName("b", 2), mappedName("c", 3),
		mappedName("m", 4, mappedName("value", 6, mappedName("element", 7, mappedName("x", 8), mappedName("y", 9))))}
	s.Filters = pbs(call("=", col(0, "bigint"), expr.BigInt(20)), call("=", col(3, "int"), expr.Int(-11)))
	w.want([]string{`20|1|NULL|-11|{4:[{"y":null,"z":5,"k":-13},null]}`}, n, f)
	s.Filters = pbs(call(">", col(3, "int"), expr.Int(-11)))
	w.want(nil, n, f)

	s.NameMapping = nil
	if _, err := w.read(n, f); diag.KindOf(err) != diag.Unsupported {
		t.Errorf("without IDs and a mapping: %v", err)
	}
}

func TestPositionDeletes(t *testing.T) {
	const total = 650
	var rows []string
	word := func(i int) string { return []string{"a", "z", "m"}[i%(2+i/100%2)] } // only a dictionary rules out m
	for i := range total {
		rows = append(rows, fmt.Sprintf(`{"id": %d, "s": %q, "l": [%[1]d]}`, i, word(i)))
	}
	for seed := range uint64(30) {
		r, w := rand.New(rand.NewPCG(seed, 0)), newScanWorld(t)
		w.env.BatchRows, w.env.Plain = 1+r.IntN(120), seed%5 == 0
		f := w.listedFile("data", "id int, s string, l array<int>", rows...)
		deleted := map[int]bool{}
		for range 1 + r.IntN(3) {
			var positions []any
			from, step := r.IntN(total), 1+r.IntN(3)
			for _, k := range r.Perm(r.IntN(250)) {
				positions = append(positions, from+k*step)
				deleted[from+k*step] = true
			}
			w.deleteRows(f, positions...)
		}
		cut := 1 + r.Int64N(f.Size-1)
		head, tail := part(f, 0, cut), part(f, cut, f.Size)
		head.Listed, tail.Listed = f.Listed, f.Listed
		live := func(keep func(int) bool) (out []string) {
			for i := range total {
				if !deleted[i] && keep(i) {
					out = append(out, fmt.Sprintf("%d|%s|[%[1]d]", i, word(i)))
				}
			}
			return out
		}
		n, all := listedScan("id int", "s string", "l array<int>"), live(func(int) bool { return true })
		s := n.GetScan()
		s.FieldIds[2] = fieldID(2, fieldID(3))
		w.want(all, n, head, tail)
		if err := os.Remove(f.Listed.Deletes[0].Path); err != nil { // the tasks of a query read it once
			t.Fatal(err)
		}
		s.Filters = pbs(call(">", col(0, "int"), expr.Int(333)))
		w.want(live(func(i int) bool { return i > 333 }), n, head, tail)
		s.Filters = pbs(call("=", col(1, "string"), expr.String("m")))
		w.want(live(func(i int) bool { return word(i) == "m" }), n, head, tail)
		s.Filters, s.Limit = nil, 1+r.Int64N(int64(len(all)))
		w.want(all[:s.Limit], n, head, tail)
		s.Limit, s.Columns, n.Schema = 0, nil, nil
		w.want(make([]string, len(all)), n, head, tail)
	}
}

func TestListedFilesAreNeverSkipped(t *testing.T) {
	var w *scanWorld
	var f *winnowpb.FileRange
	for _, c := range []struct {
		damage func()
		want   string
	}{
		{func() { f.Path += "2" }, "CHANGED: data2 is missing"},
		{func() { w.file("data", "PAR1") }, "CHANGED: data is not the file of"},
		{func() { w.file("data", strings.Repeat("x", int(f.Size))) }, "data: it does not end like"},
		{func() { f.Listed.Rows++ }, "data: it does not have the 3 rows"},
		{func() { f.Listed.Format = "AVRO" }, "data: files of the format AVRO cannot be read"},
		{func() { w.deleteRows(f, 0).Path += "2" }, "CHANGED: deletes02 is missing"},
		{func() { w.deleteRows(f, 0).Size++ }, "CHANGED: deletes0 is not the file of"},
		{func() { w.deleteRows(f, 0).Size-- }, "deletes0: it does not end like"},
		{func() { w.deleteRows(f, 0).Rows++ }, "deletes0: it does not have the 3 rows"},
		{func() { w.deleteRows(f, -1) }, "deletes0: the delete file has the position -1"},
		{func() { w.deleteRows(f, "null") }, "deletes0: a row of the delete file has no"},
	} {
		w = newScanWorld(t)
		f = w.listedFile("data", "id int", `{"id": 1}`, `{"id": 2}`)
		c.damage()
		rows, err := w.read(listedScan("id int"), f)
		got := strings.ReplaceAll(fmt.Sprint(err), w.dir+"/", "")
		if len(rows) > 0 || !strings.Contains(got, c.want) || strings.Contains(got, "on_bad_file") {
			t.Errorf("got %q and %s, want %s", rows, got, c.want)
		}
	}
}

func TestDeleteFilesAreCharged(t *testing.T) {
	w := newScanWorld(t)
	f := w.listedFile("data", "id int", `{"id": 1}`, `{"id": 2}`)
	w.deleteRows(f, slices.Repeat([]any{0}, 5000)...)
	w.task.Splits = []*winnowpb.Split{{Files: []*winnowpb.FileRange{f}}}
	statement := budget.NewProcess(budget.LevelsOf(1<<30), nil).Statement(func(error) {})
	o, err := scan.New(w.env, listedScan("id int"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = readAll(budget.NewContext(t.Context(), statement), o)
	if err = errors.Join(err, o.Close()); err != nil || statement.Used() < 5000 {
		t.Errorf("after the task, %d bytes are charged: %v", statement.Used(), err)
	}
	if err := w.env.Shared.Close(); err != nil || statement.Used() != 0 {
		t.Errorf("after the query, %d bytes are charged: %v", statement.Used(), err)
	}
}

func TestListedVersions(t *testing.T) {
	seen := map[uint64]bool{}
	for _, l := range []*winnowpb.ListedFile{
		{Commit: 1}, {Commit: 2},
		{Commit: 1, Deletes: []*winnowpb.DeleteFile{{Path: "a"}}}, {Commit: 1, Deletes: []*winnowpb.DeleteFile{{Path: "b"}}},
		{Commit: 1, Constants: []*winnowpb.FieldConstant{{Id: 1, Value: pb(expr.Int(1))}}},
	} {
		version := scan.Member(&winnowpb.FileRange{Path: "data", Size: 9, Listed: l}).Version
		if seen[version] {
			t.Errorf("%v would be read from the cache of other rows", l)
		}
		seen[version] = true
	}
}

// The version of a file is part of stored keys. Release 0.4.0 gives all these files the pinned one.
func TestOnlyFilesThatAreReadFurtherHaveNewVersions(t *testing.T) {
	const pinned = 0x66acabc0680bcab6
	for path, isNew := range map[string]bool{
		"a": false, "a.log": false, "a.gz": false, "a.zst": false, "a.xz": false, "a.deflate/b.gz": false,
		"a.deflate": true, "a.DEFLATE": true, "a.zip": true, "a.tar": true, "a.tgz": true, "a.tar.zst.1": true,
	} {
		if version := scan.Member(&winnowpb.FileRange{Path: path, Size: 9}).Version; (version != pinned) != isNew {
			t.Errorf("%s has the version %#x", path, version)
		}
	}
}
