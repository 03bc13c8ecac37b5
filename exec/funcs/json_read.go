package funcs

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// ParseJSONAs is the name of a function that only plans use. Given a string and a type name, it computes Athena's CAST(json_parse(text) AS type).
const ParseJSONAs = "json_parse as"

var parseJSONAs = []Scalar{
	{Name: ParseJSONAs, Bind: bindJSONRead(ParseJSONAs, func(t arrow.DataType) Kernel { return readJSON(t, afterJSONParse) })},
	{Name: ParseJSONOnly, Bind: failingBind(notJSON, bindParseOnly)},
	{Name: JSONAs, Bind: bindInferredJSON(JSONAs)},
	{Name: JSONAt, Bind: bindJSONAt, Traits: Traits{NeverFails: always, Nulls: NullIfFirst, Keeps: aJSONValue}},
	{Name: JSONDeclared, Bind: bindInferredJSON(JSONDeclared)},
}

// jsonRules says how JSON text is read as a type.
type jsonRules uint8

const (
	lenientJSON    jsonRules = iota // what does not fit is NULL
	trinoJSON                       // text that is not JSON or does not fit the type is an error
	afterJSONParse                  // likewise, and members are sorted, and no text may follow the value
)

// bindJSONRead binds a function that parses a JSON string as the type that is named by its second, constant argument.
func bindJSONRead(name string, kernel func(arrow.DataType) Kernel) bindFunc {
	return func(args []Arg) (Bound, error) {
		casts, err := takes(name, args, []param{anyText, onlyText})
		if err != nil {
			return Bound{}, err
		}
		typeName, ok := constText(args, 1)
		if !ok {
			return Bound{}, diag.Errorf(diag.Type, "%s takes a constant type as argument 2", name)
		}
		t, err := datatype.Parse(typeName)
		if err != nil {
			return Bound{}, err
		}
		return Bound{Casts: casts, Type: t, Kernel: kernel(t)}, nil
	}
}

// jsonOrNull parses JSON text as type t. Invalid JSON and values that do not fit the type become NULL.
func jsonOrNull(t arrow.DataType) Kernel { return readJSON(t, lenientJSON) }

// FromJSON parses JSON text as type t, as Trino does. Text that is not JSON, or that does not fit, is an error.
func FromJSON(t arrow.DataType) Kernel { return readJSON(t, trinoJSON) }

// readJSON parses JSON text as type t.
func readJSON(t arrow.DataType, rules jsonRules) Kernel {
	trino, parse := rules >= trinoJSON, rules == afterJSONParse
	if asWritten := withTextKeys(t); trino && !datatype.Equal(asWritten, t) {
		return then(readJSON(asWritten, rules), athenaCast(asWritten, t)) // "1" and "01" must not both become keys
	}
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		docs := bytesOf(args[0])
		b := datatype.NewBuilder(c.Mem, t)
		defer b.Release()
		b.Reserve(n)
		column, r := newJSONColumn(b, t), jsonReader{trino: trino, jsonWriter: jsonWriter{sorted: parse}}
		counted := 0 // of the capacity of the tree, as scratch
		for i := range n {
			c.everyFewRows(i)
			if docs.nulls.at(i) {
				b.AppendNull()
				continue
			}
			doc := docs.at(i)
			c.willParseJSON(doc)
			ok := r.tree.parse(doc)
			counted = c.scratch(counted, cap(r.tree.nodes), jsonNodeSize)
			switch {
			case parse && !(ok && r.tree.isAll()):
				return nil, diag.Errorf(diag.BadValue, `"%s" is not JSON`, doc).WithHint("TRY(…) returns NULL instead")
			case !ok && trino:
				return nil, diag.Errorf(diag.BadValue, "%q is not valid JSON, so it cannot be cast to %s", doc, athenaName(t))
			case !ok:
				b.AppendNull()
				continue
			}
			if r.read(&column, 0); r.misfit && trino {
				return nil, diag.Errorf(diag.BadValue, "%s cannot be cast to %s", doc, athenaName(t)).WithHint("TRY_CAST returns NULL instead")
			}
		}
		return datatype.Finish(b, t), nil
	}
}

// withTextKeys returns t with strings in place of the numbers and booleans that are keys of maps.
func withTextKeys(t arrow.DataType) arrow.DataType {
	if m, ok := t.(*arrow.MapType); ok && (datatype.IsNumeric(m.KeyType()) || m.KeyType().ID() == arrow.BOOL) {
		t = datatype.Map(datatype.String, m.ItemType())
	}
	each := func(part, _ arrow.DataType) (arrow.DataType, error) { return withTextKeys(part), nil }
	if nested, _ := commonNested(t, t, each); nested != nil {
		return nested
	}
	return t
}

