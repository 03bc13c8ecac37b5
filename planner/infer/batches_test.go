package infer

import (
	"strings"
	"testing"
)

// TestCutFirstRecord has samples that cannot be extended, such as those from which a scan chooses the reader of a file.
func TestCutFirstRecord(t *testing.T) {
	const start = `{"records":[{"time":"2024-05-01T10:00:00Z","resourceId":"r","flows":["a,b","c,d","e`
	for _, text := range []string{start, strings.ReplaceAll(start, `",`, "\",\n  ")} {
		g := Infer([]Sample{{Path: "a.json", Text: []byte(text)}}, Options{})
		if g.What != "events of Azure Monitor" || g.find("time") == nil || g.find("flows") == nil {
			t.Errorf("%s: got %s", text, g.DDL("t", "", false))
		}
	}
}
