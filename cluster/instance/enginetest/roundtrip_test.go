package enginetest_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// valueMaker makes SQL expressions for random values.
type valueMaker struct {
	*rand.Rand
	tame bool // texts have no line ends, so that more writes are accepted
}

func (m valueMaker) pick(from ...string) string { return from[m.IntN(len(from))] }

func (m valueMaker) bytes() string {
	var b strings.Builder
	for range m.IntN(3) {
		b.WriteString(m.pick("a", "N", "n", `\`, `\N`, `\n`, "NULL", ",", "|", "\t", `"`, " ", "#", "é€", "\x00", "\x01", "\x02", "\x03", "\x1f", "\ufeff",
			"ORC", "PK\x03\x04", "{", "\n", "\r", "\r\n"))
	}
	text := b.String()
	if m.tame {
		text = strings.NewReplacer("\n", "", "\r", "").Replace(text)
	}
	return fmt.Sprintf("unhex('%x')", text)
}

// column returns a random type with at most depth levels of nesting, and a function that makes its values, of which some are NULL.
func (m valueMaker) column(depth int) (typ string, value func() string) {
	typ, some := m.notNull(depth)
	return typ, func() string {
		if m.IntN(6) == 0 {
			return "cast(null as " + typ + ")"
		}
		return some()
	}
}

func (m valueMaker) notNull(depth int) (typ string, value func() string) {
	if depth == 0 || m.IntN(3) > 0 {
		return m.scalar()
	}
	inner, item := m.column(depth - 1)
	switch m.IntN(4) {
	case 0:
		return "array<" + inner + ">", func() string { return fmt.Sprintf("slice(array(%s, %s), 1, %d)", item(), item(), m.IntN(3)) }
	case 1:
		return "map<string," + inner + ">", func() string { return fmt.Sprintf("map(decode(%s, 'UTF-8'), %s)", m.bytes(), item()) }
	case 2:
		return "struct<x:" + inner + ">", func() string { return "named_struct('x', " + item() + ")" }
	}
	return "struct<x:" + inner + ",y:" + inner + ">", func() string { return "named_struct('x', " + item() + ", 'y', " + item() + ")" }
}

func (m valueMaker) scalar() (typ string, value func() string) {
	if m.IntN(2) == 0 {
		typ = m.pick("string", "string", "varchar(9)", "char(9)", "binary")
		return typ, func() string {
			if typ == "binary" {
				return m.pick(m.bytes(), "unhex('ff00fe')")
			}
			return "cast(decode(" + m.bytes() + ", 'UTF-8') as " + typ + ")"
		}
	}
	times := []string{"0001-01-01 00:00:00", "1582-10-10 01:02:03.5", "1969-12-31 23:59:59.999999999", "9999-12-31 23:59:59.123456"}
	kinds := [][]string{
		{"boolean", "true", "false"},
		{"tinyint", "-128", "127"},
		{"smallint", "-32768", "0"},
		{"int", "-2147483648", "7"},
		{"bigint", "-9223372036854775808", "9223372036854775807"},
		{"float", "NaN", "-0.0", "1.17549435E-38", "0.1"},
		{"double", "NaN", "-Infinity", "-0.0", "4.9E-324", "0.30000000000000004"},
		{"decimal(38,10)", "-9999999999999999999999999999.9999999999", "0.0000000001"},
		{"date", "0001-01-01", "1582-10-10", "9999-12-31"},
		append([]string{"timestamp"}, times...),
		append([]string{"timestamp with local time zone"}, times...),
	}
	kind := kinds[m.IntN(len(kinds))]
	return kind[0], func() string { return "cast('" + m.pick(kind[1:]...) + "' as " + kind[0] + ")" }
}

// query returns a query of a few random rows.
func (m valueMaker) query(columns, depth int) string {
	values := make([]func() string, columns)
	for i := range values {
		_, values[i] = m.column(depth)
	}
	rows := make([]string, 1+m.IntN(3))
	for r := range rows {
		cells := make([]string, columns)
		for i, value := range values {
			cells[i] = fmt.Sprintf("%s as c%d", value(), i)
		}
		rows[r] = "select " + strings.Join(cells, ", ")
	}
	return strings.Join(rows, " union all ")
}

// exactRows returns the rows of a table or subquery in a form that distinguishes NULL from every string.
func exactRows(t *testing.T, conn *coord.Conn, from string, columns int) string {
	t.Helper()
	cells := make([]string, columns)
	for i := range cells {
		cells[i] = fmt.Sprintf("array(c%d)", i)
	}
	return enginetest.SortedRows(t, conn, "select "+strings.Join(cells, ", ")+" from "+from)
}

