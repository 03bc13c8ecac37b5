package gsheets

import (
	"errors"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet/gsheets/sheetstest"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

func daily(n int) connectors.Run {
	day := time.Date(2027, 1, n, 0, 0, 0, 0, time.UTC)
	return connectors.Run{ID: connectors.SpanID("daily", day.AddDate(0, 0, -1), day), Time: day}
}

func numberSheet() map[string]string {
	return map[string]string{property.SpreadsheetID.Key: "id", property.Worksheet.Key: "Data", "columns": "n", "columns.types": "int"}
}

// TestSpansOutliveEntries repeats more runs than a spreadsheet has room for, long after keepFor.
func TestSpansOutliveEntries(t *testing.T) {
	const days = 500
	f, props := newFake(t, "Data"), numberSheet()
	h := handler(f)
	for n := range 2 * days {
		h.machine.Now = func() time.Time { return daily(n).Time }
		if _, err := h.Append(t.Context(), props, daily(n%days), rowsOf(t, props, "1")); err != nil {
			t.Fatal(err)
		}
	}
	if got := len(f.Lines(0)); got != 1+days {
		t.Errorf("%d lines", got)
	}
}

func TestSpanResumesOnlyWithSameRows(t *testing.T) {
	f, props := newFake(t, "Data"), numberSheet()
	h := handler(f)
	add := func(value string) error {
		_, err := h.Append(t.Context(), props, daily(1), rowsOf(t, props, slices.Repeat([]string{value}, chunkRows+1)...))
		return err
	}
	f.Fault = func(op string) (x sheetstest.Fault) {
		if op == "batch" && f.Requests[op] == 2 {
			x.Status = http.StatusForbidden
		}
		return x
	}
	if add("1") == nil {
		t.Fatal("the second chunk has not failed")
	}
	if err := add("2"); diag.KindOf(err) != diag.Exists {
		t.Errorf("other rows: %v", err)
	}
	if err := errors.Join(add("1"), add("1")); err != nil || len(f.Lines(0)) != chunkRows+2 {
		t.Errorf("%d lines, %v", len(f.Lines(0)), err)
	}
}
