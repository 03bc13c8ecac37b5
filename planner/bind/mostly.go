package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file binds the string columns that hold numbers, times or booleans apart from a few words, such as TBD; see
// property.Mostly. Such a column is a string in every query, so that no word is lost. Only the expressions that compute
// with it or order it read its values as the other type.

// mostly describes such a column, or a struct that may have such fields.
type mostly struct {
	path           string            // the name of the column, and those of fields
	props          map[string]string // of its table
	typ            arrow.DataType    // nil for a struct
	whole          bool              // the numbers have no fractions
	point, formats string            // how the values are written; "": as in SQL
}

// newMostly returns nil unless the properties of a table apply to the column or field at path, which has the type t.
func newMostly(props map[string]string, path string, t arrow.DataType) *mostly {
	m := &mostly{path: path, props: props}
	if t.ID() == arrow.STRUCT {
		return m
	}
	name := property.Mostly.For(path).Get(props)
	if name == "" || !datatype.IsText(t) {
		return nil
	}
	if m.whole = name == "bigint"; m.whole {
		name = "double"
	}
	m.typ = mostlyTypes[name]
	own := property.Notation.For(path).Get(props)
	if datatype.IsNumeric(m.typ) {
		m.point = cmp.Or(own, props[property.DecimalSeparator.Key])
	} else {
		m.formats = cmp.Or(own, props[property.ColumnFormats.For(path).Key], props[property.TimestampFormats.Key])
	}
	return m
}

// describe is the reverse of newMostly: it adds the properties for a column or field of a new table, unless it has some.
func (m *mostly) describe(props map[string]string, path string, t arrow.DataType) {
	if m == nil {
		return
	}
	if st, ok := t.(*arrow.StructType); ok {
		for _, f := range st.Fields() {
			newMostly(m.props, m.path+"."+f.Name, f.Type).describe(props, path+"."+f.Name, f.Type)
		}
	}
	if _, stated := property.Mostly.For(path).Text(props); stated || m.typ == nil || !datatype.IsText(t) {
		return
	}
	name, _, _ := strings.Cut(datatype.Name(m.exactType()), "(")
	props[property.Mostly.For(path).Key] = name
	if notation := cmp.Or(m.point, m.formats); notation != "" {
		props[property.Notation.For(path).Key] = notation
	}
}

// exactType returns the type of sums and extremes. Other uses allow for fractions, which a later file may have.
func (m *mostly) exactType() arrow.DataType {
	if m.whole {
		return datatype.BigInt
	}
	return m.typ
}

// Meaning says how queries compute with a column of a result, beyond what its type says.
type Meaning struct{ mostly *mostly }

// Keep sets the properties by which the column c of the new table t has that meaning.
func (m Meaning) Keep(t *catalog.Table, c catalog.Column) {
	if t.Props == nil && m.mostly != nil {
		t.Props = map[string]string{}
	}
	m.mostly.describe(t.Props, c.Name, c.Type)
}

// Operand returns what to convert in the place of x, the column, to store it as the type t.
func (m Meaning) Operand(x expr.Expr, t arrow.DataType) expr.Expr {
	return m.mostly.operand(x, t, warnOfWords)
}

// StoredQuery is like Query, but also returns the meaning of each column, for a table that stores the result.
func StoredQuery(env *Env, q *ast.Query) (n logical.Node, meanings []Meaning, err error) {
	b := newBinder(env)
	if n, err = b.topQuery(q); err != nil {
		return nil, nil, err
	}
	for _, f := range n.Fields() {
		meanings = append(meanings, Meaning{b.mostly[f.ID]})
	}
	return n, meanings, nil
}

// mostlyTypes has the types for the values of property.Mostly.
var mostlyTypes = map[string]arrow.DataType{
	"double": datatype.Double, "decimal": datatype.Decimal(datatype.MaxPrecision, 6), "boolean": datatype.Bool,
	"date": datatype.Date, "timestamp": datatype.Timestamp,
}

// noteMostly notes the columns of n to which property.Mostly applies.
func (b *binder) noteMostly(n *logical.Scan) {
	for key := range n.Table.Props {
		if !strings.HasPrefix(strings.ToLower(key), strings.TrimSuffix(property.Mostly.Key, "*")) {
			continue
		}
		props := n.Table.Properties()
		for _, c := range n.Columns {
			b.mostly[c.Field.ID] = newMostly(props, c.Field.Name, c.Field.T)
		}
		return
	}
}

