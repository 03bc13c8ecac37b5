package xlsx

import (
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	drawingNamespace = "http://schemas.openxmlformats.org/drawingml/2006/"
	drawingType      = "application/vnd.openxmlformats-officedocument.drawing+xml"
	chartType        = "application/vnd.openxmlformats-officedocument.drawingml.chart+xml"
	chartColumns     = 10 // the width of a chart, in worksheet columns
	chartRows        = 20
	maxSeries        = 8 // more cannot be told apart
)

// colours can be distinguished by colour-blind people too. They are not theme colours, because programs draw nothing if the book does not have the
// theme.
var colours = [maxSeries]string{"0072B2", "E69F00", "009E73", "CC79A7", "56B4E9", "D55E00", "F0E442", "555555"}

// chartKinds are the values of the property chart. Each has the element of the plot, the start of its content, and whether it has axes.
var chartKinds = map[string]struct {
	element, options string
	axes             bool
}{
	"line":   {"lineChart", `<c:grouping val="standard"/><c:varyColors val="0"/>`, true},
	"area":   {"areaChart", `<c:grouping val="stacked"/><c:varyColors val="0"/>`, true},
	"column": {"barChart", `<c:barDir val="col"/><c:grouping val="clustered"/><c:varyColors val="0"/>`, true},
	"bar":    {"barChart", `<c:barDir val="bar"/><c:grouping val="clustered"/><c:varyColors val="0"/>`, true},
	"pie":    {"pieChart", `<c:varyColors val="1"/>`, false},
}

// checkChart returns an error for a chart of a table without numbers.
func (t *target) checkChart() error {
	if t.chart == "" {
		return nil
	}
	if _, values := chartColumnsOf(t.columns); len(t.columns) > 0 && len(values) == 0 {
		return diag.Errorf(diag.Config, "cannot add a chart: it needs a column of numbers")
	}
	return nil
}

// chartColumnsOf returns the columns of a chart. names labels the points: it is the first column without numbers, else the first column. values are
// drawn.
func chartColumnsOf(columns []sheet.Column) (names int, values []int) {
	isNumber := func(c sheet.Column) bool {
		return arrow.IsInteger(c.Type.ID()) || arrow.IsFloating(c.Type.ID()) || arrow.IsDecimal(c.Type.ID())
	}
	names = max(0, slices.IndexFunc(columns, func(c sheet.Column) bool { return !isNumber(c) }))
	for i, c := range columns {
		if i != names && isNumber(c) && len(values) < maxSeries {
			values = append(values, i)
		}
	}
	return names, values
}

// addChart adds the chart that the table's properties describe beside the rows of p, unless the worksheet has drawings already.
func (b *book) addChart(t *target, p *section) error {
	if t.chart == "" || p.row <= p.headRow {
		return nil
	}
	rels := relsOf(p.ref.part)
	have, err := b.text(rels)
	if err != nil || strings.Contains(string(have), relNamespace+"/drawing\"") {
		return err
	}
	drawing, chart := b.freePart("xl/drawings/drawing%d.xml"), b.freePart("xl/charts/chart%d.xml")
	b.changed[chart] = []byte(t.chartXML(p))
	b.changed[drawing] = fmt.Appendf(nil, `%s<xdr:wsDr xmlns:xdr="%[2]sspreadsheetDrawing" xmlns:a="%[2]smain"><xdr:twoCellAnchor>`+
		`<xdr:from><xdr:col>%[3]d</xdr:col><xdr:colOff>0</xdr:colOff><xdr:row>%[4]d</xdr:row><xdr:rowOff>0</xdr:rowOff></xdr:from>`+
		`<xdr:to><xdr:col>%[5]d</xdr:col><xdr:colOff>0</xdr:colOff><xdr:row>%[6]d</xdr:row><xdr:rowOff>0</xdr:rowOff></xdr:to>`+
		`<xdr:graphicFrame macro=""><xdr:nvGraphicFramePr><xdr:cNvPr id="2" name="Chart 1"/><xdr:cNvGraphicFramePr/></xdr:nvGraphicFramePr>`+
		`<xdr:xfrm><a:off x="0" y="0"/><a:ext cx="0" cy="0"/></xdr:xfrm><a:graphic><a:graphicData uri="%[2]schart">`+
		`<c:chart xmlns:c="%[2]schart" xmlns:r="%[7]s" r:id="%[8]s"/></a:graphicData></a:graphic></xdr:graphicFrame><xdr:clientData/>`+
		`</xdr:twoCellAnchor></xdr:wsDr>`,
		xmlHead, drawingNamespace, p.width+1, p.headRow, p.width+1+chartColumns, p.headRow+chartRows, relNamespace, relID(chart))
	if err := b.relate(drawing, chart, relNamespace+"/chart", chartType); err != nil {
		return err
	}
	p.drawing = relID(drawing)
	return b.relate(p.ref.part, drawing, relNamespace+"/drawing", drawingType)
}

// freePart returns the first name of a pattern that no part of the book has.
func (b *book) freePart(pattern string) string {
	for i := 1; ; i++ {
		if name := fmt.Sprintf(pattern, i); b.part(name) == nil && b.changed[name] == nil {
			return name
		}
	}
}

