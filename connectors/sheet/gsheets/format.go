package gsheets

import (
	"context"
	"fmt"
	"net/url"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/proto/numformat"
)

// Column widths in pixels: the default for a new column, the maximum, and the width of one character.
const defaultPixels, maxPixels, characterPixels = 100, 480, 8

// chooseFormats sets the number formats of the new cells. If the worksheet has rows, the formats are copied from its first row, so that a column looks
// the same throughout.
func (a *appender) chooseFormats(ctx context.Context, props map[string]string, records []arrow.Record) (err error) {
	if a.formats, err = sheet.Formats(props, a.columns, records); err != nil {
		return err
	}
	first, err := a.firstRow(ctx)
	if err != nil {
		return err
	}
	a.numbers = make([]*cellFormat, len(a.columns))
	for i, f := range a.formats {
		old := at(first, a.positions[i])
		has := numberFormat{}
		if old.Format != nil && old.Format.Number != nil {
			has = *old.Format.Number
		}
		kind := kindOf(a.columns[i].Type)
		switch {
		case f.Code == "":
		case has.Type != "" && isTime(has.Type) == isTime(kind) && has.Type != "TEXT" && !(f.Named && has.Type == "NUMBER" && numformat.Replaceable(has.Pattern)):
			a.numbers[i] = &cellFormat{Number: &has}
		case f.Code != "General" && (f.Named || old.Value == nil):
			a.numbers[i] = &cellFormat{Number: &numberFormat{Type: kind, Pattern: f.Code}}
		}
	}
	return nil
}

// kindOf returns the service's number format type for a column type.
func kindOf(t arrow.DataType) string {
	switch t.ID() {
	case arrow.DATE32:
		return "DATE"
	case arrow.TIMESTAMP:
		return "DATE_TIME"
	}
	return "NUMBER"
}

func isTime(kind string) bool { return kind == "DATE" || kind == "DATE_TIME" }

// firstRow returns the cells of the first row below the header, with their number formats.
func (a *appender) firstRow(ctx context.Context) ([]cellData, error) {
	if a.head == nil || int64(a.head.Rows) >= a.props.GridProperties.RowCount {
		return nil, nil
	}
	query := url.Values{
		"ranges": {fmt.Sprintf("%s!%d:%[2]d", quote(a.props.Title), a.head.Rows+1)},
		"fields": {"sheets.data.rowData.values(userEnteredValue,userEnteredFormat.numberFormat)"},
	}
	var book spreadsheet
	err := a.c.do(ctx, a.spreadsheet, func(ctx context.Context) error {
		book = spreadsheet{}
		return a.c.get(ctx, a.spreadsheet, "", query, &book)
	})
	return at(at(at(book.Sheets, 0).Data, 0).Rows, 0).Values, err
}

// format applies the number format of each column to the numeric cells of a row.
func (a *appender) format(row rowData) {
	for i, f := range a.numbers {
		if cell := &row.Values[a.positions[i]]; f != nil && cell.Value != nil && cell.Value.Number != nil {
			cell.Format = f
		}
	}
}

// header returns the requests that write the header of a new worksheet, and widen its columns.
func (a *appender) header() []update {
	var row rowData
	var widths []update
	for i, c := range a.columns {
		cell := cellDataOf(sheet.Cell{Kind: sheet.Text, Text: sheet.Clean(c.Header, maxCell)})
		cell.Format = &cellFormat{Text: &textFormat{Bold: true}}
		if a.formats[i].Right {
			cell.Format.Alignment = "RIGHT"
		}
		row.Values = append(row.Values, cell)
		if pixels := min(a.formats[i].Width*characterPixels, maxPixels); pixels > defaultPixels {
			widths = append(widths, update{UpdateDimension: &updateDimension{
				Range:      dimensionRange{SheetID: a.props.SheetID, Dimension: "COLUMNS", Start: i, End: i + 1},
				Properties: dimensionProperties{Pixels: pixels}, Fields: "pixelSize",
			}})
		}
	}
	return append(widths, update{AppendCells: &appendCells{
		SheetID: a.props.SheetID, Rows: []rowData{row}, Fields: "userEnteredValue,userEnteredFormat.textFormat.bold,userEnteredFormat.horizontalAlignment",
	}})
}
