package exec

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestScanAhead reads a long compressed file with a core to spare and without: the same rows, warnings and errors,
// also where the reading ends early.
func TestScanAhead(t *testing.T) {
	var lines, packed bytes.Buffer
	for i := range 200000 {
		fmt.Fprintln(&lines, "a line that is long enough", i)
	}
	z, err := gzip.NewWriterLevel(&packed, gzip.NoCompression)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := z.Write(lines.Bytes()); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	data := packed.String()
	for _, c := range []struct {
		name, data, warns string
		limit             int64
		rows              int
		kind              diag.Kind
	}{
		{"whole", data, "", 0, 200000, ""},
		{"bytes behind", data + "xyz", "3 other bytes", 0, 200000, ""},
		{"limit", data, "", 5, 5, ""},
		{"cut", data[:len(data)-4], "", 0, -1, diag.BadFile},
	} {
		for _, cores := range []*slots.Pool{nil, slots.NewPool(1)} {
			w := newScanWorld(t)
			w.env.Slots = cores
			n := scanOf("lines", nil, "line string")
			n.GetScan().Limit = c.limit
			rows, err := w.read(n, w.file("a.gz", c.data))
			if c.kind != "" && diag.KindOf(err) != c.kind || c.kind == "" && (err != nil || len(rows) != c.rows) {
				t.Errorf("%s: %d rows, %v", c.name, len(rows), err)
			}
			if warned := strings.Join(w.env.Counters.Snapshot().WarningList().Texts(), "; "); !strings.Contains(warned, c.warns) {
				t.Errorf("%s: warnings %q", c.name, warned)
			}
			if cores != nil && !idle(cores) {
				t.Errorf("%s: cores are busy after the scan", c.name)
			}
		}
	}
}

// idle reports whether exactly as many cores can be taken as there are. It takes them.
func idle(c *slots.Pool) bool {
	for range slots.Cores() {
		if !c.Borrow() {
			return false
		}
	}
	return !c.Borrow()
}
