package scan

import (
	"bytes"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// textCheck tests what the sample has suggested about the strings in a column, which a decoder accepts whatever they
// hold: that there are no values, or that JSON text has a shape.
type textCheck struct {
	shape   arrow.DataType // of a string; nil: it has no values
	parts   []*textCheck   // of a container, by child column; nil for those without a check
	closed  bool           // see property.ClosedShape
	renamed []string       // the keys of property.Mapping, in lower case
	walker  serde.JSONWalker
	key     []byte
	lacked  bool // a closed shape has no field for key
}

// addTextChecks sets s.textChecks.
func (s *scan) addTextChecks() {
	s.textChecks = make([]*textCheck, len(s.columns.names))
	for i, column := range s.columns.need.Columns {
		if s.spec.Guessed || s.awaitsValues(column) {
			wanted := s.columns.need.Fields[i]
			s.textChecks[i] = newTextCheck(s.spec.Properties, s.table.Types[column], s.columns.names[i], wanted)
		}
	}
}

// restricts reports whether shape demands a number or a boolean on the way to path, or below it.
func restricts(shape arrow.DataType, path string) bool {
	if path == "" || !datatype.IsNested(shape) {
		return datatype.Contains(shape, func(t arrow.DataType) bool { return t.ID() == arrow.BOOL || datatype.IsNumeric(t) })
	}
	step, rest, _ := strings.Cut(path, ".")
	key := strings.ToLower(colbuf.KeyOfStep(step))
	if key != datatype.ItemStep && restricts(datatype.Below(shape, datatype.ItemStep), "") {
		return true // an array in the place of an object is read whole
	}
	return restricts(datatype.Below(shape, key), rest)
}

// awaitsValues reports whether the scan must notice values in a needed column that was empty in the sample.
func (s *scan) awaitsValues(column int) bool {
	if column >= len(s.spec.DataColumns) { // the own time follows them
		return false
	}
	name, props := s.spec.DataColumns[column].Name, s.spec.Properties
	isWatched := s.spec.Guessed || props[property.ClosedShape(name)] != ""
	return isWatched && property.Mostly.For(name).Get(props) == property.AnyType
}

// newTextCheck returns the check for the column or field at path, or nil if it needs none. wanted has the paths
// below it that the scan reads; without any, it reads all.
func newTextCheck(props map[string]string, t arrow.DataType, path string, wanted []string) *textCheck {
	var parts []*textCheck
	switch t := t.(type) {
	case *arrow.StringType:
		if name := property.Shape.For(path).Get(props); name != "" {
			shape, _ := datatype.Parse(name) // inference has written it
			closed := props[property.ClosedShape(path)] != ""
			readsParts := shape != nil && !closed && len(wanted) > 0
			if readsParts && !slices.ContainsFunc(wanted, func(part string) bool { return restricts(shape, part) }) {
				return nil
			}
			return &textCheck{shape: shape, closed: closed, renamed: renamedKeys(props)}
		}
		if property.Mostly.For(path).Get(props) == property.AnyType {
			return &textCheck{}
		}
	case *arrow.MapType:
		parts = append(parts, nil, newTextCheck(props, t.ItemType(), path, nil))
	case *arrow.ListType:
		parts = append(parts, newTextCheck(props, t.Elem(), path, wanted))
	case *arrow.StructType:
		parts = make([]*textCheck, t.NumFields())
		for i, f := range t.Fields() {
			if below, isWanted := colbuf.FieldsBelow(wanted, f.Name); isWanted {
				parts[i] = newTextCheck(props, f.Type, path+"."+strings.ToLower(f.Name), below)
			}
		}
	}
	if !slices.ContainsFunc(parts, func(part *textCheck) bool { return part != nil }) {
		return nil
	}
	return &textCheck{parts: parts}
}

func renamedKeys(props map[string]string) (keys []string) {
	mapping := property.Mapping.For("").Key
	for name, key := range props {
		if strings.HasPrefix(name, mapping) {
			keys = append(keys, strings.ToLower(key))
		}
	}
	return keys
}

// passes checks the values of c from the given row on.
func (k *textCheck) passes(c *colbuf.Column, from int) bool {
	if k == nil || from >= c.N {
		return true
	}
	switch c.Kind {
	case colbuf.KindString:
		for row := from; row < c.N; row++ {
			if text := c.Data[c.Offsets[row]:c.Offsets[row+1]]; len(text) > 0 && !k.allows(text) {
				return false
			}
		}
	case colbuf.KindList, colbuf.KindMap:
		from = int(c.Offsets[from])
	}
	for i, child := range c.Children {
		if areEntries := c.Kind == colbuf.KindStruct && c.Keys != nil; areEntries {
			i = 1
		}
		if !k.parts[i].passes(child, from) {
			return false
		}
	}
	return true
}

func (k *textCheck) allows(text []byte) bool {
	if k.shape == nil {
		return textvalue.IsMissing(datatype.TrimBlanks(text))
	}
	if k.walker.Reset(text); k.hasShape(k.shape) {
		return true
	}
	k.walker.Reset(text)
	return !k.closed && !k.walker.Skip() // it is no JSON
}

// hasShape reads a value. Unless k is closed, any value can stand in the place of an object or array,
// since it only lacks their parts.
func (k *textCheck) hasShape(shape arrow.DataType) bool {
	w := &k.walker
	switch first := w.Peek(); {
	case first == 'n':
	case shape.ID() == arrow.BOOL:
		return (first == 't' || first == 'f') && w.Skip()
	case datatype.IsNumeric(shape):
		number, _, ok := w.Number()
		return ok && isExactly(number, shape)
	case k.closed && datatype.IsNested(shape) && first != opening(shape):
		return false
	case first == '[' && datatype.IsNested(shape):
		return w.Items(func() bool { return k.hasShape(datatype.Below(shape, datatype.ItemStep)) })
	case first == '{' && datatype.IsNested(shape):
		return w.Members(func(key []byte) bool {
			k.key = append(k.key[:0], key...)
			textsearch.Lower(k.key)
			if k.closed && k.lacks(shape, colbuf.String(k.key)) {
				k.lacked = true
				return false
			}
			return k.hasShape(datatype.Below(shape, colbuf.String(k.key)))
		})
	}
	return w.Skip()
}

func opening(container arrow.DataType) byte {
	if container.ID() == arrow.LIST {
		return '['
	}
	return '{'
}

// lacks reports whether shape is a struct without a field for key.
func (k *textCheck) lacks(shape arrow.DataType, key string) bool {
	s, isStruct := shape.(*arrow.StructType)
	if !isStruct {
		return false
	}
	_, found := s.FieldIdx(key)
	return !found && !slices.Contains(k.renamed, key)
}

// isExactly reports whether the type t holds a number without loss.
func isExactly(number []byte, t arrow.DataType) (ok bool) {
	switch t := t.(type) {
	case *arrow.Decimal128Type:
		digits, ok := textvalue.ScanNumber(number)
		return ok && digits.After <= int(t.Scale) && digits.Before <= int(t.Precision-t.Scale)
	case *arrow.Float64Type:
		_, ok = textvalue.ExactDouble(number)
		return ok || bytes.ContainsAny(number, "NI") // NaN and the infinities
	}
	_, ok = textvalue.ExactInt(number)
	return ok
}
