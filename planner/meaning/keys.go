package meaning

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// GroupKey returns the key that groups or partitions rows by x.
func GroupKey(x expr.Expr) (expr.Expr, error) {
	var b builder
	x = b.mapMixed(x, b.canonicalText)
	return x, b.err
}

// RangeKey returns the single sort key for a frame whose bounds are offsets from x.
func RangeKey(x expr.Expr) (expr.Expr, error) {
	var b builder
	x = b.comparable(x, AllowWords)
	return x, b.err
}

// SortKeys returns keys that sort by values. The words follow them in either direction. selecting is the number of
// leading keys that decide which values the result has, as they do before a LIMIT.
func SortKeys(keys []logical.SortKey, selecting int) (out []logical.SortKey, err error) {
	var b builder
	for i, k := range keys {
		b.onlyArranges = i >= selecting
		if asMixed(k.Expr.Type()) == nil {
			k.Expr = b.sortKey(k.Expr, k.Descending)
			out = append(out, k)
			continue
		}
		value, word := b.valueAndWord(k.Expr)
		out = append(out, logical.SortKey{Expr: b.call("isnull", b.present(k.Expr)), Descending: k.NullsFirst},
			logical.SortKey{Expr: value, Descending: k.Descending}, logical.SortKey{Expr: word, Descending: k.Descending})
	}
	return out, b.err
}

// AggregateKey returns the key for ORDER BY x within an aggregate.
func AggregateKey(x expr.Expr, descending bool) (expr.Expr, error) {
	b := builder{onlyArranges: true}
	x = b.sortKey(x, descending)
	return x, b.err
}

// valueAndWord returns the value of a mixed string, and the text that orders the rows in which that is NULL.
func (b *builder) valueAndWord(x expr.Expr) (value, word expr.Expr) {
	if isUntyped(x) {
		return b.comparable(x, AllowWords), b.orderKey(x, &datatype.Ordered{Order: datatype.TimeOrder}, "")
	}
	return b.comparable(x, AllowWords), b.canonicalText(b.present(x), asMixed(x.Type()))
}

// sortKey is SortKeys for a single key. It has no NULL in the place of a word, since some functions refuse those.
func (b *builder) sortKey(x expr.Expr, descending bool) expr.Expr {
	return b.mapMeanings(x, func(x expr.Expr) expr.Expr {
		if o := asOrdered(x.Type()); o != nil {
			return b.orderKey(x, b.named(x), afterTimes(o, descending))
		}
		if !HasMixed(x) {
			return x
		}
		value, word := b.valueAndWord(x)
		rank, filler := b.call("isnull", value), "0"
		if descending {
			rank = b.call("not", rank)
		}
		if datatype.IsMoment(value.Type()) {
			filler = "1970-01-01"
		}
		value = b.call("coalesce", value, b.cast(expr.String(filler), value.Type()))
		return b.structFor(word, field{"rank", rank}, field{"value", value}, field{"word", word})
	})
}

// original names the field in which a value follows its sort key through a function.
const original = "$original"

// keyed returns x behind its sort key. The fields of a struct keep their names, by which a function may sort.
func (b *builder) keyed(x expr.Expr, descending bool) expr.Expr {
	fields := []field{{"key", x}}
	if x.Type().ID() == arrow.STRUCT {
		fields = b.fields(x)
	}
	outer := b.onlyArranges
	for i, f := range fields {
		b.onlyArranges = outer || i > 0 // a later field only breaks ties
		fields[i].value = b.sortKey(f.value, descending)
	}
	b.onlyArranges = outer
	return b.structFor(b.present(x), append(fields, field{original, x})...)
}

func isKeyed(t arrow.DataType) bool {
	s, ok := t.(*arrow.StructType)
	return ok && s.NumFields() > 0 && s.Field(s.NumFields()-1).Name == original
}

// unkeyed is the reverse of keyed, also for the elements of x.
func (b *builder) unkeyed(x expr.Expr) expr.Expr {
	switch {
	case isKeyed(x.Type()):
		return b.call("getfield", x, expr.String(original))
	case datatype.Contains(x.Type(), isKeyed):
		return b.mapParts(x, func(part expr.Expr, _ int) expr.Expr { return b.unkeyed(part) })
	}
	return x
}

// Result returns the value of x, a call with the arguments that Arguments returned.
func Result(x expr.Expr) (expr.Expr, error) {
	var b builder
	x = b.unkeyed(x)
	return x, b.err
}
