package answertest

import (
	"cmp"
	"fmt"
	"strings"
)

// A window is an OVER clause on the table t.
type window struct {
	partition []expression
	order     ordering
	total     bool   // the order has no ties
	unit      string // empty for the default frame
	from, to  bound
	exclude   string
}

// A bound is an end of a frame.
type bound struct {
	side   int         // -1 for PRECEDING, 0 for CURRENT ROW, 1 for FOLLOWING
	offset *expression // nil for UNBOUNDED
}

func (b bound) String() string {
	word := []string{"preceding", "current row", "following"}[b.side+1]
	switch {
	case b.side == 0:
		return word
	case b.offset == nil:
		return "unbounded " + word
	}
	return b.offset.sql + " " + word
}

func (v window) String() string {
	var parts []string
	if v.partition != nil {
		parts = append(parts, "partition by", commas(v.partition))
	}
	if v.order != nil {
		parts = append(parts, "order by", commas(v.order))
	}
	if v.unit != "" {
		parts = append(parts, fmt.Sprintf("%s between %s and %s", v.unit, v.from, v.to))
	}
	if v.exclude != "" {
		parts = append(parts, "exclude", v.exclude)
	}
	return " over (" + strings.Join(parts, " ") + ")"
}

func (w *world) window() window {
	v := window{unit: pick(w, "", "rows", "rows", "range", "groups"), from: bound{side: -1}}
	if w.oneIn(2) {
		v.partition = []expression{ref("t", pick(w, "k", "c", "s", "d"))}
	}
	switch {
	case v.unit == "" && w.oneIn(2):
	case v.unit == "range":
		v.order = ordering{w.sortKey(ref("t", pick(w, "id", "n", "f", "m", "d")))}
	case v.unit == "rows" || w.oneIn(3):
		v.order, v.total = w.totalOrder("t"), true
	default:
		v.order = ordering{w.sortKey(ref("t", pick(w, "n", "s", "d", "dt")))}
	}
	if v.unit == "" {
		return v
	}
	a, b := pick(w, -20, -3, -2, -1, 0, 1), pick(w, -1, 0, 0, 1, 2, 20)
	v.from, v.to = w.bound(min(a, b), -1), w.bound(max(a, b), 1)
	if w.oneIn(4) {
		v.exclude = pick(w, "current row", "group", "ties", "no others")
	}
	return v
}

// bound returns a bound at the given distance from the current row, or sometimes one further towards the given side.
func (w *world) bound(distance, side int) bound {
	switch w.IntN(12) {
	case 0, 1, 2:
		return bound{side: side}
	case 3:
		return bound{side, new(coalesce(ref("t", "k"), constant(1)))}
	}
	return bound{cmp.Compare(distance, 0), new(constant(max(distance, -distance)))}
}

// frames returns the frame of each row.
func (v window) frames(rows []*scope) map[*scope][]*scope {
	frames := map[*scope][]*scope{}
	for _, part := range groupBy(v.order.sort(rows), func(s *scope) any { return evalAll(v.partition, s) }) {
		peers := make([]int, len(part))
		for i := 1; i < len(part); i++ {
			peers[i] = peers[i-1] + bit(v.order.order(part[i-1], part[i]) != 0)
		}
		for i, current := range part {
			for j, other := range part {
				inside := v.place(part, peers, i, j, v.from) >= 0 && v.place(part, peers, i, j, v.to) <= 0
				if inside && !v.excludes(i == j, peers[i] == peers[j]) {
					frames[current] = append(frames[current], other)
				}
			}
		}
	}
	return frames
}

// place is negative if row j of a partition lies before the bound of row i, and positive if it lies behind it. peers
// numbers the groups of tied rows.
func (v window) place(part []*scope, peers []int, i, j int, b bound) int {
	distance := 0
	if b.side != 0 {
		if b.offset == nil {
			return -b.side
		}
		distance = b.side * int(b.offset.eval(part[i]).(int64))
	}
	switch {
	case v.unit == "rows":
		return j - i - distance
	case v.unit == "groups" || distance == 0:
		return peers[j] - peers[i] - distance
	}
	key := v.order[0]
	if key.descending {
		distance = -distance
	}
	limit := key.eval(part[i])
	if limit != nil {
		limit = float(limit) + float64(distance)
	}
	return key.order(key.eval(part[j]), limit)
}

func (v window) excludes(current, tied bool) bool {
	switch v.exclude {
	case "current row":
		return current
	case "group":
		return tied
	case "ties":
		return tied && !current
	}
	return false
}
