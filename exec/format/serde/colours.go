package serde

import (
	"bytes"
	"slices"

	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file lets a log find its fields in the text without colour codes.

// colourFilter holds the current record of a decoder with and without its codes.
// A nil *colourFilter leaves records as they are.
type colourFilter struct {
	ansi.Text
	// messages are the groups that keep their codes, as a value in quotes does.
	messages []int
	groups   []int  // buffer
	text     []byte // buffer
}

func newColourFilter(p props) *colourFilter {
	if !property.IgnoreColors.Get(p) {
		return nil
	}
	return &colourFilter{}
}

// areIn reports whether the records of a chunk must be decoded one by one. If not, it forgets the current record.
func (c *colourFilter) areIn(chunk []byte) bool {
	if c == nil {
		return false
	}
	c.Written = nil
	return ansi.Has(chunk)
}

// strip makes rec the current record, and returns it without its codes.
func (c *colourFilter) strip(rec []byte) []byte {
	if c == nil {
		return rec
	}
	return c.Strip(rec)
}

func (c *colourFilter) areStripped() bool { return c != nil && c.Written != nil }

// written returns the current record with its codes. rec is the result of strip.
func (c *colourFilter) written(rec []byte) []byte {
	if c.areStripped() {
		return c.Written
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
// result of strip, after which a logfields.Splitter may have put values that it has unescaped.
func (c *colourFilter) withCodes(text []byte, m []int) ([]byte, []int) {
	c.groups = append(c.groups[:0], m...)
	for group := 1; 2*group < len(m); group++ {
		from, to := m[2*group], m[2*group+1]
		if from < 0 || to > c.Len() {
			continue
		}
		isQuoted := bytes.HasSuffix(text[:from], []byte(`"`)) && bytes.HasPrefix(text[to:], []byte(`"`))
		if isQuoted || slices.Contains(c.messages, group) {
			from, to = c.Locate(from, to)
			c.groups[2*group], c.groups[2*group+1] = len(text)+from, len(text)+to
		}
	}
	c.text = append(append(c.text[:0], text...), c.Written...)
	return c.text, c.groups
}
