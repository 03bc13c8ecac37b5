package funcs

import (
	"bytes"
	"math"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/xmlpath"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// xpaths lists the functions that evaluate XPath 1.0 on XML in string columns. The result for malformed XML is NULL. XML with entities other than the
// five standard ones counts as malformed, and nothing is ever fetched.
var xpaths = []Scalar{
	{Name: "xpath", Doc: "xpath(xml, path): an array of the text nodes and attribute values that path selects; xpath('<a><b>x</b></a>', 'a/b/text()')[0] is 'x'", Bind: bindXPath("xpath", datatype.Array(datatype.String), xpathList),
		Traits: Traits{Cost: PatternCost}},
	{Name: "xpath_string", Doc: "xpath_string(xml, path): the text of the first match, '' without a match; xpath_string('<a><b>x</b></a>', 'a/b') is 'x'", Bind: bindXPath("xpath_string", datatype.String, xpathString),
		Traits: Traits{Cost: PatternCost}},
	{Name: "xpath_boolean", Doc: "xpath_boolean(xml, path): whether something matches, or path is true; xpath_boolean('<a><b>1</b></a>', 'a/b = 1') is true", Bind: bindXPath("xpath_boolean", datatype.Bool, xpathBool),
		Traits: Traits{Cost: PatternCost}},
	{Name: "xpath_short", Doc: "xpath_short(xml, path): the result of path as a smallint, 0 if it is not a number; xpath_short('<a>7</a>', 'a') is 7", Bind: bindXPath("xpath_short", datatype.SmallInt,
		xpathFixed(datatype.SmallInt, func(v float64) int16 { return int16(saturate(v, 32)) })),
		Traits: Traits{Cost: PatternCost}},
	{Name: "xpath_int", Doc: "xpath_int(xml, path): the result of path as an int, 0 if it is not a number; xpath_int('<a><b>1</b><b>2</b></a>', 'sum(a/b)') is 3", Bind: bindXPath("xpath_int", datatype.Int,
		xpathFixed(datatype.Int, func(v float64) int32 { return int32(saturate(v, 32)) })),
		Traits: Traits{Cost: PatternCost}},
	{Name: "xpath_long", Doc: "xpath_long(xml, path): the result of path as a bigint, 0 if it is not a number; xpath_long('<a>7</a>', 'a') is 7", Bind: bindXPath("xpath_long", datatype.BigInt,
		xpathFixed(datatype.BigInt, func(v float64) int64 { return saturate(v, 64) })), Traits: Traits{Cost: PatternCost}},
	{Name: "xpath_float", Doc: "xpath_float(xml, path): the result of path as a float, NaN if it is not a number; xpath_float('<a>1.5</a>', 'a') is 1.5", Bind: bindXPath("xpath_float", datatype.Float,
		xpathFixed(datatype.Float, func(v float64) float32 { return float32(v) })), Traits: Traits{Cost: PatternCost}},
	{Name: "xpath_double", Aliases: []string{"xpath_number"}, Doc: "xpath_double(xml, path): the result of path as a double, NaN if it is not a number; xpath_double('<a>1.5</a>', 'a') is 1.5", Bind: bindXPath("xpath_double", datatype.Double,
		xpathFixed(datatype.Double, func(v float64) float64 { return v })), Traits: Traits{Cost: PatternCost}},
}

// maxXPathNodes is the largest number of nodes that xpath returns.
const maxXPathNodes = 1_000_000

// xmlRows evaluates one call of an XPath function. It caches the last document that it parsed.
type xmlRows struct {
	c    *Ctx
	xml  byteView
	expr *xmlpath.Path
	last []byte
	doc  xmlpath.Document
	ok   bool
}

// eval returns the path's value for row i, as Path.Eval does. It returns nil for malformed XML.
func (x *xmlRows) eval(i, most int) any {
	if text := x.xml.at(i); !bytes.Equal(text, x.last) {
		x.c.willParse(text, "<>=", xmlpath.NodeSize)
		x.last, x.ok = text, x.doc.Parse(text)
	}
	if !x.ok {
		return nil
	}
	return x.expr.Eval(&x.doc, most)
}

// bindXPath binds an XPath function whose values have type t.
// It is not inlined, because each caller would get a copy of the closure.
//
//go:noinline
func bindXPath(name string, t arrow.DataType, k func(expr *xmlpath.Path) Kernel) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		casts, err := takes(name, args, []param{anyText, anyText})
		if err != nil {
			return Bound{}, err
		}
		text, ok := constText(args, 1)
		if !ok {
			if args[1].Const != nil {
				return Bound{Type: t, Kernel: nullKernel(t)}, nil
			}
			return Bound{}, diag.Errorf(diag.Type, "%s takes a constant path as argument 2", name)
		}
		expr, err := xmlpath.Compile(text)
		if err != nil {
			return Bound{}, diag.Errorf(diag.Type, "%s: invalid XPath %q: %w", name, text, err)
		}
		return Bound{Casts: casts, Type: t, Kernel: k(expr)}, nil
	}
}

