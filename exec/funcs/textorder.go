package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/textorder"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// The functions by which a query orders the strings of datatype.Ordered.
const (
	OrderKey     = "$order_key"
	OrderAgainst = "$order_against"
	ISOTime      = "$iso_time"
)

var textOrders = []Scalar{
	{Name: OrderKey, Bind: bindOrderKey, Doc: OrderKey + "(s, order, column, selects, prefix): the sort key of s, " +
		"with the prefix if it is a word. Unless column is empty, the statement warns if keys are not in the order of values",
		Traits: Traits{NeverFails: always, Nulls: NullIfFirst, Order: isoOrderBy(1)}},
	{Name: OrderAgainst, Bind: bindOrderAgainst, Doc: OrderAgainst + "(s, other, order, column, operator, local): " +
		"-1, 0 or 1 as s is before, at or after the other string, with a warning if the operator would judge their " +
		"values otherwise. If local is true, times without an offset are in the session's zone",
		Traits: Traits{Nulls: NullIfFirst, Order: isoOrderBy(2)}},
	{Name: ArrayOrderCheck, Bind: bindArrayOrderCheck, Traits: Traits{NeverFails: always},
		Doc: ArrayOrderCheck + "(a, column, chosen): like " + GroupOrderCheck + ", for the elements of a"},
	{Name: ISOTime, Bind: bindISOTime, Doc: ISOTime + "(s, order, exactly): s, in ISO 8601 if it is a time that " +
		"CAST cannot read, or cannot read exactly",
		Traits: Traits{NeverFails: always, Nulls: NullIfFirst, Order: orderedAs(Order{NeedsISO: true, KeepsISO: true})}},
}

// isoOrderBy returns the rule of a function that keeps the order of ISO times, unless the given argument has patterns.
func isoOrderBy(arg int) OrderRule {
	return func(c Call, at int) (Order, bool) {
		order, _ := constantText(c, arg)
		return Order{NeedsISO: true}, at == 0 && (order == "" || order == datatype.TimeOrder || order == datatype.AnyOrder)
	}
}

// orderOptions is optionsOf for options that begin with an order. The others may be left out.
func orderOptions(function string, args []Arg, n int) (textorder.Order, []string, error) {
	options, err := optionsOf(function, args, min(n, max(1, len(args)-1)))
	if err != nil {
		return textorder.Order{}, nil, err
	}
	order, err := textorder.Parse(options[0])
	return order, append(options, make([]string, n-len(options))...), err
}

func bindOrderKey(args []Arg) (Bound, error) {
	order, options, err := orderOptions(OrderKey, args, 4)
	if err != nil {
		return Bound{}, err
	}
	check := textorder.Check{Order: options[0], Column: options[1], Selects: options[2] == "true"}
	kernel := func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		reader, texts := &textorder.Reader{Order: order}, bytesOf(args[0])
		if check.Column != "" && !args[0].Const { // a constant is computed before the statement runs
			defer check.Report(reader, c.Warn)
		}
		if !order.KeepsText() {
			return textRows(c, datatype.String, args[:1], n, func(dst []byte, i int) ([]byte, bool) {
				return reader.AppendKey(dst, texts.at(i), options[3]), true
			})
		}
		for i := range n {
			if !texts.nulls.at(i) {
				reader.Observe(texts.at(i))
			}
		}
		return sameKernel(c, args, n)
	}
	return Bound{Casts: []arrow.DataType{datatype.String}, Type: datatype.String, Kernel: kernel}, nil
}

func bindOrderAgainst(args []Arg) (Bound, error) {
	if err := wantArgs(OrderAgainst, args, 3, 6); err != nil {
		return Bound{}, err
	}
	order, options, err := orderOptions(OrderAgainst, args[1:], 4)
	if err != nil {
		return Bound{}, err
	}
	check := textorder.Check{Column: options[1], Selects: true}
	equalIsGreater := options[2] == ">=" || options[2] == "<"
	kernel := func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		reader, texts, others := &textorder.Reader{Order: order}, bytesOf(args[0]), bytesOf(args[1])
		if options[3] == "true" {
			reader.Zone = c.Session.Zone
		}
		out, hasWarned := newFixed[int32](c, datatype.Int, n, args[:2]...), false
		for i := range out.vals {
			if out.null(i) {
				continue
			}
			sign, verdict := reader.Compare(texts.at(i), others.at(i), equalIsGreater)
			out.vals[i] = int32(sign)
			switch {
			case verdict == textorder.NoTime:
				out.setNull(i)
			case verdict == textorder.Incomparable:
				out.finish().Release()
				return nil, incomparableTime(texts.at(i))
			case verdict == textorder.Doubtful && !hasWarned:
				hasWarned = true
				c.Warn(check.Warning(texts.at(i), others.at(i)))
			}
		}
		return out.finish(), nil
	}
	return Bound{Casts: []arrow.DataType{datatype.String, datatype.String}, Type: datatype.Int, Kernel: kernel}, nil
}

func bindISOTime(args []Arg) (Bound, error) {
	order, options, err := orderOptions(ISOTime, args, 2)
	kernel := func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		reader, exactly := &textorder.Reader{Order: order}, options[1] == "true"
		inISO := func(dst, text []byte) []byte { return reader.AppendISO(dst, text, exactly) }
		return mapText(datatype.String, inISO)(c, args[:1], n)
	}
	return Bound{Casts: []arrow.DataType{datatype.String}, Type: datatype.String, Kernel: kernel}, err
}