// chartXML returns the chart of the rows of p, which later appends lengthen.
func (t *target) chartXML(p *section) string {
	kind := chartKinds[t.chart]
	name := "'" + strings.ReplaceAll(p.ref.name, "'", "''") + "'!"
	cells := func(column, from, to int) string {
		letters := appendColumn(nil, p.positions[column])
		ref := fmt.Sprintf("%s$%s$%d", name, letters, from)
		if to > from {
			ref += fmt.Sprintf(":$%s$%d", letters, to)
		}
		return escapeXML(ref)
	}
	names, values := chartColumnsOf(t.columns)
	if kind.element == "pieChart" {
		values = values[:1]
	}
	// Dates are numbers with a format, which the axis must have too.
	category, axis, format := "strRef", "catAx", "General"
	switch t.columns[names].Type.ID() {
	case arrow.DATE32:
		category, axis, format = "numRef", "dateAx", sheet.DateCode
	case arrow.TIMESTAMP:
		category, format = "numRef", sheet.DateTimeCode
	}
	linked := 0
	if format == "General" {
		linked = 1
	}
	var series strings.Builder
	for i, v := range values {
		look, end := fill(i), ""
		switch kind.element {
		case "lineChart":
			look = `<c:spPr><a:ln w="28575">` + solid(colours[i]) + `</a:ln></c:spPr><c:marker><c:symbol val="none"/></c:marker>`
			end = `<c:smooth val="0"/>`
		case "pieChart":
			look = ""
			for point := range colours {
				look += fmt.Sprintf(`<c:dPt><c:idx val="%d"/>%s</c:dPt>`, point, fill(point))
			}
		}
		fmt.Fprintf(&series, `<c:ser><c:idx val="%[1]d"/><c:order val="%[2]d"/><c:tx><c:strRef><c:f>%[3]s</c:f></c:strRef></c:tx>%[4]s`+
			`<c:cat><c:%[5]s><c:f>%[6]s</c:f></c:%[5]s></c:cat><c:val><c:numRef><c:f>%[7]s</c:f></c:numRef></c:val>%[8]s</c:ser>`,
			i, i, cells(v, p.headRow, p.headRow), look, category, cells(names, p.headRow+1, p.row), cells(v, p.headRow+1, p.row), end)
	}
	axes, axisIDs := "", ""
	if kind.axes {
		bottom, left := "b", "l"
		if t.chart == "bar" {
			bottom, left = left, bottom
		}
		axisIDs = `<c:axId val="1"/><c:axId val="2"/>`
		axes = fmt.Sprintf(`<c:%[3]s><c:axId val="1"/><c:scaling><c:orientation val="minMax"/></c:scaling><c:delete val="0"/><c:axPos val="%[1]s"/>`+
			`<c:numFmt formatCode="%[4]s" sourceLinked="%[5]d"/><c:majorTickMark val="out"/><c:minorTickMark val="none"/><c:tickLblPos val="low"/>`+
			`<c:crossAx val="2"/></c:%[3]s><c:valAx><c:axId val="2"/><c:scaling><c:orientation val="minMax"/></c:scaling><c:delete val="0"/>`+
			`<c:axPos val="%[2]s"/><c:majorGridlines><c:spPr><a:ln w="9525">`+solid("D9D9D9")+`</a:ln></c:spPr></c:majorGridlines><c:numFmt formatCode="General" sourceLinked="1"/><c:majorTickMark val="out"/>`+
			`<c:minorTickMark val="none"/><c:tickLblPos val="nextTo"/><c:crossAx val="1"/></c:valAx>`, bottom, left, axis, format, linked)
	}
	return fmt.Sprintf(`%s<c:chartSpace xmlns:c="%schart" xmlns:a="%smain"><c:chart><c:autoTitleDeleted val="1"/><c:plotArea><c:layout/>`+
		`<c:%[4]s>%[5]s%[6]s%[7]s</c:%[4]s>%[8]s</c:plotArea><c:legend><c:legendPos val="b"/></c:legend><c:plotVisOnly val="1"/>`+
		`<c:dispBlanksAs val="gap"/></c:chart></c:chartSpace>`, xmlHead, drawingNamespace, drawingNamespace, kind.element, kind.options, series.String(), axisIDs, axes)
}

func solid(colour string) string {
	return `<a:solidFill><a:srgbClr val="` + colour + `"/></a:solidFill>`
}

func fill(i int) string { return `<c:spPr>` + solid(colours[i]) + `</c:spPr>` }

// followsDrawing returns e, or the AlternateContent around it, if that is a child of the worksheet that the schema puts after the drawing. Otherwise
// it returns nil. e comes from the XML after the rows, so the worksheet's children have no parent there, and the worksheet itself is only its end
// tag.
func followsDrawing(e *element) *element {
	if !e.is("legacyDrawing", "legacyDrawingHF", "drawingHF", "picture", "oleObjects", "controls", "webPublishItems", "tableParts", "extLst", "worksheet") {
		return nil
	}
	for e.parent.is("AlternateContent", "Choice", "Fallback") {
		e = e.parent
	}
	if e.parent != nil {
		return nil
	}
	return e
}

// drawingTag returns the element of the worksheet's new drawing; "" if it gets none.
func (p *section) drawingTag() string {
	if p.drawing == "" {
		return ""
	}
	return fmt.Sprintf(`<%sdrawing xmlns:w="%s" w:id="%s"/>`, p.prefix, relNamespace, p.drawing)
}