// jsonColumn is an array builder together with the type information that a jsonReader needs.
type jsonColumn struct {
	b             array.Builder
	t             arrow.DataType
	json, integer bool
	parts         []jsonColumn // the fields; the elements; or the keys and values
	names         []string     // of the fields
}

func newJSONColumn(b array.Builder, t arrow.DataType) jsonColumn {
	c := jsonColumn{b: b, t: t, json: isJSON(t), integer: datatype.IsInteger(t)}
	switch b := b.(type) {
	case *array.StructBuilder:
		for k, f := range t.(*arrow.StructType).Fields() {
			c.parts, c.names = append(c.parts, newJSONColumn(b.FieldBuilder(k), f.Type)), append(c.names, f.Name)
		}
	case *array.MapBuilder:
		m := t.(*arrow.MapType)
		c.parts = []jsonColumn{newJSONColumn(b.KeyBuilder(), m.KeyType()), newJSONColumn(b.ItemBuilder(), m.ItemType())}
	case *array.ListBuilder:
		c.parts = []jsonColumn{newJSONColumn(b.ValueBuilder(), t.(*arrow.ListType).Elem())}
	}
	return c
}

// jsonReader converts the nodes of a parsed jsonTree to values of Hive types and appends them to Arrow builders. A value that does not fit its type
// becomes NULL.
type jsonReader struct {
	jsonWriter
	text   []byte
	found  []int32 // a stack: the node of each field of the structs that are being read, or 0
	trino  bool    // values are read as Trino reads them: numbers are rounded, structs may be given as arrays
	misfit bool    // a value has not fitted its type

	verbatim   bool // see JSONAs
	unknownKey bool // a member had no field
}

// read appends node k to c.
func (r *jsonReader) read(c *jsonColumn, k int32) {
	nodes := r.tree.nodes
	kind := r.tree.b[nodes[k].from]
	switch b := c.b.(type) {
	case *array.NullBuilder:
		b.AppendNull()
		return
	case *array.StructBuilder:
		if kind == '{' || kind == '[' && r.trino {
			b.Append(true)
			r.fields(c, k)
			return
		}
	case *array.MapBuilder:
		if kind == '{' {
			b.Append(true)
			r.pairs(c, k)
			return
		}
	case *array.ListBuilder:
		if kind == '[' {
			b.Append(true)
			for e := k + 1; e < nodes[k].next; e = nodes[e].next {
				r.read(&c.parts[0], e)
			}
			return
		}
	default:
		if isValue := kind != 'n' || r.trino && c.json; isValue && r.scalar(c, k, kind) {
			return
		}
	}
	r.misfit = r.misfit || kind != 'n'
	c.b.AppendNull()
}

// fields appends the fields of a struct from node k. It matches the members of a JSON object by name, and the elements of a JSON array by position.
func (r *jsonReader) fields(c *jsonColumn, k int32) {
	nodes, base := r.tree.nodes, len(r.found)
	r.found = append(r.found, make([]int32, len(c.parts))...)
	if r.tree.b[nodes[k].from] == '[' {
		at := base
		for e := k + 1; e < nodes[k].next; e, at = nodes[e].next, at+1 {
			if at < len(r.found) {
				r.found[at] = e
			}
		}
		r.misfit = r.misfit || at != len(r.found)
	} else {
		first := r.pushMembers(k, r.sorted)
		for _, m := range r.members[first:] {
			name, isKnown := asString(r.name(m)), false
			for f, field := range c.names {
				if !strings.EqualFold(field, name) {
					continue
				}
				isKnown = true
				// As in tables, p is not read from P too.
				yields := r.verbatim && field != name && (r.found[base+f] != 0 || slices.Contains(c.names, name))
				if !yields {
					r.found[base+f] = m.value
				}
			}
			r.unknownKey = r.unknownKey || !isKnown
		}
		r.members = r.members[:first]
	}
	for f := range c.parts {
		if v := r.found[base+f]; v == 0 {
			c.parts[f].b.AppendNull()
		} else {
			r.read(&c.parts[f], v)
		}
	}
	r.found = r.found[:base]
}

// name returns the key of m without escapes. It is valid until the next value is read.
func (r *jsonReader) name(m jsonMember) []byte {
	if !m.escaped {
		return m.key
	}
	r.text = appendUnescaped(r.text[:0], m.key)
	return r.text
}

func (r *jsonReader) pairs(c *jsonColumn, k int32) {
	base := r.pushMembers(k, true)
	for at, end := base, len(r.members); at < end; at++ {
		if m := r.members[at]; appendParsed(c.parts[0].b, c.parts[0].t, r.name(m)) {
			r.read(&c.parts[1], m.value)
		} else {
			r.misfit = true
		}
	}
	r.members = r.members[:base]
}

