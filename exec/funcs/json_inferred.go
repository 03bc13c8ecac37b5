package funcs

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
)

// Functions that only plans use, to parse the JSON text of inferred tables. They are like json_read, but strings keep
// the text of numbers, objects and arrays, and no text may follow the value. An optional third argument names the
// column for warnings of lost values. Pairs of a field's name and its key may follow.
const (
	JSONAs       = "json as"
	JSONDeclared = "json as declared" // it also warns of keys without a field
)

// inferredJSON holds the constant arguments of these functions.
type inferredJSON struct {
	column string
	keys   map[string]string
	closed bool
}

func bindInferredJSON(name string) bindFunc {
	return func(args []Arg) (Bound, error) {
		texts, err := optionsOf(name, args, max(1, len(args)-1))
		if err != nil {
			return Bound{}, err
		}
		t, err := datatype.Parse(texts[0])
		if err != nil {
			return Bound{}, err
		}
		o := inferredJSON{keys: map[string]string{}, closed: name == JSONDeclared}
		if len(texts) > 1 {
			o.column = texts[1]
		}
		for i := 3; i < len(texts); i += 2 {
			o.keys[texts[i-1]] = texts[i]
		}
		return Bound{Casts: []arrow.DataType{datatype.String}, Type: t, Kernel: o.kernel(t)}, nil
	}
}

func (o inferredJSON) kernel(t arrow.DataType) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		docs, b := bytesOf(args[0]), datatype.NewBuilder(c.Mem, t)
		defer b.Release()
		b.Reserve(n)
		column, r, counted := newJSONColumn(b, t), jsonReader{verbatim: true}, 0
		o.rename(&column)
		r.tree.allowsNaN = datatype.IsNested(t)
		for i := range n {
			c.everyFewRows(i)
			if docs.nulls.at(i) {
				b.AppendNull()
				continue
			}
			c.willParseJSON(docs.at(i))
			isJSON := r.tree.parse(docs.at(i)) && r.tree.isAll()
			counted = c.scratch(counted, cap(r.tree.nodes), jsonNodeSize)
			if isJSON {
				r.read(&column, 0)
			} else {
				r.misfit = r.misfit || len(docs.at(i)) > 0
				b.AppendNull()
			}
		}
		o.warn(c, &r, t)
		return datatype.Finish(b, t), nil
	}
}

func (o inferredJSON) rename(c *jsonColumn) {
	for i, name := range c.names {
		if key, isRenamed := o.keys[name]; isRenamed {
			c.names[i] = key
		}
	}
	for i := range c.parts {
		o.rename(&c.parts[i])
	}
}

func (o inferredJSON) warn(c *Ctx, r *jsonReader, t arrow.DataType) {
	if o.column == "" {
		return
	}
	if r.misfit {
		kind := "arrays or objects of the expected kind"
		if o.closed {
			kind = "of the type " + datatype.Name(t)
		}
		c.Warn(warning.BadValues.Newf("values of %s that are not %s count as NULL", o.column, kind).OfColumn(o.column))
	}
	if r.unknownKey && o.closed {
		c.Warn(warning.UnknownColumns.Newf("objects of %s have keys that its type lacks", o.column).OfColumn(o.column))
	}
}

// verbatimScalar appends r.text to c, and reports whether it fits.
func (r *jsonReader) verbatimScalar(c *jsonColumn) bool {
	if !datatype.IsText(c.t) && IsBlank(r.text) {
		c.b.AppendNull()
		return true
	}
	if c.t.ID() == arrow.BOOL && !isTrueOrFalse(asString(r.text)) {
		return false
	}
	if c.integer {
		if _, isExact := textvalue.ExactInt(r.text); !isExact {
			return false
		}
	}
	return appendParsed(c.b, c.t, r.text)
}

func isTrueOrFalse(text string) bool {
	return strings.EqualFold(text, "true") || strings.EqualFold(text, "false")
}
