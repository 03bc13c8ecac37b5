// Package join implements the operators with two inputs: joins, INTERSECT and EXCEPT. They keep the right input in memory, or spill it if it does not
// fit. Indexes on the right input find the candidate matches for each left row.
//
// Read New first.
package join

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// join is the join operator. It builds indexes on the right input and probes them with the rows of the left input.
type join struct {
	env         *op.Env
	node        uint32
	schema      *arrow.Schema
	left, right op.Operator
	joinSpec
	broadcast bool
	depth     int // how often the rows have been split by the hash of their keys

	table     *buildSide
	ownsTable bool // other tasks do not use the table
	probe     probe
	spilled   *op.SpilledParts // nil: the inputs are not split
	chunks    *chunks          // nil: the table has all right rows
	passesAll bool             // a key filter has given up
	nextRight int              // the next right row to check for a match, after the last left row
	started   bool
	probed    bool

	pairsTested int64 // the candidates that have not been reported to the counters yet
}

// joinSpec is the condition and kind of a join.
type joinSpec struct {
	kind        winnowpb.Join_Kind
	pairSchema  *arrow.Schema // all left columns, then all right ones
	pairColumns []int         // 0, 1, … for these
	output      []int         // output columns: indexes among the left and right columns, or the left columns and the mark
	base        lookup        // by the keys alone
	lookups     []*lookup     // find the same matches if keys have many rows; nil: there is no better way
	unknown     *lookup       // finds the rows for which IN is NULL; nil: a NULL in the one key decides that, or the join is not an IN
	filterLeft  []bool        // per key: whether the plan wants a dynamic filter on the left input
	wholeRight  *buildSummary // of the whole right input, for a part of a spilled join; nil: the table has it all
}

// buildSummary holds the facts about the right input that decide whether IN is false or NULL for a left row without a match.
type buildSummary struct{ hasRows, hasNulls bool }

// New returns the operator of a Join node.
func New(env *op.Env, n *winnowpb.Node, left, right op.Operator) (op.Operator, error) {
	schema, err := op.SchemaOf(n.Schema)
	if err != nil {
		return nil, err
	}
	pb := n.GetJoin()
	j := &join{env: env, node: n.Id, schema: schema, left: left, right: right, broadcast: pb.BroadcastRight}
	j.kind, j.filterLeft = pb.Kind, pb.Reduce
	j.pairSchema = arrow.NewSchema(slices.Concat(left.Schema().Fields(), right.Schema().Fields()), nil)
	for i := range j.pairSchema.NumFields() {
		j.pairColumns = append(j.pairColumns, i)
	}
	if j.base, err = baseLookupOf(pb); err != nil {
		return nil, err
	}
	a := analyzer{lefts: j.lefts(), keys: len(j.base.keys.left), repeats: !j.wantsPairs()}
	if j.base.residual != nil && !pb.AllPairs {
		j.lookups = a.lookups(j.base)
	}
	if j.nullAware() && (len(j.base.keys.left) != 1 || j.base.residual != nil) {
		if j.unknown, err = a.unknown(j.base); err != nil {
			return nil, err
		}
	}
	return j, j.setOutput(pb.Output)
}

// baseLookupOf returns the base lookup of a join, which consists of its equality keys and its residual condition.
func baseLookupOf(pb *winnowpb.Join) (l lookup, err error) {
	l.sets = rowMatched
	k := &l.keys
	if k.left, err = expr.AllFromProto(pb.LeftKeys); err != nil {
		return l, err
	}
	if k.right, err = expr.AllFromProto(pb.RightKeys); err != nil {
		return l, err
	}
	if len(k.left) != len(k.right) || len(pb.NullSafe) > len(k.left) || len(pb.Reduce) > len(k.left) {
		return l, diag.Errorf(diag.Internal, "plan: a join has %d keys on one side and %d on the other", len(k.left), len(k.right))
	}
	for i := range k.left {
		if a, b := k.left[i].Type(), k.right[i].Type(); !op.StoredAlike(a, b) {
			return l, diag.Errorf(diag.Internal, "plan: join keys of types %s and %s", datatype.Name(a), datatype.Name(b))
		}
	}
	k.nullSafe = make([]bool, len(k.left))
	copy(k.nullSafe, pb.NullSafe)
	if pb.Residual != nil {
		l.residual, err = expr.FromProto(pb.Residual)
	}
	return l, err
}

// setOutput sets the output columns: those in want, or all if want is empty.
func (j *join) setOutput(want []uint32) error {
	first, n := 0, j.lefts()
	switch {
	case j.kind == winnowpb.Join_MARK || j.kind == winnowpb.Join_EXISTS:
		n++
	case j.wantsPairs():
		n = j.pairSchema.NumFields()
	case j.rightOnly():
		first, n = n, j.right.Schema().NumFields()
	}
	for i := range n {
		if len(want) == 0 || slices.Contains(want, uint32(i)) {
			j.output = append(j.output, first+i)
		}
	}
	if len(j.output) != j.schema.NumFields() || len(want) > len(j.output) {
		return diag.Errorf(diag.Internal, "plan: a join of %d columns has a schema of %d", len(j.output), j.schema.NumFields())
	}
	return nil
}

// lefts returns the number of left columns.
func (j *join) lefts() int { return j.left.Schema().NumFields() }

// wantsPairs reports whether output rows are pairs of a left and a right row.
func (s *joinSpec) wantsPairs() bool { return s.kind <= winnowpb.Join_FULL }

