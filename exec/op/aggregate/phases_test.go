package aggregate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// batches is an operator that returns given batches.
type batches struct {
	schema *arrow.Schema
	recs   []arrow.Record
}

func (b *batches) Schema() *arrow.Schema { return b.schema }
func (b *batches) Close() error          { return nil }

func (b *batches) Next(context.Context) (arrow.Record, error) {
	if len(b.recs) == 0 {
		return nil, io.EOF
	}
	rec := b.recs[0]
	b.recs = b.recs[1:]
	return rec, nil
}

// keyShape describes the input of TestPhases: two strings and a number, all made from key, and a value.
type keyShape struct {
	name    string
	columns []int // the keys
	rows    int   // of each task
	tasks   int
	calls   int
	key     func(row int) int
	lone    bool // the sieve must find lone rows
	stale   bool // a table must be emitted although it reduces the rows
}

const (
	shapeBatch = 1000
	shapeTexts = 3000
)

// shapeDictionary returns each text twice, beginning with the given one. Text 0 is NULL, and text 1 is empty.
func shapeDictionary(mem memory.Allocator, first int) arrow.Array {
	b := array.NewStringBuilder(mem)
	defer b.Release()
	for i := range 2 * shapeTexts {
		k := (first + i) % shapeTexts
		b.AppendValues([]string{strings.Repeat(strconv.Itoa(k)+"/", one(k != 1)*(1+k%7))}, []bool{k != 0})
	}
	return b.NewArray()
}

// input returns the batches of a task, and adds their values to groups. Dictionaries change, and some batches have none.
func (s keyShape) input(r *rand.Rand, mem memory.Allocator, task int, groups map[string][]int64) *batches {
	in := &batches{schema: op.SchemaOfTypes([]arrow.DataType{datatype.String, datatype.String, datatype.BigInt, datatype.BigInt})}
	dictionaries := []arrow.Array{shapeDictionary(mem, 0), shapeDictionary(mem, 1)}
	defer vec.ReleaseAll(dictionaries)
	for batch := range s.rows / shapeBatch {
		first := batch / 3 % 2
		var lists [2][]int32
		numbers, values := array.NewInt64Builder(mem), array.NewInt64Builder(mem)
		for i := range shapeBatch {
			k := s.key(task*s.rows + batch*shapeBatch + i)
			for c, text := range []int{k, k / 7} {
				lists[c] = append(lists[c], int32((text+shapeTexts-first)%shapeTexts+shapeTexts*r.IntN(2)))
			}
			numbers.AppendValues([]int64{int64(k / 2)}, []bool{k != 4})
			values.Append(r.Int64N(1000) - 500)
		}
		rec := vec.NewSelection(mem, in.schema, shapeBatch)
		rec.AddRows(dictionaries[first], lists[0])
		rec.AddRows(dictionaries[first], lists[1])
		rec.AddArray(numbers.NewArray())
		rec.AddArray(values.NewArray())
		plain := vec.NewSelection(mem, in.schema, shapeBatch)
		plain.Add(rec, []int{0, 1, 2, 3}, nil)
		keys := make([]arrow.Array, len(s.columns))
		for c, column := range s.columns {
			keys[c] = plain.Column(column)
		}
		for i, v := range plain.Column(3).(*array.Int64).Int64Values() {
			key := rowText(keys, i)
			groups[key] = append(groups[key], v)
		}
		if (task+batch)%4 == 1 {
			rec, plain = plain, rec
		}
		plain.Release()
		in.recs = append(in.recs, rec)
	}
	return in
}

func rowText(cols []arrow.Array, i int) (text string) {
	for _, c := range cols {
		text += c.ValueStr(i) + "|"
	}
	return text
}

// phaseNodes returns the two phases of the first calls among count, sum, min, max and median.
func phaseNodes(t *testing.T, in *arrow.Schema, keys []int, calls int) (partial, final *winnowpb.Node) {
	first, second := &winnowpb.Aggregate{Phase: winnowpb.Aggregate_PARTIAL}, &winnowpb.Aggregate{Phase: winnowpb.Aggregate_FINAL}
	partial = &winnowpb.Node{Op: &winnowpb.Node_Aggregate{Aggregate: first}}
	final = &winnowpb.Node{Op: &winnowpb.Node_Aggregate{Aggregate: second}}
	addColumn := func(state, result arrow.DataType) *winnowpb.Expr {
		partial.Schema = append(partial.Schema, &winnowpb.Field{Name: "c", Type: datatype.Name(state)})
		final.Schema = append(final.Schema, &winnowpb.Field{Name: "c", Type: datatype.Name(result)})
		return expr.ToProto(&expr.Column{Index: len(final.Schema) - 1, T: state})
	}
	columns := columnsOf(in)
	for _, c := range keys {
		first.Keys = append(first.Keys, expr.ToProto(columns[c]))
		second.Keys = append(second.Keys, addColumn(columns[c].Type(), columns[c].Type()))
	}
	for _, name := range []string{"count", "sum", "min", "max", "median"}[:calls] {
		bound, err := funcs.FindAggregate(name).Bind([]funcs.Arg{{Type: datatype.BigInt}})
		if err != nil {
			t.Fatal(err)
		}
		state := addColumn(bound.Partial, bound.Type)
		first.Calls = append(first.Calls, &winnowpb.AggCall{Name: name, Args: []*winnowpb.Expr{expr.ToProto(columns[3])}})
		second.Calls = append(second.Calls, &winnowpb.AggCall{Name: name, Args: []*winnowpb.Expr{state}, ArgTypes: []string{"bigint"}})
	}
	return partial, final
}

