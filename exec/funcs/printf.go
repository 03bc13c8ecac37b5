package funcs

import (
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// formatSpec is one % specifier of a format, together with the literal text that precedes it.
type formatSpec struct {
	literal                                       string
	arg                                           int    // index among the arguments; -1 for %% and %n
	verb                                          byte   // lower case; 0: only the literal
	field                                         byte   // the letter after %t
	written                                       string // the flags
	upper                                         bool
	width                                         int
	precision                                     int // -1: none
	minus, plus, space, zero, comma, paren, sharp bool
}

// maxFormatWidth bounds the width and precision of one value.
const maxFormatWidth = 1 << 20

// parseFormat parses a format string in the syntax of java.util.Formatter.
func parseFormat(format string) ([]formatSpec, error) {
	var specs []formatSpec
	next, last := 0, 0
	for unread := format; ; {
		at := strings.IndexByte(unread, '%')
		if at < 0 {
			return append(specs, formatSpec{literal: unread, arg: -1}), nil
		}
		s := formatSpec{literal: unread[:at], precision: -1}
		rest := unread[at+1:]
		explicit := -1
		if n, after, ok := leadingInt(rest); ok && strings.HasPrefix(after, "$") && n > 0 {
			explicit, rest = n-1, after[1:]
		}
		rest = s.flags(rest)
		if strings.Contains(s.written, "<") {
			explicit = last
		}
		if n, after, ok := leadingInt(rest); ok {
			s.width, rest = n, after
		}
		if strings.HasPrefix(rest, ".") {
			n, after, ok := leadingInt(rest[1:])
			if !ok {
				return nil, diag.Errorf(diag.BadValue, "invalid format %q: the precision has no digits", format)
			}
			s.precision, rest = n, after
		}
		if rest == "" {
			return nil, diag.Errorf(diag.BadValue, "invalid format %q: it ends with %%", format).WithHint("write %%%% for a percent sign")
		}
		s.verb = rest[0] | 0x20
		s.upper = rest[0] != s.verb
		switch {
		case rest[0] == '%' || rest[0] == 'n':
			s.verb, s.arg, s.upper = rest[0], -1, false
		case strings.IndexByte("bhscdoxefgat", s.verb) < 0 || s.upper && strings.IndexByte("dof", s.verb) >= 0:
			return nil, diag.Errorf(diag.BadValue, "invalid format %q: unknown conversion %%%s", format, rest[:1])
		case explicit >= 0:
			s.arg, last = explicit, explicit
		default:
			s.arg, last = next, next
			next++
		}
		if s.width > maxFormatWidth || s.precision > maxFormatWidth {
			return nil, diag.Errorf(diag.Limit, "invalid format %q: the width exceeds the limit of %d", format, maxFormatWidth)
		}
		if s.verb == 't' {
			if rest = rest[1:]; strings.IndexAny(rest, allTimeFields) != 0 {
				return nil, diag.Errorf(diag.BadValue, "invalid format %q: %%t needs one of the letters %s", format, allTimeFields)
			}
			s.field = rest[0]
		}
		specs = append(specs, s)
		unread = rest[1:]
	}
}

// flags reads the flags at the start of text, and returns the rest.
func (s *formatSpec) flags(text string) string {
	rest := strings.TrimLeft(text, "-+ 0,(#<")
	s.written = text[:len(text)-len(rest)]
	has := func(flag string) bool { return strings.Contains(s.written, flag) }
	s.minus, s.plus, s.space, s.zero = has("-"), has("+"), has(" "), has("0")
	s.comma, s.paren, s.sharp = has(","), has("("), has("#")
	return rest
}

// flagVerbs lists the conversions for which Java allows each flag.
var flagVerbs = map[rune]string{
	'-': "bhscdoxefgat%", '<': "bhscdoxefgat", '+': "defga", ' ': "defga", '0': "doxefga", ',': "dfg", '(': "defg",
	'#': "oxefa",
}

// isLegal reports whether Java allows the flags, width and precision of s.
func (s *formatSpec) isLegal() bool {
	for i, flag := range s.written {
		if strings.IndexByte(flagVerbs[flag], s.verb) < 0 || strings.ContainsRune(s.written[:i], flag) {
			return false
		}
	}
	conflicts := s.minus && s.zero || s.plus && s.space
	badWidth := s.width == 0 && (s.minus || s.zero) || s.width > 0 && s.verb == 'n'
	badPrecision := s.precision >= 0 && strings.IndexByte("cdoxtn%", s.verb) >= 0
	return !conflicts && !badWidth && !badPrecision
}

func leadingInt(s string) (n int, rest string, ok bool) {
	end := 0
	for end < len(s) && '0' <= s[end] && s[end] <= '9' {
		end++
	}
	if end == 0 || s[0] == '0' && end > 1 {
		return 0, s, false
	}
	n, err := strconv.Atoi(s[:end])
	return n, s[end:], err == nil && s[0] != '0' || s[:end] == "0" && end == 1
}

// bindFormat binds Hive's printf or Athena's format, which give Java other objects for some types.
func bindFormat(athena bool) bindFunc {
	return func(args []Arg) (Bound, error) {
		p := printer{name: "printf", athena: athena}
		if athena {
			p.name = "format"
		}
		if err := wantArgs(p.name, args, 1, -1); err != nil {
			return Bound{}, err
		}
		casts := make([]arrow.DataType, len(args))
		for i, a := range args {
			if datatype.IsNested(a.Type) {
				return Bound{}, badArg(p.name, i, "a primitive value", a.Type)
			}
		}
		casts[0] = textType(args[0].Type)
		p.types = typesOf(args[1:])
		if text, ok := constText(args, 0); ok && !athena { // TRY must see the errors of format
			if _, err := p.parse(text); err != nil {
				return Bound{}, err
			}
		}
		return Bound{Casts: casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			own := p
			own.c, own.args = c, args[1:]
			return own.rows(args[:1], n)
		}}, nil
	}
}