// scalar appends the JSON node k to c, whose type is not nested. kind is the first byte of the node. It returns false if the value does not fit
// the type.
func (r *jsonReader) scalar(c *jsonColumn, k int32, kind byte) bool {
	isNumber, isTruth := kind == '-' || kind-'0' <= 9, kind == 't' || kind == 'f'
	if v := r.tree.text(k); kind == '"' && !(r.trino && c.json) {
		r.text = appendUnescaped(r.text[:0], v[1:len(v)-1])
	} else if r.verbatim {
		r.text = append(r.text[:0], v...)
	} else if r.trino && !c.json && (kind == '{' || kind == '[') {
		return false
	} else if isNumber && r.trino && !r.sorted && datatype.IsDecimal(c.t) { // only json_parse rounds to a double
		r.text = append(r.text[:0], v...)
	} else if isNumber && !c.json {
		r.text = appendJSONScalar(r.text[:0], v)
	} else {
		r.text = r.node(r.text[:0], k)
	}
	switch {
	case r.verbatim:
		return r.verbatimScalar(c)
	case !r.trino, c.json:
	case c.integer && kind == '"':
		if _, err := strconv.ParseInt(asString(r.text), 10, 64); err != nil {
			return false
		}
	case isTruth && datatype.IsNumeric(c.t):
		r.text = append(r.text[:0], '0'+bit(kind == 't'))
	case c.integer && hasFraction(r.text):
		x, ok := datatype.ParseDouble(r.text)
		if x = math.Round(x); !ok || x < math.MinInt64 || x >= math.MaxInt64 {
			return false
		}
		r.text = strconv.AppendInt(r.text[:0], int64(x), 10)
	case isNumber && datatype.IsText(c.t) && hasFraction(r.text):
		x, _ := datatype.ParseDouble(r.text)
		r.text = appendExponent(r.text[:0], x)
	case isNumber && c.t.ID() == arrow.BOOL:
		x, _ := datatype.ParseDouble(r.text)
		if math.IsInf(x, 0) {
			return false
		}
		r.text = strconv.AppendBool(r.text[:0], x != 0)
	case c.t.ID() == arrow.BOOL:
		yes, ok := parseTruth(r.text)
		if !ok {
			return false
		}
		r.text = strconv.AppendBool(r.text[:0], yes)
	}
	return appendParsed(c.b, c.t, r.text)
}

// appendParsed parses text as a value of the primitive type t, as CAST does, and appends it. It returns false if text is not a valid value.
func appendParsed(b array.Builder, t arrow.DataType, text []byte) bool {
	switch b := b.(type) {
	case *array.StringBuilder:
		switch t := t.(type) {
		case *datatype.Varchar:
			text = fit(text, t.N, false)
		case *datatype.Char:
			text = fit(text, t.N, true)
		}
		b.BinaryBuilder.Append(text)
		return true
	case *array.BinaryBuilder:
		b.Append(text)
		return true
	case *array.BooleanBuilder:
		b.Append(datatype.ParseBoolCast(text))
		return true
	case *array.Float64Builder:
		v, ok := datatype.ParseDouble(text)
		if ok {
			b.Append(v)
		}
		return ok
	case *array.Float32Builder:
		v, ok := datatype.ParseFloat(text)
		if ok {
			b.Append(v)
		}
		return ok
	case *array.Date32Builder:
		v, ok := datatype.ParseDate(text)
		if ok {
			b.Append(arrow.Date32(v))
		}
		return ok
	case *array.Decimal128Builder:
		if d, ok := t.(*arrow.Decimal128Type); ok {
			v, ok := datatype.ParseDecimal(text, int(d.Precision), int(d.Scale))
			if ok {
				b.Append(v)
			}
			return ok
		}
		v, ok := datatype.ParseTimestamp(text)
		if datatype.IsTimeOfDay(t) {
			local, offset, zoned, valid := datatype.ParseTime(text)
			v, ok = timeWriter(t)(local, offset), valid && zoned == isTimeTZ(t)
		} else if digits, declared := datatype.Digits(t); declared {
			v = datatype.RoundDigits(v, digits)
		}
		if ok {
			b.Append(v)
		}
		return ok
	}
	return appendParsedInt(b, text)
}

func appendParsedInt(b array.Builder, text []byte) bool {
	v, ok := datatype.ParseInt(text, false)
	if !ok {
		return false
	}
	switch b := b.(type) {
	case *array.Int8Builder:
		if ok = datatype.FitsInt(v, 8); ok {
			b.Append(int8(v))
		}
	case *array.Int16Builder:
		if ok = datatype.FitsInt(v, 16); ok {
			b.Append(int16(v))
		}
	case *array.Int32Builder:
		if ok = datatype.FitsInt(v, 32); ok {
			b.Append(int32(v))
		}
	case *array.Int64Builder:
		b.Append(v)
	default:
		return false
	}
	return ok
}