// TestRareTypesComeBack has the types that Parquet lacks, and those that no table has.
func TestRareTypesComeBack(t *testing.T) {
	conn := enginetest.Connect(t, t.TempDir())
	const intervals = "select interval '-1-2' year to month c0, interval '1 2:3:4.5' day to second c1 union all select null, null"
	for i, c := range []struct{ format, query string }{
		{"", intervals},
		{"stored as jsonfile", intervals},
		{"", "select array(null) c0, named_struct('x', null) c1"},
		{"", "select map('a', interval '1' day) c0, array(interval '1' month) c1"},
	} {
		table := fmt.Sprint("t", i)
		enginetest.SortedRows(t, conn, fmt.Sprintf("create table %s %s as %s", table, c.format, c.query))
		if got, want := exactRows(t, conn, table, 2), exactRows(t, conn, "("+c.query+") q", 2); got != want {
			t.Errorf("%s: got %q, want %q", c.query, got, want)
		}
	}
	const filtered = "select count(*) from t0 where c0 < interval '-1' year and c1 > interval '1' day"
	if got := enginetest.SortedRows(t, conn, filtered); got != "1\n" {
		t.Errorf("%s: %s", filtered, got)
	}
}

// TestValuesComeBack: CREATE TABLE AS without a format keeps all values. With a format it keeps them, or is refused, or warns; and it never
// changes the number of rows.
func TestValuesComeBack(t *testing.T) {
	formats := []string{
		"stored as textfile",
		"stored as jsonfile",
		"stored as parquet",
		`row format delimited fields terminated by ',' escaped by '\\' null defined as ''`,
		`row format delimited fields terminated by '\t' lines terminated by '\n' tblproperties ('skip.header.line.count'='1', 'skip.footer.line.count'='1')`,
		"row format delimited tblproperties ('comment.prefix'='#', 'skip.blank.lines'='true', 'compression'='gzip')",
		"row format delimited tblproperties ('serialization.encoding'='ISO-8859-1', 'textinputformat.record.delimiter'='||')",
		"row format serde 'multidelimit' with serdeproperties ('field.delim'='||')",
		"row format serde 'openx'",
		"row format serde 'csv' with serdeproperties ('typed'='true')",
		"row format serde 'csv' with serdeproperties ('typed'='true', 'multiline'='true')",
		"row format serde 'lines'",
	}
	conn := enginetest.Connect(t, t.TempDir())
	outcomes := map[string]int{}
	for seed := range scaletest.AtLeast(t, 2*len(formats)) {
		m := valueMaker{Rand: rand.New(rand.NewPCG(uint64(seed), 5)), tame: seed%5 < 2}
		format, columns, depth := formats[seed%len(formats)], 1+m.IntN(4), 2
		if strings.Contains(format, "'csv'") {
			depth = 0
		}
		query := m.query(columns, depth)
		if strings.Contains(format, "'lines'") {
			query, columns = "select decode("+m.bytes()+", 'UTF-8') as c0", 1
		}
		want := exactRows(t, conn, "("+query+") q", columns)
		for i, format := range []string{"", format} {
			table := fmt.Sprintf("t%d_%d", seed, i)
			create := fmt.Sprintf("create temporary table %s %s as %s", table, format, query)
			_, sum, err := enginetest.Rows(conn, create)
			if format != "" && diag.KindOf(err) == diag.BadValue {
				outcomes["refused"]++
				continue
			}
			if err != nil {
				t.Fatalf("seed %d: %s: %v", seed, create, err)
			}
			got, warned := exactRows(t, conn, table, columns), len(sum.Stats.Warnings) > 0
			count := enginetest.SortedRows(t, conn, "select count(*) from "+table)
			if (got != want) != warned || warned && format == "" || count != fmt.Sprintln(sum.Changed) {
				t.Errorf("seed %d: %s\nwarnings %q\n got %q\nwant %q", seed, create, sum.Stats.Warnings, got, want)
			}
			enginetest.SortedRows(t, conn, "drop table "+table)
			if warned {
				outcomes["warned"]++
			} else if format != "" {
				outcomes["kept"]++
			}
		}
	}
	if len(outcomes) != 3 {
		t.Errorf("writes with a format were only %v", outcomes)
	}
}
