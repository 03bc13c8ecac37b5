package textfile

// QuotedLines ends records at line breaks outside of quotes, as CSV files from spreadsheets require.
type QuotedLines struct {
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
func (f QuotedLines) Last(b []byte) int { return LastRecord(f, b) }

// Count implements Framing.
func (f QuotedLines) Count(b []byte) int { return CountRecords(f, b) }

// Overlap implements Framing. It returns -1 because whether a line break is data depends on all the quotes before it.
func (f QuotedLines) Overlap() int { return -1 }

// End implements Framing.
func (f QuotedLines) End() []byte { return nil }
