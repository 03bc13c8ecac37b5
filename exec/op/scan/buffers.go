package scan

import (
	"slices"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// buffers holds the decoder and memory of a scan. The next task of the query reuses them, since creating them takes as long as reading a small file.
type buffers struct {
	spec       *winnowpb.Scan
	schema     *arrow.Schema
	table      *serde.Table
	forms      int
	decoder    serde.Decoder
	learning   learning
	unfiltered unfiltered
	cols       *colbuf.Columns
	reader     *textfile.Reader
	textChecks []*textCheck
}

// buffersKey is the key in Env.Shared of a scan's pool of reusable buffers.
type buffersKey struct{ scanID uint32 }

// idleBuffers returns the scan's pool of reusable buffers.
func (s *scan) idleBuffers() *sync.Pool { return s.env.Shared.Pool(buffersKey{s.spec.ScanId}) }

// acquireBuffers reuses the buffers of an earlier task. It returns false if there are none.
func (s *scan) acquireBuffers() bool {
	r, ok := s.idleBuffers().Get().(*buffers)
	if !ok || !r.schema.Equal(s.schema) || !proto.Equal(r.spec, s.spec) {
		return false
	}
	s.table, s.filtering, s.decoder, s.cols, s.reader = r.table, r.decoder, r.decoder, r.cols, r.reader
	s.forms, s.learning, s.unfiltered, s.textChecks = r.forms, r.learning, r.unfiltered, r.textChecks
	s.findChunks()
	return true
}

// releaseBuffers makes the buffers available to the next task. A decoder with dynamic filters is not reused.
func (s *scan) releaseBuffers() {
	if s.env.Shared == nil { // no task follows
		return
	}
	joined := slices.ContainsFunc(s.columns.need.Where, func(p colbuf.Predicate) bool { return p.Op == colbuf.InKeySet })
	if joined || s.file != nil || s.cols == nil || s.cols.Rows() > 0 {
		return
	}
	s.idleBuffers().Put(&buffers{
		s.spec, s.schema, s.table, s.forms, s.filtering, s.learning, s.unfiltered, s.cols, s.reader, s.textChecks,
	})
	s.cols = nil
}
