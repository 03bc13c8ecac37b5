package iceberg

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog/iceberg/icebergtest"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

type (
	File   = icebergtest.File
	Record = icebergtest.Record
)

// tableOnDisk writes a table to a temporary folder, and reads it with this package.
type tableOnDisk struct{ *icebergtest.Writer }

func onDisk(t testing.TB) tableOnDisk {
	w := tableOnDisk{&icebergtest.Writer{T: t, Root: t.TempDir()}}
	w.Check(os.Mkdir(w.Root+"/metadata", 0o755))
	w.Put = func(path string, data []byte) { w.Check(os.WriteFile(path, data, 0o644)) }
	return w
}

func disk() Storage {
	return Storage{Set: &connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(""))}}, Table: "t"}
}

func (w tableOnDisk) file(name string) []byte {
	data, err := os.ReadFile(w.Root + "/metadata/" + name)
	w.Check(err)
	return data
}

// planned returns the data files of the table, each with its delete files.
func (w tableOnDisk) planned() (string, error) {
	m, err := disk().Find(w.T.Context(), w.Root)
	if err != nil {
		return "", err
	}
	list, err := (&version{m, disk()}).Files(w.T.Context(), nil)
	if err != nil {
		return "", err
	}
	var words []string
	for _, f := range list.Files {
		for _, d := range f.Listed.Deletes {
			f.Path += "-" + d.Path
		}
		for _, b := range f.Listed.EqualityDeletes {
			for _, d := range b.Files {
				if d.Sequence > f.Listed.Sequence {
					f.Path += "-" + d.Path
				}
			}
		}
		words = append(words, f.Path)
	}
	for _, doubt := range list.Warnings {
		words = append(words, doubt.Text)
	}
	return strings.Join(words, " "), nil
}

func (w tableOnDisk) expect(want string) {
	w.T.Helper()
	if got, err := w.planned(); got != want || err != nil {
		w.T.Errorf("%q, %v; want %q", got, err, want)
	}
}

func TestWhichDeletesApply(t *testing.T) {
	w := onDisk(t)
	w.Commit(File{Path: "a"}, File{Path: "b"}, File{Path: "c", Tens: 10}, File{Path: "gone", Removed: true})
	w.Commit(
		File{Path: "partition", Content: positionDeletes},
		File{Path: "one", Content: positionDeletes, From: "c", To: "c"},
		File{Path: "range", Content: positionDeletes, From: "b", To: "d"},
		File{Path: "compacted", Content: equalityDeletes, Removed: true},
	)
	w.Commit(File{Path: "later"}, File{Path: "together", Sequence: int64(2)})
	w.expect("a-partition b-partition-range c-one later together-partition")
}

func TestVectorReplacesPositionDeletes(t *testing.T) {
	w := onDisk(t)
	w.Commit(File{Path: "a"}, File{Path: "b"})
	vector := File{Path: "vector", Content: positionDeletes, Format: "PUFFIN", VectorOf: "a"}
	w.Commit(File{Path: "old", Content: positionDeletes}, vector)
	w.expect("a-vector b-old")
	w.Commit(vector)
	if _, err := w.planned(); diag.KindOf(err) != diag.BadFile {
		t.Errorf("with two vectors: %v", err)
	}
}

func TestScopeOfEqualityDeletes(t *testing.T) {
	for _, c := range []struct {
		partition Record
		want      string
	}{
		{Record{"source-id": 1, "transform": "truncate[10]"}, "a-keys b together"},
		{Record{"source-ids": []int{1, 2}, "transform": "bucket[20]"}, "a-keys b together"},
		{Record{"source-id": 9, "transform": "identity"}, "a-keys b together"},
		{Record{"source-id": 1, "transform": "void"}, "a-keys b-keys together"},
	} {
		w := onDisk(t)
		w.Change = Record{"partition-specs": []Record{{"fields": []Record{c.partition}}}}
		w.Commit(File{Path: "a"}, File{Path: "b", Tens: 10}, File{Path: "together", Sequence: int64(2)})
		w.Commit(File{Path: "keys", Content: equalityDeletes, Key: []int32{2}})
		w.expect(c.want)
	}
}

