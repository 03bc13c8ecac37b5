package textscan

import (
	"math/bits"
	"slices"
)

// Values locates the values of a needed field in some records of the run. The value for records[i] is
// text[from[i]:to[i]], unless from[i] is Missing. text is valid until the next Scan. dropped is the number of escapes
// that DropsEscapes has removed.
func (s *QuotedScanner) Values(field int, records, from, to []uint32) (text []byte, dropped int) {
	s.locate(field, records, from, to)
	if s.anyQuote != 0 {
		trimQuotes(s.text, s.Quote, from, to)
	}
	if s.specialEnd == 0 || !s.hasSpecial(from, to) {
		return s.text, 0
	}
	return s.copyValues(from, to)
}

// Value is Values for one record, which must have the field. value is valid until the next call of either.
func (s *QuotedScanner) Value(field, record int) (value []byte, dropped int) {
	at := record*s.stride + s.slots[field]
	from, to := s.records[at]+1, s.records[at+1]
	if s.text[from] == s.Quote {
		from++
		to--
	}
	if int(from) >= s.specialEnd {
		return s.text[from:to], 0
	}
	room := int(to-from) + fewBytes
	s.values = slices.Grow(s.values, room)
	value = s.values[len(s.values):][:room]
	size, dropped := s.unescape(value, uint(from), uint(to))
	return value[:size], dropped
}

func (s *QuotedScanner) locate(field int, records, from, to []uint32) {
	words, stride, slot := s.records, s.stride, s.slots[field]
	from, to = from[:len(records)], to[:len(records)]
	for i, r := range records {
		at := int(r) * stride
		begin, end := words[at+slot]+1, words[at+slot+1]
		if int(words[at+recordFields]) <= field {
			begin, end = Missing, 0
		}
		from[i], to[i] = begin, end
	}
}

// trimQuotes removes the quotes around fields.
func trimQuotes(text []byte, quote byte, from, to []uint32) {
	to = to[:len(from)]
	for i, begin := range from {
		if isPresent := uint(begin) < uint(len(text)); isPresent && text[begin] == quote {
			from[i]++
			to[i]--
		}
	}
}

// hasSpecial reports whether one of the fields has a special byte.
func (s *QuotedScanner) hasSpecial(from, to []uint32) bool {
	for i, at := range from {
		for ; at < to[i]; at = (at/BlockSize + 1) * BlockSize {
			marks := s.special[at/BlockSize] >> (at % BlockSize)
			if marks != 0 && at+uint32(bits.TrailingZeros64(marks)) < to[i] {
				return true
			}
		}
	}
	return false
}

// copyValues appends the values of the fields to s.values, and makes from and to refer to the appended text.
func (s *QuotedScanner) copyValues(from, to []uint32) (text []byte, dropped int) {
	room := fewBytes
	for i, begin := range from {
		if begin != Missing {
			room += int(to[i] - begin)
		}
	}
	s.values = slices.Grow(s.values, room)
	text, n := s.values[len(s.values):][:room], 0
	for i, begin := range from {
		if begin == Missing {
			continue
		}
		size, lost := s.unescape(text[n:], uint(begin), uint(to[i]))
		from[i], to[i] = uint32(n), uint32(n+size)
		n += size
		dropped += lost
	}
	s.values = s.values[:len(s.values)+n]
	return text[:n], dropped
}

// unescape copies the text between the special bytes of a field to value, and what these stand for.
func (s *QuotedScanner) unescape(value []byte, from, to uint) (size, dropped int) {
	text, n := s.text, uint(0)
	quoted := from > 0 && text[from-1] == s.Quote
	if !quoted && !s.DropsEscapes {
		return copy(value, text[from:to]), 0
	}
	for !quoted && from < to && text[from] == s.Escape { // opencsv heeds no escape before the text of a field
		from++
		dropped++
	}
	next := from // the bytes before it have no special meaning
	for base := from &^ (BlockSize - 1); base < to; base += BlockSize {
		for marks := s.special[base/BlockSize]; marks != 0; marks &= marks - 1 {
			at := base + uint(bits.TrailingZeros64(marks))
			if at < next || at >= to || text[at] == '\n' {
				continue
			}
			if at-from <= fewBytes && from+fewBytes <= uint(len(text)) {
				copyFew((*[fewBytes]byte)(value[n:n+fewBytes]), (*[fewBytes]byte)(text[from:from+fewBytes]))
			} else {
				copy(value[n:], text[from:at])
			}
			n += at - from
			from = at + 1
			switch c, more := text[at], from < to; {
			case c == s.Quote:
			case c == s.Escape && more && (text[from] == s.Quote || text[from] == c):
				next = from + 1
			case c == s.Escape && s.DropsEscapes:
				dropped++
			case c == s.Escape || !s.FoldsBreaks:
				from = at
			case !more || text[from] != '\n':
				value[n] = '\n'
				n++
			}
		}
	}
	return int(n) + copy(value[n:], text[from:to]), dropped
}
