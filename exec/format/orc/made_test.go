package orc

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	_ "github.com/winnowdb/winnow/proto/scaletest" // for its setting of the garbage collector
	"github.com/winnowdb/winnow/proto/warning"
)

// encode makes a message of pairs of a field number and a value.
func encode(pairs ...any) string {
	var b []byte
	for pair := range slices.Chunk(pairs, 2) {
		id := protowire.Number(pair[0].(int))
		switch v := pair[1].(type) {
		case int:
			b = protowire.AppendVarint(protowire.AppendTag(b, id, protowire.VarintType), uint64(v))
		case float64:
			b = protowire.AppendFixed64(protowire.AppendTag(b, id, protowire.Fixed64Type), math.Float64bits(v))
		default:
			b = protowire.AppendString(protowire.AppendTag(b, id, protowire.BytesType), v.(string))
		}
	}
	return string(b)
}

func varints(s sign, values ...int64) (out string) {
	for _, v := range values {
		if s == signed {
			v = int64(protowire.EncodeZigZag(v))
		}
		out += string(binary.AppendUvarint(nil, uint64(v)))
	}
	return out
}

// list returns a run of the first version.
func list(s sign, values ...int64) string {
	return string([]byte{byte(-len(values))}) + varints(s, values...)
}

// made is a file of two rows that no current writer would write. Its columns have one type, and the first has streams.
type made struct {
	kind                    kind
	names                   string
	data, length, secondary string
	keysPresent             string // a stream of the keys of a map
	// Further fields of these messages, which take precedence.
	typ, encoding, layout, statistics, footer, postscript string
}

func (m made) bytes() []byte {
	root, types, layout, nodes := encode(typeKind, int(structKind)), "", m.layout+encode(layoutEncodings, ""), 1
	add := func(typ string) {
		types += encode(footerTypes, typ)
		layout += encode(layoutEncodings, m.encoding)
		nodes++
	}
	for name := range strings.FieldsSeq(cmp.Or(m.names, "a")) {
		root += encode(typeKids, nodes, typeNames, name)
		if m.kind == listKind || m.kind == unionKind {
			add(encode(typeKind, int(m.kind), typeKids, nodes+1))
			add(encode(typeKind, int(intKind)))
		} else if m.kind == mapKind {
			add(encode(typeKind, int(m.kind), typeKids, nodes+1, typeKids, nodes+2))
			add(encode(typeKind, int(intKind)))
			add(encode(typeKind, int(structKind))) // needs no stream
		} else {
			add(m.typ + encode(typeKind, int(m.kind)))
		}
	}
	data := ""
	for kind, s := range []string{dataStream: m.data, lengthStream: m.length, secondaryStream: m.secondary} {
		data += s
		layout += encode(layoutStreams, encode(streamKind, kind, streamNode, 1, streamLength, len(s)))
	}
	if m.keysPresent != "" {
		data += m.keysPresent
		layout += encode(layoutStreams, encode(streamKind, int(presentStream), streamNode, 2, streamLength, len(m.keysPresent)))
	}
	statistics := encode(elements, encode(elements, "", elements, m.statistics+encode(statsValues, 2)))
	stripe := encode(stripeOffset, len(Magic), stripeData, len(data), stripeFooter, len(layout), stripeRows, 2)
	footer := m.footer + encode(footerStripes, stripe, footerRows, 2, footerTypes, root) + types
	postscript := m.postscript +
		encode(postscriptFooter, len(footer), postscriptStatistics, len(statistics), postscriptRevision, 9, postscriptMagic, Magic)
	return append([]byte(Magic+data+layout+statistics+footer+postscript), byte(len(postscript)))
}

type madeCase struct {
	file     made
	as, want string // the table's type; the values and warnings, or a part of the error
}

