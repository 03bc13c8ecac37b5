package ast

import "strings"

// Op is an operator, spelled as Print writes it.
type Op string

// Operators of Unary, Binary, Logical, Like and Quantified.
const (
	OpNot      Op = "not" // also written !
	OpNeg      Op = "-"
	OpPlus     Op = "+"
	OpBitNot   Op = "~"
	OpAdd      Op = "+"
	OpSub      Op = "-"
	OpMul      Op = "*"
	OpDivide   Op = "/"
	OpMod      Op = "%"
	OpDiv      Op = "div"
	OpBitXor   Op = "^"
	OpBitAnd   Op = "&"
	OpBitOr    Op = "|"
	OpConcat   Op = "||"
	OpJSON     Op = "->"
	OpJSONText Op = "->>"
	OpEq       Op = "=" // also written ==
	OpNe       Op = "<>"
	OpNullEq   Op = "<=>"
	OpLt       Op = "<"
	OpLe       Op = "<="
	OpGt       Op = ">"
	OpGe       Op = ">="
	OpDistinct Op = "is distinct from"
	OpSame     Op = "is not distinct from"
	OpAnd      Op = "and"
	OpOr       Op = "or"
	OpLike     Op = "like"
	OpILike    Op = "ilike"
	OpRLike    Op = "rlike" // also written regexp
)

// LitKind is the type of a literal in Hive.
type LitKind int

// Kinds of Literal. The comment on each kind describes what Literal.Text contains.
const (
	LitNull        LitKind = iota // ""
	LitBool                       // true or false
	LitTinyint                    // 12Y: digits
	LitSmallint                   // 12S: digits
	LitInt                        // digits within int
	LitBigint                     // 12L, or digits beyond int: digits
	LitDecimal                    // 1.5, 12BD, digits beyond bigint: digits, maybe with a point and an exponent
	LitDouble                     // 1e3, 1D: digits, maybe with a point and an exponent
	LitString                     // the decoded text
	LitDate                       // DATE '…': the decoded text, not checked
	LitTimestamp                  // TIMESTAMP '…': the decoded text, not checked
	LitTime                       // TIME '…': the decoded text, not checked
	LitTimestampTZ                // TIMESTAMPLOCALTZ '…': the decoded text, not checked
)

// Literal is a constant. Numeric literals are unsigned; a minus sign is represented by an enclosing Unary node.
type Literal struct {
	Pos
	Kind LitKind
	Text string
	// Quoted is the source text of a string in double quotes, which other dialects read as an identifier.
	Quoted SourceText
	// Fraction is the source text of a decimal with a point and no suffix, which Athena reads as a double.
	Fraction SourceText
}

// HasFraction reports whether n contains a Literal with a Fraction.
func HasFraction(n Node) (found bool) {
	Walk(n, func(n Node) bool {
		lit, ok := n.(*Literal)
		found = found || ok && lit.Fraction != ""
		return !found
	})
	return found
}

// Interval is INTERVAL value unit [TO unit], or a number before a unit (`3 day`).
type Interval struct {
	Pos
	Value Expr   // a string or number literal, or any expression in parentheses
	Unit  string // year, quarter, month, week, day, hour, minute, second; "" if Value is a string with units, such as '1 day 2 hours'
	To    string // month after year, second after day (and hour, minute); "" if not written
}

// Name is a column reference. It may be qualified with a table and a database, and followed by struct fields. For example, a.b.c can mean
// db.table.column, table.column.field or column.field.field. The binder decides which.
type Name struct {
	Pos
	Parts []Ident // at least one
}

// Star is * or t.* in a select list, including any EXCLUDE, REPLACE and RENAME clauses. It also represents COLUMNS(…), which repeats an expression for
// each matching column.
type Star struct {
	Pos
	Table   []Ident      // the parts before .*, or empty
	Row     Expr         // the expression before .* if it is not a name, or nil
	Exclude []Ident      // columns that are left out
	Replace []SelectItem // replacement expressions, each aliased to the column that it replaces
	Rename  []SelectItem // columns, each aliased to its new name
	Each    bool         // COLUMNS: the enclosing item is repeated for each column
	Match   Expr         // of COLUMNS: a regular expression over names, or a lambda; nil: all
	// A view stores the columns in place of the star, with these expressions as they were written in its dialect.
	RowText     SourceText
	ReplaceText []SourceText // of the expression of each item of Replace
}

