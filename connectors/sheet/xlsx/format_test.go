package xlsx

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"github.com/winnowdb/winnow/proto/settings/property"
)

// TestFormatsForReaders looks at the cells as another program shows them.
func TestFormatsForReaders(t *testing.T) {
	h, _ := newHandler()
	file := filepath.Join(t.TempDir(), "r.xlsx")
	props := table(file, "url string", "hour timestamp", "year int", "hits bigint", "rate double", "ms double")
	props[property.Formats.Key] = "rate: percent"
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	appendRows(t, h, props, "/|2026-12-24 06:00:00|2026|1234567890123|0.000855431993156544|84.61234")

	f, err := excelize.OpenFile(file)
	must(err)
	for cell, want := range map[string]string{"A1": "", "B1": "right", "D1": "right"} {
		id, err := f.GetCellStyle(defaultSheet, cell)
		must(err)
		style, err := f.GetStyle(id)
		must(err)
		if right := style.Alignment != nil && style.Alignment.Horizontal == "right"; right != (want == "right") || !style.Font.Bold {
			t.Errorf("header %s has the style %+v", cell, style)
		}
	}
	if width, err := f.GetColWidth(defaultSheet, "D"); err != nil || width <= float64(len("1,234,567,890,123")) {
		t.Errorf("the width is %v: %v", width, err)
	}
	own, err := f.NewStyle(&excelize.Style{CustomNumFmt: new("0.000%")})
	must(err)
	must(f.SetCellStyle(defaultSheet, "E2", "E2", own))
	must(f.Save())
	must(f.Close())

	props[property.Formats.Key] = "rate: percent, ms: 0.000" // it replaces the digits that winnow has chosen, but not the person's format
	appendRows(t, h, props, "/a|2026-12-24 07:00:00|2026|1000|0.25|7")
	f, err = excelize.OpenFile(file)
	must(err)
	defer f.Close()
	rows, err := f.GetRows(defaultSheet)
	must(err)
	for i, want := range []string{"/|2026-12-24 06:00|2026|1,234,567,890,123|0.086%|84.6", "/a|2026-12-24 07:00|2026|1,000|25.000%|7.000"} {
		if got := strings.Join(rows[i+1], "|"); got != want {
			t.Errorf("row %d is shown as %s, want %s", i+2, got, want)
		}
	}
	wantRows(t, h, props, "/|2026-12-24 06:00:00|2026|1234567890123|0.000855431993156544|84.61234", "/a|2026-12-24 07:00:00|2026|1000|0.25|7")
}
