package serde

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/proto/scaletest"
)

func oneOf[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// randomValue returns text that is a value of some type, or nearly one.
func randomValue(r *rand.Rand) string {
	switch r.IntN(5) {
	case 0:
		return fmt.Sprint(r.Int64() >> r.IntN(64) * oneOf[int64](r, 1, 1, -1))
	case 1:
		return fmt.Sprintf("%.*f", r.IntN(6), r.NormFloat64()*oneOf(r, 1, 1e3, 1e13))
	case 2:
		return randomText(r, 5, "0", "1", "234", ".", "-", "+", "e", "E+1", " ", "$", "d")
	}
	return oneOf(r, "", "", "x", "a", "1", "0", "-", "n/a", `\N`, "true", "NaN", "1e400", "é", "\xff", "日本 x",
		"2020-01-02", "2021-02-29", "2020-01-02 03:04:05", "2020-01-02T03:04:05+01:00", strings.Repeat("long ", r.IntN(40)))
}

// randomTable returns a table with columns of random types, and adds random notations of values to its properties.
func randomTable(t *testing.T, r *rand.Rand, format string, props map[string]string, width int) *Table {
	for _, choice := range [][]string{
		{"winnow.exact", "true"}, {"decimal.separator", ".", ","}, {"timestamp.formats", "yyyy-dd-MM"},
		{"serialization.null.format", "", "x", "1", "2020-01-02"}, {"line.delim", "\n"},
	} {
		if r.IntN(3) == 0 {
			props[choice[0]] = oneOf(r, choice[1:]...)
		}
	}
	columns := make([]string, width)
	for i := range columns {
		columns[i] = fmt.Sprintf("c%d %s", i, oneOf(r, "string", "string", "string", "string", "int", "bigint",
			"double", "decimal(9,2)", "date", "timestamp", "boolean", "smallint", "varchar(3)"))
	}
	table, _ := tableOf(t, format, props, columns...)
	return table
}

// randomForms returns the decoders for some columns of a table, with some conditions.
func randomForms(t *testing.T, r *rand.Rand, table *Table) *forms {
	need := Need{Columns: r.Perm(len(table.Types))[:1+r.IntN(min(8, len(table.Types)))]}
	for range oneOf(r, 0, 0, 1, 1, 2, 3) {
		column := oneOf(r, need.Columns...)
		p := oneOf(r, predicates(Spec{Columns: []Column{{"c", table.Types[column]}}})...)
		p.Column = column
		need.Where = append(need.Where, p)
	}
	decoder := func(need Need) Decoder {
		d, err := table.NewDecoder(need)
		if err != nil {
			t.Fatal(err)
		}
		if form, ok := d.(*formDecoder); ok {
			return form.quoted // its chunks without quotes are delimited text
		}
		return d
	}
	return &forms{
		name: fmt.Sprint(table.spec.props, table.Types, table.form, need), table: table, need: need,
		chunks: decoder(need).(ChunkDecoder), record: decoder(need), plain: decoder(Need{Columns: need.Columns}),
	}
}

// randomCSVTable returns a table of any dialect, the usual number of fields of its records, and their terminators.
func randomCSVTable(t *testing.T, r *rand.Rand) (table *Table, fields int, ends []string) {
	props := map[string]string{
		"typed": oneOf(r, "false", "true", "true", "spark", "athena"), "escapeChar": oneOf(r, `\`, `"`),
	}
	ends = oneOf(r, []string{"\n"}, []string{"\r\n"}, []string{"\n", "\r\n", "\r", "\n\n", "\n \n"})
	switch r.IntN(8) {
	case 0:
		ends = []string{oneOf(r, ";", "\n", "\r")}
		props["textinputformat.record.delimiter"] = ends[0]
	case 1, 2:
		props["winnow.detect"] = "header"
	}
	props["multiline"] = fmt.Sprint(r.IntN(3) == 0)
	fields = oneOf(r, 1, 2, 3, 3, 4, 5, 5, 9, 9, 70)
	table = randomTable(t, r, "csv", props, fields)
	if table.form != nil && r.IntN(2) == 0 { // as if the header of a file named only some columns
		form := *table.form
		form.columns, form.trailing = r.Perm(fields)[:1+r.IntN(fields)], r.IntN(3) == 0
		table.setForm(&form)
		fields = len(form.columns)
	}
	return table, fields, ends
}

// randomCSV returns records of which a random share is quoted, ragged or damaged.
func randomCSV(r *rand.Rand, fields int, ends []string) (text []byte) {
	inner := []string{"x", "1", ",", " ", "é", "some more text", `""`, `\\`, `\x`, `\"`, "\n", "\r\n", "\r"}
	inner = inner[:6+r.IntN(8)]
	quoteEvery, flawEvery, records := oneOf(r, 1, 3, 1000), oneOf(r, 3, 30, 1<<30), r.IntN(2+60/fields)
	if r.IntN(1000) == 0 {
		records = 1100 // more than one run
	}
	for range records {
		values := make([]string, fields)
		if r.IntN(flawEvery) == 0 {
			values = make([]string, r.IntN(fields+3))
		}
		for i := range values {
			values[i] = randomValue(r)
			if r.IntN(quoteEvery) == 0 {
				values[i] = `"` + oneOf(r, values[i], randomText(r, 6, inner...)) + `"`
			}
		}
		rec := []byte(strings.Join(values, ","))
		if r.IntN(flawEvery) == 0 {
			rec = slices.Insert(rec, r.IntN(len(rec)+1), oneOf(r, []byte("\"\"\\ ,\r\n\x00\xc3")...))
		}
		text = append(append(text, rec...), oneOf(r, ends...)...)
	}
	return text
}

func TestCSVChunksEqualRecords(t *testing.T) {
	for seed := range scaletest.Count(t, 200) {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		table, fields, ends := randomCSVTable(t, r)
		f := randomForms(t, r, table)
		for range 10 {
			text := randomCSV(r, fields, ends)
			if table.form != nil && table.form.trailing {
				// With trailing separators, the two forms count the fields of records with these texts differently.
				text = []byte(strings.NewReplacer(`,""`, `,"x"`, `\`, "/", ` "`, `_"`).Replace(string(text)))
			}
			f.same(t, text)
		}
	}
}
