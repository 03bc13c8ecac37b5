package winnowpb

import (
	"testing"

	"github.com/winnowdb/winnow/proto/warning"
)

func TestWarningsOfEarlierNodes(t *testing.T) {
	stats := &Stats{Warnings: []string{"a is skipped"}, Bad: []*BadValues{{Column: "n", File: "b", Count: 2}}}
	for range 2 {
		stats.AddWarningCodes()
		stats.AddWarningTexts()
		if got := warning.Join(stats.WarningList().Codes()); got != "UNCLASSIFIED,BAD_VALUES" || len(stats.Warnings) != 2 {
			t.Errorf("%s: %q", got, stats.Warnings)
		}
	}
}
