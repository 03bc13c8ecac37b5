package textsheet

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

func rowsOf(t *testing.T, columns []sheet.Column, rows ...string) array.RecordReader {
	t.Helper()
	b := array.NewRecordBuilder(memory.DefaultAllocator, sheet.Schema(columns))
	for _, row := range rows {
		for i, v := range strings.Split(row, "|") {
			sheet.Append(b.Field(i), sheet.Cell{Kind: sheet.Text, Text: v})
		}
	}
	r, err := array.NewRecordReader(b.Schema(), []arrow.Record{b.NewRecord()})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestWrite writes to files as people have them, and reads them back.
func TestWrite(t *testing.T) {
	set := &connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(t.TempDir()))}}
	props := map[string]string{"columns": "day,hits", "columns.types": "string:int"}
	columns, err := sheet.Columns(props)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, kind, old string
		more            map[string]string
		want            string // the file, or the kind of the error
		back            string
	}{
		{"new", "csv", "", nil, "day,hits\r\n'=x,7\r\n", "=x 7"},
		{"byte order mark", "csv", "", map[string]string{property.CSVMark.Key: "true"}, "\ufeffday,hits\r\n'=x,7\r\n", "=x 7"},
		{"no line end", "csv", "\ufeffHits\tNote\tDay\n1\t\ta", nil, "\ufeffHits\tNote\tDay\n1\t\ta\r\n7\t\t'=x\r\n", "a 1 =x 7"},
		{"titles above", "csv", "Hits of 2011\n\nday;hits\na;x\n", nil, "Hits of 2011\n\nday;hits\na;x\n'=x;7\r\n", "a NULL =x 7"},
		{"another header", "csv", "a,b\n1,2\n", nil, "NOT_FOUND", ""},
		{"UTF-16", "csv", "\xff\xfea\x00", nil, "BAD_FILE", ""},
		{"a page by hand", "html", "<html><br><TABLE><tr><th>Hits<th>Day</tr><tr><td>1</td><td>a&eacute;</td></tr></TABLE>", nil,
			"<html><br><TABLE><tr><th>Hits<th>Day</tr><tr><td>1</td><td>a&eacute;</td></tr><tr><td class=\"n\">7</td><td>=x</td></tr>\n</TABLE>", "aé 1 =x 7"},
		{"no table", "html", "<p>hello</p>", nil, "BAD_FILE", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			file := t.TempDir() + "/x." + c.kind
			if c.old != "" {
				if err := os.WriteFile(file, []byte(c.old), 0o666); err != nil {
					t.Fatal(err)
				}
			}
			h, p := CSV(set, sys.Host("")), map[string]string{"location": file}
			if c.kind == "html" {
				h = HTML(set, sys.Host(""))
			}
			for _, m := range []map[string]string{props, c.more} {
				for k, v := range m {
					p[k] = v
				}
			}
			run := connectors.Run{ID: "r"}
			for range 2 { // a repeated run adds nothing
				if _, err := h.Append(t.Context(), p, run, rowsOf(t, columns, "=x|7")); err != nil {
					if string(diag.KindOf(err)) != c.want {
						t.Error(err)
					}
					if now, _ := os.ReadFile(file); string(now) != c.old {
						t.Errorf("the file was changed: %q", now)
					}
					return
				}
			}
			if now, err := os.ReadFile(file); err != nil || string(now) != c.want {
				t.Errorf("%q, %v, want %q", now, err, c.want)
			}
			if got := read(t, h, p); got != c.back {
				t.Errorf("read %q, want %q", got, c.back)
			}
		})
	}
}

func read(t *testing.T, h *Handler, props map[string]string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	r, err := h.Read(ctx, props)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Release()
	var out []string
	for r.Next() {
		for i := range int(r.Record().NumRows()) {
			for _, c := range r.Record().Columns() {
				out = append(out, strings.Replace(c.ValueStr(i), "(null)", "NULL", 1))
			}
		}
	}
	return strings.Join(out, " ")
}

// A file can be larger than the memory, but a row cannot.
func TestLargeFile(t *testing.T) {
	m, file := sys.Host(t.TempDir()), t.TempDir()+"/x.csv"
	h := CSV(&connectors.Set{Stores: map[string]connectors.Store{"": local.New(m)}}, m)
	rows := strings.Repeat(strings.Repeat("x", 10_000)+"\n", 500)
	if err := os.WriteFile(file, []byte("a\n"+rows+`"`+rows), 0o666); err != nil {
		t.Fatal(err)
	}
	statement := budget.NewProcess(budget.LevelsOf(4<<20), nil).Statement(func(error) {})
	r, err := h.Read(budget.NewContext(t.Context(), statement), map[string]string{"location": file})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Release()
	if !r.Next() || r.Record().NumRows() >= 500 {
		t.Fatalf("the first batch should have some of the rows: %v", r.Err())
	}
	if r.Next() || diag.KindOf(r.Err()) != diag.Limit || statement.Used() != 0 {
		t.Errorf("after the open quote: %v, with %d bytes charged", r.Err(), statement.Used())
	}
}
