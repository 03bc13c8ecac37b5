package parquet

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/file"
	"github.com/apache/arrow/go/v15/parquet/metadata"
	"github.com/apache/arrow/go/v15/parquet/schema"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// TestNewLogicalType: a column whose logical type the library does not know has the type in which it is stored.
func TestNewLogicalType(t *testing.T) {
	column := schema.MustPrimitive(schema.NewPrimitiveNodeLogical("shape", parquet.Repetitions.Optional, schema.UUIDLogicalType{}, parquet.Types.FixedLenByteArray, 16, -1))
	var b bytes.Buffer
	if err := file.NewParquetWriter(&b, schema.MustGroup(schema.NewGroupNode("t", parquet.Repetitions.Required, schema.FieldList{column}, -1))).Close(); err != nil {
		t.Fatal(err)
	}
	// In Thrift's compact protocol, member 14 of the union, UUID, becomes member 9, which no version of the format has.
	changed := bytes.Replace(b.Bytes(), []byte("shape\x6c\xec"), []byte("shape\x6c\x9c"), 1)
	f, err := Open("f", memorySource(changed), int64(len(changed)), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := datatype.Name(f.Columns()[0].Type); got != "binary" {
		t.Errorf("the column is %s", got)
	}
}

// TestRowGroups compares the entries of a footer with what the library parses. A footer that is cut is refused.
func TestRowGroups(t *testing.T) {
	_, _, data := written(t, rand.New(rand.NewPCG(8, 1)), 250)
	opened, err := Open("f", memorySource(data), int64(len(data)), nil)
	check(t, err)
	f := opened.(*File)
	meta, err := metadata.NewFileMetaData(f.footer, nil)
	check(t, err)
	for g, group := range meta.RowGroups {
		for leaf, c := range group.Columns {
			m := c.MetaData
			want := chunkMeta{
				known: true, codec: codecKind(m.Codec), entries: m.NumValues, size: m.TotalUncompressedSize,
				packed: m.TotalCompressedSize, dataAt: m.DataPageOffset, dictionaryAt: m.GetDictionaryPageOffset(), nulls: -1,
			}
			if s := m.Statistics; s != nil {
				want.min, want.max, want.oldMin, want.oldMax = s.MinValue, s.MaxValue, s.Min, s.Max
				want.nulls, want.distinct = *cmp.Or(s.NullCount, &want.nulls), s.GetDistinctCount()
			}
			if got := f.chunkMeta(g, leaf); !reflect.DeepEqual(got, want) || f.GroupRows(g) != group.NumRows {
				t.Errorf("group %d, leaf %d: got %v, want %v", g, leaf, got, want)
			}
		}
	}
	for n := range f.footer {
		if _, _, err := cutRowGroups(f.footer[:n]); err == nil {
			t.Fatalf("the first %d bytes are accepted", n)
		}
	}
}