// Param is a ? placeholder whose value is supplied by EXECUTE or by a client.
type Param struct {
	Pos
	Index int // 0 for the first ? of the statement
}

// Unary is op x: OpNeg, OpPlus, OpBitNot or OpNot.
type Unary struct {
	Pos
	Op Op
	X  Expr
}

// Binary is a binary operation, l op r, other than AND, OR and the LIKE family. Long chains are left-deep, so callers should follow L in a loop instead
// of recursing.
type Binary struct {
	Pos
	Op   Op
	L, R Expr
}

// Logical is a AND b AND c or a OR b OR c. The operands of such a chain are stored in one list instead of being nested.
type Logical struct {
	Pos
	Op   Op // OpAnd or OpOr
	Args []Expr
}

// Between is x [NOT] BETWEEN lo AND hi.
type Between struct {
	Pos
	X, Lo, Hi Expr
	Not       bool
}

// InList is x [NOT] IN (a, b, …); x and the items may be Tuples.
type InList struct {
	Pos
	X    Expr
	List []Expr
	Not  bool
}

// InQuery is x [NOT] IN (select …); x may be a Tuple.
type InQuery struct {
	Pos
	X     Expr
	Query *Query
	Not   bool
}

// Exists is EXISTS (select …). NOT EXISTS is a Unary around it.
type Exists struct {
	Pos
	Query *Query
}

// Quantified is x op ANY|ALL (select …); SOME is ANY.
type Quantified struct {
	Pos
	Op    Op // a comparison
	X     Expr
	All   bool
	Query *Query
}

// Subquery is (select …) as a value: one column, at most one row.
type Subquery struct {
	Pos
	Query *Query
}

// Tuple is (a, b, …), with two or more items.
type Tuple struct {
	Pos
	Items []Expr
}

// LikeQuantifier says how many of the patterns of a Like have to match.
type LikeQuantifier string

// The forms of LIKE.
const (
	LikeOne LikeQuantifier = ""
	LikeAny LikeQuantifier = "any"
	LikeAll LikeQuantifier = "all"
)

// Like is x [NOT] LIKE|ILIKE|RLIKE pattern [ESCAPE e], or x [NOT] LIKE ANY|ALL (patterns).
type Like struct {
	Pos
	Op       Op // OpLike, OpILike, OpRLike
	X        Expr
	Quant    LikeQuantifier
	Patterns []Expr // one, unless Quant is set
	Escape   Expr   // nil if not written
	Not      bool
}

// IsKind is the test that an IS expression performs, such as IS NULL.
type IsKind string

// The forms of IS.
const (
	IsNull    IsKind = "null"
	IsTrue    IsKind = "true"
	IsFalse   IsKind = "false"
	IsUnknown IsKind = "unknown"
)

// Is is x IS [NOT] NULL|TRUE|FALSE|UNKNOWN.
type Is struct {
	Pos
	X    Expr
	What IsKind
	Not  bool
}

// Case is CASE [operand] WHEN … THEN … [ELSE …] END.
type Case struct {
	Pos
	Operand Expr // nil in the searched form
	Whens   []When
	Else    Expr // nil if not written
}

// When is one branch of a Case.
type When struct {
	Pos
	Cond, Then Expr
}

// Cast is CAST(x AS type [FORMAT f]) or TRY_CAST(x AS type).
type Cast struct {
	Pos
	X      Expr
	Type   *Type
	Format Expr // nil if not written
	Try    bool // an invalid value gives NULL even where Hive returns an error
}

// Extract is EXTRACT(unit FROM x).
type Extract struct {
	Pos
	Unit string // lower case, as in Interval
	X    Expr
}

// RoundTo is FLOOR(x TO unit) or CEIL(x TO unit).
type RoundTo struct {
	Pos
	Ceil bool
	X    Expr
	Unit string
}

