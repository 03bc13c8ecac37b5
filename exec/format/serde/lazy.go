package serde

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Limits on the number of separators that a table can use. Fields need one separator, and each level of nesting needs one more, or two for a map. Two
// Hive properties raise the default limit.
const (
	usualSeparators    = 8
	extendedSeparators = 24
	allSeparators      = 8 + 1 + 13 + 4 + 128
)

// separatorBytes returns the default separators: first the field separator, then one per level of nesting. They are control characters that are rare in
// text, then bytes from 0x80 on.
func separatorBytes(p props) []byte {
	seps := make([]byte, 0, allSeparators)
	for _, r := range [][2]int{{1, 8}, {11, 11}, {14, 26}, {28, 31}, {0x80, 0xff}} {
		for b := r[0]; b <= r[1]; b++ {
			seps = append(seps, byte(b))
		}
	}
	switch {
	case property.ExtendNestingMore.Get(p):
		return seps
	case property.ExtendNesting.Get(p):
		return seps[:extendedSeparators]
	}
	return seps[:usualSeparators]
}

// lazyOptions holds the options of LazySimpleSerDe.
type lazyOptions struct {
	textvalue.Parser
	seps    []byte
	rest    bool // the last field goes to the end of the record, delimiters included
	types   []arrow.DataType
	surplus int // the number of last columns that usual records lack
}

func newLazyOptions(s *spec) (*lazyOptions, error) {
	l := &lazyOptions{types: s.types, rest: property.TakesRest.Get(s.props), seps: separatorBytes(s.props)}
	l.surplus = s.surplus(len(s.types))
	for i, keys := range [][]string{{property.FieldDelimiter.Key, property.SerializationFormat.Key}, property.ItemDelimiter.Keys(), property.MapKeyDelimiter.Keys()} {
		if text, ok := s.props.first(keys...); ok {
			l.seps[i] = delimiter(text)
		}
	}
	if text, ok := s.props.first(property.Escape.Key); ok {
		l.Escape, l.Escaped = delimiter(text), true
	}
	var err error
	l.Parser, err = newTexts(s, l.Parser)
	return l, err
}

// newTexts sets the options of t from the properties that all formats share.
func newTexts(s *spec, t textvalue.Parser) (textvalue.Parser, error) {
	t.Null = `\N`
	if s.props.has(property.NullFormat.Key) {
		t.Null = s.props[property.NullFormat.Key]
	}
	_, t.NullNumber = datatype.ParseDouble([]byte(t.Null))
	switch text := s.props[property.DecimalSeparator.Key]; text {
	case "":
	case ".", ",":
		t.Point = text[0]
	default:
		return t, diag.Errorf(diag.Config, "property %q is %q, but must be a point or a comma", property.DecimalSeparator.Key, text)
	}
	t.Extended = property.ExtendedBooleans.Get(s.props)
	var err error
	t.Exact, t.Columns, t.LogTimes = property.Exact.Get(s.props), s.notations, s.logTimes
	t.Formats, err = textvalue.TimePatterns(s.props[property.TimestampFormats.Key])
	return t, err
}

// notationsOf returns the value notation of each column, such as its time formats or currency. It returns nil if no column has a notation of its own.
func notationsOf(s *spec) ([]textvalue.Notation, error) {
	var out []textvalue.Notation
	stated := property.Stated.Get(s.props)
	hasAny := len(stated) > 0
	for key := range s.props {
		hasAny = hasAny || property.ColumnFormats.Names(key) || property.Currency.Names(key)
	}
	if !hasAny {
		return nil, nil
	}
	for i, c := range s.Columns {
		list, own := property.ColumnFormats.For(c.Name).Text(s.props)
		n := textvalue.Notation{Stated: len(stated) > 0 && slices.Contains(stated, property.StatedName(c.Name))}
		if n.Currency = property.Currency.For(c.Name).Get(s.props); !own && !n.Stated && n.Currency == "" {
			continue
		}
		var err error
		if n.Formats, err = textvalue.TimePatterns(list); err != nil {
			return nil, err
		}
		if out == nil {
			out = make([]textvalue.Notation, len(s.Columns))
		}
		out[i] = n
	}
	return out, nil
}

// checkDelimited returns an error if the same byte is used for two purposes, such as two kinds of delimiter, or if types are nested so deeply that there
// are not enough separators.
func checkDelimited(s *spec) error {
	l, err := newLazyOptions(s)
	if err != nil {
		return err
	}
	if err := checkNesting(s); err != nil {
		return err
	}
	f, err := lineFraming(s.props)
	if err != nil {
		return err
	}
	roles := []struct {
		key   string
		value byte
		used  bool
	}{
		{"field delimiter", l.seps[0], true},
		{"collection delimiter", l.seps[1], s.props.has(property.ItemDelimiter.Key) || s.props.has(property.ItemDelimiter.Older)},
		{"map key delimiter", l.seps[2], s.props.has(property.MapKeyDelimiter.Key)},
		{"escape character", l.Escape, l.Escaped},
	}
	end := byte('\n')
	if one := f.End(); len(one) == 1 {
		end = one[0]
	}
	for i, a := range roles {
		if !a.used {
			continue
		}
		if a.value == end {
			return diag.Errorf(diag.Config, "the %s is %q, which conflicts with the line delimiter", a.key, string([]byte{a.value}))
		}
		for _, b := range roles[:i] {
			if b.used && a.value == b.value {
				return diag.Errorf(diag.Config, "%s and %s cannot both be %q", b.key, a.key, string([]byte{a.value})).
					WithHint("use a different character for each")
			}
		}
	}
	return nil
}

func checkNesting(s *spec) error {
	most := len(separatorBytes(s.props))
	for i, c := range s.Columns[:s.fields()] {
		if n := separators(s.types[i], 1); n > most {
			return diag.Errorf(diag.Unsupported, "column %q of type %s needs %d separators; only %d are available", c.Name, datatype.Name(c.Type), n, most).
				WithHint("the property %q provides more, and JsonSerDe needs none", property.ExtendNestingMore.Key)
		}
	}
	return nil
}

// separators returns the total number of separators needed to write a value of type t. level is the number of separators already used by the enclosing
// record and values.
func separators(t arrow.DataType, level int) int {
	switch t := t.(type) {
	case *arrow.MapType:
		return max(level+2, separators(t.ItemType(), level+2))
	case *arrow.ListType:
		return max(level+1, separators(t.Elem(), level+1))
	case *arrow.StructType:
		n := level + 1
		for _, f := range t.Fields() {
			n = max(n, separators(f.Type, level+1))
		}
		return n
	}
	return level
}
