package s3

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

type recordedUpload struct {
	bytes.Buffer
	end string
}

func (u *recordedUpload) Close() error { u.end += "closed"; return nil }
func (u *recordedUpload) Abort() error { u.end += "aborted"; return nil }

func TestSpool(t *testing.T) {
	data := make([]byte, firstBytes+12345)
	rand.NewChaCha8([32]byte{}).Read(data)
	for _, c := range []struct {
		name          string
		levels        budget.Levels
		noDisk, early bool // early: the upload begins before Close
		end           string
		kind          diag.Kind
	}{
		{name: "ample memory", early: true, end: "closed"},
		{name: "short memory", levels: budget.Levels{Queue: 3 << 20}, end: "closed"},
		{name: "no disk", levels: budget.Levels{Queue: 3 << 20}, noDisk: true, early: true, end: "closed"},
		{name: "no memory", levels: budget.LevelsOf(8 << 20), end: "aborted", kind: diag.Limit},
	} {
		m, upload := sys.Host(t.TempDir()), &recordedUpload{}
		if c.noDisk {
			m.Spill = func() (sys.File, error) { return nil, errors.New("read-only") }
		}
		statement := budget.NewProcess(c.levels, nil).Statement(func(error) {})
		w := newSpool(budget.NewContext(t.Context(), statement), m, upload)
		for chunk := range slices.Chunk(data, 100_000) {
			if _, err := w.Write(chunk); err != nil {
				t.Fatal(c.name, err)
			}
		}
		if (upload.Len() > 0) != c.early || (statement.Used() == uploadBytes) != c.early {
			t.Errorf("%s: %d bytes are sent and %d charged before Close", c.name, upload.Len(), statement.Used())
		}
		err := w.Close()
		whole := bytes.Equal(upload.Bytes(), data)
		if diag.KindOf(err) != c.kind || upload.end != c.end || whole != (err == nil) || statement.Used() != 0 {
			t.Errorf("%s: %s with %d bytes, %d still charged: %v", c.name, upload.end, upload.Len(), statement.Used(), err)
		}
	}
}
