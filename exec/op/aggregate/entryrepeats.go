package aggregate

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// lastGroups remembers which group has last had each entry of the dictionary from which a call selects its argument.
// That finds most repeats without reading a string if a value belongs to one group at a time, as with groups by day.
type lastGroups struct {
	dictionary arrow.Array // identifies the entries, and is not retained
	groups     []uint32    // the last group of each entry plus 1, or 0
}

// withoutRepeats returns the rows of rec that call i needs, if it ignores repeats and many rows repeat a string that
// their group has had. ok is false if the call should get all rows. ids are the groups of the rows.
func (g *groupTable) withoutRepeats(i int, rec arrow.Record, ids []uint32) (needed []int32, ok bool) {
	c := g.spec.calls[i]
	if !c.ignoresRepeats || len(c.args) != 1 || g.passes {
		return nil, false
	}
	source, rows := expr.Selected(rec, c.args[0])
	if _, isText := source.(*array.String); !isText {
		return nil, false
	}
	if width := source.Len(); 2*int64(g.n)*int64(width) <= int64(len(rows)) { // most rows must be repeats
		g.picked = vec.Sized(g.picked, g.n*width)
		return firstPairs(g.picked, make([]uint8, g.n*width), width, ids, rows), true
	}
	if !mayRepeat(source, rows, g.env.BatchRows) {
		return nil, false
	}
	last := &g.lastGroups[i]
	if last.dictionary != source {
		last.dictionary, last.groups = source, vec.Zeroed(last.groups, source.Len())
	}
	g.picked = vec.Sized(g.picked, len(rows))
	needed = changedPairs(g.picked, last.groups, ids, rows)
	return needed, len(needed) < len(rows)-len(rows)/8
}

// changedPairs returns, in out, the positions at which the group of an entry is not its last one, and updates last.
//
//go:noinline
func changedPairs(out []int32, last, groups []uint32, entries []int32) []int32 {
	n := 0
	for i, group := range groups[:len(entries)] {
		if known := &last[entries[i]]; *known != group+1 {
			*known, out[n] = group+1, int32(i)
			n++
		}
	}
	return out[:n]
}

// firstPairs returns, in out, the positions at which a pair of group and row is new. seen has width flags for each group.
//
//go:noinline
func firstPairs(out []int32, seen []uint8, width int, groups []uint32, rows []int32) []int32 {
	n := 0
	for i, group := range groups[:len(rows)] {
		if flag := &seen[int(group)*width+int(rows[i])]; *flag == 0 {
			*flag, out[n] = 1, int32(i)
			if n++; n == len(seen) {
				break
			}
		}
	}
	return out[:n]
}
