package chart

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
)

// placement holds the positions of rows on the x axis.
type placement struct {
	index   []int  // index in Axis.Values for each row; -1 if the row has no position
	covered []bool // for each position: the query covers it, so a series without a row there has a count of 0
}

// layOut builds the x axis, and chooses the kind of chart if none was requested.
func (r *result) layOut(c *Chart, o Options) (placement, error) {
	c.X = Axis{Scale: r.scale, Name: r.xName(), Columns: append([]int{}, r.x...), Step: 1}
	if r.scale == Category {
		c.Kind = cmp.Or(c.Kind, Bar)
		return r.layOutCategories(&c.X), nil
	}
	var xs []float64
	var g grid
	if r.scale == Time {
		xs, g, c.X.Clock = r.times.seconds, r.times.grid(), r.times.clock
		// Per-second counts are treated as buckets, however few seconds have a count.
		g.regular = g.regular || !slices.ContainsFunc(r.values, func(i int) bool { return r.columns[i].measure != count })
	} else {
		for n, row := range r.rows {
			if xs = append(xs, float64(n+1)); r.x != nil {
				xs[n] = row[r.x[0]].number()
			}
		}
		g = numberGrid(xs)
	}
	if len(g.values) == 0 {
		return placement{}, fmt.Errorf("%w: %s has no values", ErrNothingToDraw, c.X.Name)
	}
	c.X.Values, c.X.Step, c.X.Months = g.filled(cmp.Or(o.MaxPoints, MaxPoints)), g.step, g.months
	if !g.regular {
		c.X.Step = g.usual
	}
	if c.Kind == "" {
		if c.Kind = Line; len(g.values) == 1 || r.scale == Number && g.regular && len(c.X.Values) <= MaxCategories {
			c.Kind = Bar
		}
	}
	p := placement{index: make([]int, len(xs)), covered: make([]bool, len(c.X.Values))}
	missing := 0
	for n, x := range xs {
		if p.index[n], _ = slices.BinarySearch(c.X.Values, x); math.IsNaN(x) {
			p.index[n] = -1
			missing++
		}
	}
	if g.regular {
		p.cover(o.Earlier)
	}
	if missing > 0 {
		r.note("Not shown: %s without %s.", plural(missing, "row"), c.X.Name)
	}
	return p, nil
}

// cover sets p.covered for the x positions that have rows, and for all positions between the rows of the current query. The argument is the number of
// leading rows that come from earlier queries. Gaps between those rows are not marked, because it is possible that no query covered them.
func (p *placement) cover(earlier int) {
	first, last := len(p.covered), -1
	for n, i := range p.index {
		if i < 0 {
			continue
		}
		if p.covered[i] = true; n >= earlier {
			first, last = min(first, i), max(last, i)
		}
	}
	for i := first; i <= last; i++ {
		p.covered[i] = true
	}
}

func (r *result) layOutCategories(a *Axis) placement {
	p := placement{index: make([]int, len(r.rows))}
	places := map[string]int{}
	for n, row := range r.rows {
		id := identity(row, r.x)
		place, ok := places[id]
		if !ok || r.x == nil {
			place, places[id] = len(a.Values), len(a.Values)
			label := clean(r.text(row, r.x), 100)
			if r.x == nil && len(r.rows) > 1 {
				label = strconv.Itoa(n + 1)
			}
			a.Values, a.Labels = append(a.Values, float64(place)), append(a.Labels, label)
		}
		p.index[n] = place
	}
	p.covered = slices.Repeat([]bool{true}, len(a.Values))
	return p
}

// limitX reduces the x axis to what can be shown.
func (r *result) limitX(c *Chart, drawn []Series, o Options) {
	points := cmp.Or(o.MaxPoints, MaxPoints)
	switch {
	case c.X.Scale == Category && c.Kind == Bar:
		r.keepLargest(&c.X, drawn, cmp.Or(o.MaxCategories, MaxCategories), r.unordered && r.x != nil)
	case c.X.Scale == Category:
		r.keepLargest(&c.X, drawn, points, false)
	case len(c.X.Values) > points:
		c.Kind = Line
		thin(&c.X, drawn, max(1, points/2))
		r.note("Close points are reduced to their lowest and highest values.")
	}
}

// keepLargest keeps the categories that have the largest values in the first drawn column; limit is the maximum number to keep. If sorted is set, they
// are ordered by value; otherwise they stay in the order of the rows.
func (r *result) keepLargest(a *Axis, drawn []Series, limit int, sorted bool) {
	sizes, order := make([]float64, len(a.Values)), make([]int, len(a.Values))
	for i := range order {
		order[i] = i
		for _, s := range drawn {
			if s.Column == drawn[0].Column && !math.IsNaN(s.Values[i]) {
				sizes[i] += math.Abs(s.Values[i])
			}
		}
	}
	slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(sizes[j], sizes[i]) })
	if len(order) > limit {
		r.note("The %d largest of %s values of %s are shown.", limit, separated(float64(len(order))), a.Name)
		order = order[:limit]
	}
	if !sorted {
		slices.Sort(order)
	}
	a.Values, a.Labels = a.Values[:len(order)], pick(a.Labels, order)
	for i := range drawn {
		drawn[i].Values = pick(drawn[i].Values, order)
	}
}

func pick[T any](from []T, indexes []int) []T {
	out := make([]T, len(indexes))
	for n, i := range indexes {
		out[n] = from[i]
	}
	return out
}

// thin downsamples the series. It divides the x axis into the given number of equal parts and keeps the minimum and the maximum of each, so that no peak
// or drop is lost.
func thin(a *Axis, drawn []Series, parts int) {
	xs := a.Values
	width := (xs[len(xs)-1] - xs[0]) / float64(parts)
	partOf := func(x float64) int { return min(parts-1, int((x-xs[0])/width)) }
	// The points on both sides of an empty part are kept as they are, or the line would slope from a peak across it.
	atHole := func(i int) bool {
		return i > 0 && partOf(xs[i])-partOf(xs[i-1]) > 1 || i+1 < len(xs) && partOf(xs[i+1])-partOf(xs[i]) > 1
	}
	kept := make([]Numbers, len(drawn))
	a.Values, a.Step, a.Months = nil, width/2, 0
	for from, to := 0, 0; from < len(xs); from = to {
		to++
		for to < len(xs) && partOf(xs[to]) == partOf(xs[from]) && !atHole(from) && !atHole(to) {
			to++
		}
		ends := slices.Compact([]float64{xs[from], xs[to-1]})
		a.Values = append(a.Values, ends...)
		for n, s := range drawn {
			low, high := from, from
			for i := from; i < to; i++ {
				if s.Values[i] < s.Values[low] || math.IsNaN(s.Values[low]) {
					low = i
				}
				if s.Values[i] > s.Values[high] || math.IsNaN(s.Values[high]) {
					high = i
				}
			}
			extremes := []float64{s.Values[min(low, high)], s.Values[max(low, high)]}
			if to-from <= 2 {
				extremes = s.Values[from:to]
			}
			kept[n] = append(kept[n], extremes...)
		}
	}
	for n := range drawn {
		drawn[n].Values = kept[n]
	}
}

func (a *Axis) setRange(kind Kind) {
	a.Min, a.Max = a.Values[0], a.Values[len(a.Values)-1]
	room := 0.0
	if len(a.Values) == 1 && a.Scale != Category {
		room = max(2*a.Step, math.Abs(a.Min)*1e-12)
	} else if kind == Bar || a.Scale == Category {
		room = a.Step / 2
	}
	a.Min, a.Max = a.Min-room, a.Max+room
}