// mostlyOf describes the column whose values e returns unchanged, or returns nil.
func (b *binder) mostlyOf(e expr.Expr) (m *mostly) {
	if len(b.mostly) == 0 {
		return nil
	}
	switch e := e.(type) {
	case *expr.Column:
		return b.mostly[e.ID]
	case *expr.Call:
		switch b.usualName(e.Name) {
		case "getfield":
			outer := b.mostlyOf(e.Args[0])
			if name, ok := literalText(e.Args[1]); ok && outer != nil {
				return newMostly(outer.props, outer.path+"."+name, e.T)
			}
			return nil
		case "coalesce", "nvl", "nullif", "trim":
		default:
			return nil
		}
	}
	for _, child := range expr.Children(e) {
		if datatype.IsText(child.Type()) { // conditions are not strings
			m = m.joined(b.mostlyOf(child))
		}
	}
	return m
}

// joined describes a column with the values of m and o, which may be nil. Where their notations contradict each other
// it has none, because a warning is better than a misread value.
func (m *mostly) joined(o *mostly) *mostly {
	if m == nil || o == nil {
		return cmp.Or(m, o)
	}
	both := *m
	both.whole = m.whole && o.whole
	both.point = cmp.Or(m.point, o.point)
	if (m.point == ",") != (o.point == ",") {
		both.point = ""
	}
	if m.formats != o.formats {
		both.formats = ""
	}
	return &both
}

// carry notes that the column with the given ID has values of e.
func (b *binder) carry(id uint32, e expr.Expr) {
	if m := b.mostlyOf(e); m != nil {
		b.mostly[id] = b.mostly[id].joined(m)
	}
}

// picking lists the aggregates and window functions that return one of the values of their first argument.
var picking = []string{
	"max_by", "min_by", "any_value", "first", "last", "first_value", "last_value", "nth_value", "lag", "lead",
}

// carryPicked is carry for the result of an aggregate or a window function.
func (b *binder) carryPicked(out logical.Field, name string, args []expr.Expr) {
	if slices.Contains(picking, b.usualName(name)) {
		b.carry(out.ID, args[0])
	}
}

// usualName is the reverse of own.
func (b *binder) usualName(name string) string { return strings.TrimPrefix(name, b.d.Functions) }

func literalText(e expr.Expr) (string, bool) {
	lit, ok := e.(*expr.Literal)
	if !ok || !datatype.IsText(lit.Type()) || expr.IsNull(lit) {
		return "", false
	}
	return datatype.Text(lit.Value, 0), true
}

// wordRule says whether it deserves a warning that an expression reads a word as NULL.
type wordRule bool

const warnOfWords, allowWords wordRule = true, false

// mostlyText is like mostlyOf, but returns nil for a struct.
func (b *binder) mostlyText(x expr.Expr) *mostly {
	if !datatype.IsText(x.Type()) {
		return nil
	}
	return b.mostlyOf(x)
}

// read returns the values of x, which m describes, as the type t.
func (m *mostly) read(x expr.Expr, t arrow.DataType, rule wordRule) expr.Expr {
	column := ""
	if rule == warnOfWords {
		column = m.path
	}
	args := []expr.Expr{x}
	for _, text := range []string{datatype.Name(t), m.point, m.formats, column} {
		args = append(args, expr.String(text))
	}
	value, err := expr.NewCall(funcs.WrittenValue, args, x.Span())
	if err != nil {
		return x // the time patterns are invalid, which fails the scan
	}
	return value
}

// asValue returns x as the type of most of its values. Other expressions are returned as they are.
func (b *binder) asValue(x expr.Expr, rule wordRule) expr.Expr {
	if m := b.mostlyText(x); m != nil {
		return m.read(x, m.typ, rule)
	}
	return x
}

// castOperand is asValue for the operand of a cast to t.
func (b *binder) castOperand(x expr.Expr, t arrow.DataType, rule wordRule) expr.Expr {
	return b.mostlyText(x).operand(x, t, rule)
}

