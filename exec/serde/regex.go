package serde

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/javaregex"
	"github.com/winnowdb/winnow/exec/logfields"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// regexHint is the hint for a pattern that does not compile.
const regexHint = "write it as java.util.regex reads it, and each backslash twice"

// regex decodes as Hive's RegexSerDe does: the pattern must match the whole record, and its groups are the columns.
type regex struct {
	*textRow
	re   *javaregex.Searcher
	find bool // the pattern can match a part of the record
	// further holds the columns beyond the groups, whose fields are in the last group; nil if the scan needs none of them.
	further *keyedColumns
}

// FurtherFields is appended to a pattern whose records may have additional fields.
const FurtherFields = `(?:[ \t](.*))?`

// compileRegex appends the given suffix to the table's regular expression and compiles the result.
func compileRegex(s *spec, more string) (*javaregex.Regexp, error) {
	pattern, ok := s.props.first(property.Regex.Key)
	if !ok {
		return nil, diag.Errorf(diag.Config, "RegexSerDe requires the property %q", property.Regex.Key)
	}
	if more != "" {
		pattern = "(?:" + pattern + ")" + more
	}
	flags := javaregex.DotAll
	if property.RegexAnyCase.Get(s.props) {
		flags |= javaregex.CaseInsensitive
	}
	re, err := javaregex.Compile(pattern, flags)
	if err != nil {
		return nil, patternError(property.Regex.Key, err, regexHint)
	}
	return re, nil
}

// NameDecides reports whether the column with the given index is matched to its values by name, rather than by position, in a table with these
// properties.
func (f *Format) NameDecides(properties map[string]string, column int) bool {
	s := &spec{props: newProps(properties)}
	if f.Name != "regex" || property.RegexFurther.Get(s.props) == "" {
		return f.ByName || s.props.detects(property.DetectHeader)
	}
	re, err := compileRegex(s, "")
	return err != nil || column >= re.NumGroups()
}

// patternError converts err, an error in the pattern of the property key, to a table definition error. hint is used if err has no hint.
func patternError(key string, err error, hint string) error {
	kind := diag.KindOf(err)
	if kind == diag.Syntax || kind == diag.Unknown {
		kind = diag.Config
	}
	var d *diag.Error
	if errors.As(err, &d) {
		return &diag.Error{Kind: kind, Msg: "property " + strconv.Quote(key) + ": " + d.Msg, Hint: cmp.Or(d.Hint, hint), Err: err}
	}
	return diag.Errorf(kind, "property %q: %w", key, err).WithHint("%s", hint)
}

func checkRegex(s *spec) error {
	re, err := compileRegex(s, "")
	if err != nil {
		return err
	}
	n, further := re.NumGroups(), property.RegexFurther.Get(s.props) != "" || s.props.hasEvents()
	if _, err := otherPatterns(s); err != nil {
		return err
	}
	if property.RegexGroups.Get(s.props) != "any" && (n < len(s.Columns) && !further || n > len(s.Columns) && !takesRest(re.String())) {
		return diag.Errorf(diag.Config, "input.regex has %d groups and the table has %d columns; the numbers must match", n, len(s.Columns)).
			WithHint("write (?:…) for a group that is not a column")
	}
	return checkPrimitive(s, "RegexSerDe")
}

// takesRest reports whether pattern ends with a group that captures the rest of the record. Such a group does not need a column, as in the patterns that
// AWS publishes for load balancer logs.
func takesRest(pattern string) bool {
	pattern = strings.TrimSuffix(pattern, "$")
	return strings.HasSuffix(pattern, ".*)?") || strings.HasSuffix(pattern, ".*)")
}

func checkPrimitive(s *spec, name string) error {
	for i, t := range s.types {
		if datatype.IsNested(t) {
			return diag.Errorf(diag.Type, "column %q: %s does not support the type %s", s.Columns[i].Name, name, datatype.Name(t))
		}
	}
	return nil
}

