package envelope

import (
	"bytes"
	"io"
	"math"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// MaxBatch is the size in bytes that a batch may have even if records must be shorter.
const MaxBatch = 256 << 20

// Reader rewrites the text of a file to one event per line. Lines of other forms pass through unchanged.
type Reader struct {
	format *Format
	lines  *textfile.Reader
	limit  int // of the length of a line
	path   string
	warn   warning.Func
	events events
	joiner joiner
	ready  []byte // what Read returns next
	err    error
}

// NewReader returns a Reader for a format that Rewrites. maxLine is the maximum length of an event in bytes.
func (f *Format) NewReader(maxLine int) *Reader {
	limit := max(maxLine, MaxBatch)
	lines := textfile.NewReader(textfile.Newline{}, limit)
	return &Reader{format: f, lines: lines, limit: limit, joiner: joiner{part: f.part, maxLine: maxLine}}
}

// ChargeTo sets what is charged for long lines and batches.
func (r *Reader) ChargeTo(memory *budget.Buffers) { r.lines.Memory = memory }

// Reset begins to read the text of the file at path, and reuses the buffers.
func (r *Reader) Reset(path string, text io.Reader, warn warning.Func) {
	if r.format.HasBatches() {
		text = textfile.ValueLines(text)
	}
	r.lines.Reset(text, textfile.Range{End: math.MaxInt64})
	r.joiner.reset()
	r.ready = nil
	r.path, r.warn, r.err = path, warn, nil
}

// Read implements io.Reader.
func (r *Reader) Read(b []byte) (int, error) {
	for len(r.ready) == 0 {
		if r.err != nil {
			return 0, r.err
		}
		r.events.out = r.events.out[:0]
		if r.err = r.fill(); r.err != nil {
			r.finish()
		}
	}
	n := copy(b, r.ready)
	r.ready = r.ready[n:]
	return n, nil
}

// fill rewrites the next chunk of lines.
func (r *Reader) fill() error {
	chunk, err := r.lines.Next()
	if err != nil {
		return err
	}
	if chunk.Long {
		return diag.Errorf(diag.Limit, "%s has a line or a batch of more than %d bytes", r.path, r.limit).
			WithHint("raise the property '%s' on a table for these files", property.MaxLine.Key)
	}
	w, same := &r.events, 0
	if r.format.HasParts() {
		same = r.joiner.unchanged(chunk.Data)
	}
	if same == len(chunk.Data) {
		r.ready = chunk.Data
		return nil
	}
	w.out = append(w.out, chunk.Data[:same]...)
	for line := range bytes.Lines(chunk.Data[same:]) {
		if r.format.HasParts() {
			w.out = r.joiner.add(w.out, line)
		} else {
			w.add(r.format, line)
		}
	}
	r.ready = w.out
	return nil
}

// finish adds the events that lack their last part.
func (r *Reader) finish() {
	j := &r.joiner
	r.ready = j.flush(r.events.out)
	if j.unfinished {
		r.warn(warning.SplitLine.New("the last part of a long line is missing in " + r.path +
			": its row has the text up to there"))
	}
	if j.tooLong {
		r.warn(warning.SplitLine.Newf("the parts of a line in %s exceed '%s', so it is several rows",
			r.path, property.MaxLine.Key))
	}
}

// Events returns the rewritten form of a sample, which is shorter than the limit of a batch.
func (f *Format) Events(sample []byte) []byte {
	if !f.Rewrites() {
		return sample
	}
	r := f.NewReader(math.MaxInt32 / 2)
	r.Reset("", bytes.NewReader(sample), warning.Discard) // a sample ends anywhere
	text, _ := io.ReadAll(r)                              // bytes are read without errors
	return text
}
