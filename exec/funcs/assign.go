package funcs

import (
	"math"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/timezone"
	"github.com/winnowdb/winnow/proto/warning"
)

// Assign is the name of the function (x, type, table, column, dialect[, 'insert']) that converts x for a column that
// stores it. It returns what the dialect's CAST does, but reports the values that wrap around, are cut or become NULL:
// in Athena's dialect with an error, otherwise with a warning. Rounding to the precision of the column is not reported.
//
// Without the last argument, a timestamp with time zone keeps its instant.
// That is for statements that choose the type of the column themselves, and for the tasks of a 0.2.0 coordinator.
const Assign = "winnow:assign"

// ForInsert is the last argument of Assign.
const ForInsert = "insert"

var assignments = []Scalar{{Name: Assign, Bind: bindAssign}}

// NeedsAssign reports whether Assign may do more for a column of the type to than an implicit cast.
func NeedsAssign(from, to arrow.DataType, s *Session) bool {
	if datatype.Equal(from, to) {
		return false
	}
	mayRepeat := datatype.IsZoned(from) && timezone.ChangesClocks(s.Zone)
	pads := s.Athena() && paddedCharTo(from, to) != nil
	return !AlwaysFits(from, to) || datatype.HasOwnZones(from) || mayRepeat || pads
}

// AlwaysFits reports whether the type to can hold every value of the type from.
func AlwaysFits(from, to arrow.DataType) bool {
	exact := datatype.IsInteger(from) || datatype.IsDecimal(from)
	switch {
	case isVoid(from), datatype.Equal(from, to), datatype.Equal(to, datatype.String):
		return true
	case datatype.IsInteger(from) && datatype.IsInteger(to):
		return intWidth(from) <= intWidth(to)
	case exact && datatype.IsDecimal(to):
		p1, s1 := precision(wideDecimal(from))
		p2, s2 := precision(to)
		return p1-s1 <= p2-s2 && s1 <= s2
	case datatype.IsFloating(to):
		return exact || from.ID() == arrow.FLOAT32
	}
	return isMoment(from) && isMoment(to) && !isDate(to)
}

// assignment is the column of one call of Assign.
type assignment struct {
	table, column string
	athena        bool // a loss is an error
	inserts       bool // the user has chosen the type of the column
}

func bindAssign(args []Arg) (Bound, error) {
	if err := wantArgs(Assign, args, 5, 6); err != nil {
		return Bound{}, err
	}
	text := func(i int) string {
		s, _ := constText(args, i)
		return s
	}
	from := args[0].Type
	to, err := datatype.Parse(text(1))
	if err == nil {
		_, err = CastKernel(from, to)
	}
	if err != nil {
		return Bound{}, err
	}
	a := assignment{table: text(2), column: text(3), athena: text(4) == dialect.Athena.Name}
	a.inserts = len(args) == 6 && text(5) == ForInsert
	k := a.kernel(from, to)
	return Bound{Type: to, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		in := args[0]
		// A constant counts in each row, and the parts of a nested array can hold values of other rows.
		if in.Const || datatype.IsNested(from) {
			rows := make([]int32, n)
			for i := range rows {
				rows[i] = int32(in.At(i))
			}
			in = Vec{Array: vec.Take(c.Mem, in.Array, rows)}
			defer in.Release()
		}
		return k(c, []Vec{in}, n)
	}}, nil
}

// kernel returns the kernel of a cast that exists, for an argument that is not constant.
func (a assignment) kernel(from, to arrow.DataType) Kernel {
	cast, check := a.cast(from, to), a.check
	switch {
	case isTZ(from) && isTimestamp(to) && !a.inserts:
		return then(castKernel(from, datatype.TimestampLTZ), a.kernel(datatype.TimestampLTZ, to))
	case (isTZ(from) || isLTZ(from)) && isTimestamp(to):
		check = a.checkClocks
	case isTZ(from) && datatype.Equal(to, datatype.String):
		return then(unambiguous(from), cast)
	case a.athena && paddedCharTo(from, to) != nil:
		check = a.checkPadding
	case AlwaysFits(from, to):
		return cast
	case datatype.IsNested(from) && datatype.IsNested(to):
		parts := castParts(from, to, a.kernel)
		if a.athena && to.ID() == arrow.MAP { // rounding can make keys equal
			return keepingEntries("the conversion for column "+a.column, parts)
		}
		return parts
	}
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		out, err := cast(c, args, n)
		if err != nil {
			return nil, err
		}
		if err := check(c, args[0].Array, out); err != nil {
			out.Release()
			return nil, err
		}
		return out, nil
	}
}

// cast returns the dialect's CAST, with NULL for a value that does not fit. Athena inserts no string into a column of
// another type, nor the reverse. winnow always has, in Hive's spelling, which existing tables therefore contain.
func (a assignment) cast(from, to arrow.DataType) Kernel {
	if a.athena && a.inserts && datatype.IsText(from) == datatype.IsText(to) {
		return athenaCastOrNull(from, to)
	}
	return castKernel(from, to)
}

// rounds reports whether the cast can only round a value or return NULL, although Hive's could change it.
func (a assignment) rounds(from, to arrow.DataType) bool {
	if !a.athena || !a.inserts || datatype.IsText(from) {
		return false
	}
	return isDate(to) || to.ID() == arrow.BOOL || (datatype.IsNumeric(from) && datatype.IsInteger(to))
}

// check reports the values of in that out does not preserve.
func (a assignment) check(c *Ctx, in, out arrow.Array) error {
	nulls, changed, err := a.losses(c, in, out)
	a.warn(c, nulls, out.DataType(), "became NULL")
	a.warn(c, changed, out.DataType(), "were changed")
	return err
}

