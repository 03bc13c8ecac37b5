package parquet

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/schema"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// Parts of Thrift's compact protocol.
func zigzag(n int) string   { return string(binary.AppendVarint(nil, int64(n))) }
func sized(s string) string { return string(binary.AppendUvarint(nil, uint64(len(s)))) + s }

// handmade is a file with one optional column v, and one page of version 1 with three entries.
type handmade struct {
	physical         parquet.Type
	annotation       string // fields of the schema's element after its name
	encoding, levels parquet.Encoding
	statistics       string // a value in the header of the page
	dictionary       string // a page with two values
	codec            codecKind
	data             string
}

func (h handmade) bytes() []byte {
	sizes := func(data string) string { return strings.Repeat("\x15"+zigzag(len(data)), 2) }
	pages := ""
	if h.dictionary != "" {
		pages = "\x15\x04" + sizes(h.dictionary) + "\x4c\x15\x04\x15\x00\x00\x00" + h.dictionary
	}
	pages += "\x15\x00" + sizes(h.data) + "\x2c\x15\x06\x15" + zigzag(int(h.encoding)) + "\x15" + zigzag(int(h.levels)) + "\x15\x06" +
		"\x1c\x58" + sized(h.statistics) + "\x00\x00\x00" + h.data
	size, physical := "\x16"+zigzag(len(pages)), "\x15"+zigzag(int(h.physical))
	footer := "\x15\x02\x19\x2c\x48" + sized("t") + "\x15\x02\x00" + physical + "\x15\x04\x15\x02\x18" + sized("v") + h.annotation + "\x00" +
		"\x16\x06\x19\x1c\x19\x1c\x26\x08\x1c" + physical + "\x19\x15\x00\x19\x18" + sized("v") + "\x15" + zigzag(int(h.codec)) + "\x16\x06" + size + size +
		"\x26\x08\x00\x00" + size + "\x16\x06\x00\x00"
	return append(binary.LittleEndian.AppendUint32([]byte(Magic+pages+footer), uint32(len(footer))), Magic...)
}

// TestHandmade reads pages that the library does not write.
func TestHandmade(t *testing.T) {
	const (
		second  = "\x02\x00\x00\x00\x03\x05" // levels: the second entry is NULL
		none    = "\x02\x00\x00\x00\x06\x00"
		two     = "\x80\x01\x04\x02" // the head of two numbers as differences
		same    = "\x00\x00\x00\x00" // the widths of differences that are all the least one
		numbers = "\x07\x00\x00\x00\x08\x00\x00\x00"
		unknown = "\x6c\xbc\x00\x00"
	)
	types, e := parquet.Types, parquet.Encodings
	for name, c := range map[string]struct {
		handmade
		typ, want string
	}{
		"differences": {handmade{physical: types.Int32, encoding: e.DeltaBinaryPacked, data: second + two + "\x0e\x11" + same}, "int", "7 NULL -2"},
		"differences of 64 bits": {handmade{physical: types.Int64, encoding: e.DeltaBinaryPacked,
			data: second + two + "\x00\x00\x40\x09\x09\x09" + strings.Repeat("\xff", 7) + "\x7f"}, "bigint", "0 NULL 9223372036854775807"},
		"lengths": {handmade{physical: types.ByteArray, encoding: e.DeltaLengthByteArray, data: second + two + "\x02\x02" + same + "abc"}, "string", "a NULL bc"},
		"decimals with prefixes": {handmade{physical: types.FixedLenByteArray, annotation: "\x25\x0a\x15\x02\x15\x08", encoding: e.DeltaByteArray,
			data: second + two + "\x00\x02" + same + two + "\x04\x01" + same + "\x01\x00\x01"}, "decimal(4,1)", "25.6 NULL 25.7"},
		"a prefix that is too long": {handmade{physical: types.ByteArray, encoding: e.DeltaByteArray,
			data: second + two + "\x02\x02" + same + two + "\x00\x00" + same}, "string", string(diag.BadFile)},
		"runs of booleans":         {handmade{encoding: e.RLE, data: second + "\x02\x00\x00\x00\x03\x02"}, "boolean", "false NULL true"},
		"a dictionary of booleans": {handmade{encoding: e.RLEDict, dictionary: "\x01", data: second + "\x01\x03\x01"}, "boolean", "false NULL true"},
		"old levels":               {handmade{physical: types.Int32, levels: e.BitPacked, data: "\x60" + numbers}, "int", "NULL 7 8"},
		"a long header":            {handmade{physical: types.Int32, statistics: strings.Repeat("x", 70_000), data: second + numbers}, "int", "7 NULL 8"},
		"no type":                  {handmade{physical: types.Int32, annotation: unknown, data: none}, "map<int,date>", "NULL NULL NULL"},
		"a new unit of time": {handmade{physical: types.Int64, annotation: "\x6c\x8c\x11\x1c\x9c\x00\x00\x00\x00", data: none}, "timestamp",
			string(diag.Unsupported)},
		"a new encoding": {handmade{physical: types.Int32, encoding: 30, data: second + numbers}, "int", string(diag.Unsupported)},
		"a new codec":    {handmade{physical: types.Int32, codec: lz4Pages + 1, data: second + numbers}, "int", string(diag.Unsupported)},
	} {
		if c.levels == 0 {
			c.levels = e.RLE
		}
		data := c.bytes()
		f, err := Open("x", memorySource(data), int64(len(data)), nil)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var got []string
		batches, err := batchesOf(f, data, []columnar.Column{{Name: "v", Type: parse(t, c.typ)}}, 1)
		for _, b := range batches {
			got = append(got, datatype.Text(b[0], 0))
		}
		if err != nil {
			got = []string{string(diag.KindOf(err))}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
		if err == nil {
			checkCutOfFirst(t, name, data, parse(t, c.typ), got[1:])
		}
	}
}

func TestEncrypted(t *testing.T) {
	data := bytes.Repeat([]byte(encryptedMagic), 4)
	if _, err := Open("x", memorySource(data), int64(len(data)), nil); diag.KindOf(err) != diag.Unsupported {
		t.Error(err)
	}
}

// TestGroupAsItem: a repeated group is itself the item of its list if its only field repeats too.
func TestGroupAsItem(t *testing.T) {
	repetitions := []parquet.Repetition{parquet.Repetitions.Required, parquet.Repetitions.Optional, parquet.Repetitions.Repeated}
	var got []bool
	for _, r := range repetitions {
		entry := schema.MustGroup(schema.NewGroupNode("list", parquet.Repetitions.Repeated, schema.FieldList{schema.NewInt32Node("n", r, -1)}, -1))
		got = append(got, isItem(entry, "a"))
	}
	if !slices.Equal(got, []bool{false, false, true}) {
		t.Error(got)
	}
}
