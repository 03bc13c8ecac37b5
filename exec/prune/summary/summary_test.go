package summary

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

func columnOf(t arrow.DataType, texts ...string) *colbuf.Column {
	c, p := colbuf.NewColumn(t, memory.DefaultAllocator), textvalue.Parser{Null: `\N`}
	for _, text := range texts {
		if p.IsNull([]byte(text)) {
			c.AppendNull()
		} else {
			p.Append(c, []byte(text))
		}
	}
	return c
}

// summarized returns all summaries of c, which is added in two parts.
func summarized(t arrow.DataType, c *colbuf.Column) *bounds.Column {
	made := map[bounds.Need][]byte{}
	for _, need := range []bounds.Need{bounds.Range, bounds.Values, bounds.Words} {
		if b := NewBuilder(need, t); b != nil {
			b.Add(c, 0, c.N/3)
			b.Add(c, c.N/3, c.N)
			made[need] = b.Finish()
		}
	}
	filter := func(need bounds.Need, _ int) Filter { return Bloom(made[need]) }
	return new(Lookups).Column(t, 1, func(int) []byte { return made[bounds.Range] }, filter)
}

func TestSummariesHoldForEveryValue(t *testing.T) {
	long := strings.Repeat("x", longestBound-1)
	whole := []string{"0", "-1", "1", "127", "-128", "32767", "-2147483648", "9223372036854775807", "-9223372036854775808"}
	floats := []string{"0", "-0.0", "NaN", "Infinity", "-Infinity", "1.5", "-1.5", "-2.5", "1e-320", "-1e-40"}
	texts := []string{"", "a", "a ", "a\x00", "Ab c_d", "abcdefgh", "abcdefghi", "é", "\xff", long + "a", long + "ab", long + "é", long + "\x7fz",
		strings.Repeat("\xff", 70), strings.Repeat("\U0010ffff", 20), strings.Repeat("\ud7ff", 30), "2024-03-01 10:00:00"}
	cases := map[string][]string{
		"boolean": {"true", "false"}, "tinyint": whole, "smallint": whole, "int": whole, "bigint": whole, "float": floats, "double": floats,
		"decimal(38,2)": append(whole, "-0.01", "99999999999999999999999999999.99", "-99999999999999999999999999999.99"),
		"date":          {"1969-12-31", "1970-01-01", "2024-02-29"},
		"timestamp":     {"1969-12-31 23:59:59.999999999", "0001-01-01 00:00:00", "2024-03-01 10:00:00", "9999-12-31 00:00:00"},
		"string":        texts, "varchar(70)": texts, "char(3)": texts, "binary": texts,
	}
	for name, pool := range cases {
		typ, err := datatype.Parse(name)
		if err != nil {
			t.Fatal(err)
		}
		r := rand.New(rand.NewPCG(1, 2))
		for range 200 {
			picked := make([]string, r.IntN(5))
			for i := range picked {
				if picked[i] = pool[r.IntN(len(pool))]; r.IntN(6) == 0 {
					picked[i] = `\N`
				}
			}
			c := columnOf(typ, picked...)
			if problem := check(summarized(typ, c), c.Finish()); problem != "" {
				t.Fatalf("%s %q: %s", name, picked, problem)
			}
		}
	}
}

// check returns what s says wrongly, or fails to say, about the values of a.
func check(s *bounds.Column, a arrow.Array) string {
	want := bounds.Some
	if a.NullN() == a.Len() {
		want = bounds.All
	} else if a.NullN() == 0 {
		want = bounds.None
	}
	if s.Nulls[0] != want {
		return fmt.Sprint("the verdict on NULLs is ", s.Nulls[0])
	}
	text, isText := a.(*array.String)
	exact, least, largest := true, false, false
	for i := range a.Len() {
		if a.IsNull(i) {
			continue
		}
		below, above := vec.Compare(a, i, s.Least, 0), vec.Compare(a, i, s.Largest, 0)
		switch {
		case below < 0 || above > 0 && s.Largest.IsValid(0):
			return fmt.Sprintf("value %d is outside %v and %v", i, s.Least, s.Largest)
		case !s.Has(0, array.NewSlice(a, int64(i), int64(i+1))),
			isText && !s.HasWords(0, &words.Sought{AnyOf: []words.Pattern{words.Equal(text.Value(i))}}):
			return fmt.Sprintf("value %d is not in a filter", i)
		}
		exact, least, largest = exact && !isLong(a, i), least || below == 0, largest || above == 0
	}
	if exact && want != bounds.All && !(least && largest) {
		return fmt.Sprintf("%v and %v are no values", s.Least, s.Largest)
	}
	return ""
}

