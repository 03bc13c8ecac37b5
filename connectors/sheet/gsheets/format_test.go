package gsheets

import (
	"fmt"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// TestFormats: a new worksheet gets formats that fit its values, and later rows those of its first row.
func TestFormats(t *testing.T) {
	f := newFake(t, "One")
	h := handler(f)
	props := map[string]string{
		property.SpreadsheetID.Key: "id", "columns": "url,year,hits,rate,ms", "columns.types": "string:int:bigint:double:double", property.Formats.Key: "rate: percent",
	}
	add := func(row string) {
		t.Helper()
		if _, err := h.Append(t.Context(), props, connectors.Run{}, rowsOf(t, props, row)); err != nil {
			t.Fatal(err)
		}
	}
	add("/|2026|1234|0.00123|84.61")
	add("/|2026|5|0.5|0.001")
	own := f.Tabs[0].Formats[[2]int{1, 3}]
	own.NumberFormat.Type, own.NumberFormat.Pattern = "PERCENT", "0.000%"
	f.Tabs[0].Formats[[2]int{1, 3}] = own
	props[property.Formats.Key] = "rate: percent, ms: 0"
	add("/|2026|5|0.5|0.001")
	for row, want := range []string{"|RIGHT|RIGHT|RIGHT|RIGHT|", "|0|#,##0|0.000%|#,##0.0|", "|0|#,##0|0.00%|#,##0.0|", "|0|#,##0|0.000%|#,##0|"} {
		got := ""
		for column := range 5 {
			format := f.Tabs[0].Formats[[2]int{row, column}]
			got += format.HorizontalAlignment + format.NumberFormat.Pattern + "|"
		}
		if got != want {
			t.Errorf("row %d has the formats %s, want %s", row+1, got, want)
		}
	}
	if got := fmt.Sprint(f.Tabs[0].Cells[1]); got != "[/ 2026 1234 0.00123 84.61]" {
		t.Errorf("the values are %s", got)
	}
	if doc, err := h.Document(t.Context(), props); err != nil || doc.URL != "https://docs.google.com/spreadsheets/d/id/edit" {
		t.Errorf("%+v, %v", doc, err)
	}
}
