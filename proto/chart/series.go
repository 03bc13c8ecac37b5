package chart

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
)

// palette is the Okabe-Ito palette, whose colours colour-blind people can tell apart. Its yellow is darkened, and its black is replaced by a violet.
var palette = [MaxSeries]string{"#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9", "#6f4c9b", "#a39b1a", red}

const (
	red  = "#d55e00" // for errors, if there are any
	grey = "#8c8c8c" // for the sum of the other series
)

// group is a set of rows that have the same values in the series key columns.
type group struct {
	name string
	rows []int
	size float64
	rest bool // it stands for all small groups
}

// gather returns a series for each group and each column that is drawn.
func (r *result) gather(c *Chart, p placement) ([]Series, error) {
	limit := MaxSeries
	if r.keys != nil {
		limit = MaxPanels
	}
	r.values = slices.DeleteFunc(r.values, func(i int) bool {
		if r.any(i, func(c Cell) bool { return math.IsNaN(c.number()) }) {
			r.note("Values of %s that are not finite numbers are left out.", r.columns[i].label)
		}
		for n, row := range r.rows {
			if p.index[n] >= 0 && !math.IsNaN(row[i].number()) {
				return false
			}
		}
		r.note("%s has no numbers.", r.columns[i].label)
		return true
	})
	if len(r.values) == 0 {
		return nil, fmt.Errorf("%w: all values are NULL or not finite", ErrNothingToDraw)
	}
	if len(r.values) > limit {
		r.note("Not shown: %s.", clean(list(r.labels(r.values[limit:])), 100))
		r.values = r.values[:limit]
	}
	groups := r.largest(r.groups(p))
	var drawn []Series
	for _, column := range r.values {
		for _, g := range groups {
			s := Series{Name: g.name, Column: column}
			if r.keys == nil {
				s.Name = r.columns[column].label
			}
			if g.rest {
				if s.Colour = grey; r.columns[column].measure != count {
					continue
				}
			}
			s.Values = r.valuesOf(g, column, p, len(c.X.Values))
			drawn = append(drawn, s)
		}
	}
	colour(drawn)
	return drawn, nil
}

// groups splits the rows into groups by their series keys. A group's size is its largest absolute value in the first plotted column, so that a series
// with a short burst is not dropped.
func (r *result) groups(p placement) []group {
	var groups []group
	indexes := map[string]int{}
	for n, row := range r.rows {
		if p.index[n] < 0 {
			continue
		}
		id := identity(row, r.keys)
		i, ok := indexes[id]
		if !ok {
			i, indexes[id] = len(groups), len(groups)
			groups = append(groups, group{name: clean(r.text(row, r.keys), 60)})
		}
		groups[i].rows = append(groups[i].rows, n)
		if v := math.Abs(row[r.values[0]].number()); v > groups[i].size {
			groups[i].size = v
		}
	}
	// The order of the rows must not decide the colours.
	slices.SortStableFunc(groups, func(a, b group) int {
		return cmp.Or(cmp.Compare(Cell{Text: a.name}.number(), Cell{Text: b.name}.number()), strings.Compare(a.name, b.name))
	})
	return groups
}

// largest returns the groups to draw: all of them if there are at most MaxSeries, and otherwise only the largest. The remaining groups are left out or
// combined into one.
func (r *result) largest(groups []group) []group {
	if len(groups) <= MaxSeries {
		return groups
	}
	const kept = 5 // fewer than MaxSeries, because lines of similar size cross each other
	slices.SortStableFunc(groups, func(a, b group) int { return cmp.Compare(b.size, a.size) })
	rest := group{name: "other", rest: true}
	for _, g := range groups[kept:] {
		rest.rows = append(rest.rows, g.rows...)
	}
	others := "the others are left out"
	if slices.ContainsFunc(r.values, func(i int) bool { return r.columns[i].measure == count }) {
		others = `"other" is the sum of the rest`
	}
	r.note("Of %s series, the %d with the highest peaks are shown; %s.", separated(float64(len(groups))), kept, others)
	return append(groups[:kept], rest)
}

// valuesOf returns the values of a group at each position on the x axis.
func (r *result) valuesOf(g group, column int, p placement, places int) Numbers {
	col := &r.columns[column]
	values, seen := make(Numbers, places), make([]bool, places)
	for i := range values {
		if r.partial || !p.covered[i] || col.measure != count && col.measure != unique {
			values[i] = math.NaN()
		}
	}
	repeated := false
	add := g.rest || col.measure == count
	for _, n := range g.rows {
		i, v := p.index[n], r.rows[n][column].number()
		repeated = repeated || seen[i]
		switch {
		case !seen[i] || math.IsNaN(values[i]):
			values[i], seen[i] = v, true
		case math.IsNaN(v):
		case add:
			values[i] += v
		default:
			values[i] = max(values[i], v)
		}
	}
	if repeated && !add {
		r.note("Where rows have the same %s, the largest %s is shown.", r.xName(), col.label)
	} else if repeated && !g.rest {
		r.note("Where rows have the same %s, the sum of %s is shown.", r.xName(), col.label)
	}
	return values
}

// levels maps log levels to palette indexes, so that they look the same in all charts.
var levels = map[string]int{"info": 0, "warn": 1, "warning": 1, "notice": 2, "debug": 4, "fatal": 5, "critical": 5, "trace": 6}

// colour assigns colours to the series, giving the same colour to series with the same name. The first series whose name suggests errors is red.
func colour(drawn []Series) {
	colours := map[string]string{}
	next := 0
	if i := slices.IndexFunc(drawn, func(s Series) bool {
		return hasAny(wordsOf(s.Name), "error errors failed failures 5xx") || hasAny([]string{s.Name}, "500 502 503 504")
	}); i >= 0 {
		colours[drawn[i].Name] = red
	}
	taken := func(colour string) bool { return slices.Contains(slices.Collect(maps.Values(colours)), colour) }
	for _, s := range drawn {
		if i, ok := levels[strings.ToLower(s.Name)]; ok && !taken(palette[i]) {
			colours[s.Name] = palette[i]
		}
	}
	for i := range drawn {
		s := &drawn[i]
		if s.Colour != "" {
			continue
		}
		if colours[s.Name] == "" {
			for next < len(palette)-1 && taken(palette[next]) {
				next++
			}
			colours[s.Name] = palette[next]
			next++
		}
		s.Colour = colours[s.Name]
	}
}
