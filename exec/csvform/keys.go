package csvform

import (
	"slices"
	"strings"
	"unicode"
)

// This file matches the fields of a header with the columns of a table.

// Key returns what two spellings of one name in a header have in common: its letters and digits in lower case, and signs such as % and €, which
// tell "Sales %" from "Sales".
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

// index finds columns by their names in headers.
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

// Match returns the name of each field of a header, and the number of those that are columns. Such a name is spelt as in Columns. Of names with
// the same Key, one that is spelt as in the header goes first. Empty and repeated names get a number.
func (d *Detector) Match(header []string) (names []string, known int) {
	if len(d.index.spelt) != len(d.Columns) {
		d.index = newIndex(d.Columns)
	}
	names = make([]string, len(header))
	taken := make(map[string]bool, len(header))
	take := func(i int, name string) {
		if !taken[name] && names[i] == "" {
			names[i], taken[name] = name, true
		}
	}
	for i, h := range header {
		if _, ok := d.index.spelt[strings.TrimSpace(h)]; ok {
			take(i, strings.TrimSpace(h))
		}
	}
	var numbered []string
	for i, h := range header {
		if names[i] != "" {
			known++
			continue
		}
		if numbered == nil {
			numbered = Names(header)
		}
		if at, ok := d.index.keys[Key(h)]; ok {
			take(i, d.Columns[at])
		}
		repeated := slices.ContainsFunc(header[:i], func(before string) bool { return strings.TrimSpace(before) == strings.TrimSpace(h) })
		if h = strings.TrimSpace(h); h != "" && !repeated {
			take(i, h)
		}
		for name := numbered[i]; names[i] == ""; name += "_" {
			take(i, name)
		}
		if d.has(names[i]) {
			known++
		}
	}
	return names, known
}

func (d *Detector) has(name string) bool {
	_, ok := d.index.spelt[name]
	return ok
}
