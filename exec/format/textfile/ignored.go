package textfile

import (
	"bytes"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// Ignored says which records of a file hold no data. A Reader skips them: they are neither rows nor header nor footer lines.
type Ignored struct {
	Comment   []byte // records that begin with it; empty: none
	Blank     bool   // records without text in any field
	Separator byte   // between fields; 0 if it is not one byte
}

// Any reports whether there can be ignored records.
func (i Ignored) Any() bool { return i.Blank || len(i.Comment) > 0 }

// Has reports whether rec, a record with or without its terminator, is ignored.
func (i Ignored) Has(rec []byte) bool {
	return len(i.Comment) > 0 && bytes.HasPrefix(rec, i.Comment) || i.Blank && i.IsBlank(rec)
}

// endOfFile is the byte that DOS programs append to a file.
const endOfFile = 0x1a

// IsBlank reports whether rec has only whitespace and separators, such as an empty row of a spreadsheet.
func (i Ignored) IsBlank(rec []byte) bool {
	for _, c := range rec {
		if c != ' ' && c != '\t' && c != '\r' && c != '\n' && c != endOfFile && (c != i.Separator || i.Separator == 0) {
			return false
		}
	}
	return true
}

// Count returns the number of records in b that are not ignored. b holds whole records only.
func (i Ignored) Count(f Framing, b []byte) (n int) {
	if i.NoneIn(f, b) {
		return f.Count(b)
	}
	for len(b) > 0 {
		rec, advance := f.Next(b, true)
		if b = b[advance:]; !i.Has(rec) {
			n++
		}
	}
	return n
}

// NoneIn reports whether b certainly has no ignored record.
func (i Ignored) NoneIn(f Framing, b []byte) bool {
	_, notLines := f.(ExactEnd)
	return !i.Any() || !notLines && !i.mayHave(b)
}

// mayHave reports whether b may contain an ignored record, judging only by how its lines begin. It is much faster than splitting b into records.
func (i Ignored) mayHave(b []byte) bool {
	var separator, comment byte
	if i.Blank {
		separator = i.Separator
	}
	if len(i.Comment) > 0 {
		comment = i.Comment[0]
	}
	return len(b) == 0 || textscan.HasBlankOrComment(b, separator, comment)
}

// nextData is like the method next, but skips ignored records.
func (r *Reader) nextData() (Chunk, error) {
	for {
		if len(r.rest.Data) == 0 {
			c, err := r.next()
			switch {
			case err != nil || !r.Ignored.Any():
				return c, err
			case !c.Single:
				if len(r.sizes) == 0 && r.Ignored.NoneIn(r.framing, c.Data) {
					return c, nil
				}
				r.rest = c
			case !r.Ignored.Has(c.Data):
				return c, nil
			default:
				r.noteIgnored(c.Data, c.Offset)
			}
			continue
		}
		c, n := r.rest, 0
		for n < len(c.Data) {
			rec, adv := r.nextOfRest(c.Data[n:])
			if r.Ignored.Has(rec) {
				r.noteIgnored(rec, c.Offset+int64(n))
				r.rest.Data, r.rest.Offset = c.Data[n+adv:], c.Offset+int64(n+adv)
				break
			}
			n += adv
		}
		if n == len(c.Data) {
			r.rest.Data = nil
		}
		if c.Data = c.Data[:n]; n > 0 {
			return c, nil
		}
	}
}

// nextOfRest returns the first record of b, with or without its terminator. b is what remains of the last chunk.
func (r *Reader) nextOfRest(b []byte) (rec []byte, advance int) {
	if len(r.sizes) == 0 {
		return r.framing.Next(b, true)
	}
	advance = min(r.sizes[0], len(b))
	r.sizes = r.sizes[1:]
	return b[:advance], advance
}

func (r *Reader) noteIgnored(rec []byte, offset int64) {
	if !r.Ignored.IsBlank(rec) {
		return
	}
	r.blankAt = offset
	if sep := r.Ignored.Separator; sep != ' ' && bytes.IndexByte(rec, sep) >= 0 {
		r.emptyRows++
	}
}

// EmptyRows returns how many records below the header were ignored that have fields, all of them empty.
func (r *Reader) EmptyRows() int64 { return r.emptyRows }
