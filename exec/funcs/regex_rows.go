package funcs

import (
	"slices"

	"github.com/winnowdb/winnow/exec/text/javaregex"
)

// leastExtracted is the number of rows from which a batch is worth an Extractor.
const leastExtracted = 64

// rowFinder returns the first match in row i, as r.Find does. r is the result of searchers.at for the row.
type rowFinder func(r *javaregex.Searcher, i int) ([]int, error)

// findSingly returns a finder that searches one row of v at a time.
func findSingly(v Vec) rowFinder {
	text := stringsOf(v)
	return func(r *javaregex.Searcher, i int) ([]int, error) { return r.Find(text.at(i)) }
}

// findInLines returns a finder of the constant pattern in the n rows of v, which are likely to match from their start.
// It locates only the given groups, which must be the same in all calls.
func (s *searchers) findInLines(v Vec, n int, groups []int) rowFinder {
	if v.Const || n < leastExtracted || slices.Contains(groups, 0) {
		return findSingly(v)
	}
	if s.extractor == nil || s.extractor.Err() != nil {
		s.extractor = s.searcher(s.owner.fixed).Extractor(false, func(g int) bool { return slices.Contains(groups, g) })
	}
	x, view := s.extractor, bytesOf(v)
	s.spans = s.spans[:0]
	for i := range n {
		s.spans = append(s.spans, javaregex.Span{From: int(view.offsets[i]), To: int(view.offsets[i+1])})
	}
	x.Begin(view.data, s.spans)
	return func(_ *javaregex.Searcher, i int) ([]int, error) {
		m := x.At(i)
		return m, x.Err()
	}
}

// findGroups is like findInLines for any pattern. One that is anchored or has many groups usually describes a line.
func (s *searchers) findGroups(v Vec, n int, groups ...int) rowFinder {
	const manyGroups = 3
	if re := s.owner.fixed; re != nil && (re.Anchored() || re.NumGroups() >= manyGroups) {
		return s.findInLines(v, n, groups)
	}
	return findSingly(v)
}

// findExtracted returns a finder for the arguments of regexp_extract. group is the one that the call takes by default.
func (s *searchers) findExtracted(args []Vec, n, group int) rowFinder {
	if len(args) > 2 {
		group = s.owner.group
	}
	return s.findGroups(args[0], n, group)
}
