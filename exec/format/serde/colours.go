package serde

import (
	"bytes"
	"slices"

	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file lets a log find its fields in the text without colour codes.

// colourFilter removes the codes from the records of a decoder, and puts them back into messages.
// A nil *colourFilter leaves records as they are.
type colourFilter struct {
	// messages are the groups that keep their codes, as a value in quotes does.
	messages []int
	// record is the current record as it is written, or nil if it has no codes. length is its length without them.
	record []byte
	length int
	// chunk is the argument of stripChunk, or nil if it has no codes. chunkSpans are the places of its records.
	chunk      []byte
	chunkSpans []javaregex.Span

	plain  []byte           // buffer
	spans  []javaregex.Span // buffer
	groups []int            // buffer
	text   []byte           // buffer
}

func newColourFilter(p props) *colourFilter {
	if !property.IgnoreColors.Get(p) {
		return nil
	}
	return &colourFilter{}
}

// strip makes rec the current record, and returns it without its codes.
func (c *colourFilter) strip(rec []byte) []byte {
	if c == nil {
		return rec
	}
	if c.record = nil; !ansi.Has(rec) {
		return rec
	}
	c.plain = ansi.AppendStripped(c.plain[:0], rec)
	c.record, c.length = rec, len(c.plain)
	return c.plain
}

// stripChunk returns a chunk and the places of its records without their codes. See moveTo.
func (c *colourFilter) stripChunk(b []byte, spans []javaregex.Span) ([]byte, []javaregex.Span) {
	if c == nil {
		return b, spans
	}
	if c.record, c.chunk = nil, nil; !ansi.Has(b) {
		return b, spans
	}
	c.chunk, c.chunkSpans, c.plain, c.spans = b, spans, c.plain[:0], c.spans[:0]
	for _, s := range spans {
		from := len(c.plain)
		c.plain = append(ansi.AppendStripped(c.plain, b[s.From:s.To]), '\n')
		c.spans = append(c.spans, javaregex.Span{From: from, To: len(c.plain) - 1})
	}
	return c.plain, c.spans
}

// moveTo makes record i of the last chunk the current one.
func (c *colourFilter) moveTo(i int) {
	if c == nil || c.chunk == nil {
		return
	}
	c.record, c.length = c.chunk[c.chunkSpans[i].From:c.chunkSpans[i].To], c.spans[i].To-c.spans[i].From
	if len(c.record) == c.length {
		c.record = nil
	}
}

func (c *colourFilter) areStripped() bool { return c != nil && c.record != nil }

// written returns the current record with its codes. rec is that record without them.
func (c *colourFilter) written(rec []byte) []byte {
	if c.areStripped() {
		return c.record
	}
	return rec
}

// keepIn marks a group as a message.
func (c *colourFilter) keepIn(group int) {
	if c != nil {
		c.messages = append(c.messages, group)
	}
}

// withCodes returns text and its groups m, in which messages and quoted values have their codes again. text is the
// current record without codes, after which a logfields.Splitter may have put values that it has unescaped.
func (c *colourFilter) withCodes(text []byte, m []int) ([]byte, []int) {
	c.text = c.text[:0]
	for group := 1; 2*group < len(m); group++ {
		from, to := m[2*group], m[2*group+1]
		if from < 0 || to > c.length {
			continue
		}
		isQuoted := bytes.HasSuffix(text[:from], []byte(`"`)) && bytes.HasPrefix(text[to:], []byte(`"`))
		if !isQuoted && !slices.Contains(c.messages, group) {
			continue
		}
		if to == c.length && endsUncoloured(c.record, text[:to], from) {
			continue
		}
		if len(c.text) == 0 {
			c.text, c.groups = append(append(c.text, text...), c.record...), append(c.groups[:0], m...)
		}
		from, to = ansi.Locate(c.record, from, to)
		c.groups[2*group], c.groups[2*group+1] = len(text)+from, len(text)+to
	}
	if len(c.text) == 0 {
		return text, m
	}
	return c.text, c.groups
}

// endsUncoloured reports quickly that record has no code in or around plain[from:], as is usual for a message. The
// space before that text cannot be a part of a code.
func endsUncoloured(record, plain []byte, from int) bool {
	return from > 0 && plain[from-1] == ' ' && bytes.HasSuffix(record, plain[from-1:])
}
