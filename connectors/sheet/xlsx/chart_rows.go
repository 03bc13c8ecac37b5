package xlsx

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/proto/chart"
	"github.com/winnowdb/winnow/proto/sortby"
)

const (
	recentCells = 250_000 // that a chart is derived from
	recentText  = 200     // bytes of each
	secondsADay = 24 * 60 * 60
	days1970    = 25569 // the serial day of 1970-01-01
)

// recentRows has the last rows of a worksheet, by the columns of the table. A nil recentRows ignores them.
type recentRows struct {
	ring  [][]sheet.Cell
	total int
}

func (r *recentRows) add(columns int, cell func(column int) sheet.Cell) {
	if r == nil {
		return
	}
	if len(r.ring)*columns < recentCells {
		r.ring = append(r.ring, make([]sheet.Cell, columns))
	}
	row := r.ring[r.total%len(r.ring)]
	for i := range row {
		if row[i] = cell(i); len(row[i].Text) > recentText {
			row[i].Text = strings.Clone(row[i].Text[:recentText])
		}
	}
	r.total++
}

// addOld adds a row that the worksheet has already.
func (r *recentRows) addOld(cells []cell, positions []int) {
	r.add(len(positions), func(column int) sheet.Cell {
		if i := slices.IndexFunc(cells, func(c cell) bool { return c.column == positions[column] }); i >= 0 {
			return cells[i].value
		}
		return sheet.Cell{}
	})
}

// rows returns the rows in their order. If earlier ones are missing, it leaves out those of the first key too, which may be incomplete.
func (r *recentRows) rows(columns []chart.Column) (rows [][]chart.Cell) {
	if r.total == 0 {
		return nil
	}
	ordered := slices.Concat(r.ring[r.total%len(r.ring):], r.ring[:r.total%len(r.ring)])
	if r.total > len(ordered) {
		ordered = ordered[max(0, slices.IndexFunc(ordered, func(row []sheet.Cell) bool { return row[0] != ordered[0][0] })):]
	}
	for _, row := range ordered {
		cells := make([]chart.Cell, len(row))
		for i, c := range row {
			cells[i] = chart.Cell{Text: c.String(), Null: c.Kind == sheet.Empty}
			if c.Kind == sheet.Date || c.Kind == sheet.DateTime || c.Kind == sheet.Number && columns[i].Type >= chart.Date {
				// Digits below milliseconds are rounding errors, which would hide the width of the buckets.
				at := time.UnixMilli(int64(math.Round((c.Number - days1970) * millisPerDay))).UTC()
				cells[i].Text = strings.TrimSuffix(at.Format("2006-01-02 15:04:05.999"), " 00:00:00")
			}
		}
		rows = append(rows, cells)
	}
	return rows
}

func typeInChart(c sheet.Column) chart.Type {
	switch id := c.Type.ID(); {
	case arrow.IsInteger(id):
		return chart.Integer
	case arrow.IsFloating(id) || arrow.IsDecimal(id):
		return chart.Fraction
	case id == arrow.DATE32:
		return chart.Date
	case id == arrow.TIMESTAMP:
		return chart.Timestamp
	}
	return chart.Text
}

// deriveChart returns the chart of the recent rows of p. kind is a value of the property chart.
func deriveChart(t *target, p *section, kind string, date1904 bool) (*chartData, error) {
	columns := make([]chart.Column, len(t.columns))
	for i, c := range t.columns {
		columns[i] = chart.Column{Name: c.Header, Type: typeInChart(c), Percent: strings.HasSuffix(t.formats[i].Code, "%")}
	}
	o := chart.Options{Kind: chart.Bar, MaxPoints: chartPoints}
	switch kind {
	case "area", "column", "bar":
	case "pie":
		o.NoSeries, o.MaxCategories, o.MaxPoints = true, recentCells, 3*recentCells
	default:
		kind, o.Kind = "line", chart.Line
	}
	rows := p.recent.rows(columns)
	c, err := chart.Describe(columns, rows, o)
	if err != nil {
		return nil, err
	}
	if len(rows) < p.recent.total {
		c.Note = strings.TrimSpace("The last " + strconv.Itoa(len(rows)) + " rows are drawn. " + c.Note)
	}
	if kind == "pie" {
		slice(c)
	}
	d := &chartData{Chart: c, summary: summary{kind: kind, rows: len(c.X.Values)}, epoch: days1970}
	if date1904 {
		d.epoch -= days1904
	}
	for _, c := range columns {
		d.sources = append(d.sources, c.Name)
	}
	d.chooseForm(c.X.Scale == chart.Time && columns[c.X.Columns[0]].Type == chart.Timestamp)
	return d, nil
}

// slice turns the first series of a chart into the slices of a pie: the largest values, and the sum of the others, so that it is a whole.
func slice(c *chart.Chart) {
	s := c.Panels[0].Series[0]
	var order []int
	for i, v := range s.Values {
		if v > 0 {
			order = append(order, i)
		} else if v < 0 && !strings.Contains(c.Note, "Negative") {
			c.Note = strings.TrimSpace(c.Note + " Negative values are left out.")
		}
	}
	sortby.StableFunc(order, func(i, j int) int { return cmp.Compare(s.Values[j], s.Values[i]) })
	x := chart.Axis{Scale: chart.Category, Name: c.X.Name}
	var values chart.Numbers
	for n, i := range order {
		if last := chart.MaxSeries - 1; n > last {
			x.Labels[last] = "other"
			values[last] += s.Values[i]
		} else {
			x.Values, x.Labels, values = append(x.Values, float64(n)), append(x.Labels, c.X.Label(i)), append(values, s.Values[i])
		}
	}
	if order != nil {
		c.X, s.Values = x, values
	}
	c.Panels = []chart.Panel{{Title: s.Name, Series: []chart.Series{s}}}
}
