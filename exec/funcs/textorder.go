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
	OffsetCheck  = "$check_offset"
)

var textOrders = []Scalar{
	{Name: OrderKey, Bind: bindOrderKey, Doc: OrderKey + "(s, order, column, selects, prefix): the sort key of s, " +
		"with the prefix if it is a word. Unless column is empty, the statement warns if keys are not in the order of values",
		Traits: Traits{NeverFails: always, Nulls: NullIfFirst, Order: isoOrderBy(1)}},
	{Name: OrderAgainst, Bind: bindOrderAgainst, Doc: OrderAgainst + "(s, other, order, column, operator, local): " +
		"-1, 0 or 1 as s is before, at or after the other string, with a warning if the operator would judge their " +
		"values otherwise. If local is true, times without an offset are in the session's zone",
		Traits: Traits{Nulls: NullIfFirst, Order: orderUnlessShifted(OrderAgainst)}},
	{Name: OffsetCheck, Bind: bindOffsetCheck, Doc: OffsetCheck + "(s, bound, order, column, operator): s, with " +
		"advice if CAST would ignore its offset, and that changes the result of the operator for the timestamp bound",
		Traits: Traits{NeverFails: always, Nulls: NullIfFirst, Order: orderUnlessShifted(OffsetCheck)}},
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

// orderUnlessShifted returns the rule of OrderAgainst or OffsetCheck. The order does not count for a bound of a file that
// would get advice on its offset: that file is read, so that its rows give the advice.
func orderUnlessShifted(function string) OrderRule {
	return func(c Call, at int) (Order, bool) {
		o, ok := isoOrderBy(2)(c, at)
		o.KeepsISO = function == OffsetCheck
		bound, isKnown := constantText(c, 1)
		operator, _ := constantText(c, 4)
		if local, _ := constantText(c, 5); isKnown && local != "true" {
			o.Within = func(times arrow.Array, i int) bool {
				texts := bytesOf(Vec{Array: times})
				return !isShifted(function, &textorder.Reader{}, texts.at(i), []byte(bound), operator)
			}
		}
		return o, ok
	}
}

func countsEqualAsGreater(operator string) bool { return operator == ">=" || operator == "<" }

// isShifted reports whether OrderAgainst or OffsetCheck gives advice on the offset of x.
func isShifted(function string, r *textorder.Reader, x, bound []byte, operator string) bool {
	if function == OffsetCheck && !textorder.MayLoseOffset(x) {
		return false
	}
	_, verdict := r.Compare(x, bound, countsEqualAsGreater(operator))
	return verdict == textorder.Shifted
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
	equalIsGreater := countsEqualAsGreater(options[2])
	kernel := func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		reader, texts, others := &textorder.Reader{Order: order}, bytesOf(args[0]), bytesOf(args[1])
		if options[3] == "true" {
			reader.Zone = c.Session.Zone
		}
		out, hasWarned, hasAdvised := newFixed[int32](c, datatype.Int, n, args[:2]...), false, false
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
			case verdict == textorder.Shifted && !hasAdvised:
				hasAdvised = true
				c.Warn(check.ShiftAdvice(texts.at(i), others.at(i)))
			}
		}
		return out.finish(), nil
	}
	return Bound{Casts: []arrow.DataType{datatype.String, datatype.String}, Type: datatype.Int, Kernel: kernel}, nil
}

func bindOffsetCheck(args []Arg) (Bound, error) {
	if err := wantArgs(OffsetCheck, args, 3, 5); err != nil {
		return Bound{}, err
	}
	order, options, err := orderOptions(OffsetCheck, args[1:], 3)
	kernel := func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		reader, texts, bounds := &textorder.Reader{Order: order}, bytesOf(args[0]), bytesOf(args[1])
		for i := range n {
			isNull := texts.nulls.at(i) || bounds.nulls.at(i)
			if !isNull && isShifted(OffsetCheck, reader, texts.at(i), bounds.at(i), options[2]) {
				c.Warn(textorder.Check{Column: options[1]}.ShiftAdvice(texts.at(i), bounds.at(i)))
				break
			}
		}
		return sameKernel(c, args, n)
	}
	return Bound{Casts: []arrow.DataType{datatype.String, datatype.String}, Type: datatype.String, Kernel: kernel}, err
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
