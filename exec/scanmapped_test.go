package exec

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// count returns the number of rows of a scan without columns. It calls between after each batch.
func (w *scanWorld) count(props map[string]string, between func(), files ...*winnowpb.FileRange) (rows int64, err error) {
	w.task.Splits, w.env.Counters, w.env.Shared = []*winnowpb.Split{{Files: files}}, op.NewCounters(), op.NewShared()
	o, err := newOperator(w.env, scanOf("", props), nil)
	if err != nil {
		return 0, err
	}
	defer o.Close()
	for {
		rec, err := o.Next(w.t.Context())
		if errors.Is(err, io.EOF) {
			return rows, nil
		}
		if err != nil {
			return rows, err
		}
		rows += rec.NumRows()
		rec.Release()
		between()
	}
}

// A count is the same whether the store maps its files or not.
func TestScanMappedEqualsRead(t *testing.T) {
	w, r := newScanWorld(t), rand.New(rand.NewPCG(1, 2))
	mapping := w.env.Set.Stores[""]
	for round := range 24 {
		ends := [][]string{{"\n"}, {"\r\n"}, {"\r"}, {"\n", "\r", "\r\n", "\n\n"}}[round%4]
		var text strings.Builder
		for text.Len() < 3<<20 {
			line := strings.Repeat([]string{"x", "#", "\xff"}[r.IntN(3)], r.IntN(300))
			if r.IntN(8000) == 0 {
				line = strings.Repeat("y", r.IntN(900_000))
			}
			text.WriteString(line + ends[r.IntN(len(ends))])
		}
		f := w.file("log", text.String()+[]string{"", "unended"}[r.IntN(2)])
		props := []map[string]string{{}, {"skip.header.line.count": "1"}, {"skip.footer.line.count": "2"}, {"line.delim": "\n"}, {"comment.prefix": "#"}}[round%5]
		files := []*winnowpb.FileRange{f}
		if cut := r.Int64N(f.Size); round%5 != 2 && round%3 > 0 {
			files = []*winnowpb.FileRange{part(f, 0, cut), part(f, cut, f.Size)}
		}
		var results []string
		for _, store := range []connectors.Store{mapping, struct{ connectors.Store }{mapping}} {
			w.env.Set.Stores[""] = store
			rows, err := w.count(props, func() {}, files...)
			if err != nil || rows == 0 {
				t.Fatal(rows, err)
			}
			st := w.env.Counters.Snapshot()
			results = append(results, fmt.Sprint(rows, st.BytesDecoded, st.LongLines, st.WarningList().Texts(), st.BytesRead >= f.Size))
		}
		if results[0] != results[1] {
			t.Errorf("round %d, %v: mapped %s, read %s", round, props, results[0], results[1])
		}
	}
}

func TestScanOfTruncatedLog(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("an open file cannot be truncated")
	}
	w := newScanWorld(t)
	f := w.file("log", strings.Repeat("a line\n", 1<<20))
	_, err := w.count(nil, func() {
		if err := os.Truncate(f.Path, 0); err != nil {
			t.Fatal(err)
		}
	}, f)
	if diag.KindOf(err) != diag.Changed {
		t.Errorf("got %v", err)
	}
}
