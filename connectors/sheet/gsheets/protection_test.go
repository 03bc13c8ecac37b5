package gsheets

import (
	"cmp"
	"fmt"
	"regexp"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet/gsheets/sheetstest"
)

func TestProtectedFormulasDoNotStopRows(t *testing.T) {
	type protection = sheetstest.Protection
	const both, neither = `^\[note: .* Board!A1:A2 were extended[^:]*$`, `^\[warning: .* Board!A1:A2 are protected`
	first := sheetstest.Range{SheetID: 1, EndRow: 1, EndColumn: 1}
	for name, c := range map[string]struct {
		protection
		sumEnd, maxEnd int
		says, grows    string
	}{
		"a worksheet":  {protection{}, 3, 3, neither, ""},
		"a range":      {protection{Range: first}, 3, 4, "Board!A2 were extended.*Board!A1 are protected", ""},
		"an exception": {protection{Except: []sheetstest.Range{first}}, 4, 3, "Board!A2 are protected.*shifted", ""},
		"other cells":  {protection{Range: sheetstest.Range{StartColumn: 1}}, 4, 4, both, ""},
		"a warning":    {protection{WarningOnly: true}, 4, 4, both, ""},
		"an editor":    {protection{CanEdit: true}, 4, 4, both, ""},
		"not listed":   {protection{Unlisted: true}, 3, 3, neither, ""},
		"no growth":    {protection{Range: first}, 3, 3, `^\[]$`, "false"},
	} {
		const formulas = "=SUM(S!B2:B%d);=MAX(S!B2:B%d)"
		f, props := newFake(t, "S", "Board"), tableWithKey("")
		props["ranges.grow"] = cmp.Or(c.grows, "true")
		data, board := f.Tabs[0], f.Tabs[1]
		data.Cells, board.Cells = grid("k|n;a|1;b|2"), grid(fmt.Sprintf(formulas, 3, 3))
		board.Protected = []protection{c.protection}
		added, err := handler(f).Append(t.Context(), props, connectors.Run{}, rowsOf(t, props, "c|3"))
		if err != nil || typed(data) != "k|n;a|1;b|2;c|3" || typed(board) != fmt.Sprintf(formulas, c.sumEnd, c.maxEnd) {
			t.Errorf("%s: %s and %s, %v", name, typed(data), typed(board), err)
		}
		if !regexp.MustCompile(c.says).MatchString(fmt.Sprint(added.Warnings)) || added.Warnings.AffectsResult() {
			t.Errorf("%s: %v", name, added.Warnings)
		}
	}
}