// formatUses asks for the values that a constant format does not print as strings.
func formatUses(args []Arg, i int) Use {
	format, _ := constText(args, 0)
	specs, err := parseFormat(format)
	printsValue := func(s formatSpec) bool { return s.arg == i-1 && s.verb != 's' }
	return AsValue.when(err == nil && slices.ContainsFunc(specs, printsValue))
}

// parse parses a format and checks it against the types of the arguments.
func (p *printer) parse(format string) ([]formatSpec, error) {
	specs, err := parseFormat(format)
	for _, s := range specs {
		if p.athena && !s.isLegal() {
			return nil, diag.Errorf(diag.BadValue,
				"invalid format %q: %%%c does not take these flags, width and precision", format, s.verb)
		}
		if err := p.check(&s); err != nil {
			return nil, err
		}
	}
	return specs, err
}

// check returns an error if the argument is missing or the conversion does not accept its type.
func (p *printer) check(s *formatSpec) error {
	kind, conversion := diag.Type, string(s.verb)
	if p.athena {
		kind = diag.BadValue
	}
	if s.arg < 0 {
		return nil
	}
	if s.arg >= len(p.types) {
		return diag.Errorf(kind, "%s: %%%s has no argument", p.name, conversion)
	}
	t, ok := p.types[s.arg], true
	switch s.verb {
	case 'd', 'o', 'x':
		ok = datatype.IsInteger(t)
	case 'e', 'f', 'g', 'a':
		ok = datatype.IsFloating(t) || datatype.IsDecimal(t)
	case 't':
		conversion += string(s.field)
		ok = strings.IndexByte(timeFieldsOf(t), s.field) >= 0
	case 'c':
		ok = datatype.IsInteger(t)
	}
	if !ok && !isVoid(t) {
		return diag.Errorf(kind, "%s: %%%s cannot format a value of type %s", p.name, conversion, datatype.Name(t)).
			WithHint("cast the argument, or use %%s")
	}
	return nil
}

// rows formats n rows. args has the format.
func (p *printer) rows(args []Vec, n int) (arrow.Array, error) {
	format := stringsOf(args[0])
	var specs []formatSpec
	last := ""
	return tryTextRows(p.c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
		if specs == nil || format.at(i) != last {
			var err error
			if specs, err = p.parse(format.at(i)); err != nil {
				return nil, false, err
			}
			last = format.at(i)
		}
		for k := range specs {
			dst = p.append(dst, &specs[k], i)
		}
		return dst, true, nil
	})
}

