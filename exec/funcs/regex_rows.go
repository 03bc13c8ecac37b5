package funcs

import (
	"slices"

	"github.com/winnowdb/winnow/exec/text/javaregex"
)

// leastExtracted is the number of rows from which a batch is worth an Extractor.
const leastExtracted = 64

// rowFinder returns the first match in row i, as r.Find does. r is the result of searchers.at for the row.
type rowFinder func(r *javaregex.Searcher, i int) ([]int, error)

// findGroups returns a finder of the first matches in the n rows of v. It may locate only the given groups, which must
// be the same in all calls.
func (s *searchers) findGroups(c *Ctx, v Vec, n int, groups ...int) rowFinder {
	isBatch := !v.Const && n >= leastExtracted
	if !isBatch || slices.Contains(groups, 0) || !s.matchesFromStart(c, stringsOf(v).at(n/2)) {
		text := stringsOf(v)
		return func(r *javaregex.Searcher, i int) ([]int, error) { return r.Find(text.at(i)) }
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

// matchesFromStart reports whether the pattern is constant and matches a sample row from its start. An Extractor is fast
// for such rows, but a Searcher is faster at finding a match further on, or at ruling one out.
func (s *searchers) matchesFromStart(c *Ctx, sample string) bool {
	if s.fixed == nil {
		return false
	}
	m, _ := s.at(c, "").Find(sample) // an error recurs if the query needs that row
	return m != nil && m[0] == 0
}

// findExtracted returns a finder for the arguments of regexp_extract. group is the one that the call takes by default.
func (s *searchers) findExtracted(c *Ctx, args []Vec, n, group int) rowFinder {
	if len(args) > 2 {
		group = s.owner.group
	}
	return s.findGroups(c, args[0], n, group)
}
