package scheduler

import (
	"errors"

	"github.com/winnowdb/winnow/cluster/scheduler/picture"
	"github.com/winnowdb/winnow/proto/chart"
)

// drawChart returns the chart of a table as a PNG image; nil if there is nothing to draw.
func drawChart(kind string, t *Table) ([]byte, error) {
	columns := make([]chart.Column, len(t.Columns))
	for i, name := range t.Columns {
		if columns[i].Name = name; t.Numbers[i] {
			columns[i].Type = chart.Fraction
		}
	}
	rows := make([][]chart.Cell, len(t.Rows))
	for i, row := range t.Rows {
		for _, text := range row {
			rows[i] = append(rows[i], chart.Cell{Text: text, Null: text == "" || text == "NULL"})
		}
	}
	c, err := chart.Describe(columns, rows, chart.Options{Kind: chart.Kind(kind)})
	if errors.Is(err, chart.ErrNothingToDraw) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return picture.PNG(c)
}