// printer formats the arguments of one printf call. Its fields text and num are scratch buffers.
type printer struct {
	name   string
	athena bool
	types  []arrow.DataType // of args

	zones zoneCache
	c     *Ctx
	args  []Vec
	text  []byte
	num   digitText
}

func (p *printer) append(dst []byte, s *formatSpec, i int) []byte {
	dst = append(dst, s.literal...)
	switch {
	case s.verb == 0:
		return dst
	case s.verb == '%':
		return s.pad(dst, []byte("%"))
	case s.verb == 'n':
		return append(dst, '\n')
	}
	v := p.args[s.arg]
	null := isVoid(v.DataType()) || v.Null(i)
	switch {
	case s.verb == 'b':
		b, isBool := v.Array.(*array.Boolean)
		p.text = strconv.AppendBool(p.text[:0], !null && (!isBool || b.Value(v.At(i))))
		return p.words(dst, s)
	case null:
		p.text = append(p.text[:0], "null"...)
		return p.words(dst, s)
	case s.verb == 'd':
		p.num.setText(strconv.AppendInt(p.text[:0], int64At(v.Array, v.At(i)), 10))
		return p.number(dst, s, 0)
	case s.verb == 'o' || s.verb == 'x':
		return p.bits(dst, s, v, i)
	case s.verb == 'c':
		p.text = utf8.AppendRune(p.text[:0], rune(int64At(v.Array, v.At(i))))
		return p.words(dst, s)
	case s.verb == 's':
		p.text = p.appendValue(p.text[:0], v, i)
		return p.words(dst, s)
	case s.verb == 't':
		p.text = appendTimeField(p.text[:0], p.timeAt(v, i), s.field)
		return p.words(dst, s)
	case s.verb == 'h':
		p.text = strconv.AppendUint(p.text[:0], uint64(uint32(valueHash(v.Array, v.At(i)))), 16)
		return p.words(dst, s)
	}
	return p.float(dst, s, v, i)
}

// appendValue appends row i of v as %s shows it.
func (p *printer) appendValue(dst []byte, v Vec, i int) []byte {
	switch t := v.DataType(); {
	case datatype.Equal(t, datatype.Binary):
		return appendSpacedHex(dst, v.Array.(*array.Binary).Value(v.At(i)))
	case !p.athena || datatype.IsFloating(t):
		return datatype.AppendTextIn(dst, v.Array, v.At(i), p.c.Session.Zone)
	case isTime(t), isTimestamp(t), isTZ(t), isLTZ(t):
		return appendJavaTimeText(dst, p.timeAt(v, i), t)
	}
	return appendAthenaText(dst, p.c, v.Array, v.At(i))
}

// appendSpacedHex appends v the way Hive formats a binary value: as hexadecimal bytes separated by spaces.
func appendSpacedHex(dst, v []byte) []byte {
	for k, b := range v {
		if k > 0 {
			dst = append(dst, ' ')
		}
		dst = hex.AppendEncode(dst, []byte{b})
	}
	return dst
}

// valueHash returns the hash code of the Java object that Hive passes to a format for value i of a.
func valueHash(a arrow.Array, i int) int32 {
	switch v := a.(type) {
	case *array.Boolean:
		if v.Value(i) {
			return 1231
		}
		return 1237
	case *array.Int8, *array.Int16, *array.Int32:
		return int32(int64At(a, i))
	case *array.Int64:
		return foldHash(uint64(v.Value(i)))
	case *array.Float32:
		return int32(math.Float32bits(v.Value(i)))
	case *array.Float64:
		return foldHash(math.Float64bits(v.Value(i)))
	case *array.Date32:
		return int32(v.Value(i))
	case *array.Binary:
		h := int32(1)
		for _, b := range v.Value(i) {
			h = 31*h + int32(int8(b))
		}
		return h
	}
	return javaHash(datatype.Text(a, i))
}

func foldHash(bits uint64) int32 { return int32(bits ^ bits>>32) }

