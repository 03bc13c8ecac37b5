package csvform

import (
	"net/netip"
	"strings"

	"github.com/winnowdb/winnow/exec/textvalue"
)

// notation says by which decimal marks a text, or all texts of a column, are numbers.
type notation struct {
	point, comma bool
	written      bool // not in Java's notation
	marked       bool // there is a point or a comma
}

func notationOf(p *textvalue.Parser, s string) notation {
	if _, err := netip.ParseAddr(s); err == nil || s[0] == '+' && !strings.ContainsAny(s, ".,") { // 192.168.100.200 has no thousands
		return notation{}
	}
	b := []byte(s)
	_, plain := textvalue.ScanNumber(b)
	n := notation{written: !plain, marked: strings.ContainsAny(s, ".,")}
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

// DecimalMark returns the decimal mark of rows that have numbers such as 1.234,50 or $1,234.50. It is 0 if there are none, or if nothing says
// whether 1,234 is more than a thousand. sep separates the fields: where that is the comma, people write a decimal point. doubt reports a column
// whose points could all stand before thousands.
func DecimalMark(rows []Row, sep byte) (mark byte, doubt bool) {
	var written, marked, onlyPoint, onlyComma, writtenComma, mixed bool // mixed: a column has 917 beside 2.670
	var parser textvalue.Parser
	for i := range UsualWidth(rows) {
		all, hundreds := notation{point: true, comma: true}, false
		for _, r := range rows {
			if i >= len(r.Fields) || textvalue.IsMissing([]byte(strings.TrimSpace(r.Fields[i]))) {
				continue
			}
			n := notationOf(&parser, strings.TrimSpace(r.Fields[i]))
			hundreds = hundreds || !n.marked && len(strings.TrimSpace(r.Fields[i])) == 3
			if all = (notation{all.point && n.point, all.comma && n.comma, all.written || n.written, all.marked || n.marked}); !all.point && !all.comma {
				break
			}
		}
		if !all.point && !all.comma {
			continue
		}
		written, marked = written || all.written, marked || all.marked
		onlyPoint, onlyComma = onlyPoint || !all.comma, onlyComma || !all.point
		writtenComma = writtenComma || all.written && !all.point
		thousands := all.comma && all.marked && !all.written
		doubt, mixed = doubt || thousands, mixed || thousands && hundreds
	}
	switch {
	case !written || onlyPoint && onlyComma:
		return 0, doubt && !onlyPoint && sep == ';' || doubt && writtenComma || mixed
	case onlyComma:
		return ',', false
	case onlyPoint || !marked || sep == ',':
		return '.', false
	}
	return 0, doubt && sep == ';' || mixed
}