func TestFirstFormatWithoutList(t *testing.T) {
	w := onDisk(t)
	w.Change = Record{
		"format-version": 1, "schemas": nil, "current-schema-id": nil, "schema": icebergtest.Schema("name")["schemas"].([]Record)[0],
		"partition-specs": nil, "partition-spec": []Record{{"source-id": 1, "transform": "unheard-of"}},
		"snapshots": []Record{{"snapshot-id": 1, "manifests": []string{"file:" + w.Root + "/metadata/m1.avro"}}},
	}
	w.Commit(File{Path: "file:///a"})
	w.expect("/a")
}

func TestRefusals(t *testing.T) {
	column := func(c Record) Record {
		return Record{"schemas": []Record{{"fields": []Record{{"id": 1, "name": "id", "type": "long"}, c}}}}
	}
	list := Record{"type": "list", "element-id": 3, "element": "int"}
	for want, c := range map[string]struct {
		change Record
		file   File
	}{
		"describes (ID 9)":  {file: File{Content: equalityDeletes, Key: []int32{9}}},
		"column v.element":  {column(Record{"id": 2, "name": "v", "type": list}), File{Content: equalityDeletes, Key: []int32{3}}},
		"has encryption":    {change: Record{"snapshots": []Record{{"snapshot-id": 1, "manifest-list": "l", "key-id": "k"}}}},
		"the type geometry": {change: column(Record{"id": 2, "name": "v", "type": "geometry(srid:4326)"})},
		"in Avro":           {file: File{Format: "AVRO"}},
		"format version 4":  {change: Record{"format-version": 4}},
		"encryption":        {change: Record{"properties": Record{"encryption.key-id": "k"}}},
		"only in case":      {change: icebergtest.Schema("ID")},
		"the type variant":  {change: column(Record{"id": 2, "name": "v", "type": "variant"})},
		"default value [1]": {change: column(Record{"id": 2, "name": "v", "type": list, "initial-default": []int{1}})},
	} {
		w := onDisk(t)
		w.Change, c.file.Path = c.change, "f"
		w.Commit(c.file)
		if _, err := w.planned(); diag.KindOf(err) != diag.Unsupported || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}

func TestCutAndMissingFiles(t *testing.T) {
	w := onDisk(t)
	w.Commit(File{Path: "a"}, File{Path: "b"})
	w.Commit(File{Path: "d", Content: positionDeletes})
	for _, name := range []string{"list2.avro", "m1.avro", "m2.avro"} {
		path, whole := w.Root+"/metadata/"+name, w.file(name)
		sync := whole[len(whole)-16:]
		for n := range whole {
			if endOfBlock := bytes.HasSuffix(whole[:n], sync); n%37 != 0 && !endOfBlock {
				continue
			}
			w.Put(path, whole[:n])
			got, err := w.planned()
			failed := diag.KindOf(err) == diag.BadFile && strings.Contains(err.Error(), path)
			if warned := strings.HasPrefix(got, "a b either the manifest list "+path); !failed && !warned {
				t.Fatalf("%d bytes of %s: %q, %v", n, name, got, err)
			}
		}
		w.Check(os.Remove(path))
		if _, err := w.planned(); diag.KindOf(err) != diag.NotFound || !strings.Contains(err.Error(), path) {
			t.Errorf("without %s: %v", name, err)
		}
		w.Put(path, whole)
	}
	w.List[0]["manifest_length"], w.List[1]["manifest_length"] = 10, int64(1)<<60
	w.Commit(File{Path: "c"})
	w.expect("a-d b-d c")
}

func gzipped(w tableOnDisk, data []byte) []byte {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, err := z.Write(data)
	w.Check(err)
	w.Check(z.Close())
	return b.Bytes()
}

func TestCurrentVersion(t *testing.T) {
	for _, c := range []struct{ names, hint, want string }{
		{"v9 v10", "", "v10"},
		{"v9 v10.gz", "9\n", "v10.gz"},
		{"v1 12345678-aaaa-bbbb-cccc-dddddddddddd", "1", "v1"},
		{"v1", "2", "CHANGED"},
		{"00001-a 00002-b", "", "00002-b?"},
		{"00001-a 00002-b", "00001-a", "00001-a?"},
		{"00002-a 00002-b", "00002-a.metadata.json", "00002-a"},
		{"00002-a 00002-b", "", "CONFLICT"},
		{"00000-other 00000-a 00001-b", "", "CONFLICT"},
		{"", "", "NOT_FOUND"},
	} {
		w := onDisk(t)
		for name := range strings.FieldsSeq(c.names) {
			w.Change = Record{"table-uuid": fmt.Sprint(strings.Contains(name, "other"))}
			data := w.Metadata("list")
			if strings.HasSuffix(name, ".gz") {
				data = gzipped(w, data)
			}
			w.Put(w.Root+"/metadata/"+name+".metadata.json", data)
		}
		if c.hint != "" {
			w.Put(w.Root+"/metadata/"+hintFile, []byte(c.hint))
		}
		m, err := disk().Find(t.Context(), w.Root)
		got := string(diag.KindOf(err))
		if err == nil {
			got = strings.TrimSuffix(filepath.Base(m.Path), ".metadata.json") + strings.Repeat("?", len(m.Warnings))
		}
		if got != c.want {
			t.Errorf("%+v: %s, %v", c, got, err)
		}
	}
}

func fieldOf(t *testing.T, typ string) *field {
	f := &field{}
	if err := f.setPrimitive(typ); err != nil {
		t.Fatal(err)
	}
	return f
}

// The hashes are those of appendix B of the specification.
func TestBuckets(t *testing.T) {
	for typ, c := range map[string]struct {
		v    value
		hash int64
	}{
		"int":           {int64(34), 2017239379},
		"long":          {int64(34), 2017239379},
		"decimal(4, 2)": {big.NewInt(1420), -500754589},
		"date":          {int64(17486), -653330422},
		"timestamptz":   {int64(1510871468000000), -2047944441},
		"string":        {"iceberg", 1210000089},
		"uuid":          {string(uuidBytes("f79c3e09-677c-4bbd-a479-3f349cb785e7")), 1488055340},
		"binary":        {"\x00\x01\x02\x03", -188683207},
	} {
		f, n := fieldOf(t, typ), c.hash&math.MaxInt32%1000
		by, values := transformOf("bucket[1000]", f), f.array(1, func(int) value { return c.v })
		if !by.mayHave(extent{least: n, largest: n}, values) || by.mayHave(extent{least: n + 1, largest: n + 9}, values) {
			t.Errorf("%s is not in bucket %d alone", typ, n)
		}
	}
	for n, want := range map[int64]string{0: "00", 127: "7f", 128: "0080", -1: "ff", -128: "80", -129: "ff7f"} {
		b := twosComplement(big.NewInt(n))
		if fmt.Sprintf("%x", b) != want || compare(decimal.fromBytes(b), big.NewInt(n)) != 0 {
			t.Errorf("%d: %x", n, b)
		}
	}
}

func TestRangesOfPartitions(t *testing.T) {
	for _, c := range []struct {
		typ, transform string
		v              value
		want           string
	}{
		{"date", "year", int64(2), "730 1095"},
		{"date", "month", int64(1), "31 58"},
		{"date", "day", int64(-3), "-4 -3"},
		{"timestamp", "hour", int64(1), "3600000000 7199999999"},
		{"timestamp", "year", int64(math.MaxInt32), "<nil> <nil>"},
		{"int", "truncate[10]", int64(-10), "-10 -1"},
		{"int", "truncate[10]", int64(2147483646), "<nil> <nil>"}, // of the least int
		{"decimal(9,2)", "truncate[50]", big.NewInt(1050), "1050 1099"},
		{"string", "truncate[2]", "aé", "aé aê"},
		{"string", "truncate[2]", "a", "a a"},
		{"binary", "truncate[1]", "\xff", "<nil> <nil>"},
	} {
		e := transformOf(c.transform, fieldOf(t, c.typ)).sourceOf(extent{least: c.v, largest: c.v})
		if got := fmt.Sprintf("%v %v", e.least, e.largest); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

// FuzzMetadata parses the three kinds of files, and derives all that pruning and scans can ask for.
func FuzzMetadata(f *testing.F) {
	w := onDisk(f)
	w.Commit(File{Path: "a", From: "abcd", To: "abcdefgh"}, File{Path: "b", Tens: 10})
	list, entries := w.file("list1.avro"), w.file("m1.avro")
	f.Add(gzipped(w, w.Metadata("list")), list, entries)
	for _, transform := range []string{"identity", "bucket[4]", "truncate[3]", "month"} {
		for _, typ := range []string{"int", "double", "date", "time", "timestamptz", "uuid", "string", "decimal(9,2)"} {
			pairs := Record{"type": "map", "key-id": 4, "key": "string", "value-id": 5,
				"value": Record{"type": "list", "element-id": 6, "element": typ}}
			members := []Record{{"id": 2, "name": "a", "type": typ}, {"id": 7, "name": "m", "type": pairs}}
			w.Change = Record{
				"partition-specs": []Record{{"fields": []Record{{"source-id": 1, "transform": transform}}}},
				"schemas": []Record{{"fields": []Record{
					{"id": 1, "name": "id", "type": typ}, {"id": 3, "name": "s", "type": Record{"type": "struct", "fields": members}},
				}}},
			}
			f.Add(w.Metadata("list"), list, entries)
		}
	}
	f.Fuzz(func(t *testing.T, metadata, list, entries []byte) {
		m, err := parseMetadata(metadata, nil)
		if err != nil || m.snapshot == nil {
			return
		}
		p := &pruner{fields: m.fields, keep: func(zones int, column func([]string) *bounds.Column) []bounds.Verdict {
			for _, path := range [][]string{{"id"}, {"name"}, {"s", "a"}} {
				if c := column(path); c != nil && c.Least != nil && zones > 0 {
					c.Has(0, c.Least)
				}
			}
			return make([]bounds.Verdict, zones)
		}}
		manifests, _ := m.parseManifestList(list, nil, nil) // any error will do, here and below
		for _, of := range wanted(p, manifests) {
			_ = m.parseManifest(of, entries, nil, func(batch []*entry) error {
				for _, e := range wanted(p, batch) {
					if d, _ := m.deleteFileOf(e, ""); dataFileOf(e, "", nil).Size <= 0 || d.Rows < 0 {
						t.Errorf("accepted %+v", e.File)
					}
				}
				return nil
			})
		}
	})
}

// pyiceberg defines a type again for each partition field that has it.
func TestTypeDefinedTwice(t *testing.T) {
	const fixed = `{"type": "fixed", "size": 1, "name": "fixed_1"}`
	schema := `{"type": "record", "name": "r", "fields": [{"name": "a", "type": ` + fixed + `}, {"name": "b", "type": ` + fixed + `}]}`
	marker := strings.Repeat("m", markerBytes)
	data := binary.AppendVarint([]byte("Obj\x01\x02\x16avro.schema"), int64(len(schema)))
	r, err := openAvro(append(data, schema+"\x00"+marker+"\x02\x04xy"+marker...), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	var record map[string]any
	if err := r.Decode(&record); err != nil || fmt.Sprintf("%s", record) != "map[a:x b:y]" {
		t.Errorf("got %s: %v", record, err)
	}
}

func TestOneBytePastTheLimit(t *testing.T) {
	_, err := readAll(bytes.NewReader(make([]byte, maxFileBytes+1)), budget.FromContext(t.Context()))
	if diag.KindOf(err) != diag.Limit || !strings.Contains(err.Error(), "256 MiB") {
		t.Errorf("got %v", err)
	}
}

func TestCutListOrWrongTotals(t *testing.T) {
	for _, c := range []struct {
		summary Record
		isCut   bool
	}{
		{Record{"operation": "append", "added-data-files": "1"}, false},
		{Record{"operation": "append", "added-data-files": "2"}, true},
		{Record{"operation": "overwrite", "added-data-files": "2"}, false},
		{Record{"operation": "overwrite", "added-data-files": "2", "deleted-data-files": "1"}, false},
		{Record{"operation": "overwrite", "added-data-files": "3", "deleted-data-files": "1"}, true},
		{Record{"operation": "overwrite", "added-data-files": "1", "added-delete-files": "1"}, true},
	} {
		w := onDisk(t)
		w.Commit(File{Path: "a"}, File{Path: "b"})
		c.summary["total-data-files"] = "4"
		w.Change = Record{"snapshots": []Record{
			{"snapshot-id": 1, "manifest-list": w.Root + "/metadata/list1.avro"},
			{"snapshot-id": 2, "manifest-list": w.Root + "/metadata/list2.avro", "parent-snapshot-id": 1, "summary": c.summary},
		}}
		w.Commit(File{Path: "c"})
		got, err := w.planned()
		failed, warned := diag.KindOf(err) == diag.BadFile, strings.HasPrefix(got, "a b c either")
		if failed != c.isCut || warned == c.isCut {
			t.Errorf("%v: %q, %v", c.summary, got, err)
		}
	}
}