func xpathList(expr *xmlpath.Path) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x := xmlRows{c: c, xml: bytesOf(args[0]), expr: expr}
		return textListRows(c, args, n, func(items *textItems, i int) (bool, error) {
			if len(x.xml.at(i)) == 0 {
				return true, nil
			}
			nodes, ok := x.eval(i, maxXPathNodes+1).(*xmlpath.Nodes)
			if !ok {
				return false, nil
			}
			if nodes.Len() > maxXPathNodes {
				return false, diag.Errorf(diag.Limit,
					"xpath found more than %d nodes in one document, which exceeds the limit", maxXPathNodes)
			}
			for k := range nodes.Len() {
				if nodes.HasValue(k) { // Hive takes the value of the node itself: an element has none
					items.add(string(nodes.Text(k)))
				}
			}
			return true, nil
		})
	}
}

// firstText returns the result of XPath's string() for an XPath value.
func firstText(v any) []byte {
	switch v := v.(type) {
	case string:
		return []byte(v)
	case bool:
		return strconv.AppendBool(nil, v)
	case float64:
		if v == math.Trunc(v) && math.Abs(v) < 1e15 {
			return strconv.AppendInt(nil, int64(v), 10)
		}
		return datatype.AppendDouble(nil, v)
	case *xmlpath.Nodes:
		if v.Len() > 0 {
			return v.Text(0)
		}
	}
	return nil
}

func xpathString(expr *xmlpath.Path) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x := xmlRows{c: c, xml: bytesOf(args[0]), expr: expr}
		return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
			v := x.eval(i, 1)
			return append(dst, firstText(v)...), v != nil
		})
	}
}

func xpathBool(expr *xmlpath.Path) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x := xmlRows{c: c, xml: bytesOf(args[0]), expr: expr}
		o := newBools(c, n, args...)
		for i := range n {
			if o.null(i) {
				continue
			}
			set := false
			switch v := x.eval(i, 1).(type) {
			case bool:
				set = v
			case float64:
				set = v != 0 && !math.IsNaN(v)
			case string:
				set = v != ""
			case *xmlpath.Nodes:
				set = v.Len() > 0
			default:
				o.setNull(i)
			}
			if set {
				o.set(i)
			}
		}
		return o.finish(), nil
	}
}

func xpathFixed[T arrow.FixedWidthType](t arrow.DataType, f func(float64) T) func(expr *xmlpath.Path) Kernel {
	return func(expr *xmlpath.Path) Kernel {
		return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			x := xmlRows{c: c, xml: bytesOf(args[0]), expr: expr}
			o := newFixed[T](c, t, n, args...)
			for i := range o.vals {
				if o.null(i) {
					continue
				}
				v := x.eval(i, 1)
				if v == nil {
					o.setNull(i)
					continue
				}
				o.vals[i] = f(xpathNumber(v))
			}
			return o.finish(), nil
		}
	}
}

// xpathNumber returns the result of XPath's number() for an XPath value.
func xpathNumber(v any) float64 {
	switch v := v.(type) {
	case float64:
		return v
	case bool:
		if v {
			return 1
		}
		return 0
	}
	n, ok := datatype.ParseDouble(bytes.TrimSpace(firstText(v)))
	if !ok {
		return math.NaN()
	}
	return n
}
