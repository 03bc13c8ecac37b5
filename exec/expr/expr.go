// Package expr defines bound expressions, in which all names are columns, all types are known, and all casts are calls. The planner builds and rewrites
// them, plans contain them in their wire form, and Eval computes them for a batch.
//
// Read Expr first.
package expr

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// Expr is a bound expression: *Column, *Literal, *Call or *Case. Expressions are immutable once built and can be shared.
type Expr interface {
	Type() arrow.DataType
	Span() diag.Span
	sealed()
}

// Column is a column of the input. In the planner, ID identifies it in the whole statement. In a plan message and in Eval, Index is its position in
// the input batch.
type Column struct {
	ID    uint32
	Index int
	Name  string // for people
	T     arrow.DataType
	At    diag.Span
	Origin
}

// Origin says where the values of a column come from. Only the binder reads it.
type Origin struct {
	PartitionKey bool   // NULL denotes the default partition
	Tenths       bool   // the scale comes from a literal such as 1.0
	Places       int32  // identifies their places in inferred tables; 0: none
	Source       uint32 // the ID of the column of a scan, if its table has synonyms; else 0
	BySynonym    bool   // the query has named it by one
}

// Literal is a constant, stored as an Arrow array with one value.
type Literal struct {
	Value arrow.Array
	At    diag.Span
	// OnCast, if set, is called while an expression is built, with the type to which the literal is cast. This is how the type of a parameter without a
	// value is inferred. It is not part of the value.
	OnCast func(arrow.DataType)
	// Param marks the value of a parameter, which the binder may convert where it would not convert a literal. It is not part of the value.
	Param bool
}

// Call is a scalar function, operator or cast with bound arguments. A cast has the name CastName, and T is its target type.
type Call struct {
	Name     string // as in funcs' tables
	Args     []Expr
	T        arrow.DataType
	Kernel   funcs.Kernel
	Volatile bool
	At       diag.Span
	// Lambdas are the last arguments of a higher-order function. Captured is the number of trailing Args that are row values captured by the lambdas.
	Lambdas  []Lambda
	Captured int

	tentative bool             // see Tentative
	check     check            // see implicit.go
	watch     watch            // see doubts.go
	json      *funcs.JSONQuery // as in funcs.Bound
	notes     *notes
}

// countsRows reports whether the kernel must get every row, even if the arguments repeat.
func (c *Call) countsRows() bool { return c.Name == funcs.Assign || c.Name == funcs.HasTime }

// Operator returns Name, except that a comparison by IEEE 754 has the name of Hive's comparison. The two differ only if
// an operand is NaN: the former is then false, or true for <>.
func (c *Call) Operator() string {
	switch plain := dialect.PlainName(c.Name); plain {
	case "=", "<>", "<", "<=", ">", ">=", "in":
		if datatype.IsFloating(c.Args[0].Type()) {
			return plain
		}
	}
	return c.Name
}

// IsIEEE reports whether c is a comparison by IEEE 754; see Operator.
func (c *Call) IsIEEE() bool { return c.Operator() != c.Name }

// JSONKeys returns the keys that lead to the only part of its first argument, a JSON text, that the call reads. It
// returns nil for other calls.
func (c *Call) JSONKeys() []string {
	if c.json == nil {
		return nil
	}
	return c.json.Keys()
}

// Lambda is a lambda expression, x -> Body. In Body, Column.Index numbers the parameters first and then the arguments that the enclosing call has
// captured. Body uses no other columns, so code that visits or rewrites expressions can skip it.
type Lambda struct {
	Params []Param
	Body   Expr
}

// Param is a parameter of a Lambda.
type Param struct {
	Name string // for people
	T    arrow.DataType
}

// CastName is the Name of a Call that casts its single argument to T. Explicit CASTs and implicit conversions use the same name.
const CastName = "cast"

// When is one branch of a Case.
type When struct{ Cond, Then Expr }

// Case is a CASE WHEN expression. Its value is the Then of the first Cond that is true, or Else if none is. Every Then and Else has type T. Else is
// never nil: a missing ELSE is a NULL literal. A branch is evaluated only for the rows that reach it.
type Case struct {
	Whens []When
	Else  Expr
	T     arrow.DataType
	At    diag.Span

	notes *notes
}

// Type returns the type of the expression's values.
func (e *Column) Type() arrow.DataType { return e.T }

// Type returns the type of the expression's values.
func (e *Literal) Type() arrow.DataType { return e.Value.DataType() }

// Type returns the type of the expression's values.
func (e *Call) Type() arrow.DataType { return e.T }

// Type returns the type of the expression's values.
func (e *Case) Type() arrow.DataType { return e.T }

// Span returns the position of the expression in the statement.
func (e *Column) Span() diag.Span { return e.At }

// Span returns the position of the expression in the statement.
func (e *Literal) Span() diag.Span { return e.At }

// Span returns the position of the expression in the statement.
func (e *Call) Span() diag.Span { return e.At }

// Span returns the position of the expression in the statement.
func (e *Case) Span() diag.Span { return e.At }

func (*Column) sealed()  {}
func (*Literal) sealed() {}
func (*Call) sealed()    {}
func (*Case) sealed()    {}