// rightOnly reports whether the join only needs to know which right rows have a match.
func (s *joinSpec) rightOnly() bool {
	return s.kind == winnowpb.Join_RIGHT_SEMI || s.kind == winnowpb.Join_RIGHT_ANTI
}

// leftOnly reports whether the join only needs to know which left rows have a match.
func (s *joinSpec) leftOnly() bool { return !s.wantsPairs() && !s.rightOnly() }

// marksLeft reports whether the result depends on which left rows have a match.
func (s *joinSpec) marksLeft() bool {
	return s.leftOnly() || s.kind == winnowpb.Join_LEFT || s.kind == winnowpb.Join_FULL
}

// marksRight reports whether the result depends on which right rows have a match.
func (s *joinSpec) marksRight() bool {
	return s.rightOnly() || s.kind == winnowpb.Join_RIGHT || s.kind == winnowpb.Join_FULL
}

// matchesOnly reports whether left rows without a match can be dropped.
func (s *joinSpec) matchesOnly() bool {
	return !s.marksLeft() || s.kind == winnowpb.Join_SEMI || s.kind == winnowpb.Join_KEY_FILTER
}

// nullAware reports whether rows without a match can have the result NULL, as for NOT IN.
func (s *joinSpec) nullAware() bool {
	return s.kind == winnowpb.Join_NULL_AWARE_ANTI || s.kind == winnowpb.Join_MARK
}

func (j *join) Schema() *arrow.Schema { return j.schema }

func (j *join) Next(ctx context.Context) (arrow.Record, error) {
	if !j.started {
		j.started = true
		if err := j.start(ctx); err != nil {
			return nil, err
		}
	}
	if j.passesAll {
		return j.left.Next(ctx)
	}
	if j.table == nil {
		return j.spilled.Next(ctx)
	}
	for {
		rec, err := j.joinTable(ctx)
		if !errors.Is(err, io.EOF) {
			return rec, err
		}
		if j.chunks == nil || j.chunks.last {
			j.dropTable() // the task may go on for long
			return nil, io.EOF
		}
		if err := j.nextChunk(ctx); err != nil {
			return nil, err
		}
	}
}

// joinTable returns the next batch from joining the left input with j.table, the build side in memory.
func (j *join) joinTable(ctx context.Context) (arrow.Record, error) {
	if j.table.rows == 0 && j.matchesOnly() && j.chunks == nil {
		return nil, io.EOF
	}
	for !j.probed {
		rec, err := j.probe.next(ctx)
		if j.probed = errors.Is(err, io.EOF); !j.probed && (rec != nil || err != nil) {
			return rec, err
		}
	}
	return j.rightRows()
}

// rightRows returns the next batch of right rows that have no match. For a RIGHT_SEMI join, it returns the rows that have a match instead.
func (j *join) rightRows() (arrow.Record, error) {
	if !j.marksRight() || j.table.rows == 0 {
		return nil, io.EOF
	}
	var right []int32
	most := j.env.RowsPerBatch(int64(j.table.rows), vec.Size(j.table.rec))
	for ; j.nextRight < j.table.rows && len(right) < most; j.nextRight++ {
		if matched := j.probe.matched != nil && j.probe.matched[j.nextRight]; matched == (j.kind == winnowpb.Join_RIGHT_SEMI) {
			right = append(right, int32(j.nextRight))
		}
	}
	if len(right) == 0 {
		return nil, io.EOF
	}
	return j.selectPairs(j.schema, j.output, nil, nil, right), nil
}

// selectPairs returns a batch of joined rows. Output row i combines row left[i] of rec with row right[i] of the build side. If left or right is nil, the
// columns of that side are NULL. columns lists the output columns and must be ascending.
func (j *join) selectPairs(schema *arrow.Schema, columns []int, rec arrow.Record, left, right []int32) arrow.Record {
	n := max(len(left), len(right))
	out := vec.NewSelection(j.env.Mem, schema, n)
	add := func(from arrow.Record, columns []int, rows []int32) {
		if rows != nil {
			out.Add(from, columns, rows)
			return
		}
		for range columns {
			out.AddArray(datatype.Nulls(j.env.Mem, schema.Field(int(out.NumCols())).Type, n))
		}
	}
	lefts, rights := splitColumns(columns, j.lefts())
	add(rec, lefts, left)
	add(j.table.rec, rights, right)
	return out
}

// splitColumns splits ascending column indexes of the joined rows into indexes of the left and of the right input.
func splitColumns(columns []int, lefts int) (left, right []int) {
	at, _ := slices.BinarySearch(columns, lefts)
	for _, c := range columns[at:] {
		right = append(right, c-lefts)
	}
	return columns[:at], right
}

// dropTable frees the table, unless other tasks use it.
func (j *join) dropTable() {
	j.probe.close()
	j.probe = probe{j: j}
	if j.ownsTable && j.table != nil {
		j.table.release()
	}
	j.table = nil
}

func (j *join) Close() error {
	if j.pairsTested > 0 {
		j.env.Counters.Add(&winnowpb.Stats{Nodes: []*winnowpb.NodeStats{{Node: j.node, Pairs: j.pairsTested}}})
		j.pairsTested = 0
	}
	j.started, j.passesAll = true, false
	j.dropTable()
	err := errors.Join(j.left.Close(), j.right.Close(), j.spilled.Close(), j.chunks.close())
	j.spilled, j.chunks = nil, nil
	return err
}