func (m *mostly) operand(x expr.Expr, t arrow.DataType, rule wordRule) expr.Expr {
	isTime := func(t arrow.DataType) bool { return datatype.IsTimestamp(t) || t.ID() == arrow.DATE32 }
	switch {
	case m == nil || !datatype.IsText(x.Type()):
		return x
	case datatype.IsNumeric(m.typ) && datatype.IsInteger(t): // the cast or the writer decides about fractions
		return m.read(x, mostlyTypes["decimal"], rule)
	case datatype.IsNumeric(m.typ) && datatype.IsNumeric(t): // a double in between would lose digits
		return m.read(x, t, rule)
	case isTime(m.typ) && isTime(t), m.typ.ID() == arrow.BOOL && (t.ID() == arrow.BOOL || datatype.IsNumeric(t)):
		return m.read(x, m.typ, rule)
	}
	return x
}

// withValues applies castOperand to the casts in e, which include those that functions add to their arguments.
func (b *binder) withValues(e expr.Expr) (expr.Expr, error) {
	if len(b.mostly) == 0 {
		return e, nil
	}
	if c, ok := e.(*expr.Call); ok && c.Name == expr.CastName {
		if x := b.castOperand(c.Args[0], c.T, warnOfWords); x != c.Args[0] {
			return expr.NewCast(x, c.T, c.At)
		}
	}
	return mapChildren(e, b.withValues)
}

// How SQL writes numbers and times.
var (
	plainNumber = lazyregexp.New(`^-?\d+(\.\d+)?$`)
	plainTime   = lazyregexp.New(`^\d{4}-\d\d-\d\d`)
)

// comparedValues returns the operands of a comparison. They stay strings if one of them is a word or another string.
func (b *binder) comparedValues(op ast.Op, args ...expr.Expr) []expr.Expr {
	at := slices.IndexFunc(args, func(x expr.Expr) bool { return b.mostlyText(x) != nil })
	if at < 0 {
		return args
	}
	m, orders := b.mostlyText(args[at]), op != ast.OpEq && op != ast.OpNe
	staysText := func(x expr.Expr) bool {
		text, constant := literalText(expr.Fold(x, b.env.Session))
		switch {
		case x == args[at] || !datatype.IsText(x.Type()):
			return false
		case !constant:
			return !orders || b.mostlyText(x) == nil
		case datatype.IsNumeric(m.typ):
			return !plainNumber().MatchString(text) || (!orders && m.point == "")
		}
		return !plainTime().MatchString(text)
	}
	if slices.ContainsFunc(args, staysText) {
		return args
	}
	rule := warnOfWords
	if op == ast.OpEq { // no word equals a value
		rule = allowWords
	}
	values := make([]expr.Expr, len(args))
	for i, x := range args {
		values[i] = b.asValue(x, rule)
	}
	return values
}

// scalarValues returns the arguments for the functions that compute with strings without casting them.
func (b *binder) scalarValues(name string, args []expr.Expr) []expr.Expr {
	switch b.usualName(name) {
	case "greatest", "least":
		return b.comparedValues(ast.OpLt, args...)
	case "date", "unix_timestamp", "to_timestamp":
		if len(args) == 1 {
			args[0] = b.castOperand(args[0], datatype.Timestamp, warnOfWords)
		}
	}
	return args
}

// aggregateValues is like scalarValues.
func (b *binder) aggregateValues(f *funcs.Aggregate, args []expr.Expr) []expr.Expr {
	last := len(args) - 1
	if last < 0 || b.mostlyText(args[last]) == nil {
		return args
	}
	switch m := b.mostlyText(args[last]); b.usualName(f.Name) {
	case "max", "min", "sum":
		args[last] = m.read(args[last], m.exactType(), warnOfWords)
	case "avg", "max_by", "min_by":
		args[last] = b.asValue(args[last], warnOfWords)
	}
	return args
}

// byValues returns keys that sort such columns by their values. The words follow them in either direction.
func (b *binder) byValues(keys []logical.SortKey) (out []logical.SortKey) {
	for _, k := range keys {
		if b.mostlyText(k.Expr) != nil {
			out = append(out,
				logical.SortKey{Expr: build(k.Expr.Span()).Call("isnull", k.Expr), Descending: k.NullsFirst},
				logical.SortKey{Expr: b.asValue(k.Expr, allowWords), Descending: k.Descending})
		}
		out = append(out, k)
	}
	return out
}
