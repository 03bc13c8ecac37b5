package fragmentcache

import (
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/bitutil"

	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// LargestLookup is the size in bytes of the largest broadcast input whose readers are cached. Each query hashes it.
const LargestLookup = 8 << 20

// LookupStages returns the stages whose rows the joins of s receive as broadcasts.
func LookupStages(s *winnowpb.Stage) (ids []uint32) {
	wire.EachNode(s.Root, func(n *winnowpb.Node) {
		if n.GetJoin().GetBroadcastRight() {
			ids = append(ids, n.Inputs[1].GetExchange().Stage)
		}
	})
	return ids
}

// computesOnLookups reports whether a join of s may evaluate expressions on its broadcast rows. Only the task that
// builds the shared hash table does so, and gets their warnings.
func computesOnLookups(s *winnowpb.Stage) (computes bool) {
	isComputed := func(e *winnowpb.Expr) bool { return e.GetCall() != nil || e.GetCase() != nil }
	wire.EachNode(s.Root, func(n *winnowpb.Node) {
		join := n.GetJoin()
		computes = computes || join.GetResidual() != nil || slices.ContainsFunc(join.GetRightKeys(), isComputed)
	})
	return computes
}

// Lookup is a digest of the rows of a broadcast input. It does not depend on how they are divided into batches.
type Lookup struct {
	hash hash.Hash
	buf  []byte
}

// NewLookup returns the digest of no rows.
func NewLookup() *Lookup { return &Lookup{hash: sha256.New()} }

// Add adds the next rows.
func (l *Lookup) Add(rec arrow.Record) {
	l.buf = l.buf[:0]
	columns := rec.Columns()
	for row := range int(rec.NumRows()) {
		l.buf = append(l.buf, '\n') // rows without columns count too
		for _, c := range columns {
			l.buf = appendValue(l.buf, c.Data(), row)
		}
	}
	l.hash.Write(l.buf)
}

// appendValue appends the bits of a value. The encoding of grouping keys would not do, because it is the same for
// values that only compare equal, such as 0.0 and -0.0.
func appendValue(b []byte, d arrow.ArrayData, row int) []byte {
	t, buffers, at := d.DataType(), d.Buffers(), d.Offset()+row
	hasBitmap := len(buffers) > 0 && buffers[0] != nil && buffers[0].Len() > 0
	if t.ID() == arrow.NULL || hasBitmap && !bitutil.BitIsSet(buffers[0].Bytes(), at) {
		return append(b, 0)
	}
	b = append(b, 1)
	switch t.ID() {
	case arrow.BOOL:
		return append(b, buffers[1].Bytes()[at/8]>>(at%8)&1)
	case arrow.STRUCT:
		for _, field := range d.Children() {
			b = appendValue(b, field, at)
		}
		return b
	case arrow.STRING, arrow.BINARY, arrow.LIST, arrow.MAP:
		offsets := arrow.GetOffsets[int32](d, 1)
		from, to := int(offsets[row]), int(offsets[row+1])
		b = binary.AppendUvarint(b, uint64(to-from))
		if from < to && len(d.Children()) == 0 {
			return append(b, buffers[2].Bytes()[from:to]...)
		}
		for item := from; item < to; item++ {
			b = appendValue(b, d.Children()[0], item)
		}
		return b
	}
	width := t.(arrow.FixedWidthDataType).BitWidth() / 8
	return append(b, buffers[1].Bytes()[at*width:][:width]...)
}