func newRegex(s *spec, need Need) (Decoder, error) {
	further, more, style := property.RegexFurther.Get(s.props), "", logfields.Dropped
	if further == property.FurtherFields {
		more, style = FurtherFields, logfields.Numbered
	} else if further == property.FurtherCEF {
		style = logfields.Spaced
	}
	re, err := compileRegex(s, more)
	if err != nil {
		return nil, err
	}
	r, err := newTextRow(s, need)
	if err != nil {
		return nil, err
	}
	r.texts.Null = ""
	d := &regex{textRow: r, re: re.Searcher()}
	first := re.NumGroups()
	if more != "" {
		first--
	}
	if further != "" && first <= len(s.Columns) {
		k := newKeyedColumns(s, need, r, style, first)
		if k.complete || slices.ContainsFunc(need.Columns, func(c int) bool { return c >= first }) {
			d.further = k
		}
	}
	if s.props.hasEvents() {
		return newEvents(s, d, first)
	}
	return newRegexChunk(s, d)
}

// Decode implements Decoder. A record that does not match, or on which the pattern takes too long, is a row of NULLs.
func (d *regex) Decode(rec []byte, out *colbuf.Columns) error {
	row := out.Rows()
	err := d.decode(rec, out)
	out.CountBadUTF8(row)
	return err
}

// decode is Decode without counting bad UTF-8.
func (d *regex) decode(rec []byte, out *colbuf.Columns) error {
	d.texts.Counts = &out.Counts
	match := d.re.FullMatch
	if d.find {
		match = d.re.Find
	}
	m, err := match(colbuf.String(rec))
	if err != nil || m == nil {
		out.AddUnread(rec)
		if errors.Is(err, javaregex.ErrTooHard) {
			err = nil
		}
		return err
	}
	d.addMatch(rec, m, out)
	return nil
}

// addMatch appends a row to out for one match. m holds the offsets of the capture groups in b.
func (d *regex) addMatch(b []byte, m []int, out *colbuf.Columns) {
	k, from, to := d.further, m[len(m)-2], m[len(m)-1]
	if k == nil || from < 0 && len(k.Names) == 0 {
		d.add(b, m, out)
		return
	}
	start := m[0]
	for i, at := range m[:2*k.first+2] {
		d.group[i] = max(at-start, -1)
	}
	k.set(b[start:m[1]], max(from-start, 0), max(to-start, 0), out)
	d.add(k.Text, d.group, out)
}

// regexChunk decodes many records at once using a javaregex.Matcher. Records for which the matcher gives no definite result are matched one by one.
type regexChunk struct {
	*regex
	matcher *javaregex.Matcher
	cutter  cutter
	groups  []int // buffer
}

// newRegexChunk wraps d in a ChunkDecoder if the pattern and the framing allow it. Otherwise it returns d.
func newRegexChunk(s *spec, d *regex) (Decoder, error) {
	framing, err := lineFraming(s.props)
	if err != nil {
		return nil, err
	}
	r, ok := newCutter(framing)
	if !ok {
		return d, nil
	}
	needed := make([]bool, d.re.NumGroups()+1)
	for col, o := range d.place {
		switch {
		case o < 0:
		case d.columns == nil:
			if col+1 < len(needed) {
				needed[col+1] = true
			}
		default:
			for _, g := range d.columns[col] {
				needed[g] = true
			}
		}
	}
	if d.further != nil {
		needed[len(needed)-1] = true
	}
	m := d.re.Matcher(!d.find, func(g int) bool { return needed[g] })
	if m == nil {
		return d, nil
	}
	return &regexChunk{regex: d, matcher: m, cutter: r, groups: make([]int, 2*len(needed))}, nil
}

// DecodeChunk implements ChunkDecoder.
func (d *regexChunk) DecodeChunk(b []byte, out *colbuf.Columns) error {
	row := out.Rows()
	d.cutter.begin(b)
	for len(b) > 0 {
		n := d.cutter.piece(b)
		if err := d.piece(b[:n], out); err != nil {
			return err
		}
		b = b[n:]
	}
	out.CountBadUTF8(row)
	return nil
}

func (d *regexChunk) piece(b []byte, out *colbuf.Columns) error {
	d.texts.Counts = &out.Counts
	d.matcher.Reset(b)
	for from := 0; from < len(b); {
		to, next := d.cutter.next(b, from)
		switch d.matcher.Match(d.groups, from, to) {
		case javaregex.Matched:
			d.addMatch(b, d.groups, out)
		case javaregex.NotMatched:
			out.AddUnread(b[from:to])
		default:
			if err := d.decode(b[from:to], out); err != nil {
				return err
			}
		}
		from = next
	}
	return nil
}