// runPhase calls f for each batch that n returns.
func runPhase(t *testing.T, env *op.Env, n *winnowpb.Node, in op.Operator, f func(*aggregate, arrow.Record)) {
	o, err := New(env, n, in)
	if err != nil {
		t.Fatal(err)
	}
	err = op.Drain(t.Context(), o, func(rec arrow.Record) error {
		f(o.(*aggregate), rec)
		return nil
	})
	if err := errors.Join(err, o.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestPhases compares partial and final tasks, which inherit each other's memory, with a map.
func TestPhases(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	below := func(n int) func(int) int { return func(int) int { return r.IntN(n) } }
	for _, s := range []keyShape{
		{name: "one dictionary", columns: []int{0}, tasks: 3, rows: 5000, calls: 5, key: below(2000)},
		{name: "two small dictionaries", columns: []int{0, 1}, tasks: 2, rows: 5000, calls: 5, key: below(60)},
		{name: "a number and a dictionary", columns: []int{2, 0}, tasks: 8, rows: 5000, calls: 5, key: below(3000)},
		{name: "few repeats", columns: []int{0, 2, 1}, tasks: 2, rows: 10_000, calls: 2, key: below(200_000), lone: true},
		{name: "few repeats of wide states", columns: []int{2, 1}, tasks: 2, rows: 10_000, calls: 5, key: below(200_000), lone: true},
		{name: "no repeats", columns: []int{2}, tasks: 1, rows: 18_000, calls: 2, key: func(i int) int { return 2 * i }, lone: true},
		{name: "few runs", columns: []int{2, 0}, tasks: 1, rows: 30_000, calls: 1, key: func(i int) int { return i * 9 / 10 * 999 }, lone: true, stale: true},
		{name: "runs", columns: []int{2}, tasks: 1, rows: 46_000, calls: 1, key: func(i int) int { return i * 6 / 11 * 999 }, lone: true, stale: true},
	} {
		t.Run(s.name, func(t *testing.T) { s.check(t, r) })
	}
}

func (s keyShape) check(t *testing.T, r *rand.Rand) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	env := &op.Env{Mem: mem, BatchRows: shapeBatch, Shared: op.NewShared(), Funcs: &funcs.Ctx{Mem: mem, Session: &funcs.Session{}}}
	var parts [2]batches
	var partial, final *winnowpb.Node
	groups, keys, lone, stale := map[string][]int64{}, len(s.columns), false, false
	for task := range s.tasks {
		in := s.input(r, mem, task, groups)
		partial, final = phaseNodes(t, in.schema, s.columns, s.calls)
		out := &winnowpb.Output{Kind: winnowpb.Output_HASH, Partitions: 2, Keys: final.GetAggregate().Keys}
		env.Task = &winnowpb.Task{Stage: &winnowpb.Stage{Output: out}}
		runPhase(t, env, partial, in, func(a *aggregate, rec arrow.Record) {
			p := a.OutputPartition()
			for i, hash := range new(hashtable.Keys).Hash(rec.Columns()[:keys], int(rec.NumRows())) {
				if int(hash%2) != p {
					t.Fatalf("%s is in partition %d", rowText(rec.Columns(), i), p)
				}
			}
			rec.Retain()
			parts[p].schema, parts[p].recs = rec.Schema(), append(parts[p].recs, rec)
			stale = stale || !a.ended && a.staleGroups > 0
		})
	}
	for p := range parts {
		runPhase(t, env, final, &parts[p], func(a *aggregate, rec arrow.Record) {
			lone = lone || a.sieve.lone
			for i := range int(rec.NumRows()) {
				key, got := rowText(rec.Columns()[:keys], i), rowText(rec.Columns()[keys:], i)
				if want := resultsOf(groups[key]); !strings.HasPrefix(want, got) {
					t.Fatalf("%s: got %s, want %s", key, got, want)
				}
				delete(groups, key)
			}
		})
	}
	if len(groups) > 0 || lone != s.lone || stale != s.stale {
		t.Errorf("%d groups are missing; lone rows: %v; a stale table: %v", len(groups), lone, stale)
	}
}

func resultsOf(values []int64) string {
	n, sum := len(values), int64(0)
	if n == 0 {
		return "no group"
	}
	slices.Sort(values)
	for _, v := range values {
		sum += v
	}
	return fmt.Sprintf("%d|%d|%d|%d|%g|", n, sum, values[0], values[n-1], float64(values[(n-1)/2]+values[n/2])/2)
}
