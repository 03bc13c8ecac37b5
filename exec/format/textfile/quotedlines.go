package textfile

import (
	"bytes"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// QuotedLines ends records at line breaks outside of quotes, as CSV files from spreadsheets require.
type QuotedLines struct {
	Sep    byte
	Quote  byte
	Escape byte // within quotes the byte after it is data
}

// Next implements Framing.
func (f QuotedLines) Next(b []byte, final bool) ([]byte, int) {
	quoted := false
	for i := 0; i < len(b); i++ {
		switch c := b[i]; {
		case c == f.Escape:
			if quoted {
				i++
			}
		case c == f.Quote:
			quoted = !quoted
		case quoted:
		case c == '\n':
			return b[:i], i + 1
		case c == '\r':
			if i+1 == len(b) && !final {
				return nil, 0
			}
			if i+1 < len(b) && b[i+1] == '\n' {
				return b[:i], i + 2
			}
			return b[:i], i + 1
		}
	}
	return unended(b, final)
}

// Last implements Framing.
func (f QuotedLines) Last(b []byte) int {
	if bytes.IndexByte(b, f.Quote) < 0 && bytes.IndexByte(b, f.Escape) < 0 {
		return AnyLine{}.Last(b)
	}
	end, _ := WholeQuoted(f, b)
	return end
}

// Count implements Framing.
func (f QuotedLines) Count(b []byte) int {
	end, n := WholeQuoted(f, b)
	return n + CountRecords(f, b[end:])
}

// Quoting implements Quoted.
func (f QuotedLines) Quoting() textscan.Quoting {
	return textscan.Quoting{Sep: f.Sep, Quote: f.Quote, Escape: f.Escape, Doubled: true}
}

// Overlap implements Framing. It returns -1 because whether a line break is data depends on all the quotes before it.
func (f QuotedLines) Overlap() int { return -1 }

// End implements Framing.
func (f QuotedLines) End() []byte { return nil }

// Quoted is a Framing that ends the regular records of its Quoting at line breaks outside quotes.
type Quoted interface {
	Framing
	Quoting() textscan.Quoting
}

// QuotedCutter finds many records of a Quoted framing at once.
type QuotedCutter struct {
	scanner *textscan.QuotedScanner
	sizes   []int
}

// Cut returns the end of the whole records in b, and their sizes with terminators, which are valid until the next call.
func (c *QuotedCutter) Cut(f Quoted, b []byte) (end int, sizes []int) {
	if q := f.Quoting(); c.scanner == nil || c.scanner.Quoting != q {
		c.scanner = textscan.NewQuotedScanner(q, textscan.LineBreaks(true), nil)
	}
	c.sizes = c.sizes[:0]
	for end < len(b) {
		end += c.cutRegular(b[end:])
		_, size := f.Next(b[end:], false)
		if size == 0 {
			break
		}
		c.sizes = append(c.sizes, size)
		end += size
	}
	return end, c.sizes
}

// cutRegular appends the sizes of a run of regular records at the start of b to c.sizes, and returns their sum.
func (c *QuotedCutter) cutRegular(b []byte) int {
	if c.scanner == nil {
		return 0
	}
	records, size, _ := c.scanner.Scan(bytes.TrimSuffix(b, []byte{'\r'})) // a newline may follow the last CR
	for i, from := 1, 0; i <= records; i++ {
		next := size
		if i < records {
			next, _ = c.scanner.Record(i)
		}
		c.sizes = append(c.sizes, next-from)
		from = next
	}
	return size
}

// WholeQuoted returns the end and the number of the whole records in b.
func WholeQuoted(f Quoted, b []byte) (end, records int) {
	const worthScanner = 1 << 10
	if len(b) < worthScanner {
		end = LastRecord(f, b)
		return end, CountRecords(f, b[:end])
	}
	end, sizes := new(QuotedCutter).Cut(f, b)
	return end, len(sizes)
}
