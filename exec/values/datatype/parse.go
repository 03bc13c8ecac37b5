package datatype

import (
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/proto/diag"
)

// MaxDepth is how deep types may nest.
const MaxDepth = 64

// Parse reads a Hive type name, such as "map<string,struct<a:int,b:decimal(10,2)>>". It accepts everything that Name returns, ignores letter case, and
// allows spaces between tokens. Its error is a *diag.Error with the code Type.
func Parse(s string) (arrow.DataType, error) {
	p := &typeParser{s: s}
	t, err := p.parse(0)
	if err != nil {
		return nil, err
	}
	if p.skip(); p.i < len(s) {
		return nil, diag.Errorf(diag.Type, "unexpected %q after the end of type %q", s[p.i:], s[:p.i])
	}
	return t, nil
}

type typeParser struct {
	fields []arrow.Field // the fields so far of all structs that are open, the innermost last

	s string
	i int
}

func (p *typeParser) skip() {
	for p.i < len(p.s) && strings.IndexByte(" \t\r\n", p.s[p.i]) >= 0 {
		p.i++
	}
}

// accept consumes c if it is next.
func (p *typeParser) accept(c byte) bool {
	p.skip()
	if p.i < len(p.s) && p.s[p.i] == c {
		p.i++
		return true
	}
	return false
}

func (p *typeParser) expect(c byte) error {
	if p.accept(c) {
		return nil
	}
	return diag.Errorf(diag.Type, "type %q: expected %q at byte %d", p.s, string(c), p.i)
}

// until consumes and returns the text before the next byte that is in stops, with surrounding spaces trimmed. It does not consume that byte.
func (p *typeParser) until(stops string) string {
	p.skip()
	start := p.i
	if n := strings.IndexAny(p.s[start:], stops); n >= 0 {
		p.i += n
	} else {
		p.i = len(p.s)
	}
	return strings.TrimSpace(p.s[start:p.i])
}

// fieldName returns the name of a struct's field: the text up to the colon, or any text in backticks, where a doubled backtick is a literal one.
func (p *typeParser) fieldName() string {
	if !p.accept('`') {
		return p.until(":<>,")
	}
	var name strings.Builder
	for p.i < len(p.s) {
		c := p.s[p.i]
		p.i++
		if c == '`' {
			if p.i == len(p.s) || p.s[p.i] != '`' {
				break
			}
			p.i++
		}
		name.WriteByte(c)
	}
	return name.String()
}

func (p *typeParser) parse(depth int) (arrow.DataType, error) {
	if depth > MaxDepth {
		return nil, diag.Errorf(diag.Limit, "the type is nested more than %d levels deep", MaxDepth)
	}
	name := p.until("<>(),:")
	if byName[name] == nil {
		name = strings.Join(strings.Fields(strings.ToLower(name)), " ")
	}
	switch hiveName(byName, name) {
	case "array":
		return p.array(depth)
	case "map":
		return p.mapType(depth)
	case "struct":
		return p.structType(depth)
	case "qdigest":
		return p.qdigest(depth)
	case unionMark:
		return p.union(depth)
	case "decimal", "varchar", "char", "timestamp", "time":
		if p.accept('(') {
			return p.params(name)
		}
	}
	if t := byName[name]; t != nil && t.typ != nil {
		return t.typ, nil
	}
	var names []string
	for n, t := range byName {
		if t.typ != nil || n == t.hive {
			names = append(names, n)
		}
	}
	err := diag.Errorf(diag.Type, "unknown type %q", name)
	err.Hint = diag.DidYouMean(name, names)
	return nil, err
}

func (p *typeParser) array(depth int) (arrow.DataType, error) {
	if err := p.expect('<'); err != nil {
		return nil, err
	}
	elem, err := p.parse(depth + 1)
	if err != nil {
		return nil, err
	}
	return Array(elem), p.expect('>')
}

func (p *typeParser) mapType(depth int) (arrow.DataType, error) {
	if err := p.expect('<'); err != nil {
		return nil, err
	}
	key, err := p.parse(depth + 1)
	if err != nil {
		return nil, err
	}
	if err := p.expect(','); err != nil {
		return nil, err
	}
	value, err := p.parse(depth + 1)
	if err != nil {
		return nil, err
	}
	return Map(key, value), p.expect('>')
}

func (p *typeParser) structType(depth int) (arrow.DataType, error) {
	if err := p.expect('<'); err != nil {
		return nil, err
	}
	first := len(p.fields)
	if p.accept('>') { // struct() has no fields
		return Struct(), nil
	}
	for {
		name := strings.ToLower(p.fieldName())
		if err := p.expect(':'); err != nil {
			return nil, err
		}
		t, err := p.parse(depth + 1)
		if err != nil {
			return nil, err
		}
		p.fields = append(p.fields, arrow.Field{Name: name, Type: t})
		if !p.accept(',') {
			fields := p.fields[first:] // Struct copies them
			p.fields = p.fields[:first]
			return Struct(fields...), p.expect('>')
		}
	}
}

func (p *typeParser) union(depth int) (arrow.DataType, error) {
	if err := p.expect('<'); err != nil {
		return nil, err
	}
	var members []arrow.DataType
	for {
		t, err := p.parse(depth + 1)
		if err != nil {
			return nil, err
		}
		if members = append(members, t); !p.accept(',') {
			return Union(members...), p.expect('>')
		}
	}
}

func (p *typeParser) params(name string) (arrow.DataType, error) {
	text := p.until(")")
	if err := p.expect(')'); err != nil {
		return nil, err
	}
	var n []int
	for _, part := range strings.Split(text, ",") {
		v, err := strconv.Atoi(strings.TrimSpace(part))
		if err != nil {
			return nil, diag.Errorf(diag.Type, "%s(%s): the parameter must be a whole number", name, text)
		}
		n = append(n, v)
	}
	if strings.HasPrefix(name, "time") { // the words for a zone follow the digits
		name = strings.Join(strings.Fields(name+" "+strings.ToLower(p.until("<>(),:"))), " ")
	}
	return Params(name, n)
}

// Params returns the type called name with parameters n: decimal(p[,s]), varchar(n), char(n), or a timestamp or time with its fractional-second
// precision.
func Params(name string, n []int) (arrow.DataType, error) {
	switch hiveName(byName, name) {
	case "decimal":
		if len(n) == 1 {
			n = []int{n[0], 0}
		}
		if len(n) != 2 || n[0] < 1 || n[0] > MaxPrecision || n[1] < 0 || n[1] > n[0] {
			return nil, diag.Errorf(diag.Type, "decimal takes a precision of 1 to %d and a scale of 0 to the precision", MaxPrecision)
		}
		return Decimal(n[0], n[1]), nil
	case "varchar":
		if len(n) != 1 || n[0] < 1 || n[0] > 65535 {
			return nil, diag.Errorf(diag.Type, "varchar takes one length of 1 to 65535")
		}
		return &Varchar{N: n[0]}, nil
	case "char":
		if len(n) != 1 || n[0] < 1 || n[0] > 255 {
			return nil, diag.Errorf(diag.Type, "char takes one length of 1 to 255")
		}
		return &Char{N: n[0]}, nil
	case "timestamp", "timestamp" + withZone, TimestampLTZ.Name(), "time", "time" + withZone:
		if len(n) != 1 || n[0] < 0 || n[0] > MaxDigits {
			return nil, diag.Errorf(diag.Type, "the precision of %s must be 0 to %d fractional digits", name, MaxDigits)
		}
		return WithDigits(byName[name].typ, n[0]), nil
	}
	return nil, diag.Errorf(diag.Type, "type %q takes no parameters", name)
}
