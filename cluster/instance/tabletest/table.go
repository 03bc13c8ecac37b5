// Package tabletest generates random tables of typed values, writes them in random dialects, encodings and notations, and checks how a reader interprets
// the files. It shares no code with the readers under test.
//
// Read Table first.
package tabletest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// Table is a generated table: a set of files, together with the original values that they contain.
type Table struct {
	headers []string
	typed   []bool // for each column: a reader should give it a type other than string
	files   []file
}

// file is one file of a Table. It holds some of the table's rows.
type file struct {
	form
	columns []int     // those of the table that it has, in its order
	rows    [][]value // with all columns of the table
}

// Sizes of generated tables, chosen to exceed what a reader samples. A reader samples fewer than manyFiles files, and fewer than largeBytes bytes of a
// file.
const manyFiles, largeBytes = 9, 1200 << 10

// New returns a random table. If large is true, it has one file that is too long to be sampled whole.
func New(r *rand.Rand, large bool) *Table {
	t, files := &Table{}, pick(r, 1, 1, 1, 1, 2, 3, manyFiles)
	if large {
		files = 1
	}
	json, width := oneIn(r, 5), pick(r, 1, 2, 2, 3, 3, 4, 5, 6, 8, 12)
	var sources []source
	if files > 1 || oneIn(r, 3) { // in a folder, this column shows of each file whether it has a header
		id := r.IntN(5000)
		t.headers, t.typed = []string{"id"}, []bool{true}
		sources = append(sources, func() value { id++; return value{sort: number, text: fmt.Sprint(id)} })
		width = max(width, 2)
	}
	for len(sources) < width {
		f := pick(r, families()...)
		if name := pick(r, f.names...); !slices.Contains(t.headers, name) {
			t.headers, t.typed, sources = append(t.headers, name), append(t.typed, f.typed), append(sources, withNulls(r, f.source(r)))
		}
	}
	usual := newForm(r, json, width)
	mixed, reordered := oneIn(r, 2), files > 1 && oneIn(r, 2)
	for range files {
		f := file{form: usual, columns: make([]int, width)}
		if mixed {
			f.form = newForm(r, json, width)
		}
		for i := range f.columns {
			f.columns[i] = i
		}
		if reordered { // only a header can show the order
			f.header = true
			f.columns = slices.DeleteFunc(f.columns, func(i int) bool { return i > 1 && oneIn(r, 4) })
			r.Shuffle(len(f.columns), func(i, j int) { f.columns[i], f.columns[j] = f.columns[j], f.columns[i] })
		}
		for n, size := pick(r, 3, 5, 10, 30, 250/files), 0; len(f.rows) < n || large && size < largeBytes; {
			row := make([]value, width)
			for _, i := range f.columns {
				row[i] = f.fit(sources[i]())
				size += len(row[i].text) + 1
			}
			if !isEmpty(row) {
				f.rows = append(f.rows, row)
			}
		}
		t.files = append(t.files, f)
	}
	if large || oneIn(r, 2) {
		t.addRarity(r)
	}
	return t
}

// isEmpty reports whether a row has only blank values. Readers skip such rows, because spreadsheets write them between and after the data rows.
func isEmpty(row []value) bool {
	return !slices.ContainsFunc(row, func(v value) bool { return strings.TrimSpace(v.text) != "" })
}

func withNulls(r *rand.Rand, next source) source {
	if oneIn(r, 2) {
		return next
	}
	word, rarity := pick(r, "", "", missingWord(r)), pick(r, 2, 5, 30)
	return func() value {
		if oneIn(r, rarity) {
			return value{text: word}
		}
		return next()
	}
}

// addRarity adds a rare case to t at a random position. It either inserts an outlier value or clears a column everywhere except at that position.
func (t *Table) addRarity(r *rand.Rand) {
	f := pick(r, t.files...)
	column, at := pick(r, f.columns...), r.IntN(len(f.rows))
	switch {
	case t.headers[column] == "id" && len(t.files) > 1:
	case t.headers[0] == "id" && column > 0 && oneIn(r, 3):
		kept := f.rows[at][column]
		for _, other := range t.files {
			for _, row := range other.rows {
				row[column] = value{}
			}
		}
		f.rows[at][column] = kept
	default:
		f.rows[at][column] = f.fit(oddValue(r, f.rows[at][column], f.json != ""))
	}
}

// Shrink minimizes a failing test case. It returns the smallest and simplest variant of t that it can find that still fails. The callback reports
// whether a variant fails.
func (t *Table) Shrink(fails func(*Table) bool) *Table {
	try := func(change func(*Table)) bool {
		c := &Table{t.headers, t.typed, slices.Clone(t.files)}
		for i, f := range c.files {
			c.files[i].columns, c.files[i].rows = slices.Clone(f.columns), slices.Clone(f.rows)
		}
		if change(c); !c.isValid() || !fails(c) {
			return false
		}
		t = c
		return true
	}
	for i := len(t.files) - 1; i >= 0; i-- {
		try(func(c *Table) { c.files = slices.Delete(c.files, i, i+1) })
	}
	for i := range t.files {
		for n := len(t.files[i].rows) / 2; n > 0 && n*64 > len(t.files[i].rows); n /= 2 {
			for at := 0; at+n <= len(t.files[i].rows); {
				if !try(func(c *Table) { c.files[i].rows = slices.Delete(c.files[i].rows, at, at+n) }) {
					at += n
				}
			}
		}
		for _, plainer := range plainerForms() {
			try(func(c *Table) { plainer(&c.files[i].form) })
		}
	}
	for column := len(t.headers) - 1; column >= 0 && (column > 0 || len(t.files) == 1); column-- {
		try(func(c *Table) {
			for i, f := range c.files {
				c.files[i].columns = slices.DeleteFunc(f.columns, func(other int) bool { return other == column })
			}
		})
	}
	return t
}

// isValid reports whether New could have made a table of this shape.
func (t *Table) isValid() bool {
	return len(t.files) > 0 && !slices.ContainsFunc(t.files, func(f file) bool {
		return len(f.rows) < 3 || len(f.columns) < min(2, len(t.headers)) || slices.ContainsFunc(f.rows, func(row []value) bool { return isEmpty(f.fields(row)) })
	})
}

// fields returns the values of row for the columns that f contains.
func (f *file) fields(row []value) []value {
	out := make([]value, len(f.columns))
	for i, column := range f.columns {
		out[i] = row[column]
	}
	return out
}

// String returns the start of each file as text.
func (t *Table) String() string {
	var b strings.Builder
	for i, f := range t.files {
		fmt.Fprintf(&b, "%s, %d rows, %s: %.600q\n", t.name(i), len(f.rows), f.encoding, f.text(t.headers))
	}
	return b.String()
}
