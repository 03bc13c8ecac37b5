package xlsx

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// TestChart makes charts, which grow with the rows from the first one on.
func TestChart(t *testing.T) {
	h, _ := newHandler()
	for _, kind := range []string{"line", "area", "column", "bar", "pie"} {
		file := t.TempDir() + "/x.xlsx"
		props := table(file, "day date", "hits int")
		props[property.Chart.Key] = kind
		for _, row := range []string{"2011-12-05|1", "2011-12-06|2", "2011-12-07|3"} {
			appendRows(t, h, props, row)
		}
		got := partText(t, file, "xl/charts/chart1.xml")
		if !strings.Contains(got, "$A$2:$A$4") || !strings.Contains(got, "$B$2:$B$4") || !strings.Contains(got, "$B$1<") {
			t.Errorf("%s: %s", kind, got)
		}
		if got := partText(t, file, firstSheet); strings.Count(got, "<drawing ") != 1 {
			t.Errorf("%s: %s", kind, got)
		}
	}
	for kind, columns := range map[string]string{"lines": "hits int", "line": "host string"} {
		props := table("x.xlsx", columns)
		props[property.Chart.Key] = kind
		if _, err := h.Append(t.Context(), props, connectors.Run{}, nil); diag.KindOf(err) != diag.Config {
			t.Errorf("%v: %v", props, err)
		}
	}
}
