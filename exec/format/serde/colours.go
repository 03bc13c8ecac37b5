package serde

import (
	"slices"

	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file lets a log find its fields in the text without colour codes. Each value is still a part of the record
// as it is written, as Table.Clues assumes.

// colours holds the current record of a decoder with and without its codes. A nil *colours leaves records as they are.
type colours struct {
	ansi.Text
	// messages are the groups that keep the codes at their ends, as a value in quotes does.
	messages []int
	groups   []int  // buffer
	text     []byte // buffer
}

func newColours(p props) *colours {
	if !property.IgnoreColors.Get(p) {
		return nil
	}
	return &colours{}
}

// areIn reports whether the records of a chunk must be decoded one by one. If not, it forgets the current record.
func (c *colours) areIn(chunk []byte) bool {
	if c == nil {
		return false
	}
	c.Written = nil
	return ansi.Has(chunk)
}

// strip makes rec the current record, and returns it without its codes.
func (c *colours) strip(rec []byte) []byte {
	if c == nil {
		return rec
	}
	return c.Strip(rec)
}

func (c *colours) areStripped() bool { return c != nil && c.Written != nil }

// written returns the current record with its codes. rec is the result of strip.
func (c *colours) written(rec []byte) []byte {
	if c.areStripped() {
		return c.Written
	}
	return rec
}

// keepIn marks a group as a message.
func (c *colours) keepIn(group int) {
	if c != nil {
		c.messages = append(c.messages, group)
	}
}

// locate converts the groups m of text to groups of the written record. text is the result of strip, after which a
// logfields.Splitter may have put values that it has unescaped.
func (c *colours) locate(text []byte, m []int) ([]byte, []int) {
	c.groups = append(c.groups[:0], m...)
	removed := len(c.Written) - c.Len()
	for group := 1; 2*group < len(m); group++ {
		from, to := m[2*group], m[2*group+1]
		switch {
		case from < 0:
			continue
		case to > c.Len():
			from, to = from+removed, to+removed
		case slices.Contains(c.messages, group), isQuoted(text, from, to):
			from, to = c.LocateWithCodes(from, to)
		default:
			from, to = c.Locate(from, to)
		}
		c.groups[2*group], c.groups[2*group+1] = from, to
	}
	if len(text) == c.Len() {
		return c.Written, c.groups
	}
	c.text = append(append(c.text[:0], c.Written...), text[c.Len():]...)
	return c.text, c.groups
}

func isQuoted(text []byte, from, to int) bool {
	return from > 0 && to < len(text) && text[from-1] == '"' && text[to] == '"'
}
