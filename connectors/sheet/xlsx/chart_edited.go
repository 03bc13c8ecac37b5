package xlsx

import (
	"bytes"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/proto/chart"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// chartsReading returns the part names of all charts in the workbook that read from the given hidden worksheet. The second argument lists charts to
// exclude.
func (b *book) chartsReading(data *sheetRef, without []string) (parts []string, err error) {
	for _, f := range b.zip.File {
		if data == nil || !isChart(f.Name) || slices.Contains(without, f.Name) {
			continue
		}
		text, err := b.text(f.Name)
		if err != nil {
			return nil, err
		}
		if bytes.Contains(text, []byte(data.name)) {
			parts = append(parts, f.Name)
		}
	}
	return parts, nil
}

var dataRange = lazyregexp.New(`^'(winnow chart [0-9a-f]{8})'!\$([A-Z]+)\$([0-9]+)(?::\$[A-Z]+\$([0-9]+))?$`)

// refresh updates the XML of a chart that another program has saved, while preserving manual edits. It updates references to whole data columns, the
// range and format of the x axis, and the caption. Each of these is left alone if it was edited since the last append. A new series is added to the
// chart that shows the other series of its panel.
func (d *chartData) refresh(text []byte, old summary) ([]byte, error) {
	var edits, axis []edit // the edits of an axis wait until it is known to be ours
	var last *element      // series that reads the hidden worksheet
	var colours []string   // of the series
	shown, ends, index := map[int]bool{}, 0, 0
	set := func(e *element, name, value string) []edit {
		return e.withAttr(name, func(string) string { return value })
	}
	number := func(v float64) string { return string(appendNumber(nil, v)) }
	formula, sameUnit := "", false
	err := walk(text, func(e *element) {
		value, notNumber := strconv.ParseFloat(e.attr("val"), 64)
		is := func(v float64) bool { return notNumber == nil && math.Abs(value-v) <= 1e-12*math.Abs(v) }
		switch {
		case e.is("f"):
			formula = e.text
		case e.is("numRef", "strRef"):
			column, row, ok := d.locate(formula, old)
			if !ok {
				return
			}
			edits = append(edits, edit{e.start, e.end, d.reference(column, row)})
			if e.parent.is("val", "yVal") && column > 0 {
				shown[column-1], last = true, e.parent.parent
			}
		case e.is("srgbClr") && e.within("ser"):
			colours = append(colours, "#"+strings.ToLower(e.attr("val")))
		case e.is("idx", "order") && e.parent.is("ser"):
			index = max(index, int(value)+1)
		case e.is("t") && e.text == old.caption:
			edits = append(edits, e.withText(func(string) string { return d.caption })...)
		case e.is("min") && is(old.min):
			axis, ends = append(axis, set(e, "val", number(d.min))...), ends+1
		case e.is("max") && is(old.max):
			axis, ends = append(axis, set(e, "val", number(d.max))...), ends+1
		case e.is("majorUnit"):
			axis, sameUnit = append(axis, set(e, "val", number(d.unit))...), is(old.unit)
		case e.is("majorTimeUnit"):
			axis = append(axis, set(e, "val", d.timeUnit())...)
		case e.is("numFmt") && e.parent.is("valAx", "dateAx") && sameFormat(e.attr("formatCode"), old.format):
			axis = append(axis, set(e, "formatCode", d.format)...)
		case e.is("valAx", "catAx", "dateAx"):
			if e.is(d.axis) && (ends == 2 || sameUnit && e.is("dateAx")) {
				edits = append(edits, axis...)
			}
			axis, ends, sameUnit = nil, 0, false
		}
	})
	if err != nil {
		return nil, err
	}
	added := ""
	for i := len(old.columns); i < len(d.columns) && last != nil; i++ {
		if last.parent.is("scatterChart", "lineChart", "areaChart", "barChart") && d.belongsWith(i, shown, len(old.columns)) {
			colour := chart.UnusedColour(d.columns[i].series.Colour, colours)
			added, colours = added+d.seriesXML(i, index+i, last.parent.Name.Local, colour), append(colours, colour)
		}
	}
	if added != "" {
		edits = append(edits, edit{last.end, last.end, added})
	}
	return apply(text, edits), nil
}

// locate parses a cell reference in a chart and returns its column and first row. ok is true only if the reference points into the hidden worksheet,
// either to a series name or to all values of a column.
func (d *chartData) locate(formula string, old summary) (column, row int, ok bool) {
	m := dataRange().FindStringSubmatch(formula)
	if m == nil || m[1] != d.name {
		return 0, 0, false
	}
	if column, _ = columnOf(m[2]); column > len(d.columns) {
		return 0, 0, false
	}
	if m[4] == "" {
		m[4] = m[3]
	}
	if m[3] == strconv.Itoa(nameRow) {
		return column, nameRow, m[4] == m[3]
	}
	return column, firstValueRow, m[3] == strconv.Itoa(firstValueRow) && m[4] == strconv.Itoa(firstValueRow+old.rows-1)
}

// belongsWith reports whether the new data column i should be added to a chart, which is the case if the chart shows a related old column. The related
// column is the first old column of the same panel. If there is none, it is the last old column from the same table column, or else simply the last old
// column. The map holds the columns that the chart shows, and the argument known is the number of old columns.
func (d *chartData) belongsWith(i int, shown map[int]bool, known int) bool {
	at := slices.IndexFunc(d.columns[:known], func(c dataColumn) bool { return c.series != nil && c.panel == d.columns[i].panel })
	for n := known - 1; at < 0 && n >= 0; n-- {
		if d.columns[n].source == d.columns[i].source {
			at = n
		}
	}
	return shown[at] || at < 0 && shown[known-1]
}

var formatNoise = lazyregexp.New(`[\\"\s]|_x000[aA]_|\[\$[^\]]*\]|;@$`)

// sameFormat reports whether two number formats are equal, ignoring the differences in escaping and case between spreadsheet programs.
func sameFormat(a, b string) bool {
	return bytes.EqualFold(formatNoise().ReplaceAll([]byte(a), nil), formatNoise().ReplaceAll([]byte(b), nil))
}
