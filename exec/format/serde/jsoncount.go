package serde

import (
	"bytes"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// This file lets a scan that only counts the lines of JSON notice that they are not its records.

// probe decodes records only for their faults.
type probe struct {
	decoder Decoder
	out     *colbuf.Columns
	copied  []byte // the text may be mapped, and change
}

// HidesRecords reports whether decoding b, which has the given number of lines, finds several JSON records on a line,
// or one on several lines. Usually the places of the braces show that it would not.
func (t *Table) HidesRecords(b []byte, lines int) (bool, error) {
	if !t.Format.JSON || !t.Lines() || len(b) == 0 || hasObjectPerLine(b, lines) {
		return false, nil
	}
	if t.probe == nil {
		need := Need{Named: true}
		d, err := t.newUTF8Decoder(need)
		if err != nil {
			return false, err
		}
		t.probe = &probe{decoder: d, out: t.NewColumns(need)}
	}
	p := t.probe
	p.out.Truncate(0)
	p.out.ResetCounts()
	p.copied = append(p.copied[:0], b...)
	if b[len(b)-1] != '\n' {
		p.copied = append(p.copied, '\n')
	}
	err := p.decode(t.Framing)
	return p.out.Counts.UnknownKeys > 0, err
}

func (p *probe) decode(framing textfile.Framing) error {
	if chunks, ok := p.decoder.(ChunkDecoder); ok {
		return chunks.DecodeChunk(p.copied, p.out)
	}
	return decodeEach(p.decoder, framing, p.copied, p.out)
}

// hasObjectPerLine reports whether each line begins an object, and no object can follow another on its line.
func hasObjectPerLine(b []byte, lines int) bool {
	if b[0] != '{' || textscan.CountPairs(b, '\n', '{') != lines-1 {
		return false
	}
	inner := textscan.Count(b, '{') - lines
	if inner == 0 || inner == textscan.CountPairs(b, ':', '{') {
		return true
	}
	// These are the ends of all runs of commas and blanks that can lead from one object to the next.
	for _, joint := range []string{"}{", "} {", "  {", "\t"} {
		if textscan.NewLiteral([]byte(joint)).Index(b, 0) >= 0 {
			return false
		}
	}
	return onlyInArrays(b, ",{") && onlyInArrays(b, ", {")
}

// onlyInArrays reports whether each joint in b has more [ than ] before it on its line, and as many more ] after it.
// Brackets in strings would have to be unbalanced in two records of a line, and in opposite ways, to mislead it.
func onlyInArrays(b []byte, joint string) bool {
	literal := textscan.NewLiteral([]byte(joint))
	opened := func(text []byte) int { return textscan.Count(text, '[') - textscan.Count(text, ']') }
	at, end := literal.Index(b, 0), 0
	for line := range bytes.Lines(b) {
		if at < 0 {
			break
		}
		from, depth := end, 0
		end += len(line)
		for ; at >= 0 && at < end; at = literal.Index(b, at+1) {
			depth += opened(b[from:at])
			if depth <= 0 {
				return false
			}
			from = at
		}
		if depth > 0 && depth+opened(b[from:end]) != 0 {
			return false
		}
	}
	return true
}
