// Package funcs is winnow's function library. Each function is one table entry with its name, its documentation, and a Bind function that checks
// argument types. Families of functions are slices of entries, one file each. DESCRIBE FUNCTION, completion and the list in the manual use the same
// tables.
//
// Read Scalar and Traits first, then Aggregate, Window and Table.
package funcs

import (
	"context"
	"io"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// Vec is one argument of a kernel: an Arrow array with a value for each row, or a single constant value for all rows.
type Vec struct {
	arrow.Array
	Const bool // Array has one value, the same for all rows
}

// At returns the index in Array of row i.
func (v Vec) At(i int) int {
	if v.Const {
		return 0
	}
	return i
}

// Null reports whether row i is NULL.
func (v Vec) Null(i int) bool { return v.IsNull(v.At(i)) }

// Session holds the settings of a statement that its functions depend on. It is the same on all workers.
type Session struct {
	Now      time.Time      // when the statement began: current_timestamp
	Zone     *time.Location // the session's time zone; never nil
	User     string
	Database string
	Settings map[string]string // SET k=v, keys in lower case
}

// Athena reports whether tables follow Athena's rules and not Hive's.
func (s *Session) Athena() bool { return dialect.Of(s.Settings) == dialect.Athena }

// Strict reports whether the statement runs in strict mode.
func (s *Session) Strict() bool { return settings.Strict.Get(s.Settings) }

// Period returns a number that identifies the current year and UTC offset. These are the only parts of Now that affect functions with arguments: casts
// of two-digit years use the year, and times without a zone use the offset. Results of those functions can be cached as long as Period does not change.
func (s *Session) Period() int64 { return int64(s.Now.Year())<<32 + int64(s.offset()) }

// offset returns the UTC offset of the session's time zone, in seconds, at the start of the statement.
func (s *Session) offset() int32 {
	_, offset := s.Now.In(s.Zone).Zone()
	return int32(offset)
}

// Ctx holds the data that a kernel can use besides its arguments.
type Ctx struct {
	context.Context
	Mem     memory.Allocator
	Quota   *vec.Quota // bounds what is computed of a batch; Mem allocates from it. nil: no bounds
	Session *Session
	// Budget is charged for the values that expressions keep from batch to batch. If it is nil, they keep none.
	Budget *budget.Budget
	// Warn records a warning of the running statement, once per distinct message. It is never nil.
	Warn warning.Func
	// Doubt receives the results of warning.Doubt. It is nil where nobody settles them.
	Doubt warning.Func
	// Seq counts the batches that a task evaluates. rand(seed) uses Seq and Task to continue its sequence.
	Task int
	// Slot lets other tasks run first, and runs the parts of a long step in parallel. It is nil outside a task.
	Slot *slots.Slot
	// Open returns a reader of the current version of the file at path, and its size in bytes. Open is nil if files cannot be read.
	Open func(ctx context.Context, path string) (io.ReadCloser, int64, error)
}

// Kernel computes a function for n rows. The arguments have the types in Bound.Casts. The result has n values, or one if every argument is Const. The
// caller must release both the result and the arguments.
type Kernel func(c *Ctx, args []Vec, n int) (arrow.Array, error)

// Arg describes an argument to Bind: its type, and its value if it is constant.
type Arg struct {
	Type  arrow.DataType
	Const arrow.Array // one value, or nil if the argument is not constant
	// Name is how warnings call the argument of an aggregate in a task. It is empty for a constant.
	Name string
	// Lambda is set if the argument is a lambda. Type is then the type of its body.
	Lambda *Lambda
}

// Lambda is a bound lambda expression, x -> body. Body receives the lambda's parameters, followed by the values that the lambda captures from the row.
// The kernel of the enclosing function receives the captured values after its own arguments.
type Lambda struct {
	Params []arrow.DataType
	Body   Kernel
}

// Bound is a function bound to argument types.
type Bound struct {
	// Casts are the types to which the caller casts the arguments. If Casts is nil, no argument is cast. A nil entry leaves that argument unchanged.
	Casts  []arrow.DataType
	Type   arrow.DataType // of the result
	Kernel Kernel
	// JSON is set if the function reads a constant path of its first argument, a JSON text. A JSONReader computes several such calls in one pass. Code
	// that replaces Kernel must clear it.
	JSON *JSONQuery
	// Plain is set by a function of a dialect if, after Casts, Hive's function of that name has the same results for
	// these arguments. The plan then names Hive's, which the optimizer, other engines and older workers know.
	Plain bool
}

// Scalar is a scalar function, which returns one value for each row.
type Scalar struct {
	Name    string
	Aliases []string
	// Doc is one line: "upper(s): s in upper case; upper('get') is 'GET'". Every example of the form
	// "EXPR is VALUE" in it is run by a test.
	Doc string
	// Volatile functions (rand, uuid) are not folded and not evaluated once per statement.
	Volatile bool
	// Outside is set if the function reads something that is neither an argument nor in the plan, such as a file, which can change.
	Outside bool
	// Guards is set if the function receives one argument as a lambda without parameters and handles that argument's errors itself.
	Guards bool
	// Params is set for a function that accepts lambdas after its other arguments. It returns the types of the parameters of lambda i, derived from the
	// preceding arguments. given is the number of parameters that the lambda names. Params is called again when the lambda is bound and args[i] is
	// known. If it then returns other types, the lambda is bound again.
	Params func(args []Arg, i, given int) ([]arrow.DataType, error)
	// Bind checks the types of the arguments. The error is a *diag.Error that gives the name of the function, the one-based position of the argument and
	// the accepted types.
	Bind   func(args []Arg) (Bound, error)
	Traits Traits
	Uses   Uses // nil: AsCast
}

// State is the state of one aggregate for many groups, numbered from 0.
type State interface {
	// Grow makes sure that groups 0 to n-1 exist. New groups are empty.
	Grow(n int)
	// Update adds rows: row i of args belongs to group groups[i].
	Update(groups []uint32, args []Vec) error
	// Merge adds partial results, as returned by Partial: value i belongs to group groups[i].
	Merge(groups []uint32, partial arrow.Array) error
	// Partial returns one value per group, of type AggBound.Partial, that Merge accepts.
	Partial(mem memory.Allocator) (arrow.Array, error)
	// Final returns one value per group, of type AggBound.Type.
	Final(mem memory.Allocator) (arrow.Array, error)
	// Size estimates the size in bytes.
	Size() int64
}

// Workspace estimates the bytes that s.Final needs besides s and its result.
func Workspace(s State) int64 {
	if w, ok := s.(interface{ workspace() int64 }); ok {
		return w.workspace()
	}
	return 0
}

// AggBound is an aggregate bound to argument types.
type AggBound struct {
	Casts   []arrow.DataType // as in Bound
	Type    arrow.DataType   // of Final
	Partial arrow.DataType   // of Partial
	New     func(c *Ctx) State
	Plain   bool // as in Bound
	// Adds is set if the value of a group is the sum of its partial states, which are BIGINT and never negative.
	Adds bool
	// Core, if set, names the contents of the states. Calls with the same Core and the same first argument can share a state and a partial result.
	// Only Read differs.
	Core string
	// Read is Final for a state that was made by another call with the same Core; nil if there is no Core.
	Read func(s State, mem memory.Allocator) (arrow.Array, error)
	// OfSorted is set if the result depends only on the sorted values of the first argument, which is BIGINT or DOUBLE. It returns the results of
	// n groups. For each in turn it calls open, which returns the group's number of values, and then at(i) for the i-th least value, from 0.
	OfSorted func(mem memory.Allocator, n int, open func(group int) int64, at func(i int64) float64) arrow.Array
	// OfMoment is set if the arguments, one or a pair, are DOUBLE and the result depends only on their Moment. It returns false for NULL.
	OfMoment func(Moment) (float64, bool)
}

// Result returns the call's final value for each group of s. s is a state of this call or of a call with the same Core.
func (b *AggBound) Result(s State, mem memory.Allocator) (arrow.Array, error) {
	if b.Read != nil {
		return b.Read(s, mem)
	}
	return s.Final(mem)
}

// Aggregate is an aggregate function, which computes one value from many rows. NULL arguments are passed to its State, which is responsible for skipping
// them.
type Aggregate struct {
	Name    string
	Aliases []string
	Doc     string
	// IgnoresDistinct is set if the function has the same result with DISTINCT (min, max).
	IgnoresDistinct bool
	// UsesOrder is set if the result shows the order of the rows, so that ORDER BY in a call has to sort them.
	UsesOrder bool
	// KeepsNulls is the number, from 1, of the argument whose NULLs count unless the call has IGNORE NULLS; 0: none.
	KeepsNulls int
	Bind       func(args []Arg) (AggBound, error)
	Traits     AggTraits
	Uses       Uses // nil: AsCast
}

// WindowState computes a pure window function (rank, lag, …) over partitions of ordered rows.
type WindowState interface {
	// Eval returns the values of the rows [at.From, at.To). args are the evaluated arguments of all rows currently in memory. Successive calls on a
	// state get consecutive ranges, but the last range may be repeated.
	Eval(args []Vec, at WindowRows) (arrow.Array, error)
}

// WindowRows describes the rows passed to a window function and their partitions. A partition that is too large for memory is computed in parts, and
// then only some of its rows are in memory.
type WindowRows struct {
	Starts   []int32 // partition k has the rows [Starts[k], Starts[k+1])
	Peers    []int32 // per row in memory: the first row that ties with it in the ORDER BY
	From, To int     // the rows whose values are wanted
	Total    int     // number of rows in the partition; only set in parts, and only if WindowPart has Total
	// First is the first row in memory that belongs to the part. Rows rows of the partition precede it, with Groups distinct ORDER BY values.
	First, Rows, Groups int
}

// WindowBound is a window function bound to argument types.
type WindowBound struct {
	Casts []arrow.DataType
	Type  arrow.DataType
	New   func(c *Ctx) WindowState
	// Part says how values are computed from a part of a partition that is too large for memory. The zero value means that this is not possible.
	Part WindowPart
}

// WindowPart describes what a window function needs in order to compute a partition in parts, when the partition is too large for memory.
type WindowPart struct {
	// Parts is set if a row's value needs at most Back rows before it and Ahead rows after it.
	Parts       bool
	Back, Ahead int
	// NotNull is set if Back and Ahead only count rows whose first argument is not NULL.
	NotNull bool
	// Ties is set if rows that tie must be in the same part.
	Ties bool
	// Total is set if the number of rows in the partition must be known.
	Total bool
}

// Window is a function that can only be used with OVER. Its value depends on the position of the row in its partition. The window operator itself
// computes first_value, last_value and nth_value, which depend on the frame.
type Window struct {
	Name    string
	Aliases []string
	Doc     string
	// NotNull is the name of the function that implements IGNORE NULLS, or "" if that makes no difference.
	NotNull string
	Bind    func(args []Arg) (WindowBound, error)
}

// TableBound is a table function bound to argument types.
type TableBound struct {
	Casts   []arrow.DataType
	Columns []arrow.Field // names and types of the rows it makes
	// Eval returns the rows generated from n input rows. row[j] is the input row that produced output row j, in ascending order, and cols has one array
	// per column. The caller releases cols. A column with fewer values than there are output rows repeats them cyclically.
	Eval func(c *Ctx, args []Vec, n int) (row []int32, cols []arrow.Array, err error)
}

// Table is a table function, which returns several rows for each input row, such as explode or json_tuple (a UDTF in Hive).
type Table struct {
	Name    string
	Aliases []string
	Doc     string
	Bind    func(args []Arg) (TableBound, error)
}
