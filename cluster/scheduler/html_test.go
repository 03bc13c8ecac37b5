package scheduler

import (
	"html/template"
	"strings"
	"testing"
)

// TestHTMLEscapes checks that every value of a notice is escaped as html/template escapes it.
func TestHTMLEscapes(t *testing.T) {
	value := "</td><script>ä\xff"
	for c := range rune(128) {
		value += string(c)
	}
	var want strings.Builder
	if err := template.Must(template.New("").Parse("{{.}}")).Execute(&want, value); err != nil {
		t.Fatal(err)
	}
	table := &Table{Columns: []string{value}, Numbers: []bool{true}, Rows: [][]string{{value}}, More: 3}
	got := (&Notice{Report: value, Planned: value, Reason: value, Table: table}).html(true)
	if strings.Count(got, want.String()) != 5 || strings.Contains(got, "<script>") {
		t.Errorf("want %q five times in %q", want.String(), got)
	}
	for _, part := range []string{`src="cid:chart.png"`, `text-align:right">`, "<p>and 3 more rows</p>"} {
		if !strings.Contains(got, part) {
			t.Errorf("%s is missing in %q", part, got)
		}
	}
}
