package chart

import (
	"math"
	"slices"
)

// grid holds the distinct values of a time or number axis, and the buckets that contain them.
type grid struct {
	values  []float64 // ascending
	step    float64   // the width of a bucket
	months  int       // the same, if it is whole months
	usual   float64   // the median distance of neighbours
	regular bool      // the values look like buckets, not like the times of single events
}

// newGrid returns the grid for values. Its step is the largest number that divides the distances between all values, to a precision of 0.001. The second
// result is the number of pairs of adjacent values that are exactly one step apart.
func newGrid(values []float64) (g grid, seen int) {
	g.values = slices.DeleteFunc(slices.Clone(values), math.IsNaN)
	slices.Sort(g.values)
	g.values = slices.Compact(g.values)
	g.step, g.usual = 1, 1
	if len(g.values) < 2 {
		return g, 0
	}
	distances := make([]float64, len(g.values)-1)
	divisor := 0.0
	for i := range distances {
		distances[i] = g.values[i+1] - g.values[i]
		divisor = gcd(divisor, math.Round(distances[i]*1000))
	}
	slices.Sort(distances)
	g.step, g.usual = max(divisor, 1)/1000, distances[len(distances)/2]
	for _, d := range distances {
		if math.Abs(d-g.step) < 0.0004 {
			seen++
		}
	}
	return g, seen
}

func gcd(a, b float64) float64 {
	for b != 0 {
		a, b = b, math.Mod(a, b)
	}
	return a
}

func numberGrid(values []float64) grid {
	g, seen := newGrid(values)
	g.regular = 2*seen >= len(g.values)-1
	return g
}

func (t *timeline) grid() grid {
	g, seen := newGrid(t.seconds)
	g.regular = true
	if len(g.values) == 0 {
		return g
	}
	if g.months = monthsApart(g.values); g.months > 0 {
		g.step = float64(g.months) * month
		return g
	}
	// A distance that hardly occurs is a multiple of the real step, which is probably a round one.
	if seen < 2 {
		divisor := math.Round(g.step * 1000)
		if len(g.values) == 1 {
			divisor = gcd(day*1000, math.Abs(math.Round(g.values[0]*1000)))
		}
		for _, round := range []float64{7 * day, day, hour, 30 * minute, 15 * minute, 10 * minute, 5 * minute, minute, 10, 1} {
			if math.Mod(divisor, round*1000) == 0 {
				g.step = round
				break
			}
		}
	}
	g.regular = g.step >= 5 || 2*seen >= len(g.values)-1
	return g
}

// monthsApart returns 12, 3 or 1 if there are several times and all are the starts of years, quarters or months; else 0.
func monthsApart(times []float64) int {
	apart := 12.0
	for _, s := range times {
		if math.Mod(s, day) != 0 || timeOf(s).Day() != 1 || len(times) == 1 {
			return 0
		}
		apart = gcd(apart, float64(timeOf(s).Month()-1))
	}
	if apart == 2 || apart == 4 {
		return 1
	}
	return int(apart)
}

// move returns the bucket that is n steps from v.
func (g *grid) move(v float64, n int) float64 {
	if g.months > 0 {
		return addMonths(v, n*g.months)
	}
	return v + float64(n)*g.step
}

// filled returns the grid's values with the missing buckets between them inserted. If that would give more than limit values, only the first and the
// last bucket of each gap are inserted, which draws the same line. If the values are not regular buckets, one value is inserted in each long gap, so
// that the line is broken there.
func (g *grid) filled(limit int) []float64 {
	all := (g.values[len(g.values)-1]-g.values[0])/g.step < float64(limit)
	out := []float64{g.values[0]}
	for i, v := range g.values[1:] {
		previous := g.values[i]
		switch steps := math.Round((v - previous) / g.step); {
		case !g.regular:
			if v-previous > 10*g.usual {
				out = append(out, previous/2+v/2)
			}
		case all || steps <= 2:
			for n := 1; n < int(steps); n++ {
				out = append(out, g.move(previous, n))
			}
		default:
			out = append(out, g.move(previous, 1), g.move(v, -1))
		}
		out = append(out, v)
	}
	return slices.Compact(out)
}
