// Package summary builds small summaries of the values that one column has in a range of a file, and reads them as a bounds.Column. It does not
// store them, and their bytes are valid only for the release of winnow that made them.
//
// Read Builder first, then Column.
package summary

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// Builder builds one kind of summary of one column, for one range after another. It is not safe for concurrent use.
type Builder struct {
	fields []uint32
	of     collector
	copied *colbuf.Column // the buffer of AddArray
}

// collector gathers the values of one range.
type collector interface {
	add(c *colbuf.Column, from, to int)
	encode() []byte
	reset()
}

// NewBuilder returns a Builder for a column of type t. need selects a single kind of summary. If t is a struct, fields is the path of field indexes to
// the field to summarize. It returns nil if the type does not support that kind of summary.
func NewBuilder(need bounds.Need, t arrow.DataType, fields ...uint32) *Builder {
	for _, i := range fields {
		s, ok := t.(*arrow.StructType)
		if !ok || int(i) >= s.NumFields() {
			return nil
		}
		t = s.Field(int(i)).Type
	}
	if need&Possible(t) == 0 {
		return nil
	}
	switch need {
	case bounds.Range:
		return &Builder{fields: fields, of: &extremes{}}
	case bounds.Values:
		return &Builder{fields: fields, of: &distinct{hash: appendValueHashes}}
	case bounds.Words:
		return &Builder{fields: fields, of: &distinct{hash: new(wordHasher).appendHashes}}
	}
	return nil
}

// Possible returns the kinds of summaries that a column of type t can have.
func Possible(t arrow.DataType) bounds.Need {
	switch colbuf.NewColumn(t, memory.DefaultAllocator).Kind {
	case colbuf.KindNull, colbuf.KindList, colbuf.KindMap, colbuf.KindStruct:
		return 0
	case colbuf.KindBool:
		return bounds.Range
	case colbuf.KindString, colbuf.KindVarchar, colbuf.KindChar:
		return bounds.Range | bounds.Values | bounds.Words
	}
	return bounds.Range | bounds.Values
}

// Add adds the values of c in the range [from, to). All rows of the range must be added, whether or not they pass a filter.
func (b *Builder) Add(c *colbuf.Column, from, to int) {
	for _, i := range b.fields {
		c = c.Children[i] // the fields of a NULL struct are NULL
	}
	if from < to {
		b.of.add(c, from, to)
	}
}

// ListHashes makes Finish return a List in the place of a Bloom filter.
func (b *Builder) ListHashes() {
	if d, ok := b.of.(*distinct); ok {
		d.lists = true
	}
}

// Finish returns the summary of the values that were added, and makes the builder ready for the next range.
func (b *Builder) Finish() []byte {
	defer b.Reset()
	return b.of.encode()
}

// Reset discards the values that were added.
func (b *Builder) Reset() { b.of.reset() }

func isBytes(k colbuf.Kind) bool {
	return k == colbuf.KindString || k == colbuf.KindVarchar || k == colbuf.KindChar || k == colbuf.KindBinary
}

func bytesAt(c *colbuf.Column, i int) []byte { return c.Data[c.Offsets[i]:c.Offsets[i+1]] }

// Memory returns about how many bytes b takes.
func (b *Builder) Memory() int64 {
	if d, ok := b.of.(*distinct); ok {
		return d.memory()
	}
	return 0
}
