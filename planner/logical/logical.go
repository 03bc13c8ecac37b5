// Package logical defines the logical plan: a tree of operators over bound, typed expressions. Columns have IDs that are unique in the
// statement, so that a rule can move an expression without changing it. Nodes are immutable; a rule makes new ones.
//
// Read Node first. Package bind makes a plan, optimize makes it faster, and fragment cuts it into stages.
package logical

import (
	"context"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Field is a column of a node's output.
type Field struct {
	ID        uint32
	Qualifier string // alias of the table or subquery, lower case, or ""
	Name      string // lower case
	T         arrow.DataType
	Title     string // the name as typed, if results show it so and it differs from Name
	// Hidden columns can be named but are not part of "*": virtual columns and GROUPING__ID.
	Hidden bool
	expr.Origin
}

// Column returns an expression that reads f.
func (f Field) Column(at diag.Span) *expr.Column {
	return &expr.Column{ID: f.ID, Name: f.Name, T: f.T, At: at, Origin: f.Origin}
}

// Columns returns expressions that read the fields.
func Columns(fields []Field) []expr.Expr {
	out := make([]expr.Expr, len(fields))
	for i, f := range fields {
		out[i] = f.Column(diag.Span{})
	}
	return out
}

// HasField reports whether a column with this ID is in fields.
func HasField(fields []Field, id uint32) bool {
	return slices.ContainsFunc(fields, func(f Field) bool { return f.ID == id })
}

// Renumber returns exprs with each reference to the column from[i] replaced by a reference to the column to[i].
func Renumber(exprs []expr.Expr, from, to []Field) []expr.Expr {
	ids := map[uint32]uint32{}
	for i, f := range from {
		ids[f.ID] = to[i].ID
	}
	out := make([]expr.Expr, len(exprs))
	for i, e := range exprs {
		out[i] = expr.Rewrite(e, func(x expr.Expr) expr.Expr {
			if c, ok := x.(*expr.Column); ok && ids[c.ID] != 0 {
				moved := *c
				moved.ID = ids[c.ID]
				return &moved
			}
			return x
		})
	}
	return out
}

// Node is an operator: one of the types of this package.
type Node interface {
	// Fields returns the output columns, which the caller must not change.
	Fields() []Field
	// Inputs returns the children.
	Inputs() []Node
	// With returns a copy of the node with other inputs.
	With(inputs ...Node) Node
	sealed()
}

// ColumnSource is the source of a column of a Scan. The values are those of winnowpb.ScanColumn_Source.
type ColumnSource int32

// The sources of a scan's columns.
const (
	Data          ColumnSource = 0 // Index in Table.Columns
	PartitionKey  ColumnSource = 1 // Index in Table.Partition
	FileName      ColumnSource = 2
	BlockOffset   ColumnSource = 3
	FileSize      ColumnSource = 4
	FileModified  ColumnSource = 5
	PartitionName ColumnSource = 6
	Line          ColumnSource = 7
	OwnTime       ColumnSource = 8 // see serde.Table.AddOwnTime
	FileVersion   ColumnSource = 9 // see scan.FileVersion

	// The optimizer replaces these with ScanColumn.Value, so they are in no message.
	EventTime    ColumnSource = 100 // $time
	EventTimeUTC ColumnSource = 101
)

// ScanColumn is an output column of a Scan.
type ScanColumn struct {
	Field  Field
	Source ColumnSource
	Index  int
	// Path lists the struct fields that are read, as lower-case names joined by dots, or the map keys that are read. If it is empty, the whole value is
	// read.
	Path []string
	// Entry is set if the column is the value of the one key in Path, not the map.
	Entry bool
	// Value defines EventTime and EventTimeUTC over the other columns of the scan. It is nil for other sources.
	Value expr.Expr
}

// Scan reads a table's files, or the rows of its storage handler.
type Scan struct {
	Table   *catalog.Table
	Alias   string
	ID      uint32 // unique in the statement
	Columns []ScanColumn
	// Filters are conjuncts over the columns. Conditions that read only partition columns are not here: pruning has applied them.
	Filters []expr.Expr
	// Stated holds the conditions that the scan had before one of optimize.DerivingRules added others, or is nil.
	// Only they prune by the dates in paths, which can miss late rows, and only they warn of rows without a time.
	Stated *Conditions
	// Source is set for a system table, until the plan is optimized.
	Source Source
	// Job is set if the rows come from a job on the files of another table. Table has a handler, so rules see no files.
	Job *FileJob
	// Pruned holds the partitions to read. It is nil until partition pruning has run.
	Pruned *Pruned
	// Narrowed is set if the plan was built without reading data, whereas a real run would first compute some values and use them to prune partitions
	// further.
	Narrowed bool
	// Lookup is set if the plan counts on the index to leave few files. If it leaves many, the statement is planned again.
	Lookup bool
	// Limit is the number of rows after which a task may stop, or 0 for no limit. If the partitions have groups, no task reads two of them.
	Limit  int64
	Sample *Sample
	// Recursive is set if files in subfolders are read too.
	Recursive bool
	// Strict is set if the first value or record that does not fit the table fails the query.
	Strict bool
	// Exact is set if the dates in paths may not prune the scan, because that can miss late rows.
	Exact bool
	// ForDelete is set if DELETE removes the rows that meet the condition above the scan; see winnowpb.Scan.
	ForDelete bool
	// ForUnion is set if the scan stands for those of several branches of a union.
	ForUnion bool
	// InView is set if the scan belongs to the definition of a view.
	InView bool
	// Copied names the data columns that a write takes from a star. The scan warns of the keys that they leave behind.
	Copied []string
	// IfDeclared is set if the query wants only some event times, and no time column prunes by them. It returns what
	// FileFilter.Times would if the table declared the given one.
	IfDeclared func(ctx context.Context, time *timecolumn.Column, rows []timecolumn.Range) ([]bool, error)
	// Divides is set if the query compares the event time with the current time. It reports whether the query may tell
	// apart the times from first to last, which are on the clock of the session.
	Divides func(first, last time.Time) bool
	// ColocateBy holds the IDs of partition columns. All partitions with equal values in these columns form a group. One task reads a whole group, so
	// rows with equal values need no exchange. The partitions are sorted by group, and groups are numbered from 1. If ColocateBy is nil, there are no
	// groups.
	ColocateBy []uint32
	At         diag.Span
}

// Conditions are conjuncts over the columns of a scan.
type Conditions struct {
	Own   []expr.Expr // its filters
	Outer []expr.Expr // those above it, which may not be moved into it
}

// TimeInputs returns the IDs of the columns from which n computes the event time.
func (n *Scan) TimeInputs() (ids []uint32) {
	for _, c := range n.Columns {
		if c.Value != nil {
			ids = append(ids, expr.Columns(c.Value)...)
		}
	}
	return ids
}

// FileJob describes a winnowpb.FileJob.
type FileJob struct {
	Kind       winnowpb.FileJob_Kind
	Files      *Scan // without columns
	CopyPrefix string
}

// Pruned is the result of partition pruning.
type Pruned struct {
	Partitions []Partition
	Total      int         // number of partitions without pruning; -1: not known
	Conditions []expr.Expr // the conditions of the pruning, over Columns
	Columns    []ScanColumn
	Time       string     // the time column of the table, if conditions on it took part
	Filter     FileFilter // what remains to be decided while the files are listed
	Unlisted   bool       // the partitions are yet to be found with Filter
	// Listed holds the files that remain of a table with a Version, whose only partition is its location.
	Listed *catalog.FileList
}

// Partition is one folder to read.
type Partition struct {
	Name     string // year=2011/month=12, or "" for a table without partitions
	Location string
	Values   []catalog.Value
	Own      catalog.Own // definition of its own, or ""
	Group    int         // see Scan.ColocateBy and Scan.Limit
}

// Sample is TABLESAMPLE.
type Sample struct {
	Percent float64     // n PERCENT; 0: not this form
	Rows    int64       // n ROWS; 0: not this form
	Bytes   int64       // a size; 0: not this form
	Bucket  int         // BUCKET x OUT OF y; x from 1
	Buckets int         // 0: not this form
	On      []expr.Expr // empty: rand()
}

// Values returns rows of constant expressions. SELECT without FROM is one row.
type Values struct {
	Rows [][]expr.Expr
	Out  []Field
}

// Filter keeps the rows for which every conjunct is true.
type Filter struct {
	Input Node
	Conds []expr.Expr
}

// Project computes one column per expression.
type Project struct {
	Input Node
	Exprs []expr.Expr
	Out   []Field // one per expression
	// Barrier is set if the rows and values below can be hidden from the user. A condition is moved below it only if it cannot fail, because an error
	// could reveal the values.
	Barrier bool
}

// AggCall is one call of an aggregate.
type AggCall struct {
	Name     string // name in package funcs
	Args     []expr.Expr
	Distinct bool
	Filter   expr.Expr // or nil
	Out      Field
	At       diag.Span
}

// Traits returns what the aggregate declares about itself.
func (c AggCall) Traits() funcs.AggTraits { return funcs.AggregateTraits(c.Name) }

// Aggregate groups rows by keys. The output has the fields of Keys, then one per call. Without keys there is always one row.
type Aggregate struct {
	Input Node
	Keys  []expr.Expr
	Out   []Field // of the keys
	Calls []AggCall
	// Always holds the keys of the group for the grouping set (), which exists even for empty input. It is nil if there is no such group.
	Always []expr.Expr
}

// GroupingSets repeats each row once per grouping set. Keys that are not in the set become NULL. The output has the input fields, with new fields in
// place of Keys, followed by the field ID, which holds the grouping__id.
type GroupingSets struct {
	Input Node
	Keys  []uint32 // IDs of input columns
	Out   []Field  // the new fields for Keys, in the same order
	Sets  [][]int  // indexes into Keys
	GID   []int64  // grouping__id of each set
	ID    Field    // bigint
	// Merged is set if the Aggregate above groups the input by all keys first, and each set merges the groups of a set with more keys.
	Merged bool
}

// JoinKind is the kind of a join. The values are those of winnowpb.Join_Kind.
type JoinKind int32

// The kinds of joins; winnowpb.Join_Kind describes them.
const (
	Inner         JoinKind = 0
	Left          JoinKind = 1
	Right         JoinKind = 2
	Full          JoinKind = 3
	Semi          JoinKind = 4
	Anti          JoinKind = 5
	NullAwareAnti JoinKind = 6
	Mark          JoinKind = 7
	RightSemi     JoinKind = 9
	RightAnti     JoinKind = 10
	KeyFilter     JoinKind = 11
)

// ByLeftRow reports whether the result of a join can be decided for each row of the left side alone, so that the right side can be broadcast.
func (k JoinKind) ByLeftRow() bool {
	return k != Right && k != Full && k != RightSemi && k != RightAnti
}

// Join joins two inputs. By default, the output has the left fields followed by the right fields. Semi, Anti, NullAwareAnti and KeyFilter joins return
// only the left fields. A Mark join returns the left fields and MarkOut. RightSemi and RightAnti joins return only the right fields.
type Join struct {
	Kind        JoinKind
	Left, Right Node
	On          []expr.Expr // conjuncts over both sides; empty: all pairs match
	MarkOut     Field
	Exists      bool // MarkOut may be false where the condition is NULL
	AllPairs    bool // the non-equality conditions are tested on all pairs
	NoLookup    bool // neither keys nor other conditions find the candidates; only for EXPLAIN
	Broadcast   bool // every task gets the whole right side
	// Keep holds the IDs of the columns to output, including MarkOut. If it is nil, all columns are output.
	Keep []uint32
	// Reduces lists columns of the left side that scans read. Each is compared with = in On. The scans leave out rows whose value is not on the right
	// side.
	Reduces []*expr.Column
	At      diag.Span

	memo joinMemo
}

// SortKey is one key of a sort order.
type SortKey struct {
	Expr       expr.Expr
	Descending bool
	NullsFirst bool
}

// Sort orders all rows. With Limit > 0 it returns only the first Limit rows.
type Sort struct {
	Input Node
	Keys  []SortKey
	Limit int64
}

// Limit skips Offset rows and returns the next Count rows, or all remaining rows if Count is -1.
type Limit struct {
	Input  Node
	Offset int64
	Count  int64
}

// WindowCall is one call with OVER. A Window has the calls with the same PARTITION BY and ORDER BY.
type WindowCall struct {
	Name        string
	Args        []expr.Expr
	Distinct    bool
	IgnoreNulls bool
	Filter      expr.Expr
	Frame       Frame
	Out         Field
	At          diag.Span
}

// Exprs returns what c computes from the input: its arguments, its filter and the offsets of its frame.
func (c WindowCall) Exprs() []expr.Expr {
	all := append(slices.Clone(c.Args), c.Filter, c.Frame.Start.Offset, c.Frame.End.Offset)
	return slices.DeleteFunc(all, func(e expr.Expr) bool { return e == nil })
}

// BoundKind is the kind of a frame bound. The values are those of winnowpb.Frame_Bound_Kind.
type BoundKind int32

// FrameUnit is ROWS, RANGE or GROUPS. The values are those of winnowpb.Frame_Unit.
type FrameUnit int32

// Exclusion is the EXCLUDE clause of a window frame. The values are those of winnowpb.Frame_Exclude.
type Exclusion int32

// Frame units, bounds and exclusions.
const (
	Rows   FrameUnit = 0
	Range  FrameUnit = 1
	Groups FrameUnit = 2

	UnboundedPreceding BoundKind = 0
	Preceding          BoundKind = 1
	CurrentRow         BoundKind = 2
	Following          BoundKind = 3
	UnboundedFollowing BoundKind = 4

	ExcludeNothing    Exclusion = 0
	ExcludeCurrentRow Exclusion = 1
	ExcludeGroup      Exclusion = 2
	ExcludeTies       Exclusion = 3
)

// FrameBound is one end of a frame.
type FrameBound struct {
	Kind   BoundKind
	Offset expr.Expr // over the input; Preceding and Following only
}

// Frame defines the rows that a window call uses.
type Frame struct {
	Unit       FrameUnit
	Start, End FrameBound
	Exclude    Exclusion
}

// Window adds a column per call to the input.
type Window struct {
	Input       Node
	PartitionBy []expr.Expr
	OrderBy     []SortKey
	Calls       []WindowCall
	// Pattern, if not nil, takes the place of Calls. The window may then drop and repeat rows.
	Pattern *RowPattern

	memo extensionMemo
}

// Union returns the rows of all inputs. Column i of each input has the same type.
type Union struct {
	In  []Node
	Out []Field
}

// SetOp is INTERSECT or EXCEPT.
type SetOp struct {
	Left, Right Node
	Except, All bool
	Out         []Field
}

// Generate is LATERAL VIEW. The output has the input fields, then those of the table function.
type Generate struct {
	Input    Node
	Function string
	Args     []expr.Expr
	Outer    bool
	Out      []Field
	At       diag.Span

	memo extensionMemo
}

// Transform pipes rows through a command.
type Transform struct {
	Input               Node
	Command             []string
	Args                []expr.Expr
	InSerDe, OutSerDe   string // "" is tab-separated text
	InFormat, OutFormat map[string]string
	KeyValue            bool
	Out                 []Field
	At                  diag.Span
}

// EnforceSingleRow ensures that a scalar subquery returns exactly one row. More than one input row is an error, and an empty input yields a row of
// NULLs.
type EnforceSingleRow struct {
	Input Node
	At    diag.Span
}

// SampleRows is TABLESAMPLE over rows of a subquery.
type SampleRows struct {
	Input  Node
	Sample Sample
}

// Shared marks a subtree that is used more than once, such as a CTE. Nodes with the same ID have the same Input, which runs once. Out has
// the column IDs for this use.
type Shared struct {
	Input Node
	ID    uint32
	Out   []Field
	// Follows is set if this use needs only the rows that the other uses need, so their conditions may remove rows from Input.
	Follows bool
}

// Write writes the input to the files or the handler of a table. The output has one row per file.
type Write struct {
	Input         Node
	Table         *catalog.Table
	Static        []catalog.Value // values of the leading static partition columns
	Dynamic       int             // number of trailing input columns that are dynamic partition columns
	Staging       string          // temporary folder for the new files
	Name          string          // first part of the names of the files
	Location      string          // folder of the table or of the static partition; dynamic partitions are below it
	Out           []Field
	Properties    map[string]string
	Format        string
	MaxPartitions int64         // the most dynamic partitions that a task may create; 0: the default
	Run           *winnowpb.Run // of a table with a handler
	Replace       bool          // replace the rows of that table
	File          bool          // Location is the one file to write
	Concatenate   bool          // Input is a Scan, whose files are merged as they are
	Cut           bool          // Concatenate copies each file alone, without the rows that its split names
}
