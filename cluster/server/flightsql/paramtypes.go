package flightsql

import (
	"context"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"google.golang.org/grpc/metadata"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/stdarrow"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag"
)

// driver is a kind of client. They differ in what they do with the declared type of a parameter.
type driver int

const (
	// jdbc converts any number to a declared integer or double without a check, refuses a decimal of another scale, and
	// writes milliseconds whatever the declared unit. An unknown client counts as this one.
	jdbc driver = iota
	// adbc sends values with their own types. Through Go's database/sql, they must have the declared type unless that
	// is the null type.
	adbc
	// arrowGo refuses a value of another type.
	arrowGo
)

func driverOf(ctx context.Context) driver {
	md, _ := metadata.FromIncomingContext(ctx)
	switch agent := first(md, "user-agent"); {
	case strings.HasPrefix(agent, "ADBC") && !strings.Contains(agent, "java"):
		return adbc
	case strings.HasPrefix(agent, "grpc-go"):
		return arrowGo
	}
	return jdbc
}

// paramName is the name of each declared parameter. A client that sends it back has used the declared type.
const paramName = "?"

// A double preserves numbers with up to doubleDigits digits, and integers below doubleIntegers.
const (
	doubleDigits   = 15
	doubleIntegers = 1 << 53
)

// parameter is what a prepared statement expects for a ?.
type parameter struct {
	Type     arrow.Type    `json:"t,omitempty"`
	Use      bind.ParamUse `json:"u,omitempty"`
	AsDouble bool          `json:"d,omitempty"` // an exact number that was declared as a double
}

// declareAll returns the schema of the parameters of p, and what receive needs to know about them.
func (d driver) declareAll(p coord.Prepared) (*arrow.Schema, []parameter) {
	fields, expected := make([]arrow.Field, len(p.Params)), make([]parameter, len(p.Params))
	for i, t := range p.Params {
		fields[i] = arrow.Field{Name: paramName, Nullable: true}
		fields[i].Type, expected[i] = d.declare(t, p.Uses[i])
	}
	return arrow.NewSchema(fields, nil), expected
}

// declare returns the type that d is told for a parameter for which the statement wants t, which may be nil.
func (d driver) declare(t arrow.DataType, use bind.ParamUse) (arrow.DataType, parameter) {
	declared := d.widest(t)
	p := parameter{Type: declared.ID(), Use: use}
	isExact := p.Type == arrow.INT64 || p.Type == arrow.DECIMAL128
	switch {
	case isExact && d == adbc:
		return arrow.Null, p
	case isExact && d == jdbc && fitsDouble(t, use):
		p.AsDouble = true
		return datatype.Double, p
	}
	return declared, p
}

// widest returns the Arrow type that holds the most values like those of t.
func (d driver) widest(t arrow.DataType) arrow.DataType {
	switch {
	case t == nil || datatype.IsNested(t):
		return datatype.String
	case datatype.IsInteger(t):
		return datatype.BigInt
	case t.ID() == arrow.FLOAT32:
		return datatype.Double
	}
	if c, ok := stdarrow.Type(t).(*arrow.TimestampType); ok && d == jdbc {
		return &arrow.TimestampType{Unit: arrow.Millisecond, TimeZone: c.TimeZone}
	}
	return stdarrow.Type(t)
}

// fitsDouble reports whether a double has enough digits for a parameter that wants t, an integer or decimal type. No
// type lets JDBC send both 0.5 and each long, so t stays where an id or a time in nanoseconds may be meant: ? - 3600.
func fitsDouble(t arrow.DataType, use bind.ParamUse) bool {
	if d, ok := t.(*arrow.Decimal128Type); ok {
		return use != "" && d.Precision <= doubleDigits
	}
	if use == bind.Compared || use == bind.Summand || use == bind.Argument {
		return t.ID() != arrow.INT64
	}
	return use == bind.Factor || use == bind.Counted || use == bind.Guessed
}

// receive checks the rows that a client has bound, and restores the numbers that it had to send as doubles.
func (ss *session) receive(rows arrow.Record, expected []parameter) (arrow.Record, error) {
	if len(expected) != int(rows.NumCols()) { // the handle is from an earlier release
		return rows, nil
	}
	fields, columns := rows.Schema().Fields(), slices.Clone(rows.Columns())
	doubleLiterals := dialect.DoubleLiterals(ss.conn.Session.Settings())
	for i, p := range expected {
		err := p.check(i+1, columns[i])
		if doubles, ok := columns[i].(*array.Float64); ok && p.AsDouble && fields[i].Name == paramName {
			columns[i], err = p.restore(i+1, doubles, doubleLiterals)
		}
		if err != nil {
			return nil, err
		}
		fields[i].Type = columns[i].DataType()
	}
	return array.NewRecord(arrow.NewSchema(fields, nil), columns, rows.NumRows()), nil
}

