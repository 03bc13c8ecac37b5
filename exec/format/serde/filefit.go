package serde

import (
	"bytes"
	"iter"

	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file tells whether a reader fits the start of a file. It runs for every file, so it stops at the first record
// that it can.

// fits reports whether the records that r explains come to outnumber the events of other formats in head. Banners and
// the rest of a stack trace count for neither.
func (r *reader) fits(head []byte) bool {
	balance := 0
	for rec := range r.recordsOf(head) {
		switch {
		case r.explains(rec):
			balance++
		case isEvent(firstLineOf(rec)):
			balance--
		case mayBeHeader().Match(firstLineOf(rec)):
			return false
		}
		if balance > 0 {
			return !r.Format.JSON || r.fitsPayloads(head)
		}
	}
	return false
}

// fitsPayloads reports whether a reader of JSON and a file agree on whether the records hold lines.
func (r *reader) fitsPayloads(head []byte) bool {
	if isDeclared := r.inferred == nil; isDeclared && r.hasPayloads() {
		return true
	}
	return r.hasPayloads() == (r.walker.HoldsLine(firstLineOf(head)) && HoldLines(head))
}

// isAsGoodAs reports whether r reads text at least as well as other, which was inferred from it.
func (r *reader) isAsGoodAs(other *reader, text []byte) bool {
	if r.Format.Name != other.Format.Name || r.Envelope != other.Envelope {
		return false
	}
	if r.Format.JSON {
		return r.hasPayloads() || !other.hasPayloads()
	}
	n := r.explained(text)
	if isMixture := len(r.patterns) > 1; isMixture && !r.joinsLines() {
		return n > 0
	}
	return n >= other.explained(text)
}

// joinsLines reports whether an entry can have several lines. If not, a file that has only the messages of a mixture
// needs its own reader, since each line of its stack traces would be a row.
func (r *reader) joinsLines() bool {
	_, joins := r.Framing.(textfile.Entries)
	return joins
}

func (r *reader) explained(text []byte) (n int) {
	for rec := range r.recordsOf(text) {
		if r.explains(rec) {
			n++
		}
	}
	return n
}

func (r *reader) recordsOf(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for len(text) > 0 {
			rec, n := r.Framing.Next(text, true)
			if len(rec) > 0 && !yield(rec) {
				return
			}
			text = text[n:]
		}
	}
}

// explains reports whether rec, which may be cut, has the envelope of r, or else its format. It is false for delimited
// text, which any line resembles.
func (r *reader) explains(rec []byte) bool {
	if r.Envelope == nil && !r.Format.JSON && property.IgnoreColors.Get(r.spec.props) {
		rec = ansi.Strip(rec)
	}
	switch {
	case r.Envelope.HasBatches():
		return beginsJSON(rec)
	case r.Envelope != nil:
		return r.Envelope.Wraps(rec)
	case r.Format.JSON:
		return beginsJSON(rec) && envelope.OfJSON(rec) == nil
	case r.Format.Name == "logfmt":
		return beginsWithKey(rec)
	case r.Format.Name != "regex" || envelope.CRI.Wraps(rec) || NamesItsFields(rec):
		return false
	}
	if r.patterns == nil {
		r.patterns = patternsOf(r.spec)
	}
	for i := range r.patterns {
		if p := &r.patterns[i]; p.understands(rec) && (i == 0 || !p.takesRest || r.joinsLines()) {
			return true
		}
	}
	return false
}

// patternsOf returns all patterns of a valid table of RegexSerDe.
func patternsOf(s *spec) []eventPattern {
	more := ""
	if property.RegexFurther.Get(s.props) == property.FurtherFields {
		more = FurtherFields
	}
	re, _ := compileRegex(s, more) // checkRegex has compiled these
	others, _ := otherPatterns(s)
	own := newEventPattern(re)
	for i := range re.NumGroups() {
		own.columns = append(own.columns, i)
	}
	own.findMarks(s)
	return append([]eventPattern{own}, others...)
}

// understands reports whether p explains rec and finds its level.
func (p *eventPattern) understands(rec []byte) bool {
	const timeAndMessage = 2
	m := p.match(rec)
	switch {
	case !p.explains(m) || !p.takesRest:
		return p.explains(m)
	case p.marks != nil:
		return !p.missesMark(m)
	}
	return len(p.columns) > timeAndMessage || !hasLevel(rec)
}

func hasLevel(rec []byte) bool {
	_, to := logtime.FindLevel(firstLineOf(rec))
	return to > 0
}

// isEvent reports whether line has fields or a time of its own.
func isEvent(line []byte) bool { return NamesItsFields(line) || logtime.BeginsEvent(line) }

// NamesItsFields reports whether line begins like a JSON object or like key=value pairs.
func NamesItsFields(line []byte) bool { return bytes.HasPrefix(line, []byte(`{"`)) || ArePairs(line) }

// mayBeHeader matches names between delimiters. The rows below them may begin like the entries of a log.
var mayBeHeader = lazyregexp.New(`^(?:"?[\pL@_][^,;|\t]*[,;|\t]){2}`)

// beginsJSON tells an object or an array from a time in brackets.
func beginsJSON(line []byte) bool {
	inner := bytes.TrimLeft(line, "[ \t")
	if len(inner) == 0 || inner[0] == '"' {
		return bytes.HasPrefix(line, []byte("["))
	}
	return inner[0] == '{'
}

func beginsWithKey(line []byte) bool {
	for i, c := range line {
		isAlphanumeric := (c|0x20)-'a' < 26 || c-'0' < 10
		if !isAlphanumeric && c != '_' && c != '.' && c != '-' && c != '@' {
			return c == '=' && i > 0
		}
	}
	return false
}

// ArePairs reports whether line begins with a key=value pair and has another.
func ArePairs(line []byte) bool {
	for more := beginsWithKey(line); more; {
		_, line, more = bytes.Cut(line, []byte(" "))
		if beginsWithKey(line) {
			return true
		}
	}
	return false
}