func TestEqualFloatsAreFound(t *testing.T) {
	s := summarized(arrow.PrimitiveTypes.Float64, columnOf(arrow.PrimitiveTypes.Float64, "-0.0"))
	if !s.Has(0, columnOf(arrow.PrimitiveTypes.Float64, "0").Finish()) {
		t.Error("0 is not found in a range with -0")
	}
}

func TestISOTimes(t *testing.T) {
	for texts, want := range map[string]string{
		`2024-03-02,\N,2024-03-01`:                             "2024-03-01,2024-03-02",
		"2024-03-01 10:00:00.5,2024-03-01 10:00:00":            "2024-03-01 10:00:00,2024-03-01 10:00:00.5",
		"2024-03-01T10:00:00+02:00,2024-03-01T09:00:00+02:00":  "2024-03-01T09:00:00+02:00,2024-03-01T10:00:00+02:00",
		"2024-03-01T00:00:00Z,2024-03-01T00:00:00.1Z":          "2024-02-29T23:59:59Z,2024-03-01T00:00:01Z",
		"2024-03-01T10:00:00+02:00,2024-03-01T10:00:00+01:00":  "",
		"2024-03-01T10:00:00Z,2024-03-01T10:00:00":             "",
		"2024-03-01T10:00:00,2024-03-01 11:00:00":              "",
		"2024-03-01,2024-03-01 11:00:00":                       "",
		"2024-03-01 11:00:00,2024-03-01":                       "",
		"2024-03-01 10:00:00,2024-02-30 10:00:00":              "",
		"2024-03-01 10:00:00,2024-03-01 10:00:60":              "",
		"2024-03-01 10:00:00,2024-03-01  9:00:00":              "",
		"2024-03-01 10:00:00 UTC":                              "",
		"2024-03-01 10:00:00,-":                                "",
		"2024-03-01T10:00:00.1Z,9999-12-31T23:59:59.99999999Z": "",
	} {
		got := ""
		if s := summarized(datatype.String, columnOf(datatype.String, strings.Split(texts, ",")...)); s.ISOTime {
			got = s.Least.ValueStr(0) + "," + s.Largest.ValueStr(0)
		}
		if got != want {
			t.Errorf("%s: the bounds are %q, want %q", texts, got, want)
		}
	}
}

func TestFilterSizeFollowsDistinctValues(t *testing.T) {
	b := NewBuilder(bounds.Values, arrow.PrimitiveTypes.Int64)
	for _, c := range []struct{ distinct, mostBytes int }{{mostExact + 5000, 4 * mostExact}, {5, 32}, {5000, 10016}, {0, 32}} {
		col := colbuf.NewColumn(arrow.PrimitiveTypes.Int64, memory.DefaultAllocator)
		for i := range c.distinct {
			col.AppendInt(int64(i))
		}
		b.Add(col, 0, col.N)
		b.Add(col, 0, col.N)
		f, wrong := Bloom(b.Finish()), 0
		for i := range c.distinct + 20000 {
			if has := f.MayHave(number{high: int64(i)}.hash()); has && i >= c.distinct {
				wrong++
			} else if !has && i < c.distinct {
				t.Fatalf("%d of %d values is missing", i, c.distinct)
			}
		}
		if len(f) > c.mostBytes || wrong > 45 {
			t.Errorf("%d values take %d bytes, and %d of 20000 others are found", c.distinct, len(f), wrong)
		}
	}
}

func BenchmarkBuild(b *testing.B) {
	const rows = 7000
	texts := map[string][]string{}
	for i := range rows {
		texts["id"] = append(texts["id"], fmt.Sprintf("%016x%016x", rand.Uint64(), rand.Uint64()))
		texts["time"] = append(texts["time"], fmt.Sprintf("2024-03-01 10:%02d:%02d", i/120, i/2%60))
	}
	for _, c := range []struct {
		texts string
		t     arrow.DataType
		need  bounds.Need
	}{
		{"id", datatype.String, bounds.Range}, {"id", datatype.String, bounds.Values}, {"id", datatype.String, bounds.Words},
		{"time", datatype.String, bounds.Range}, {"time", datatype.Timestamp, bounds.Range}, {"time", datatype.Timestamp, bounds.Values},
	} {
		b.Run(fmt.Sprint(c.texts, "/", datatype.Name(c.t), "/", c.need), func(b *testing.B) {
			col, builder := columnOf(c.t, texts[c.texts]...), NewBuilder(c.need, c.t)
			for b.Loop() {
				builder.Add(col, 0, rows)
				builder.Finish()
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*rows), "ns/value")
		})
	}
}

func isLong(a arrow.Array, i int) bool {
	texts, ok := a.(array.BinaryLike)
	return ok && texts.ValueLen(i) > longestBound
}