func madeCases() []madeCase {
	numbers := made{kind: longKind, data: list(signed, -7, 300)}
	words := made{kind: stringKind, data: "12abc", length: list(unsigned, 2, 3)}
	old := made{kind: decimalKind, data: varints(signed, -12345, 7), secondary: list(signed, 3, -2)}
	day := func(footer string) made { return made{kind: dateKind, data: list(signed, -719162, 1), footer: footer} }
	summer := func(k kind, zone string) made {
		return made{kind: k, data: list(signed, 0, 181*86400), secondary: list(unsigned, 5<<3|7, 0), layout: encode(layoutZone, zone)}
	}
	return []madeCase{
		{numbers, "int", "[-7 300]"},
		{numbers, "tinyint", "[-7 null BAD_VALUES]"},
		{numbers, "string", "[-7 300]"},
		{numbers, "decimal(5,1)", "[-7.0 300.0]"},
		{numbers, "date", "is bigint in the file and date in the table"},
		{numbers, "array<int>", "is bigint in the file"},
		{words, "int", "[12 null BAD_VALUES]"},
		{words, "varchar(2)", "[12 ab]"},
		{made{kind: floatKind, data: "\x00\x00\xc0\x3f\x00\x00\x00\xc0"}, "double", "[1.5 -2.0]"},
		{old, "decimal(9,4)", "[-12.3450 700.0000]"},
		{old, "decimal(4,2)", "[-12.35 null BAD_VALUES]"},
		{old, "double", "[-12.345 700.0]"},
		{day(""), "date", "[0001-01-03 1970-01-02]"},
		{day(encode(footerCalendar, 2)), "date", "[0001-01-01 1970-01-02]"},
		{day(encode(footerWriter, cppWriter)), "timestamp", "[0001-01-01 00:00:00 1970-01-02 00:00:00]"},
		{summer(timestampKind, ""), "timestamp", "[2015-01-01 00:00:00.5 2015-07-01 00:00:00]"},
		{summer(timestampKind, "PST"), "timestamp", "[2015-01-01 00:00:00.5 2015-07-01 01:00:00]"},
		{summer(instantKind, "PST"), "timestamp", "[2015-01-01 00:00:00.5 2015-07-01 00:00:00]"},
		{summer(timestampKind, "Mars"), "timestamp", `unknown time zone "Mars"`},
		{made{kind: mapKind, length: list(unsigned, 1, 0), keysPresent: "\xff\x00"}, "map<int,struct<b:int>>", "map with a NULL key"},
		{made{kind: unionKind}, "uniontype<int>", "column a has a uniontype"},
		{made{kind: unionKind, names: "other"}, "int", "[null null]"},
		{made{names: "operation originalTransaction bucket rowId currentTransaction row"}, "int", "Hive ACID table"},
		{made{footer: encode(footerEncryption, encode(2, "key"))}, "int", "is encrypted"},
		{made{postscript: encode(postscriptVersion, varints(unsigned, 1, 9999))}, "int", "version 1.9999"},
		{made{postscript: encode(postscriptCodec, 9)}, "int", "compression number 9"},
		{made{postscript: encode(postscriptFooter, -1)}, "int", "length is out of range"},
		{made{footer: encode(footerRows, 3)}, "int", "counts 3 rows"},
		{made{kind: structKind, typ: encode(typeKids, 1, typeNames, "self")}, "int", "do not form a schema"},
		{made{kind: intKind, data: list(signed, 1)}, "int", "column a: its data ends early"},
		{made{kind: intKind, data: list(signed, 1, 1<<31)}, "int", "out of the range"},
		{made{kind: stringKind, length: list(unsigned, 1, -1)}, "string", "length is out of range"},
		{made{kind: stringKind, data: "x", length: list(unsigned, 1<<30, 1)}, "string", "ends early"},
		{made{kind: stringKind, encoding: encode(encodingKind, 1, encodingDictionary, 1<<30)}, "string", "ends early"},
		{made{kind: stringKind, data: list(unsigned, 0, 0), encoding: encode(encodingKind, 1)}, "string", "not in the dictionary"},
	}
}

func columnA(t *testing.T, typ string) []columnar.Column {
	parsed, err := datatype.Parse(typ)
	check(t, err)
	return []columnar.Column{{Name: "a", Type: parsed}}
}

func TestMadeFiles(t *testing.T) {
	for i, c := range madeCases() {
		var values, warnings []string
		unfit := func(w warning.Warning) error {
			warnings = append(warnings, string(w.Code))
			return nil
		}
		src := &source{data: c.file.bytes()}
		f, err := src.open()
		if err == nil {
			values, err = readTexts(f, src, columnA(t, c.as), columnar.Options{Unfit: unfit}, 0)
		}
		if got := fmt.Sprint(append(values, warnings...), err); !strings.Contains(got, c.want) {
			t.Errorf("case %d as %s: %s, want %s", i, c.as, got, c.want)
		}
		if err := readAnything(t, src.data); diag.KindOf(err) == diag.Limit {
			t.Errorf("case %d: a length is trusted: %v", i, err)
		}
	}
}

