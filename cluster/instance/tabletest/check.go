package tabletest

import (
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Answer is the result that a reader has produced from the files of a table.
type Answer struct {
	Names, Types []string
	Rows         [][]*string // in the order of the files and their lines; nil is NULL
	Warnings     string
}

// Tally measures type inference. It counts the columns that were generated with a single type, and how many of those the reader did not infer as
// strings.
type Tally struct {
	Columns int
	Typed   int // not read as strings
}

// Difference describes how an Answer is wrong.
type Difference struct {
	What   string // "rows", "columns" or "value"
	Detail string
}

func (d *Difference) String() string { return d.What + ": " + d.Detail }

// Check returns the first difference between the table t and the reader's result a, or nil. Each value must be read back either as the text that was
// written or as the original typed value. If a file is ambiguous, the alternative interpretation is accepted provided that a warning mentions it.
func (t *Table) Check(a *Answer, tally *Tally) *Difference {
	d := t.compare(a, tally)
	if f := t.files[0]; d != nil && len(t.files) == 1 && f.json == "" {
		if !f.showsHeader() && a.warns("header") && t.otherHeader().compare(a, &Tally{}) == nil {
			return nil
		}
		if f.looksDivided() && len(a.Names) > 1 && strings.Contains(a.Warnings, "separated by") {
			return nil
		}
		if f.beginsWithOddWord() && (!f.header || strings.Contains(a.Warnings, "left out with the header")) {
			f.rows = f.rows[1:]
			return (&Table{t.headers, t.typed, []file{f}}).compare(a, &Tally{})
		}
	}
	return d
}

// warns reports whether the reader's warnings about ambiguous input contain the given words.
func (a *Answer) warns(words string) bool {
	_, doubts, _ := strings.Cut(a.Warnings, "unsure")
	return strings.Contains(doubts, words)
}

// showsHeader reports whether a reader can tell from the data alone whether f has a header. This requires a column in which most values, including the
// first, are typed (not plain strings). If the file has no header, its first row must also contain nothing that looks like a column name. An empty first
// field looks like one, because the top-left cell of a header may be empty.
func (f *file) showsHeader() (shows bool) {
	for _, i := range f.columns {
		typed := 0
		for _, row := range f.rows {
			if row[i].sort > text && !row[i].odd {
				typed++
			}
		}
		if (f.rows[0][i].odd || f.rows[0][f.columns[0]].text == "") && !f.header {
			return false
		}
		shows = shows || typed*3 > len(f.rows)*2 && (f.header || f.rows[0][i].sort > text)
	}
	return shows
}

// looksDivided reports whether f, a single-column file without a header, could be mistaken for a file with several columns. That is the case if most of
// its lines contain the same common delimiter outside quotes.
func (f *file) looksDivided() bool {
	return len(f.columns) == 1 && !f.header && strings.ContainsFunc(";|\t:", func(sep rune) bool {
		lines := 0
		for _, row := range f.rows {
			if v := row[f.columns[0]]; v.sort == text && strings.ContainsRune(v.text, sep) && f.quoted(v.text) == v.text {
				lines++
			}
		}
		return lines*2 > len(f.rows)
	})
}

// beginsWithOddWord reports whether the first row of f has an outlier value (see value.odd) and no typed value. Such a row is indistinguishable from a
// header, or from a row of units below a header.
func (f *file) beginsWithOddWord() bool {
	first := f.fields(f.rows[0])
	return slices.ContainsFunc(first, func(v value) bool { return v.odd }) && !slices.ContainsFunc(first, func(v value) bool { return v.sort > text })
}

// otherHeader returns the alternative interpretation of a single-file table. If the file has a header, it becomes a data row. Otherwise the first row is
// treated as a header.
func (t *Table) otherHeader() *Table {
	f := t.files[0]
	if f.header {
		f.rows = slices.Insert(slices.Clone(f.rows), 0, headerRow(t.headers))
	} else {
		f.rows = f.rows[1:]
	}
	f.header = false
	return &Table{t.headers, t.typed, []file{f}}
}

// places returns, for each column of t, the index of that column in the result a, or -1 if it is missing.
func (t *Table) places(a *Answer) []int {
	named := slices.ContainsFunc(t.files, func(f file) bool { return f.header })
	plain := func(name string) string { return strings.ReplaceAll(strings.ToLower(name), " ", "_") }
	places := make([]int, len(t.headers))
	for i, h := range t.headers {
		if places[i] = slices.Index(t.files[0].columns, i); named || places[i] >= len(a.Names) {
			places[i] = slices.IndexFunc(a.Names, func(name string) bool { return plain(name) == plain(h) })
		}
	}
	return places
}

func (t *Table) compare(a *Answer, tally *Tally) *Difference {
	rows := 0
	for _, f := range t.files {
		rows += len(f.rows)
	}
	if rows != len(a.Rows) {
		return &Difference{"rows", fmt.Sprintf("%d, not %d", len(a.Rows), rows)}
	}
	places := t.places(a)
	for at, name := range a.Names {
		if !slices.Contains(places, at) && slices.ContainsFunc(a.Rows, func(row []*string) bool { return row[at] != nil && *row[at] != "" }) {
			return &Difference{"columns", name + " was not written"}
		}
	}
	for column, at := range places {
		if d := t.compareColumn(a, column, at, tally); d != nil {
			return d
		}
	}
	return nil
}

// compareColumn compares one column of t with the corresponding column of the reader's result. The two integer arguments are the column's index in t and
// its index in the result; the latter is -1 if the column is missing.
func (t *Table) compareColumn(a *Answer, column, at int, tally *Tally) *Difference {
	rows, values, odd := a.Rows, 0, false
	for i, f := range t.files {
		for n, row := range f.rows {
			v, got := row[column], rows[n]
			if !slices.Contains(f.columns, column) {
				v = value{}
			}
			if odd = odd || v.odd; v.sort != null {
				values++
			}
			switch {
			case at < 0 && v.text != "":
				return &Difference{"columns", t.headers[column] + " is missing"}
			case at < 0, f.keeps(v, a.Types[at], got[at]), got[at] != nil && f.hasOtherReading(column, v, *got[at], a):
				continue
			}
			shown := "NULL"
			if got[at] != nil {
				shown = strconv.Quote(*got[at])
			}
			return &Difference{"value", fmt.Sprintf("%s, row %d, %s: %q became the %s %s", t.name(i), n+1, t.headers[column], f.written(v), a.Types[at], shown)}
		}
		rows = rows[len(f.rows):]
	}
	if t.typed[column] && values > 0 && !odd {
		if tally.Columns++; a.Types[at] != "string" {
			tally.Typed++
		}
	}
	return nil
}

// keeps reports whether a value that was read back preserves the written value v. The reader returned it as got, with the type typ.
func (f *file) keeps(v value, typ string, got *string) bool {
	written := f.written(v)
	switch {
	case got == nil && typ == "string": // delimited text does not distinguish NULL from an empty string
		return v.sort == null && written == "" || f.json == "" && (written == "" || written == `\N`)
	case got == nil:
		return v.sort == null || slices.Contains([]string{"", "na", "n/a", "null", "none", "-", "#n/a", `\n`}, strings.ToLower(strings.TrimSpace(written)))
	case typ == "string" && f.json != "":
		return v.sort != null && *got == written
	case typ == "string": // as with the lines of a file, the kind of line break within a value does not matter
		return *got == written || *got == strings.ReplaceAll(written, "\r\n", "\n")
	}
	switch v.sort {
	case double:
		if typ == "double" {
			want, _ := strconv.ParseFloat(v.text, 64) // it was formatted from one
			back, err := strconv.ParseFloat(*got, 64)
			return err == nil && back == want
		}
		return sameNumber(*got, v.text)
	case number:
		back, err := strconv.ParseFloat(*got, 64)
		_, places, _ := strings.Cut(v.text, ".")
		places = strings.TrimRight(places, "0")
		// A program that prints a double with more digits than it needs writes the same text.
		return sameNumber(*got, v.text) || typ == "double" && err == nil && sameNumber(strconv.FormatFloat(back, 'f', len(places), 64), v.text)
	case boolean:
		return strings.EqualFold(*got, v.text)
	case moment:
		return sameTime(*got, v.time)
	}
	whole, ok := new(big.Int).SetString(written, 10)
	return *got == written || ok && whole.String() == written && sameNumber(*got, written) // a code without leading zeros is also a number
}

func sameNumber(a, b string) bool {
	x, okA := new(big.Rat).SetString(a)
	y, okB := new(big.Rat).SetString(b)
	return a == b || okA && okB && x.Cmp(y) == 0
}

func sameTime(got string, want time.Time) bool {
	return slices.ContainsFunc([]string{time.DateOnly, time.DateTime}, func(layout string) bool {
		t, err := time.Parse(layout, got)
		return err == nil && t.Equal(want)
	})
}

// hasOtherReading reports whether got is an acceptable alternative interpretation of v, such as a different date order or decimal mark. It is acceptable
// if no value in that column of f rules it out and a warning mentions it.
func (f *file) hasOtherReading(column int, v value, got string, a *Answer) bool {
	written := f.written(v)
	switch {
	case v.sort == moment && hasShortYear(v.layout): // the century is not written, and the year may be first
		layouts := []string{v.layout}
		if day := v.layout[:min(len(v.layout), len("06-01-02"))]; strings.HasPrefix(day, "06") {
			layouts = append(layouts, "02"+day[2:6]+"06"+v.layout[len(day):], "01"+day[2:3]+"02"+day[5:6]+"06"+v.layout[len(day):])
		}
		return a.warns("years from") && slices.ContainsFunc(layouts, func(layout string) bool {
			t, err := time.Parse(layout, written)
			return err == nil && (sameTime(got, t) || sameTime(got, t.AddDate(100, 0, 0)))
		})
	case v.sort == text && strings.Count(written, ".") == 2 && a.warns("years from"): // a version such as 13.10.21
		t, err := time.Parse("02.01.06", written)
		return err == nil && sameTime(got, t)
	case v.sort == number && hasOneGroup(written):
		for _, row := range f.rows {
			if other := f.written(row[column]); strings.ContainsAny(other, ".,") && !hasOneGroup(other) {
				return false
			}
		}
		whole, rest := written[:len(written)-4], written[len(written)-3:]
		return a.warns("thousands") && (sameNumber(got, whole+rest) || sameNumber(got, whole+"."+rest))
	case f.backslash && strings.Contains(written, `\`) && !strings.Contains(written, `"`): // by RFC 4180, this is the text that was written
		return got == strings.NewReplacer(`\`, `\\`, "\r\n", "\n").Replace(written) &&
			!slices.ContainsFunc(f.rows, func(row []value) bool {
				return slices.ContainsFunc(f.fields(row), func(other value) bool { return strings.Contains(other.text, `"`) })
			})
	}
	return false
}

// hasOneGroup reports whether a number is like 1.234 or 12,345, whose separator can be either a decimal mark or a thousands separator.
func hasOneGroup(s string) bool {
	s = strings.TrimPrefix(s, "-")
	at := strings.IndexAny(s, ".,")
	return at >= 1 && at <= 3 && at == len(s)-4 && s[0] != '0' && strings.Trim(s[:at]+s[at+1:], "0123456789") == ""
}
