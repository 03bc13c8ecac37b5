package serde

import (
	"bytes"
	"slices"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// This file skips and copies the values of a record whose syntax jsonRecords has checked, by their tokens.

// valueTokens returns the range of the tokens of the value at byte p of the current record.
func (s *jsonRecords) valueTokens(p int) (from, to int) {
	from = s.tokens.Tokens(p)
	if c := s.b[p]; c != '{' && c != '[' {
		return from, from + 1
	}
	return from, s.first + s.outline.End(from-s.first) + 1
}

// afterValue returns the position of the comma or bracket that follows the value at byte p.
func (s *jsonRecords) afterValue(p int) int {
	if c := s.b[p]; c != '{' && c != '[' {
		return s.tokens.After(p)
	}
	_, to := s.valueTokens(p)
	return s.tokens.Start(to, p)
}

// copyChecked is copyValue for a checked record. It copies runs of tokens that stay as they are.
func (s *jsonScanner) copyChecked() {
	tokens, b := s.checked.tokens, s.b
	first, last := s.checked.valueTokens(s.i)
	kinds, end := tokens.Kinds(first, last+1), tokens.Start(last, s.i)
	run, from, escape := s.i, s.i, needlessEscape(b[:end], s.i)
	starts, keepsNumbers := tokens.StartsAfter(from), s.openx || s.exact
	for t, kind := range kinds[:last-first] {
		var to int
		to, starts = starts.Next()
		isLowered := s.lower && kinds[t+1] == textscan.Colon && mayHaveUpper(b[from:to])
		switch {
		case isLowered || escape < to || !keepsNumbers && kind == textscan.Scalar:
			s.compact = append(s.compact, b[run:from]...)
			s.i, run = from, to
			if isLowered {
				key, _ := s.str()
				s.compact = datatype.AppendQuoted(s.compact, colbuf.String(s.keyText(key)))
			} else {
				s.leaf(b[from], true)
			}
			if escape < to {
				escape = needlessEscape(b[:end], to)
			}
		case b[to-1] <= ' ':
			s.compact = append(s.compact, b[run:beforeBlanks(b, to)]...)
			run = to
		}
		from = to
	}
	s.compact = append(s.compact, b[run:end]...)
	s.i = end
}

// needlessEscape returns the position of the first escape from i on that a copy may write differently, or len(b).
func needlessEscape(b []byte, i int) int {
	for ; ; i += 2 {
		n := bytes.IndexByte(b[i:], '\\')
		if n < 0 {
			return len(b)
		}
		if i += n; b[i+1] == '/' || b[i+1] == 'u' {
			return i
		}
	}
}

// beforeBlanks returns the length of b[:end] without trailing whitespace.
func beforeBlanks(b []byte, end int) int {
	for end > 0 && b[end-1] <= ' ' {
		end--
	}
	return end
}

// hasOddNumber reports whether the value at byte p contains a number that the SerDe accepts but JSON does not allow.
func (s *jsonRecords) hasOddNumber(p int) bool {
	if bytes.IndexByte(s.tokens.Kinds(s.valueTokens(p)), textscan.Scalar) < 0 {
		return false
	}
	if s.numbers == nil {
		s.numbers = textscan.NewJSONNumbers()
	}
	return slices.ContainsFunc(s.numbers.Odd(s.tokens, s.b, p, s.afterValue(p)), func(within uint32) bool {
		scanner := jsonScanner{b: s.b, i: int(within)}
		for s.b[scanner.i-1]-'0' <= 9 {
			scanner.i--
		}
		_, form := scanner.number()
		return form <= oddNumber
	})
}