func TestBounds(t *testing.T) {
	between := func(k kind, field int, least, most any, revision int, more ...any) made {
		return made{
			kind: k, typ: encode(typePrecision, 9, typeScale, 1), postscript: encode(postscriptRevision, revision),
			statistics: encode(field, encode(statsMin, least, statsMax, most)+encode(more...)),
		}
	}
	const day = 2 * 86400_000 // in zigzag form
	for i, c := range []madeCase{
		{between(longKind, statsIntegers, 1, 600, 9), "bigint", "0 -1 300"},
		{between(longKind, statsIntegers, 1, 600, 9), "tinyint", "-1 -1 null"},
		{between(longKind, statsIntegers, 1, 600, 9), "string", "-1 null null"},
		{between(longKind, statsIntegers, 1, 600, 0), "bigint", "-1 null null"},
		{between(doubleKind, statsFloats, 1.0, 2.0, 9, statsSum, 3.0), "double", "0 1.0 2.0"},
		{between(doubleKind, statsFloats, 1.0, 2.0, 9, statsSum, math.NaN()), "double", "0 null null"},
		{between(decimalKind, statsDecimals, "-1", "2.5", 7), "decimal(9,1)", "0 -1.0 2.5"},
		{between(decimalKind, statsDecimals, "-1", "2.5", 6), "decimal(9,1)", "0 null null"},
		{between(stringKind, statsStrings, "a", "b", 9), "string", "0 a b"},
		{between(stringKind, statsStrings, "aä", "b\ufffd", 9), "string", "0 a c"},
		{between(charKind, statsStrings, "a ", "b ", 9), "string", "0 null null"},
		{between(timestampKind, statsTimes, day, day, 5), "timestamp", "0 null null"},
		{between(timestampKind, statsTimes, 0, 0, 6, 3, day, 4, day), "timestamp", "0 1970-01-02 00:00:00 1970-01-02 00:00:00.000999999"},
		{made{statistics: encode(statsValues, 0, statsHasNull, 1)}, "boolean", "2 null null"},
		{made{statistics: encode(statsValues, 0)}, "boolean", "-1 null null"},
		{made{names: "other"}, "int", "2 null null"},
	} {
		f, err := (&source{data: c.file.bytes()}).open()
		check(t, err)
		b := f.Bounds(0, columnA(t, c.as)[0], funcs.CastStored)
		if got := fmt.Sprint(b.Nulls, " ", textOf(b.Min, 0), " ", textOf(b.Max, 0)); got != c.want {
			t.Errorf("case %d: %s, want %s", i, got, c.want)
		}
	}
}

func TestNameless(t *testing.T) {
	for names, want := range map[string]bool{"_col0 _col1": true, "_col0 b": false, "_color": false} {
		src := &source{data: made{kind: intKind, names: names, data: list(signed, 1, 2)}.bytes()}
		f, err := src.open()
		check(t, err)
		got, err := readTexts(f.Named([]string{"a"}), src, columnA(t, "int"), columnar.Options{}, 0)
		if check(t, err); f.Nameless() != want || fmt.Sprint(got) != "[1 2]" {
			t.Errorf("%s: %v, %v", names, f.Nameless(), got)
		}
	}
}

func TestEmptyFile(t *testing.T) {
	f, err := new(source).open()
	check(t, err)
	if got, err := readTexts(f, nil, columnA(t, "int"), columnar.Options{}, 0); err != nil || got != nil {
		t.Error(got, err)
	}
}

func TestLongStringsMakeSmallerBatches(t *testing.T) {
	a, b := strings.Repeat("a", 900), strings.Repeat("b", 900)
	src := &source{data: made{kind: stringKind, data: a + b, length: list(unsigned, 900, 900)}.bytes()}
	f, err := src.open()
	check(t, err)
	r, err := f.NewReader(src, columnA(t, "string"), columnar.Options{Rows: 2, Bytes: 500})
	check(t, err)
	var got []string
	check(t, batches(f, r, func(_, _, n int) error {
		values, err := r.Values(0, firstRows(n))
		if err == nil && vec.ArraySize(values) < 1000 {
			got = append(got, textOf(values, 0))
		}
		return err
	}))
	if !slices.Equal(got, []string{a, b}) {
		t.Errorf("%.5q", got)
	}
}

func TestLongListIsCharged(t *testing.T) {
	if err := readAnything(t, made{kind: listKind, length: list(unsigned, 1<<26, 0)}.bytes()); diag.KindOf(err) != diag.Limit {
		t.Error(err)
	}
}
