package csvform

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// This file matches the fields of a header with the columns of a table.

// Key returns the normalized form of a header name, which all its spellings share: its letters and digits in lower case, and symbols such as % and €,
// which distinguish "Sales %" from "Sales".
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

// repeatMark separates a repeated header name from the number of the repetition. Its symbols keep the Key from colliding with that of another name.
const repeatMark = " ##"

// Match returns the name of each field of a header, and the number of names that are columns. Those names are spelled as in Columns. Among names with
// the same Key, the one spelled as in the header is preferred.
func (d *Detector) Match(header []string) (names []string, known int) {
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

// distinctNames returns the fields of a header without surrounding spaces. Empty and repeated ones get a number.
func distinctNames(header []string) []string {
	names, seen := make([]string, len(header)), make(map[string]int, len(header))
	for i, h := range header {
		if names[i] = strings.TrimSpace(h); names[i] == "" {
			if names[i] = Unnamed(i); slices.ContainsFunc(header, func(other string) bool { return len(other) >= len(names[i]) && Key(other) == names[i] }) {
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
