// Package ast defines the syntax tree of a HiveQL statement. planner/parse builds it, and planner/bind and planner/ddl read it. Nothing in it is
// resolved: names, types and `select *` are as written. Every node has its span in the text of the statement.
//
// All nodes are plain structs with exported fields. The interfaces are sealed, so a type switch can list every kind. Parentheses are not stored:
// Print adds those that are needed.
//
// Read Query and Select first, then Expr.
package ast

import (
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
)

// Node is any part of a statement.
type Node interface {
	// Span is the byte range of the node in the text that was parsed; zero for a node
	// that was not written, such as one made by a rewrite.
	Span() diag.Span
	node()
}

// Statement is one whole statement.
type Statement interface {
	Node
	statement()
}

// Expr is an expression: something with a value for a row.
type Expr interface {
	Node
	expr()
}

// TableRef is a source of rows in FROM: *Table, *SubqueryTable, *FuncTable, *Unnest, *LateralView, *Join or *UniqueJoin.
type TableRef interface {
	Node
	tableRef()
}

// QueryExpr is something that yields rows: *Query, *Select, *SetOp, *Summarize or *Values.
type QueryExpr interface {
	Node
	queryExpr()
}

// Pos is the span of a node in the statement. Every node embeds one.
type Pos diag.Span

// Span returns p as the span of its node.
func (p Pos) Span() diag.Span { return diag.Span(p) }

func (Pos) node() {}

// Ident is one name. The zero Ident means that none was written.
type Ident struct {
	Pos
	Name   string // lower case, without quotes
	Quoted bool   // written in backticks: never a keyword, and possibly a regex column
	Typed  string // the original spelling if it differs from Name; set for quoted names, and for all names if the dialect displays them as typed
}

// Given reports whether a name was written.
func (i Ident) Given() bool { return i.Name != "" }

// QName is a name of one to three parts, such as db.table.
type QName struct {
	Pos
	Parts []Ident // at least one
}

// Name returns the last part: the table or function itself.
func (q QName) Name() string { return q.Parts[len(q.Parts)-1].Name }

// Database returns the part before the last, or "" if only one was written.
func (q QName) Database() string {
	if len(q.Parts) < 2 {
		return ""
	}
	return q.Parts[len(q.Parts)-2].Name
}

// String returns the parts joined by dots, unquoted, for messages.
func (q QName) String() string {
	parts := make([]string, len(q.Parts))
	for i, p := range q.Parts {
		parts[i] = p.Name
	}
	return strings.Join(parts, ".")
}

// OwnCatalog reports whether name is one of the names by which clients refer to winnow's own catalog, for example in Flight SQL metadata, in
// current_catalog() and in Athena.
func OwnCatalog(name string) bool {
	return name == "winnow" || name == "hive" || name == "awsdatacatalog"
}

// Type is a type as written. Synonyms are already replaced: integer is int, real is float,
// double precision is double, dec and numeric are decimal.
type Type struct {
	Pos
	Name   string  // lower case: int, decimal, array, "timestamp with local time zone"
	Params []int   // length of char and varchar; precision and scale of decimal; digits of time and timestamp; empty if none written
	Elems  []*Type // element of array; key and value of map; members of uniontype
	Fields []StructField
	UUID   bool // a string that was written as uuid
}

// StructField is one field of a struct type.
type StructField struct {
	Pos
	Name    Ident
	Type    *Type
	Comment string
}

// Property is one key of TBLPROPERTIES, SERDEPROPERTIES or a similar list.
type Property struct {
	Pos
	Key   string // case is preserved
	Value string // "" where only keys are written (UNSET)
}

// PartSpec is PARTITION (k=v, …); nil where no partition was written.
type PartSpec struct {
	Pos
	Items []PartItem
}

// PartItem is one key of a PartSpec.
type PartItem struct {
	Pos
	Key   Ident
	Op    Op   // OpEq, or another comparison or OpLike in DROP PARTITION; OpEq when Value is nil
	Value Expr // nil for a dynamic partition column
}

// SourceText is the original text of a part of a statement. Equal ignores values of this type.
type SourceText string