// javaHash returns the result of Java's String.hashCode for s, provided that s contains no characters that need surrogate pairs.
func javaHash(s string) int32 {
	h := int32(0)
	for _, r := range s {
		h = 31*h + r
	}
	return h
}

// words appends p.text, truncated to the precision and padded to the width.
func (p *printer) words(dst []byte, s *formatSpec) []byte {
	text := p.text
	if s.precision >= 0 {
		text = text[:textsearch.RuneOffset(text, s.precision)]
	}
	if s.upper {
		text = []byte(strings.ToUpper(string(text)))
	}
	return s.pad(dst, text)
}

func (s *formatSpec) pad(dst, text []byte) []byte {
	more := s.width - utf8.RuneCount(text)
	if s.minus {
		dst = append(dst, text...)
	}
	for ; more > 0; more-- {
		dst = append(dst, ' ')
	}
	if !s.minus {
		dst = append(dst, text...)
	}
	return dst
}

// bits appends the integer in row i of v in two's complement, in octal (%o) or hexadecimal (%x).
func (p *printer) bits(dst []byte, s *formatSpec, v Vec, i int) []byte {
	bits := uint64(int64At(v.Array, v.At(i)))
	if w := v.DataType().(arrow.FixedWidthDataType).BitWidth(); w < 64 && !p.athena {
		bits &= 1<<w - 1
	}
	base, prefix := 8, "0"
	if s.verb == 'x' {
		base, prefix = 16, "0x"
	}
	p.text = p.text[:0]
	if s.sharp {
		p.text = append(p.text, prefix...)
	}
	head := len(p.text)
	p.text = strconv.AppendUint(p.text, bits, base)
	for s.zero && len(p.text) < s.width {
		p.text = append(p.text[:head], append([]byte("0"), p.text[head:]...)...)
	}
	return p.words(dst, &formatSpec{width: s.width, precision: -1, minus: s.minus, upper: s.upper})
}

// number appends p.num with the sign, commas and padding that s specifies. places is the number of digits after the decimal point.
func (p *printer) number(dst []byte, s *formatSpec, places int) []byte {
	d := &p.num
	head, tail := s.sign(d.negative)
	digits := d.point
	for digits > 1 && d.at(digits-1) == '0' {
		digits--
	}
	digits = max(digits, 1)
	var body []byte
	for k := digits - 1; k >= 0; k-- {
		body = append(body, d.at(k))
		if s.comma && k > 0 && k%3 == 0 {
			body = append(body, ',')
		}
	}
	if places > 0 || s.sharp && s.verb != 'd' {
		body = append(body, '.')
	}
	for k := 1; k <= places; k++ {
		body = append(body, d.at(-k))
	}
	return s.signed(dst, head, body, tail)
}

// sign returns the text that goes before and after a number to show its sign, such as "-" or a pair of parentheses.
func (s *formatSpec) sign(negative bool) (head, tail string) {
	switch {
	case negative && s.paren:
		return "(", ")"
	case negative:
		return "-", ""
	case s.plus:
		return "+", ""
	case s.space:
		return " ", ""
	}
	return "", ""
}

// signed appends the parts of a number, with zeros between the sign and the digits if the 0 flag is set.
func (s *formatSpec) signed(dst []byte, head string, body []byte, tail string) []byte {
	out := []byte(head)
	if s.zero {
		for k := len(head) + len(body) + len(tail); k < s.width; k++ {
			out = append(out, '0')
		}
	}
	return s.pad(dst, append(append(out, body...), tail...))
}

