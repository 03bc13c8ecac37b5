package serde

import (
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/text/textscan"
)

// spanner lists the records of a chunk, for any framing.
type spanner struct {
	framing textfile.Framing
	ends    []uint32         // buffer
	spans   []javaregex.Span // buffer
}

func newSpanner(s *spec) (spanner, error) {
	framing, err := lineFraming(s.props)
	return spanner{framing: framing}, err
}

// of returns the places of the records of b, without their terminators. They are valid until the next call.
func (s *spanner) of(b []byte) []javaregex.Span {
	spans, from := s.spans[:0], 0
	for _, end := range s.lineEnds(b) {
		to := int(end)
		if to > from && b[to-1] == '\r' {
			to--
		}
		spans, from = append(spans, javaregex.Span{From: from, To: to}), int(end)+1
	}
	for from < len(b) {
		rec, n := s.framing.Next(b[from:], true)
		spans, from = append(spans, javaregex.Span{From: from, To: from + len(rec)}), from+n
	}
	s.spans = spans
	return spans
}

// lineEnds returns the position of the last byte of the first records of b, as far as it finds them quickly. These
// records end with a line break.
func (s *spanner) lineEnds(b []byte) []uint32 {
	switch f := s.framing.(type) {
	case textfile.Entries:
		s.ends = f.Ends(s.ends, b)
		for i := range s.ends {
			s.ends[i]--
		}
		return s.ends[:max(len(s.ends)-1, 0)]
	case textfile.AnyLine, textfile.Newline:
		var loneCR bool
		if s.ends, loneCR = textscan.Newlines(s.ends, b); !loneCR {
			return s.ends
		}
	}
	return nil
}
