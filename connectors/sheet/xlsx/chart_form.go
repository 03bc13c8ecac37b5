package xlsx

import (
	"math"
	"time"
	"unicode/utf8"

	"github.com/winnowdb/winnow/proto/chart"
)

// chooseForm chooses the plot type and the kind of x axis. Spreadsheet programs draw only two kinds of axis to scale: a date axis of whole days, and a
// value axis, which only scatter plots can use. Bar and area charts with time buckets shorter than a day therefore use a category axis with one category
// per bucket. Such an axis is to scale only if no bucket is missing.
func (d *chartData) chooseForm(timestamps bool) {
	x := &d.X
	d.plot = map[string]string{"line": "lineChart", "area": "areaChart", "column": "barChart", "bar": "barChart", "pie": "pieChart"}[d.kind]
	d.axis, d.format, d.caption = "catAx", "General", x.Name
	days := x.Scale == chart.Time && !x.Clock && (x.Months > 0 || math.Mod(x.Step, secondsADay) == 0 && math.Mod(x.Values[0], secondsADay) == 0)
	switch {
	case x.Scale == chart.Category || d.kind == "pie":
	case days && !timestamps:
		_, unit := d.ticks()
		if d.axis, d.format, d.unit = "dateAx", "mmm d", math.Ceil(unit/secondsADay); d.byMonths() {
			d.format, d.unit = "mmm yyyy", math.Round(unit/secondsADay/30.44)
		}
	case d.Kind == chart.Line || !x.Even():
		d.plot, d.axis = "scatterChart", "valAx"
		d.scale()
	case x.Scale == chart.Time:
		d.format = "mmm d hh:mm" // for later, if a chart that keeps this axis gets times in place of strings
	}
	if x.Scale == chart.Time {
		if d.caption = x.Label(0); len(x.Values) > 1 {
			d.caption += " to " + x.Label(len(x.Values)-1)
		}
	}
	if d.Note != "" {
		d.caption += ". " + d.Note
	}
}

// ticks returns the first tick of the x axis, and the average distance between ticks.
func (d *chartData) ticks() (first, unit float64) {
	const columnWidth, letterWidth = 64, 7 // pixels
	x := &d.X
	ticks := x.Ticks(chart.Ruler{Width: (chartColumns - 1) * columnWidth / letterWidth, Gap: 4, Measure: letters})
	if n := len(ticks) - 1; n > 0 {
		return ticks[0].Value, (ticks[n].Value - ticks[0].Value) / float64(n)
	}
	return ticks[0].Value, max(x.Step, x.Values[len(x.Values)-1]-x.Values[0])
}

func letters(s string) float64 { return float64(utf8.RuneCountInString(s)) }

// byMonths reports whether the ticks of an axis of days are whole months apart.
func (d *chartData) byMonths() bool {
	_, unit := d.ticks()
	return unit >= 28*secondsADay
}

// timeUnit returns the unit of d.unit on a date axis: "days" or "months".
func (d *chartData) timeUnit() string {
	if d.byMonths() {
		return "months"
	}
	return "days"
}

// scale sets the range, the ticks and the format of a value axis. Spreadsheet programs count ticks from the start of the axis.
func (d *chartData) scale() {
	x := &d.X
	first, unit := d.ticks()
	if x.Scale == chart.Time {
		switch {
		case unit >= 28*secondsADay:
			unit, d.format = math.Ceil(unit/secondsADay)*secondsADay, "yyyy-mm-dd" // months differ in length, so the ticks drift
		case unit >= secondsADay && !x.Clock:
			d.format = "mmm d"
		case unit >= 60:
			d.format = "hh:mm"
		case unit >= 1:
			d.format = "hh:mm:ss"
		default:
			d.format = "hh:mm:ss.000"
		}
		if unit < secondsADay && math.Floor(x.Min/secondsADay) != math.Floor(x.Max/secondsADay) && !x.Clock {
			d.format += "\nmmm d"
		}
	}
	d.min, d.max = d.serial(first-math.Ceil((first-x.Min)/unit)*unit), d.serial(x.Max)
	if d.unit = unit; x.Scale == chart.Time {
		d.unit = (unit + 1e-5) / secondsADay // a tick a little too early would be shown as 13:59
	}
}

// category returns the label of the i-th value on an axis of categories.
func (d *chartData) category(i int) string {
	label := d.X.Label(i)
	if at, err := time.Parse("2006-01-02 15:04", label); err == nil {
		if d.X.Max-d.X.Min <= secondsADay {
			return at.Format("15:04") // the caption has the dates
		}
		return at.Format("Jan 2 15:04")
	}
	if d.kind == "bar" || d.kind == "pie" {
		return chart.Ruler{Measure: letters}.Cut(label, 40)
	}
	return chart.Ruler{Measure: letters}.Cut(label, 22)
}