// float formats a floating number or decimal by %f, %e, %g or %a. It rounds half up, as Java does.
func (p *printer) float(dst []byte, s *formatSpec, v Vec, i int) []byte {
	switch a := v.Array.(type) {
	case *array.Float64:
		p.text = floatDigits(p.text[:0], a.Value(v.At(i)), 64)
	case *array.Float32:
		bits := 32
		if p.athena {
			bits = 64
		}
		p.text = floatDigits(p.text[:0], float64(a.Value(v.At(i))), bits)
	default:
		p.text = datatype.AppendText(p.text[:0], v.Array, v.At(i))
	}
	if c := p.text[len(p.text)-1]; c < '0' || c > '9' { // NaN, Infinity
		if s.paren && p.text[0] == '-' {
			p.text = append(append([]byte("("), p.text[1:]...), ')')
		} else if s.plus && p.text[0] == 'I' {
			p.text = append([]byte("+"), p.text...)
		}
		return p.words(dst, &formatSpec{width: s.width, precision: -1, minus: s.minus, upper: s.upper})
	}
	if s.verb == 'a' {
		f, _ := numberAt(v.Array, v.At(i))
		return p.hexadecimal(dst, s, f)
	}
	p.num.setText(p.text)
	places := s.precision
	if places < 0 {
		places = 6
	}
	switch s.verb {
	case 'f':
		p.num.round(places, false)
		return p.number(dst, s, places)
	case 'g':
		return p.general(dst, s, max(places, 1))
	}
	return p.scientific(dst, s, places)
}

func floatDigits(dst []byte, v float64, bits int) []byte {
	switch {
	case math.IsNaN(v):
		return append(dst, "NaN"...)
	case math.IsInf(v, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(v, -1):
		return append(dst, "-Infinity"...)
	}
	return strconv.AppendFloat(dst, v, 'f', -1, bits)
}

// scientific appends p.num in scientific notation (d.ddde+xx).
func (p *printer) scientific(dst []byte, s *formatSpec, places int) []byte {
	d := &p.num
	f := decimalFormat{minInt: 1}
	exponent := f.normalize(d)
	d.round(places, false)
	if d.at(1) != '0' { // 9.99 rounded to 10.0
		d.point--
		exponent++
	}
	negative := d.negative
	d.negative = false
	body := p.number(nil, &formatSpec{verb: 'e', sharp: s.sharp}, places)
	body = append(body, 'e', '+')
	if exponent < 0 {
		body[len(body)-1], exponent = '-', -exponent
	}
	if exponent < 10 {
		body = append(body, '0')
	}
	body = strconv.AppendInt(body, int64(exponent), 10)
	if s.upper {
		body = []byte(strings.ToUpper(string(body)))
	}
	head, tail := s.sign(negative)
	return s.signed(dst, head, body, tail)
}

// hexadecimal appends v in the %a format, such as 0x1.8p-3. Subnormal numbers are written in the form 0x0.8p-1022, unless s specifies a precision to
// round them to.
func (p *printer) hexadecimal(dst []byte, s *formatSpec, v float64) []byte {
	head, tail := s.sign(math.Signbit(v))
	v = math.Abs(v)
	precision := s.precision
	if precision == 0 {
		precision = 1
	}
	var mantissa, exponent string
	if bits := math.Float64bits(v); precision < 0 && bits != 0 && bits < 1<<52 {
		mantissa, exponent = strings.TrimRight(fmt.Sprintf("0.%013x", bits), "0"), "-1022"
	} else {
		mantissa, exponent, _ = strings.Cut(strconv.FormatFloat(v, 'x', precision, 64)[len("0x"):], "p")
		n, _ := strconv.Atoi(exponent) // FormatFloat wrote it
		exponent = strconv.Itoa(n)
		if !strings.Contains(mantissa, ".") {
			mantissa += ".0"
		}
	}
	body := mantissa + "p" + exponent
	head += "0x"
	if s.upper {
		head, body = strings.ToUpper(head), strings.ToUpper(body)
	}
	return s.signed(dst, head, []byte(body), tail)
}

// general formats by %g: fixed notation for 0.0001 ≤ x < 10^precision, else scientific notation, with precision digits in all.
func (p *printer) general(dst []byte, s *formatSpec, precision int) []byte {
	d := &p.num
	f := decimalFormat{minInt: 1}
	probe := digitText{digits: append([]byte(nil), d.digits...), point: d.point}
	exponent := f.normalize(&probe)
	probe.round(precision-1, false)
	if probe.at(1) != '0' {
		exponent++
	}
	if exponent < -4 || exponent >= precision {
		return p.scientific(dst, s, precision-1)
	}
	places := precision - 1 - exponent
	d.round(places, false)
	return p.number(dst, s, places)
}
