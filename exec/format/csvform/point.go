package csvform

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/text/textvalue"
)

// notation records which decimal marks allow a string, or all strings of a column, to be parsed as numbers.
type notation struct {
	point, comma bool
	written      bool // not in Java's notation
	marked       bool // there is a point or a comma
}

func notationOf(p *textvalue.Parser, s string) notation {
	if n, ok := plainNotation(s); ok {
		return n
	}
	return anyNotation(p, s)
}

// plainNotation is a fast notationOf for integers and for fractions whose point cannot separate thousands.
func plainNotation(s string) (_ notation, ok bool) {
	s = strings.TrimPrefix(s, "-")
	whole := leadingDigits(s)
	if isPadded := whole > 1 && s[0] == '0'; whole == 0 || isPadded {
		return notation{}, false
	}
	if whole == len(s) {
		return notation{point: true, comma: true}, true
	}
	fraction := s[whole+1:]
	ok = s[whole] == '.' && len(fraction) != 3 && leadingDigits(fraction) == len(fraction)
	return notation{point: true, marked: true}, ok
}

func leadingDigits(s string) (n int) {
	for n < len(s) && s[n]-'0' <= 9 {
		n++
	}
	return n
}

func anyNotation(p *textvalue.Parser, s string) notation {
	if isAddress(s) || s[0] == '+' && !strings.ContainsAny(s, ".,") { // 192.168.100.200 has no thousands
		return notation{}
	}
	b := []byte(s)
	_, plain := textvalue.ScanNumber(b)
	n := notation{written: !plain, marked: strings.Contains(s, ".") || strings.Contains(s, ",")}
	if plain && !n.marked {
		n.point, n.comma = true, true
		return n
	}
	_, n.point = textvalue.ScanNumber(p.PlainNumber(b, '.'))
	byComma := p.PlainNumber(b, ',')
	_, n.comma = textvalue.ScanNumber(byComma)
	n.comma = n.comma && &byComma[0] != &b[0]
	return n
}

func isAddress(s string) bool {
	if strings.Count(s, ".") != 3 && !strings.Contains(s, ":") { // spares numbers the cost of an error
		return false
	}
	_, err := netip.ParseAddr(s)
	return err == nil
}

// marks holds the evidence about the decimal mark from the numeric columns of some rows.
type marks struct {
	written, marked      bool // as in notation, of any column
	onlyPoint, onlyComma bool // a column has numbers only by this mark
	// Examples such as 1.234 and 1,234, each from a column that parses as numbers under both marks. They are "" if there is no such example.
	withPoint, withComma string
	pointed              string // a number such as 48.137 from a column in which all have one point and no comma
	mixed                string // a number such as 2.670 from a column that also has one such as 917
}

// columnMarks collects that evidence from the fields of one column.
type columnMarks struct {
	all       notation // the marks that read all numbers, and whether any is written or marked
	example   string   // the first number with a mark
	last      string   // the previous number that is not plain
	hundreds  bool     // a number has three characters and no mark
	unpointed bool     // a number is not a plain fraction
	words     int
}

// add adds a field of a column that has the given number of rows.
func (c *columnMarks) add(parser *textvalue.Parser, field string, rows int) {
	n, isPlain := plainNotation(field)
	if !isPlain {
		field = strings.TrimSpace(field)
		if field == c.last || textvalue.IsMissing([]byte(field)) {
			return
		}
		if !hasDigit(field) { // a few words, such as TBD, say nothing about the numbers
			if c.words++; c.words*4 > rows {
				c.all = notation{}
			}
			return
		}
		c.last = field
		n = notationOf(parser, field)
	}
	c.all = notation{c.all.point && n.point, c.all.comma && n.comma, c.all.written || n.written, c.all.marked || n.marked}
	c.unpointed = c.unpointed || !n.marked || n.written
	c.hundreds = c.hundreds || (!n.marked && len(field) == 3)
	if n.marked && c.example == "" {
		c.example = field
	}
}

func (n notation) fitsEitherMark() bool { return n.point || n.comma }
func (n notation) fitsBothMarks() bool  { return n.point && n.comma }

// marksOf returns the evidence from the columns whose notation counts. It reads a column only as long as it does.
func marksOf(rows []Row, counts func(notation) bool) (m marks) {
	var parser textvalue.Parser
	columns := slices.Repeat([]columnMarks{{all: notation{point: true, comma: true}}}, UsualWidth(rows))
	for _, r := range rows { // in the order of memory
		for i, field := range r.Fields[:min(len(r.Fields), len(columns))] {
			if counts(columns[i].all) {
				columns[i].add(&parser, field, len(rows))
			}
		}
	}
	for _, c := range columns {
		all, example := c.all, c.example
		if !counts(all) {
			continue
		}
		m.written, m.marked = m.written || all.written, m.marked || all.marked
		m.onlyPoint, m.onlyComma = m.onlyPoint || !all.comma, m.onlyComma || !all.point
		if all.point && all.comma && strings.Contains(example, ",") {
			m.withComma = example
		} else if all.point && all.comma && example != "" {
			if m.withPoint = example; c.hundreds {
				m.mixed = example
			} else if !c.unpointed {
				m.pointed = example
			}
		}
	}
	return m
}

// DecimalMark returns the decimal mark, '.' or ',', of rows that contain formatted numbers such as 1.234,50 or $1,234.50. It returns 0 if there are no
// such numbers, or if the rows do not show whether the comma in 1,234 is a thousands separator. sep is the field separator; comma-separated files
// normally use a decimal point.
func DecimalMark(rows []Row, sep byte) byte {
	switch m := marksOf(rows, notation.fitsEitherMark); {
	case !m.written || m.onlyPoint && m.onlyComma:
		return 0
	case m.onlyComma:
		return ','
	case m.onlyPoint || !m.marked || sep == ',':
		return '.'
	}
	return 0
}

// Doubtful returns an example of an ambiguous number from rows, or "" if there is none. A number is ambiguous if it parses with the decimal mark of f
// but could also be meant with the other mark. Examples are 1.234 and 1,234 in a file that does not reveal its mark. In a comma-separated file, a number
// such as 2.670 is ambiguous only if its column also has one such as 917.
func (f Form) Doubtful(rows []Row) string {
	if ambiguous := marksOf(rows, notation.fitsBothMarks); !ambiguous.marked {
		return ""
	}
	m := marksOf(rows, notation.fitsEitherMark)
	switch {
	case m.onlyComma != m.onlyPoint && m.onlyComma == (f.Point == ','):
		if f.Point == 0 {
			return m.mixed
		} else if f.Point == ',' {
			return m.pointed
		}
		return ""
	case m.withComma != "" && f.Point != 0:
		return m.withComma
	case f.Sep == ',' && f.Point != ',' && !m.onlyComma:
		return m.mixed
	}
	return m.withPoint
}