// checkPadding is like check, but also warns of char values that have become longer.
func (a assignment) checkPadding(c *Ctx, in, out arrow.Array) error {
	before, after := bytesOf(Vec{Array: in}), bytesOf(Vec{Array: out})
	var padded int64
	for i := range in.Len() {
		if in.IsValid(i) && len(after.at(i)) > len(before.at(i)) {
			padded++
		}
	}
	a.warnCorrected(c, padded, "char values with their padding, which winnow 0.2.0 removed: "+
		"write CAST(x AS varchar) to confirm that, or rtrim(x)")
	return a.check(c, in, out)
}

// warnCorrected warns of values that an earlier version stored differently, so that the column may have both kinds.
func (a assignment) warnCorrected(c *Ctx, count int64, what string) {
	if count > 0 {
		w := warning.SuspiciousSQL.Newf("column %s of %s stores %s", a.column, a.table, what)
		c.Warn(w.OnTable(a.table).OfColumn(a.column).Counting(count))
	}
}

// CastChanged reports whether the cast of the primitive values in to out has changed any, other than to NULL or by
// rounding.
func CastChanged(c *Ctx, in, out arrow.Array) (bool, error) {
	_, changed, err := assignment{}.losses(c, in, out)
	return changed > 0, err
}

// losses counts the values of in that are NULL in out, and those that are different.
func (a assignment) losses(c *Ctx, in, out arrow.Array) (nulls, changed int64, err error) {
	before, kept := in, func(int) bool { return true }
	if common := comparedAs(in.DataType(), out.DataType()); common != nil && !a.rounds(in.DataType(), out.DataType()) {
		var sides [2]arrow.Array
		for i, side := range []arrow.Array{in, out} {
			if sides[i], err = comparingCast(side.DataType(), common)(c, []Vec{{Array: side}}, side.Len()); err != nil {
				return 0, 0, err
			}
			defer sides[i].Release()
		}
		before, kept = sides[0], keptTest(sides[0], sides[1], out.DataType())
	}
	for i := range in.Len() {
		switch {
		case in.IsNull(i):
		case out.IsValid(i) && before.IsValid(i) && kept(i):
		case a.athena:
			return 0, 0, diag.Errorf(diag.BadValue, "%.100q does not fit column %s of %s, which needs %s",
				datatype.Text(in, i), a.column, a.table, athenaName(out.DataType())).
				WithHint("convert the value with CAST or TRY_CAST, or change the type of the column")
		case out.IsNull(i):
			nulls++
		default:
			changed++
		}
	}
	return nulls, changed, nil
}

func (a assignment) warn(c *Ctx, count int64, t arrow.DataType, effect string) {
	if count == 0 {
		return
	}
	w := warning.LossyCast.Newf("values for column %s of %s did not fit in %s and %s",
		a.column, a.table, datatype.Name(t), effect)
	c.Warn(w.OnTable(a.table).OfColumn(a.column).Counting(count))
}

// comparedAs returns a type in which a value can be compared with its cast, or nil if that cast can only round it or
// return NULL.
func comparedAs(from, to arrow.DataType) arrow.DataType {
	switch {
	case datatype.IsText(to), to.ID() == arrow.BOOL && datatype.IsText(from):
		return datatype.String
	case isDate(to), isTimestamp(to) && datatype.IsText(from):
		return datatype.Timestamp
	case to.ID() == arrow.BOOL && datatype.IsNumeric(from), to.ID() == arrow.FLOAT32:
		return datatype.Double
	case !datatype.IsInteger(to):
		return nil
	case datatype.IsDecimal(from):
		return from
	case datatype.IsText(from), datatype.IsFloating(from):
		return datatype.Double
	}
	return datatype.BigInt
}

// comparingCast is like castKernel, but does not ignore the text after a date.
func comparingCast(from, to arrow.DataType) Kernel {
	if !datatype.IsText(from) || !isTimestamp(to) {
		return castKernel(from, to)
	}
	return textToFixed(to, func(b []byte) (decimal128.Num, bool) {
		v, _, ok := datatype.ParseZoned(b)
		return v, ok
	})
}

// truthWords are the strings whose cast to boolean keeps their meaning.
var truthWords = []string{"true", "false", "1", "0", "yes", "no", "on", "off", "t", "y"}

// keptTest returns a function that reports whether a row has kept its value in a cast to the type stored. The arrays
// have the type that comparedAs returns.
func keptTest(before, after arrow.Array, stored arrow.DataType) func(row int) bool {
	if isTimestamp(stored) { // it can only be rounded or converted to UTC
		return func(int) bool { return true }
	}
	switch before := before.(type) {
	case *array.String:
		if stored.ID() == arrow.BOOL {
			return func(i int) bool {
				return slices.ContainsFunc(truthWords, func(w string) bool { return strings.EqualFold(w, before.Value(i)) })
			}
		}
		cut := after.(*array.String)
		return func(i int) bool { return len(strings.TrimRight(before.Value(i), " ")) <= cut.ValueLen(i) }
	case *array.Float64:
		if stored.ID() == arrow.FLOAT32 {
			rounded := after.(*array.Float64)
			return func(i int) bool { return math.IsInf(before.Value(i), 0) == math.IsInf(rounded.Value(i), 0) }
		}
		return equalRows[float64](before, after)
	case *array.Int64:
		return equalRows[int64](before, after)
	}
	return equalRows[decimal128.Num](before, after)
}

func equalRows[T int64 | float64 | decimal128.Num](a, b arrow.Array) func(row int) bool {
	x, y := operand[T](Vec{Array: a}), operand[T](Vec{Array: b})
	return func(i int) bool { return x[i] == y[i] }
}
