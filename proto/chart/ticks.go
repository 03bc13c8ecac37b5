package chart

import (
	"math"
	"time"
)

// Ruler measures an x axis and its labels in one unit, such as pixels or the cells of a terminal.
type Ruler struct {
	Width   float64              // of the axis
	Gap     float64              // the least room between two labels
	Measure func(string) float64 // the width of a label
}

// Left returns the position of the left edge of label. The label is centred on place, but stays within the axis.
func (r Ruler) Left(place float64, label string) float64 {
	width := r.Measure(label)
	return max(0, min(place-width/2, r.Width-width))
}

// Cut shortens text to the given width.
func (r Ruler) Cut(text string, width float64) string {
	for runes := []rune(text); len(runes) > 0 && r.Measure(text) > width; {
		runes = runes[:len(runes)-1]
		text = string(runes) + "…"
	}
	return text
}

// Place returns the position of the value v on an axis of the given width.
func (a *Axis) Place(v, width float64) float64 { return (v - a.Min) / (a.Max - a.Min) * width }

// Ticks returns as many ticks at round values as fit on the axis. Each label can have two lines. The labels do not overlap if they are drawn at the
// positions that Ruler.Left returns.
func (a *Axis) Ticks(r Ruler) []Tick {
	most := max(1, min(12, r.Width/r.Gap))
	switch {
	case len(a.Values) == 1:
	case a.Scale == Time:
		for _, u := range tickUnits() {
			if u.seconds >= a.Step*0.99 {
				if ticks := a.timeTicks(u, most); len(ticks) > 0 && a.fit(ticks, r) {
					return a.withDates(ticks, u, r)
				}
			}
		}
	case a.Scale == Number:
		for step := roundUp(max((a.Max-a.Min)/most, a.Step, math.Abs(a.Max)*1e-14)); step <= a.Max-a.Min; step = roundUp(step * 1.5) {
			var ticks []Tick
			for n := math.Ceil(a.Min / step); n*step <= a.Max; n++ {
				ticks = append(ticks, Tick{Value: tidy(n * step), Label: short(n*step, step)})
			}
			if len(ticks) > 0 && a.fit(ticks, r) {
				return ticks
			}
		}
	default:
		for every := 1; every < len(a.Values); every += 1 + every/8 {
			room := r.Width/float64(len(a.Values))*float64(every) - r.Gap
			var ticks []Tick
			for i := (every - 1) / 2; i < len(a.Values) && room > 0; i += every {
				ticks = append(ticks, Tick{Value: a.Values[i], Label: r.Cut(a.Labels[i], max(room, r.Measure("0000000000")))})
			}
			if len(ticks) > 0 && a.fit(ticks, r) {
				return ticks
			}
		}
	}
	return []Tick{{Value: a.Values[0], Label: r.Cut(a.Label(0), r.Width)}}
}

// Label returns the i-th value of the axis in full, as beside a horizontal bar.
func (a *Axis) Label(i int) string {
	switch a.Scale {
	case Category:
		return a.Labels[i]
	case Number:
		return decimals(a.Values[i], 6)
	}
	layout := "2006-01-02 15:04:05.000"
	switch offset := math.Mod(a.Values[0], day); {
	case a.Months > 0:
		layout = "2006-01"
	case math.Mod(a.Step, day) == 0 && offset == 0 && !a.Clock:
		layout = time.DateOnly
	case math.Mod(a.Step, minute) == 0 && math.Mod(offset, minute) == 0:
		layout = "2006-01-02 15:04"
	case math.Mod(a.Step, 1) == 0:
		layout = time.DateTime
	}
	if a.Clock {
		layout = layout[len("2006-01-02 "):]
	}
	return timeOf(a.Values[i]).Format(layout)
}

func (a *Axis) fit(ticks []Tick, r Ruler) bool {
	end := math.Inf(-1)
	for _, t := range ticks {
		left := r.Left(a.Place(t.Value, r.Width), t.Label)
		if left < end+r.Gap {
			return false
		}
		end = left + r.Measure(t.Label)
	}
	return end <= r.Width
}

// tickUnit is a possible spacing of ticks on a time axis, with the time layouts for the two lines of their labels.
type tickUnit struct {
	seconds      float64
	months       int
	label, below string
}

func tickUnits() (units []tickUnit) {
	add := func(size float64, label, below string, multiples ...int) {
		for _, n := range multiples {
			units = append(units, tickUnit{seconds: size * float64(n), label: label, below: below})
			if size == month {
				units[len(units)-1].months = n
			}
		}
	}
	const date = "Jan 2, 2006"
	add(0.001, "15:04:05.000", date, 1, 2, 5, 10, 20, 50, 100, 200, 500)
	add(1, "15:04:05", date, 1, 2, 5, 10, 15, 30)
	add(minute, "15:04", date, 1, 2, 5, 10, 15, 30, 60, 120, 180, 240, 360, 720)
	add(day, "Jan 2", "2006", 1, 2, 3, 7, 14)
	add(month, "Jan", "2006", 1, 2, 3, 6)
	add(month, "2006", "", 12, 24, 60, 120, 240, 600, 1200, 2400, 6000, 12000, 24000)
	return units
}

// timeTicks returns ticks at the multiples of u on the axis, or nil if their number would exceed the given maximum. Days are counted from the first
// value, so that the ticks of weekly buckets fall on the buckets.
func (a *Axis) timeTicks(u tickUnit, most float64) (ticks []Tick) {
	if (a.Max-a.Min)/u.seconds > most {
		return nil
	}
	g := grid{step: u.seconds, months: u.months}
	first := math.Floor(a.Min/u.seconds) * u.seconds
	if u.months > 0 {
		t := timeOf(a.Min)
		first = float64(time.Date(0, time.Month(1+(t.Year()*12+int(t.Month())-1)/u.months*u.months), 1, 0, 0, 0, 0, time.UTC).Unix())
	} else if u.seconds >= day {
		first = math.Ceil(a.Values[0]/day) * day
	}
	for n := 0; g.move(first, n) <= a.Max; n++ {
		if v := g.move(first, n); v >= a.Min {
			ticks = append(ticks, Tick{Value: v, Label: timeOf(v).Format(u.label)})
		}
	}
	return ticks
}

// withDates adds the second label line (Tick.Below) to the first tick and to each tick at which its text changes. If two such labels overlap, the label
// of the first tick is dropped.
func (a *Axis) withDates(ticks []Tick, u tickUnit, r Ruler) []Tick {
	previous, shown, end := "", 0, math.Inf(-1)
	for i := range ticks {
		text := timeOf(ticks[i].Value).Format(u.below)
		if text == previous || a.Clock || r.Measure(text) > r.Width {
			continue
		}
		left := r.Left(a.Place(ticks[i].Value, r.Width), text)
		if left < end+r.Gap {
			if shown > 0 {
				continue
			}
			ticks[0].Below = ""
		}
		ticks[i].Below, previous, shown, end = text, text, i, left+r.Measure(text)
	}
	return ticks
}
