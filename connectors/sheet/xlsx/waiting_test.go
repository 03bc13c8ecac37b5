package xlsx

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestOpenBook appends to a workbook that somebody has open: the rows wait, are there once when it is closed, and in order.
func TestOpenBook(t *testing.T) { synctest.Test(t, openBook) }

func openBook(t *testing.T) {
	h, _ := newHandler()
	h.openWait = 0
	dir := t.TempDir()
	props := table(dir+"/x.xlsx", "i int")
	appendRows(t, h, props, "1")
	lock := dir + "/~$x.xlsx"
	if err := os.WriteFile(lock, nil, 0o666); err != nil {
		t.Fatal(err)
	}
	run := connectors.Run{ID: "r-2", Open: []string{"r-2"}}
	for _, c := range []struct {
		run  connectors.Run
		row  string
		rows int64
	}{{run, "2", 1}, {run, "2", 0}, {connectors.Run{}, "3", 1}} {
		added, err := h.Append(t.Context(), props, c.run, rowsOf(t, props, c.row))
		if err != nil || added.Rows != c.rows || len(added.Warnings) != int(c.rows) {
			t.Errorf("%v: %+v, %v", c, added, err)
		}
	}
	r, err := h.Read(t.Context(), props)
	if err != nil {
		t.Fatal(err)
	}
	if w := r.(connectors.Warner).Warnings(); len(w) != 1 || !strings.Contains(w[0].Text, "2 INSERTs") {
		t.Errorf("warnings of a reader: %q", w)
	}
	r.Release()
	wantRows(t, h, props, "1")
	if err := os.Remove(lock); err != nil {
		t.Fatal(err)
	}
	other, _ := newHandler() // of another process
	wantRows(t, other, props, "1", "2", "3")
	appendRows(t, other, props, "4")
	wantRows(t, h, props, "1", "2", "3", "4")
	time.Sleep(2 * watchPause) // of the test's own clock: h has had its last look at the workbook
	if left, _ := filepath.Glob(dir + "/.x*"); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

// TestCloseSoon closes the workbook, or cancels the statement, while the INSERT waits.
func TestCloseSoon(t *testing.T) {
	h, _ := newHandler()
	h.openWait = time.Minute
	dir := t.TempDir()
	props := table(dir+"/x.xlsx", "i int")
	lock := dir + "/.~lock.x.xlsx#"
	for _, c := range []struct {
		row  string
		then func(cancel func())
		kind diag.Kind
	}{
		{"1", func(func()) { os.Remove(lock) }, ""},
		{"2", func(cancel func()) { cancel() }, diag.Internal},
	} {
		if err := os.WriteFile(lock, nil, 0o666); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			for ctx.Err() == nil {
				if files, _ := filepath.Glob(dir + "/.x.xlsx.waiting/*.rows"); len(files) > 0 {
					c.then(cancel)
					return
				}
				time.Sleep(time.Millisecond)
			}
		}()
		added, err := h.Append(ctx, props, connectors.Run{}, rowsOf(t, props, c.row))
		cancel()
		if (err == nil) != (c.kind == "") || len(added.Warnings) > 0 {
			t.Errorf("row %s: %+v, %v", c.row, added, err)
		}
	}
	os.Remove(lock)
	if rows, err := read(t, h, props); err != nil || strings.Join(rows, " ") != "1" {
		t.Errorf("%q, %v", rows, err)
	}
}