// check refuses values that Hive's rules would turn into NULL, with a warning that drivers do not show.
func (p parameter) check(position int, values arrow.Array) error {
	want, reads := readerOf(p.Type)
	takesAnyType := p.Use == "" || p.Use == bind.Guessed || p.Use == bind.Argument
	if reads == nil || takesAnyType {
		return nil
	}
	t := values.DataType()
	takesDate := p.Use == bind.Computed || p.Use == bind.Summand
	isDateForNumber := t.ID() == arrow.DATE32 && want == aNumber && !takesDate
	if datatype.IsNested(t) || isDateForNumber {
		return diag.Errorf(diag.Type, "parameter %d must be %s, not %s", position, want, datatype.Name(t))
	}
	texts, ok := values.(*array.String)
	if !ok {
		return nil
	}
	var text []byte
	for i := range texts.Len() {
		text = append(text[:0], strings.TrimSpace(texts.Value(i))...)
		if isMissing := texts.IsNull(i) || len(text) == 0; !isMissing && !reads(text) {
			return diag.Errorf(diag.Type, "parameter %d must be %s, but its string is not one", position, want).
				WithHint("to read such a value as NULL, write try_cast(? as TYPE)")
		}
	}
	return nil
}

const aNumber = "a number"

// readerOf returns a name for the values of t, and a function that recognizes their text. It is nil if any text fits.
func readerOf(t arrow.Type) (string, func([]byte) bool) {
	switch t {
	case arrow.INT64, arrow.FLOAT64, arrow.DECIMAL128:
		return aNumber, isNumber
	case arrow.DATE32, arrow.TIMESTAMP:
		return "a date or timestamp", isMoment
	case arrow.BOOL:
		return "a boolean", isBoolean
	}
	return "", nil
}

func isNumber(text []byte) bool {
	_, ok := datatype.ParseDouble(text)
	return ok
}

func isMoment(text []byte) bool {
	_, isDate := datatype.ParseDate(text)
	_, _, isTimestamp := datatype.ParseAnyZone(text)
	return isDate || isTimestamp
}

func isBoolean(text []byte) bool {
	_, ok := datatype.ParseBool(text, true)
	return ok || slices.Contains([]string{"yes", "no", "on", "off"}, strings.ToLower(string(text)))
}

// restore returns doubles with the type that their digits have as literals, so that n * ? is exact for 2 and for 0.1.
// They stay doubles if one has too many digits for that.
func (p parameter) restore(position int, doubles *array.Float64, doubleLiterals bool) (arrow.Array, error) {
	var text []byte
	wholeDigits, scale, allExact := 0, 0, true
	for i, v := range doubles.Float64Values() {
		if doubles.IsNull(i) {
			continue
		}
		text = strconv.AppendFloat(text[:0], math.Abs(v), 'f', -1, 64)
		whole, fraction, _ := strings.Cut(string(text), ".")
		wholeDigits, scale = max(wholeDigits, len(whole)), max(scale, len(fraction))
		isShort := fraction == "" || len(strings.TrimLeft(whole+fraction, "0")) <= doubleDigits
		isExact := isShort && math.Abs(v) < doubleIntegers
		if !isExact && p.mayHaveLostDigits(v) {
			return nil, diag.Errorf(diag.Type, "parameter %d has too many digits for the double in which it was sent",
				position).WithHint("give it a type, as in cast(? as bigint) or cast(? as decimal(38,10))")
		}
		allExact = allExact && isExact
	}
	switch {
	case !allExact || wholeDigits+scale > datatype.MaxPrecision:
		return doubles, nil
	case scale == 0:
		return asIntegers(doubles), nil
	case doubleLiterals && p.Type != arrow.DECIMAL128:
		return doubles, nil
	}
	return asDecimals(doubles, wholeDigits+scale, scale), nil
}

// mayHaveLostDigits reports whether v, a double with many digits, may be a rounded value that changes the result.
func (p parameter) mayHaveLostDigits(v float64) bool {
	mayBeLong := doubleIntegers <= math.Abs(v) && math.Abs(v) <= math.MaxInt64
	meetsShortValues := p.Use == bind.Compared || p.Use == bind.Counted || p.Use == bind.Inserted
	return !meetsShortValues && (mayBeLong || p.Type == arrow.DECIMAL128)
}

func asIntegers(doubles *array.Float64) arrow.Array {
	b := array.NewInt64Builder(memory.DefaultAllocator)
	defer b.Release()
	for i, v := range doubles.Float64Values() {
		if doubles.IsNull(i) {
			b.AppendNull()
		} else {
			b.Append(int64(v))
		}
	}
	return b.NewArray()
}

func asDecimals(doubles *array.Float64, precision, scale int) arrow.Array {
	t := &arrow.Decimal128Type{Precision: int32(precision), Scale: int32(scale)}
	b := array.NewDecimal128Builder(memory.DefaultAllocator, t)
	defer b.Release()
	var text []byte
	for i, v := range doubles.Float64Values() {
		text = strconv.AppendFloat(text[:0], v, 'f', -1, 64)
		if number, ok := datatype.ParseDecimal(text, precision, scale); ok && doubles.IsValid(i) {
			b.Append(number)
		} else {
			b.AppendNull()
		}
	}
	return b.NewArray()
}
