package serde

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// regexHint is the hint for a pattern that does not compile.
const regexHint = "write it as java.util.regex reads it, and each backslash twice"

// regex decodes as Hive's RegexSerDe does: the pattern must match the whole record, and its groups are the columns.
type regex struct {
	*textRow
	re        *javaregex.Regexp
	extractor *javaregex.Extractor
	records   spanner
	// further holds the columns beyond the groups, whose fields are in the last group; nil if the scan needs none of them.
	further *keyedColumns
	strays  *strays
	run     *matchRun // nil until the first chunk
}

// FurtherFields is appended to a pattern whose records may have additional fields.
const FurtherFields = `(?:[ \t](.*))?`

// JoinsLists reports whether a table has columns for further fields without a key, which can be lists.
func JoinsLists[C interface{ GetName() string }](properties map[string]string, columns []C) bool {
	isNumbered := func(c C) bool { return c.GetName() == logfields.FirstNumbered }
	return property.RegexFurther.Get(properties) == property.FurtherFields && slices.ContainsFunc(columns, isNumbered)
}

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
	if s.props.detects(property.DetectFormat) {
		return true
	}
	if f.Name != "regex" || property.RegexFurther.Get(s.props) == "" {
		return f.ByName || s.props.readsHeaders()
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
	if payload := property.Payload.Get(s.props); payload != "" && property.Envelope.Get(s.props) == "" &&
		(payload != "json" || re.NumGroups() == 0) {
		return diag.Errorf(diag.Config, "property %q: RegexSerDe reads only json, from its last group", property.Payload.Key)
	}
	n, further := re.NumGroups(), property.RegexFurther.Get(s.props) != "" || s.props.hasEvents()
	further = further || s.props.detects(property.DetectFormat) || ReadsObjects(s.props)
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
	if s.props.detects(property.DetectFormat) || ReadsObjects(s.props) { // JSON fills the others
		return nil
	}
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
	r.texts.Null, r.colours = "", newColourFilter(s.props)
	if newEventPattern(re).takesRest {
		r.colours.keepIn(re.NumGroups())
	}
	d := &regex{textRow: r, re: re, strays: newStrays(s, need, nil)}
	if d.records, err = newSpanner(s); err != nil {
		return nil, err
	}
	first := re.NumGroups()
	if more != "" {
		first--
	}
	if further != "" && first <= len(s.Columns) {
		k := newKeyedColumns(s, need, r, style, first)
		for _, column := range need.Columns {
			if column >= first && s.props.parsesLastGroup() && s.skips(first, column) {
				k.skipped = append(k.skipped, column)
			}
		}
		if k.complete || slices.ContainsFunc(need.Columns, func(c int) bool { return c >= first }) {
			d.further = k
		}
	}
	if hidesStrays := d.strays != nil && newEventPattern(re).takesRest; hidesStrays || s.props.hasEvents() {
		return newEvents(s, need, d, first)
	}
	d.extractor = re.Extractor(true, d.needs)
	return d, nil
}

// newGroupDecoder returns a decoder that fills row from the groups of re. If full is false, re may match a part of the
// record.
func newGroupDecoder(s *spec, row *textRow, re *javaregex.Regexp, full bool) (*regex, error) {
	records, err := newSpanner(s)
	d := &regex{textRow: row, re: re, records: records}
	d.extractor = re.Extractor(full, d.needs)
	return d, err
}

// needs reports whether the scan reads a group.
func (d *regex) needs(group int) bool {
	for column, groups := range d.columns {
		if d.place[column] >= 0 && slices.Contains(groups, group) {
			return true
		}
	}
	isColumn := d.columns == nil && group <= len(d.place)
	return isColumn && d.place[group-1] >= 0 || d.further != nil && group == d.re.NumGroups()
}

// Decode implements Decoder. A record that does not match is a row of NULLs.
func (d *regex) Decode(rec []byte, out *colbuf.Columns) error {
	row := out.Rows()
	rec = d.colours.strip(rec)
	d.addMatch(rec, d.extractor.Match(rec), out)
	out.CountBadUTF8(row)
	return cmp.Or(d.extractor.Err(), d.strays.Err())
}

// DecodeChunk implements ChunkDecoder.
func (d *regex) DecodeChunk(b []byte, out *colbuf.Columns) error {
	row := out.Rows()
	b, spans := d.colours.stripChunk(b, d.records.of(b))
	if d.run == nil {
		d.run = newMatchRun(d.textRow)
	}
	d.texts.Counts = &out.Counts
	d.extractor.Begin(b, spans)
	for i := 0; i < len(spans); {
		run := d.extractor.RunAt(i)
		if run.Len >= fewestMatches && d.isPlainRun(run) {
			d.run.addRun(b[:spans[i+run.Len-1].To], spans[i].From, run, out)
			i += run.Len
			continue
		}
		for end := i + max(run.Len, 1); i < end; i++ {
			d.colours.moveTo(i)
			if m := d.extractor.At(i); m != nil && !d.readsFurther(m) && !d.colours.areStripped() {
				d.run.add(b[:spans[i].To], spans[i].From, m, out)
			} else {
				d.run.end(out)
				d.addMatch(b[spans[i].From:spans[i].To], m, out)
			}
		}
	}
	d.run.end(out)
	out.CountBadUTF8(row)
	return cmp.Or(d.extractor.Err(), d.strays.Err())
}

// isPlainRun reports whether each column of the records of run is one group, as it is in the chunk.
func (d *regex) isPlainRun(run javaregex.Run) bool {
	hasCodes := d.colours != nil && d.colours.chunk != nil
	if d.columns != nil || hasCodes {
		return false
	}
	if d.further == nil {
		return true
	}
	starts, _ := run.Group(d.re.NumGroups())
	return len(d.further.Names) == 0 && slices.Max(starts) < 0
}

// readsFurther reports whether the row of the match m depends on the fields within its last group.
func (d *regex) readsFurther(m []int) bool {
	return d.further != nil && (m[len(m)-2] >= 0 || len(d.further.Names) > 0)
}

// addMatch appends the row of rec to out. m holds the offsets of its groups, or is nil if it does not match.
func (d *regex) addMatch(rec []byte, m []int, out *colbuf.Columns) {
	if m == nil {
		if !d.strays.add(d.colours.written(rec), out) {
			out.AddUnread(rec)
		}
		return
	}
	d.texts.Counts = &out.Counts
	if !d.readsFurther(m) {
		d.add(rec, m, out)
		return
	}
	k, from, to := d.further, m[len(m)-2], m[len(m)-1]
	copy(d.group, m[:2*k.first+2])
	k.set(rec, max(from, 0), max(to, 0), out)
	d.add(k.Text, d.group, out)
}
