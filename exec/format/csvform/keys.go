package csvform

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// This file matches the fields of a header with the columns of a table.

// Key normalizes a header name so that different spellings of it compare equal. The key consists of the letters and digits in lower case, followed by
// symbols such as % and €, which distinguish "Sales %" from "Sales".
func Key(header string) string {
	signs := strings.Map(func(r rune) rune {
		if unicode.IsSymbol(r) && r != unicode.ReplacementChar || r == '%' || r == '#' {
			return r
		}
		return -1
	}, strings.TrimLeft(header, "#% "))
	if name := Name(header); name != "" {
		return name + signs
	}
	return strings.TrimSpace(header)
}

// index maps header names, by exact spelling and by Key, to the positions of table columns.
type index struct {
	spelt, keys map[string]int
}

func newIndex(columns []string) index {
	x := index{map[string]int{}, map[string]int{}}
	for i, name := range slices.Backward(columns) {
		x.spelt[name], x.keys[Key(name)] = i, i
	}
	return x
}

// repeatMark separates a repeated header name from the number of the repetition. Its symbols keep the Key from colliding with that of another name.
const repeatMark = " ##"

// Match matches the fields of a header to the table's columns. It returns a name for each field, and the number of fields that match a column. A
// matching field gets the column's spelling from d.Columns. If several columns have the same Key, the one spelled exactly as in the header is preferred.
func (d *Detector) Match(header []string) (names []string, known int) {
	if m := &d.last; m.names == nil || !slices.Equal(m.header, header) || !slices.Equal(m.columns, d.Columns) {
		m.header, m.columns = slices.Clone(header), slices.Clone(d.Columns)
		m.names, m.known = d.match(header)
	}
	return slices.Clone(d.last.names), d.last.known
}

// headerMatch holds the input and the results of Detector.Match.
type headerMatch struct {
	header, columns, names []string
	known                  int
}

func (d *Detector) match(header []string) (names []string, known int) {
	if len(d.index.spelt) != len(d.Columns) {
		d.index = newIndex(d.Columns)
	}
	names = distinctNames(header)
	taken := make(map[string]bool, len(names))
	for _, name := range names {
		taken[name] = true
	}
	for i, name := range names {
		if !d.has(name) {
			at, ok := d.index.keys[Key(name)]
			if !ok || taken[d.Columns[at]] {
				continue
			}
			names[i], taken[d.Columns[at]] = d.Columns[at], true
		}
		known++
	}
	return names, known
}

func keysOf(header []string) map[string]bool {
	keys := make(map[string]bool, len(header))
	for _, field := range header {
		keys[Key(field)] = true
	}
	return keys
}

// distinctNames returns the fields of a header without surrounding spaces. Empty and repeated ones get a number.
func distinctNames(header []string) []string {
	names, seen := make([]string, len(header)), make(map[string]int, len(header))
	var keys map[string]bool // only empty fields need them
	for i, h := range header {
		if names[i] = strings.TrimSpace(h); names[i] == "" {
			if keys == nil {
				keys = keysOf(header)
			}
			if names[i] = Unnamed(i); keys[names[i]] {
				names[i] += repeatMark
			}
		}
		if seen[names[i]]++; seen[names[i]] > 1 {
			names[i] += repeatMark + strconv.Itoa(seen[names[i]])
		}
	}
	return names
}

func (d *Detector) has(name string) bool {
	_, ok := d.index.spelt[name]
	return ok
}

// SameName reports whether field is name, apart from case, spaces and punctuation.
func SameName(field, name string) bool {
	i := 0
	for _, c := range []byte(field) {
		if isPunctuation(c) {
			continue
		}
		for i < len(name) && isPunctuation(name[i]) {
			i++
		}
		if i == len(name) || c != name[i] && (c|0x20 != name[i]|0x20 || c|0x20 < 'a' || c|0x20 > 'z') {
			return false
		}
		i++
	}
	for i < len(name) && isPunctuation(name[i]) {
		i++
	}
	return i == len(name) && i > 0
}

// isPunctuation reports whether SameName ignores a byte.
func isPunctuation(c byte) bool {
	switch c {
	case ' ', '\t', '"', '\'', '_', '-', '.', '(', ')', '[', ']', 0xc2, 0xa0:
		return true
	}
	return false
}
