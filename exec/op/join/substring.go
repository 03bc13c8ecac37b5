package join

import (
	"math/bits"
	"strings"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// substring is a condition that can only be true if a string of the left row contains a string of the right row.
type substring struct{ text, part expr.Expr }

// withoutKeys returns a lookup that finds the matches of l by its substring, or nil if there is none. The first key
// becomes a range of one value among the rows of a literal, and the residual compares all keys.
func (a analyzer) withoutKeys(l lookup) *lookup {
	keys := l.keys
	hasOtherParts := len(l.bounds) > 1 || len(l.maybe.left) > 0 || len(keys.left) > a.keys
	if l.substring == nil || len(keys.left) == 0 || hasOtherParts {
		return nil
	}
	var m expr.Builder
	var conds []expr.Expr
	for i, left := range keys.left {
		if keys.nullSafe[i] || datatype.IsNested(left.Type()) || !datatype.Equal(left.Type(), keys.right[i].Type()) {
			return nil
		}
		conds = append(conds, m.Call("=", left, shifted(keys.right[i], a.lefts)))
	}
	l.keys = keyPairs{}
	left, right := keys.left[0], keys.right[0]
	l.bounds = append([]bound{{left: left, right: right, lower: true}, {left: left, right: right}}, l.bounds...)
	if l.residual = m.All(append(conds, l.residual)); m.Err != nil {
		return nil
	}
	return &l
}

// suitedTo returns the form of l that is fastest for t. Searching a string costs as much as testing some pairs, and
// more if there are so many literals that they share their trigrams.
func (l *lookup) suitedTo(t *buildSide) *lookup {
	const manyLiterals = 1 << 17
	switch {
	case t.rows > manyLiterals && l.searchesStrings() && len(l.bounds) > 1:
		byRange := *l
		byRange.substring = nil
		return &byRange
	case t.rows > 0 && t.rows <= manyLiterals && l.bySubstring != nil && t.base.keys.longest > max(16, t.rows/256):
		return l.bySubstring
	}
	return l
}

// gram is the length in bytes of the n-grams by which literals are indexed. A shorter literal cannot be indexed, so it is a candidate for every string.
const gram = 3

// literalIndex finds which of many literals occur in a string, in one pass over the string. Each literal is indexed by one of its trigrams: the trigram
// that had the fewest literals when the literal was added.
type literalIndex struct {
	literals []literal
	heads    []int32 // by the hash of a trigram: its first literal plus one; 0: none
	shift    uint
	short    []span // the rows with shorter literals
}

// literal is an entry of a literalIndex. It holds a string to search for and the range of right rows that have this string.
type literal struct {
	text     string
	at       int32 // where its trigram begins
	next     int32 // the next literal with the same hash, plus one
	from, to int32 // positions in the order of the key index
}

// newLiteralIndex returns the index of the rows of x, which are grouped by the strings in keys.
func newLiteralIndex(x *keyIndex, keys *array.String) *literalIndex {
	n := x.table.Len()
	hashBits := min(max(bits.Len(uint(n))+4, 12), 24)
	l := &literalIndex{heads: make([]int32, 1<<hashBits), shift: uint(32 - hashBits)}
	filed := make([]int32, len(l.heads))
	for id := range int32(n) {
		from, to := x.group(id)
		if from == to {
			continue
		}
		text := strings.Clone(keys.Value(int(x.order[from])))
		if len(text) < gram {
			l.short = append(l.short, span{from: from, to: to})
			continue
		}
		best := 0
		for at := range len(text) - gram + 1 {
			if filed[l.slot(text, at)] < filed[l.slot(text, best)] {
				best = at
			}
		}
		slot := l.slot(text, best)
		l.literals = append(l.literals, literal{text, int32(best), l.heads[slot], from, to})
		l.heads[slot] = int32(len(l.literals))
		filed[slot]++
	}
	return l
}

func (l *literalIndex) slot(text string, at int) uint32 {
	return l.hash(uint32(text[at])<<16 | uint32(text[at+1])<<8 | uint32(text[at+2]))
}

func (l *literalIndex) hash(trigram uint32) uint32 { return trigram * 0x9e3779b1 >> (l.shift & 31) }

// find searches each string in texts for the indexed literals, and appends a span of candidate right rows for each literal found. To avoid duplicates,
// lastRow records for each literal the last row that contained it, plus one.
func (l *literalIndex) find(spans []span, texts *array.String, lastRow []int32) []span {
	for row := range int32(texts.Len()) {
		if texts.IsNull(int(row)) {
			continue
		}
		for _, s := range l.short {
			spans = append(spans, span{row, s.from, s.to})
		}
		text, window := texts.Value(int(row)), uint32(0)
		for end := range len(text) {
			window = (window<<8 | uint32(text[end])) & (1<<(8*gram) - 1)
			for k := l.heads[l.hash(window)]; k > 0; k = l.literals[k-1].next {
				lit := &l.literals[k-1]
				if start := end + 1 - gram - int(lit.at); start >= 0 && lastRow[k-1] != row+1 && strings.HasPrefix(text[start:], lit.text) {
					lastRow[k-1] = row + 1
					spans = append(spans, span{row, lit.from, lit.to})
				}
			}
		}
	}
	return spans
}

// size returns the memory of the index in bytes.
func (l *literalIndex) size() int64 {
	n := int64(4*len(l.heads) + 12*len(l.short))
	for _, lit := range l.literals {
		n += int64(32 + len(lit.text))
	}
	return n
}
