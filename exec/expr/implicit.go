package expr

import (
	"bytes"
	"iter"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file marks the calls that convert the strings of columns to numbers or times although the statement has no CAST,
// and finds the strings that they cannot convert. The mark changes neither values nor plans. losses.go gives the warning.

// check says which of those strings are a loss.
type check = winnowpb.Call_Check

const (
	noCheck         = winnowpb.Call_NONE
	checkAll        = winnowpb.Call_ALL
	checkWithDigits = winnowpb.Call_WITH_DIGITS
)

// checkOf returns the check for the arguments of f.
func checkOf(f *funcs.Scalar, args []Expr) check {
	switch name := dialect.PlainName(f.Name); {
	case f.Traits.Converts && len(args) == 1:
		return noCheck
	case name == "=", name == "<=>", name == "in": // no word equals a value, but 1,200 may
		return checkWithDigits
	}
	return checkAll
}

// parsesTime reports whether the function of c parses its first argument itself if that is a string, and returns NULL
// if it cannot. Athena's variants fail instead, and try_strptime expects failures.
func (c *Call) parsesTime() bool {
	switch c.Name {
	case "unix_timestamp", "to_unix_timestamp", "to_date", "to_timestamp", "date_parse", "parse_datetime",
		"from_iso8601_timestamp", "from_iso8601_date", "hour", "minute", "second":
		return len(c.Args) > 0
	}
	return false
}

// conversion returns the position of the string that c converts, and the type that it gets, or else a nil type.
func (c *Call) conversion() (at int, to arrow.DataType) {
	switch dialect.PlainName(c.Name) {
	case CastName:
		if c.Name == CastName { // a dialect's is explicit
			to = c.T
		}
	case "=", "<>", "<", "<=", ">", ">=", "<=>", "in": // for some types, their kernels convert
		if !datatype.IsText(c.Args[0].Type()) {
			at = 1
		}
		to = c.Args[1-at].Type()
		if datatype.IsNumeric(to) {
			to = datatype.Double
		}
	}
	if c.parsesTime() {
		to = c.T
	}
	isValue := to != nil && (datatype.IsNumeric(to) || datatype.IsMoment(to))
	if !isValue || !datatype.IsText(c.Args[at].Type()) {
		return 0, nil
	}
	return at, to
}

// mark gives c, which is new, a check if it converts the strings of a column.
func (c *Call) mark(with check) {
	at, to := c.conversion()
	if to == nil || !c.ReadsRow(at) {
		return
	}
	if hasPattern := c.parsesTime() && len(c.Args) > 1; hasPattern && (c.ReadsRow(1) || IsNull(c.Args[1])) {
		return // a NULL may come from the pattern
	}
	if !warnsItself(c.Args[at]) {
		c.check = with
	}
}

// warnsItself reports whether the string e warns if a cast cannot read it.
func warnsItself(e Expr) bool {
	call, ok := e.(*Call)
	return ok && call.Name == funcs.ParsableTime
}

// ChecksCasts reports whether e warns of strings that it cannot convert.
func ChecksCasts(e Expr) bool {
	call, ok := e.(*Call)
	return (ok && call.check != noCheck) || slices.ContainsFunc(Children(e), ChecksCasts)
}

// Unchecked returns e without those warnings, and without watches.
func Unchecked(e Expr) Expr {
	return Rewrite(e, func(x Expr) Expr {
		if call, ok := x.(*Call); ok && (call.check != noCheck || call.IsWatched()) {
			quiet := *call
			quiet.watch = watch{}
			quiet.check = noCheck
			return &quiet
		}
		return x
	})
}

// Interchangeable is like Equal, but tells an implicit cast, which warns, from an explicit one.
func Interchangeable(a, b Expr) bool { return Equal(a, b) && ChecksCasts(a) == ChecksCasts(b) }

// convert returns what a checked cast or comparison makes of texts. The caller releases it.
func (c *Call) convert(ctx *funcs.Ctx, texts arrow.Array) (arrow.Array, error) {
	_, to := c.conversion()
	cast, err := funcs.CastKernel(texts.DataType(), to)
	if err != nil {
		return nil, err
	}
	return cast(ctx, []funcs.Vec{{Array: texts}}, texts.Len())
}

// unconverted yields the texts that have become NULL in values and are a loss, with their positions.
func (c *Call) unconverted(texts, values arrow.Array) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		if values.NullN() == texts.NullN() {
			return
		}
		raw := array.NewBinaryData(texts.Data())
		defer raw.Release()
		for i := range raw.Len() {
			isLost := values.IsNull(i) && raw.IsValid(i) && c.misses(raw.Value(i))
			if isLost && !yield(i, raw.Value(i)) {
				return
			}
		}
	}
}

// misses reports whether it is a loss that c reads text as NULL.
func (c *Call) misses(text []byte) bool {
	if c.check == checkWithDigits {
		return bytes.ContainsAny(text, "0123456789")
	}
	return !funcs.IsBlank(text)
}

// noteLosses records in the input of the whole batch whether the checked call e has lost a string.
func (in *input) noteLosses(c *funcs.Ctx, e *Call, args []funcs.Vec, result arrow.Array) (err error) {
	if in = in.whole(); in.hasLosses {
		return nil
	}
	at, _ := e.conversion()
	texts, values := args[at].Array, result
	if e.Name != CastName && !e.parsesTime() {
		if values, err = e.convert(c, texts); err != nil {
			return err
		}
		defer values.Release()
	}
	for range e.unconverted(texts, values) {
		in.hasLosses = true
		break
	}
	return nil
}
