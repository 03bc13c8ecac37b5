package serde

import (
	"slices"

	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/exec/textscan"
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

func (p *probe) decode(framing textfile.Framing) (err error) {
	if chunks, ok := p.decoder.(ChunkDecoder); ok {
		return chunks.DecodeChunk(p.copied, p.out)
	}
	for b := p.copied; len(b) > 0 && err == nil; {
		rec, n := framing.Next(b, true)
		err = p.decoder.Decode(rec, p.out)
		b = b[n:]
	}
	return err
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
	return !slices.ContainsFunc(objectJoints, func(l textscan.Literal) bool { return l.Index(b, 0) >= 0 })
}

// objectJoints has the ends of all runs of commas and blanks that can lead from one object to the next.
var objectJoints = func() (joints []textscan.Literal) {
	for _, text := range []string{",{", ", {", "}{", "} {", "  {", "\t"} {
		joints = append(joints, textscan.NewLiteral([]byte(text)))
	}
	return joints
}()
