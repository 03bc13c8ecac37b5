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
	table := &Table{
		Columns: []string{value}, Numbers: []bool{true}, Rows: [][]string{{value}}, More: 3,
		Target: value, Link: value, Notes: []string{value}, Chart: &Picture{Text: value}, File: &File{Name: value},
	}
	got := (&Notice{Report: value, Planned: value, Subject: "<script>", Message: value, Reason: value, Table: table}).html()
	if n := strings.Count(strings.ReplaceAll(got, "<br>", "\n"), want.String()); n != 11 || strings.Contains(got, "<script>") {
		t.Errorf("want %q 11 times, not %d, in %q", want.String(), n, got)
	}
	for _, part := range []string{`src="cid:chart1.png"`, `text-align:right`, ">and 3 more rows</p>"} {
		if !strings.Contains(got, part) {
			t.Errorf("%s is missing in %q", part, got)
		}
	}
}
