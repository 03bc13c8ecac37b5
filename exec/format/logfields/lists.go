package logfields

import (
	"bytes"
	"strconv"
)

// This file keeps a list in one field. After a retry, nginx writes each of its $upstream_ variables as a list such as
// "502, 200", and after an internal redirect as "404 : 200".

var (
	afterRetry    = []byte(", ")
	afterRedirect = []byte(" : ")
	beforePort    = []byte("]:")
)

// joinsLists reports whether the lists in a line are single fields. Some formats have the same punctuation between all
// their fields, so lists count only in a line that would otherwise have more fields than there are columns.
func (s *Splitter) joinsLists(line []byte) bool {
	if s.CutsLists || !MayHaveList(line) {
		return false
	}
	items, fields := CountUnnamed(line)
	return items > fields && !s.hasNumbered(items) && !s.hasNumbered(fields+1)
}

// MayHaveList reports whether line has the punctuation of a list, or of an address with a port.
func MayHaveList(line []byte) bool {
	return bytes.Contains(line, afterRetry) || bytes.Contains(line, afterRedirect) || bytes.Contains(line, beforePort)
}

// hasNumbered reports whether there is a column for field n of those without a key.
func (s *Splitter) hasNumbered(n int) bool {
	s.name = strconv.AppendInt(append(s.name[:0], numbered...), int64(n), 10)
	_, ok := s.byName[string(s.name)]
	return ok
}

// CountUnnamed returns the number of fields without a key in line: first with each item of a list as a field, and then
// with each list as one.
func CountUnnamed(line []byte) (items, fields int) {
	listEnd := 0
	for f := next(line, 0, true); f.start < len(line); f = next(line, f.end, true) {
		isUnnamed := f.keyEnd == f.start
		if isUnnamed {
			items++
		}
		if f.start < listEnd {
			continue
		}
		if listEnd = withRestOfList(line, f).end; isUnnamed {
			fields++
		}
	}
	return items, fields
}

// withRestOfList extends f over the further items, if it is the first of a list. No item has a key or quotes, and only
// an IPv6 address has brackets.
func withRestOfList(line []byte, f field) field {
	for f = withPort(line, f); f.to == f.end && f.end > f.start; {
		at := f.end
		if bytes.HasPrefix(line[at:], afterRedirect) {
			at += len(afterRedirect)
		} else if !bytes.HasPrefix(line[at-1:], afterRetry) {
			break
		}
		item := withPort(line, next(line, at, true))
		if item.start == len(line) || item.from != item.start {
			break
		}
		f.to, f.end = item.to, item.end
	}
	return f
}

// withPort extends a field in brackets over the port, if it is the address in [fd00::1]:80.
func withPort(line []byte, f field) field {
	if f.end > f.start && line[f.start] == '[' && bytes.HasPrefix(line[f.end-1:], beforePort) {
		end := endOfWord(line, f.end)
		f.from, f.to, f.end = f.start, end, end
	}
	return f
}
