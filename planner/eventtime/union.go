package eventtime

import (
	"cmp"
	"slices"
)

// Union returns the time of a table whose rows have either the time a or the time b. Both may be nil.
func Union(a, b *Time) *Time {
	switch {
	case a == nil:
		return b
	case b == nil || (a.Regex != b.Regex && a.hasText() && b.hasText()): // it would apply to the strings of both
		return a
	}
	both := &Time{Sources: slices.Clone(a.Sources), Regex: cmp.Or(a.Regex, b.Regex)}
	if a.Zone == b.Zone {
		both.Zone = a.Zone
	}
	sameName := func(f, g Field) bool { return f.Name() == g.Name() }
	for _, s := range b.Sources {
		if !slices.ContainsFunc(both.Sources, func(old Source) bool { return slices.EqualFunc(old, s, sameName) }) {
			both.Sources = append(both.Sources, s)
		}
	}
	// A field that is a whole time in one format may be a part of it in the other.
	slices.SortStableFunc(both.Sources, func(s, t Source) int { return len(t) - len(s) })
	return both
}
