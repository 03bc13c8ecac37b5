package enginetest_test

import (
	"errors"
	"testing"

	"github.com/xuri/excelize/v2"
)

// officeWithFormulas has the table traffic, in a workbook with a computed column and a total, all without results.
func officeWithFormulas(t *testing.T) *office {
	o, f := officeWithGap(t), excelize.NewFile()
	err := errors.Join(
		f.SetSheetRow("Sheet1", "A1", &[]any{"site", "gb", "cost"}),
		f.SetSheetRow("Sheet1", "A2", &[]any{"a", 2, 4}),
		f.SetSheetRow("Sheet1", "A3", &[]any{"b", 3}),
		f.SetCellFormula("Sheet1", "C3", "B3*2"),
		f.SetCellFormula("Sheet1", "B4", "SUM(B2:B3)"),
		f.SaveAs(o.dir+"/book.xlsx"), f.Close())
	if err != nil {
		t.Fatal(err)
	}
	o.sql("create external table traffic (site string, gb int, cost int) stored by 'xlsx' location '$DIR/book.xlsx'")
	return o
}

func TestRunRecordsRewrittenCells(t *testing.T) {
	o := officeWithFormulas(t)
	o.define("", "insert into traffic values ('c', 5, 10)")
	o.run(2)
	o.wantRows(o.root, "select warnings like 'note: the ranges in Sheet1!B5 were extended%', incomplete "+
		"from information_schema.scheduled_executions", "true | false\n")
}

func TestMissingResultsMatterToTheirColumn(t *testing.T) {
	o := officeWithFormulas(t)
	for _, source := range []string{"traffic", "'$DIR/book.xlsx'"} {
		for column, subject := range map[string]string{"gb": "Traffic", "cost": "Incomplete: Traffic"} {
			o.define("", "select sum("+column+") from "+source)
			o.wantSubject(column+" of "+source, o.run(2), subject)
		}
	}
}