// Trim is TRIM([BOTH|LEADING|TRAILING] [chars] FROM x).
type Trim struct {
	Pos
	Side  string // both, leading, trailing
	Chars Expr   // nil for spaces
	X     Expr
}

// NullsMode says how a window function handles NULLs.
type NullsMode string

// The forms of a NullsMode.
const (
	NullsUnsaid  NullsMode = ""
	NullsIgnore  NullsMode = "ignore nulls"
	NullsRespect NullsMode = "respect nulls"
)

// Call is a function call, an aggregate or a window function. The parser turns substring(x FROM a FOR b) into substring(x, a, b), position(a IN b)
// into locate(a, b), and array[…] into array(…).
type Call struct {
	Pos
	Name        QName
	Args        []Expr
	Star        bool // f(*)
	Distinct    bool
	Truncate    *Truncation // nil if not written
	OrderBy     []OrderItem // f(x ORDER BY y)
	Nulls       NullsMode   // inside or after the parentheses
	WithinGroup []OrderItem
	Filter      Expr    // FILTER (WHERE …), nil if not written
	Over        *Window // nil if it is not a window function
	Measure     bool    // name OVER w, without parentheses: a measure of the window
	Semantics   string  // "running" or "final" before a call in a row pattern, or ""
}

// Truncation is ON OVERFLOW TRUNCATE 'filler' WITH|WITHOUT COUNT in listagg.
type Truncation struct {
	Filler string
	Count  bool
}

// IsArrow reports whether op extracts from JSON.
func (op Op) IsArrow() bool { return op == OpJSON || op == OpJSONText }

// IsJSONPath reports whether a string after such an operator is a path, rather than a key such as $ref.
func IsJSONPath(s string) bool {
	return s == "$" || strings.HasPrefix(s, "$.") || strings.HasPrefix(s, "$[")
}

// Lambda is x -> body or (x, y) -> body, only as an argument of a call.
type Lambda struct {
	Pos
	Params []Ident
	Body   Expr
}

// Index is x[i], of an array or a map.
type Index struct {
	Pos
	X, I Expr
}

// Field is x.name where x is not a plain name, such as a[0].b or f(x).col1.
type Field struct {
	Pos
	X    Expr
	Name Ident
}

// Window is a window specification, which follows OVER or appears in a WINDOW clause. In a window, DISTRIBUTE BY means PARTITION BY, SORT BY means ORDER
// BY, and CLUSTER BY means both.
type Window struct {
	Pos
	Base        Ident // OVER w, or (w …)
	PartitionBy []Expr
	OrderBy     []OrderItem
	Frame       *Frame      // nil if not written
	Pattern     *RowPattern // nil if not written
}

// FrameUnit is the unit in which the bounds of a window frame are measured.
type FrameUnit string

// The units of a Frame.
const (
	FrameRows   FrameUnit = "rows"
	FrameRange  FrameUnit = "range"
	FrameGroups FrameUnit = "groups"
)

// Frame is ROWS|RANGE BETWEEN from AND to. `ROWS x` is BETWEEN x AND CURRENT ROW.
type Frame struct {
	Pos
	Unit     FrameUnit
	From, To Bound
	Exclude  Exclusion
}

// Exclusion is the EXCLUDE clause of a window frame.
type Exclusion string

// The kinds of Exclusion. NO OTHERS is ExcludeNothing.
const (
	ExcludeNothing    Exclusion = ""
	ExcludeCurrentRow Exclusion = "current row"
	ExcludeGroup      Exclusion = "group"
	ExcludeTies       Exclusion = "ties"
)

// BoundKind is the kind of a window frame bound.
type BoundKind string

// The kinds of Bound.
const (
	UnboundedPreceding BoundKind = "unbounded preceding"
	Preceding          BoundKind = "preceding"
	CurrentRow         BoundKind = "current row"
	Following          BoundKind = "following"
	UnboundedFollowing BoundKind = "unbounded following"
)

// Bound is one end of a Frame.
type Bound struct {
	Pos
	Kind   BoundKind
	Offset Expr // for Preceding and Following, else nil
}
