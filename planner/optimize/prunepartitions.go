package optimize

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// prunePartitions evaluates the filters that use only partition columns against the partition list, using the row evaluator. The scan retains the other
// filters, which also prune a partition if its values or its time range rule out every row.
func prunePartitions(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	return listPartitions(ctx, env, n, true)
}

// keepPartitions keeps all partitions and all filters. It runs if prunePartitions is turned off.
func keepPartitions(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	return listPartitions(ctx, env, n, false)
}

func listPartitions(ctx context.Context, env *Env, n logical.Node, prune bool) (logical.Node, error) {
	outer := outerConditions(n)
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		s, ok := n.(*logical.Scan)
		if !ok || s.Pruned != nil || s.Table.Handler != "" {
			return n, nil
		}
		if s.Table.Version != nil {
			return listVersion(ctx, env, s, outer[s.ID], prune)
		}
		k, err := newKeyFilter(ctx, env, s, outer[s.ID], prune)
		if err != nil {
			return nil, err
		}
		if err := k.relyOnConditions(ctx); err != nil {
			return nil, err
		}
		c := k.unlisted()
		if env.Files != nil && env.Files.Deferred(s.Table) {
			return c, nil
		}
		if err := k.list(ctx, c); err != nil {
			return nil, err
		}
		if err := k.checkDerivedFilter(ctx, c.Pruned); err != nil {
			return nil, err
		}
		return byDefinition(env, c)
	})
}

// newKeyFilter returns the filter of the partitions and files of s. outer holds the conditions above s.
func newKeyFilter(ctx context.Context, env *Env, s *logical.Scan, outer []expr.Expr, prune bool) (*keyFilter, error) {
	time, err := timecolumn.Of(s.Table)
	if err != nil && (s.Table.IsPartitioned() || property.Layout.Get(s.Table.Props) != "") {
		return nil, diag.Place(err, s.At)
	}
	k := &keyFilter{env: env, scan: s, outer: outer}
	for _, f := range s.Filters {
		if k.takes(f) {
			k.conds = append(k.conds, f)
		}
	}
	var byValues bool
	k.rows, byValues = k.rowsOn(nil)
	byTime := k.useTime(time)
	filtered := len(k.conds) > 0 || byValues || byTime || s.Narrowed
	if !filtered && s.Table.IsPartitioned() && wantsFilter(env.Session, s.Table) {
		return nil, diag.At(s.At, diag.Denied, "%s cannot be read without a filter on its partition columns", s.Table.FullName()).
			WithHint("add one, such as %s = …, or set %s=false", s.Table.Partition[0].Name, settings.PartitionFilter.Key)
	}
	if !prune {
		return &keyFilter{env: env, scan: s}, nil
	}
	if k.table, err = k.injected(ctx); err != nil {
		return nil, err
	}
	if k.table, err = k.asked(ctx, k.table); err != nil {
		return nil, err
	}
	if s.Exact {
		k.time, k.timed = nil, nil
		return k, nil
	}
	if time != nil {
		return k, k.overrule(ctx)
	}
	return k, k.inferTime(ctx, nil)
}

// unlisted returns the scan with its filter, but without partitions. Pruning keeps a partition for which a condition
// fails, since other conditions may reject all its rows, so the scan still tests the conditions that can fail.
func (k *keyFilter) unlisted() *logical.Scan {
	c := *k.scan
	c.Filters = slices.DeleteFunc(slices.Clone(c.Filters), func(f expr.Expr) bool {
		return slices.Contains(k.conds, f) && !needsGuard(f)
	})
	c.Pruned = &logical.Pruned{Total: -1, Conditions: k.conds, Columns: c.Columns, Unlisted: true}
	c.Pruned.Filter = logical.FileFilter{Asked: cmp.Or(k.table, c.Table), Partitions: k.keep, Time: k.time}
	c.Pruned.Filter.QuietPartitions, c.Pruned.Filter.Misfits = k.keepQuietly, &k.misfits
	narrowPaths(&c)
	if k.timed != nil {
		c.Pruned.Time, c.Pruned.Filter.Times = k.timed[0].time.Name, k.keepTimes
	}
	if k.time == nil && k.byEventTime {
		c.IfDeclared = k.ifDeclared
	}
	return &c
}

// wantsFilter reports whether t may only be read with a condition on its partitions. A setting of the session takes precedence over the property; Hive's
// equivalent setting is also honoured.
func wantsFilter(s *funcs.Session, t *catalog.Table) bool {
	if v, ok := settings.PartitionFilter.Lookup(s.Settings); ok {
		return v
	}
	return property.PartitionFilter.Get(t.Props) || settings.HivePartitionFilter.Get(s.Settings)
}

// keyFilter holds the partition filters of one scan.
type keyFilter struct {
	env   *Env
	scan  *logical.Scan
	conds []expr.Expr
	rows  *rowFilter         // the other conditions; nil: they remove no partitions
	outer []expr.Expr        // the conditions above the scan
	table *catalog.Table     // as in logical.FileFilter.Asked
	time  *timecolumn.Column // declared or inferred; nil: there is none
	timed []*rowFilter       // the other conditions, once for each column of that time that they use

	hasExcluded atomic.Bool // keep has rejected a partition
	detours     detours
	byEventTime bool         // the query wants only some event times, and the table declares no time column
	misfits     warning.List // as in logical.FileFilter
}

// takes reports whether e reads at least one partition column and no other columns.
func (k *keyFilter) takes(e expr.Expr) bool {
	ids := expr.Columns(e)
	for _, id := range ids {
		if k.key(id) < 0 {
			return false
		}
	}
	return len(ids) > 0 && !expr.IsVolatile(e)
}

// key returns the index of the partition column with this ID, or -1.
func (k *keyFilter) key(id uint32) int {
	if len(k.scan.Table.Partition) == 0 {
		return -1
	}
	for i := len(k.scan.Columns) - 1; i >= 0; i-- { // they follow the data columns
		if c := &k.scan.Columns[i]; c.Field.ID == id && c.Source == logical.PartitionKey {
			return c.Index
		}
	}
	return -1
}

// list finds the partitions of s.
func (k *keyFilter) list(ctx context.Context, s *logical.Scan) error {
	out := s.Pruned
	t := out.Filter.Asked
	out.Unlisted = false
	if !t.IsPartitioned() {
		out.Partitions, out.Total = []logical.Partition{{Location: t.Location}}, 1
		return nil
	}
	rec, total, err := k.candidates(ctx, t)
	if err != nil {
		return err
	}
	defer rec.Release()
	keep, err := k.keep(ctx, rec)
	if err != nil {
		return err
	}
	out.Total = total
	s.Filters = slices.DeleteFunc(s.Filters, func(f expr.Expr) bool {
		return slices.Contains(k.conds, f) && k.holdsForKept(ctx, f, rec, keep)
	})
	loc := rec.Column(len(t.Partition)).(*array.String)
	var own *array.String // nil: the source has none
	if last := len(t.Partition) + 1; last < int(rec.NumCols()) {
		own = rec.Column(last).(*array.String)
	}
	for i, ok := range keep {
		if ok {
			p := partition(t, rec, i, loc.Value(i))
			if own != nil && !own.IsNull(i) {
				p.Own = catalog.Own(strings.Clone(own.Value(i)))
			}
			out.Partitions = append(out.Partitions, p)
		}
	}
	out.Partitions, err = k.byLocation(ctx, out.Partitions)
	return err
}

// holdsForKept reports whether cond is true, and does not fail, for all partitions in keys that are kept.
func (k *keyFilter) holdsForKept(ctx context.Context, cond expr.Expr, keys arrow.Record, keep []bool) bool {
	typed, err := k.typed(ctx, keys)
	if err != nil {
		return false
	}
	defer typed.Release()
	var rows []int32
	for i, ok := range keep {
		if ok {
			rows = append(rows, int32(i))
		}
	}
	if len(rows) == 0 {
		return true
	}
	kept := vec.Select(memory.DefaultAllocator, typed, rows)
	defer kept.Release()
	placed, _ := k.place(cond, func(int) bool { return true })
	passed, err := expr.EvalBool(k.context(ctx), placed, kept)
	return err == nil && len(passed) == len(rows)
}

// keep implements catalog.Pruner for the scan: it reports which partitions in keys to keep. It applies only the conditions whose columns are all in
// keys.
func (k *keyFilter) keep(ctx context.Context, keys arrow.Record) ([]bool, error) {
	return k.prune(ctx, keys, false)
}

// keepQuietly is like keep, but gives no warnings and notes no misfits.
func (k *keyFilter) keepQuietly(ctx context.Context, keys arrow.Record) ([]bool, error) {
	return k.prune(ctx, keys, true)
}

func (k *keyFilter) prune(ctx context.Context, keys arrow.Record, quiet bool) ([]bool, error) {
	typed, err := k.typed(ctx, keys)
	if err != nil {
		return nil, err
	}
	defer typed.Release()
	if !quiet {
		if err := k.noteMisfits(ctx, keys, typed); err != nil {
			return nil, err
		}
	}
	keep, err := k.satisfy(ctx, k.conds, keys, typed, quiet)
	if err != nil {
		return nil, err
	}
	if k.rows != nil {
		err = k.rows.test(ctx, typed.Columns(), nil, keep)
	}
	if slices.Contains(keep, false) {
		k.hasExcluded.Store(true)
	}
	return keep, cmp.Or(err, k.narrowByTime(ctx, keys, typed, keep))
}

func (k *keyFilter) typed(ctx context.Context, keys arrow.Record) (arrow.Record, error) {
	t := k.scan.Table
	return TypedKeys(k.context(ctx), t, keys, min(int(keys.NumCols()), len(t.Partition)))
}

// satisfy reports which partitions satisfy those of conds whose columns are known, or make them fail.
func (k *keyFilter) satisfy(
	ctx context.Context, conds []expr.Expr, keys, typed arrow.Record, quiet bool,
) ([]bool, error) {
	have, keep := int(typed.NumCols()), slices.Repeat([]bool{true}, int(keys.NumRows()))
	c := k.context(ctx)
	c.Warn = func(w warning.Warning) {
		if w.AffectsResult() && k.env.WarnValues != nil && !quiet {
			k.env.WarnValues(w)
		}
	}
	if !quiet {
		c.Doubt = k.misfits.Add
	}
	var known []expr.Expr
	for _, cond := range conds {
		placed, ok := k.place(cond, func(i int) bool { return i < have && keys.Column(i).DataType().ID() != arrow.NULL })
		if ok {
			known = append(known, expr.Tentative(placed))
		}
	}
	if len(known) == 0 {
		return keep, nil
	}
	rows, err := expr.EvalBool(c, expr.All(known), typed) // together, since one may guard another
	if err != nil {
		return nil, err
	}
	clear(keep)
	for _, row := range rows {
		keep[row] = true
	}
	return keep, nil
}

// injected returns the scan's table with values filled in for its injected partition columns. In partition projection, such columns have no values of
// their own, so the values are taken from the query's conditions.
func (k *keyFilter) injected(ctx context.Context) (*catalog.Table, error) {
	t := k.scan.Table
	for _, name := range projection.Injected(t) {
		for _, cond := range expr.Conjuncts(k.conds...) {
			call, ok := cond.(*expr.Call)
			if !ok || call.Name != "=" && call.Name != "in" {
				continue
			}
			values, err := k.constants(ctx, call, name)
			if err != nil {
				return nil, err
			}
			if values != nil {
				t = projection.Inject(t, name, values)
				break
			}
		}
	}
	return t, nil
}

// flipped maps each operator to its equivalent with the operands swapped.
var flipped = map[string]string{"=": "=", "in": "in", "<": ">", "<=": ">=", ">": "<", ">=": "<="}

// comparesTextAsNumber reports whether call compares a string with numbers. Many strings equal the same number, such as 7, 07 and 7.0.
func comparesTextAsNumber(call *expr.Call) bool {
	return slices.ContainsFunc(call.Args, func(a expr.Expr) bool { return datatype.IsText(a.Type()) }) &&
		slices.ContainsFunc(call.Args, func(a expr.Expr) bool { return datatype.IsNumeric(a.Type()) })
}

// asked attaches the simple conditions on partition columns to t if t is in an external catalog, which may use them to look up partitions.
func (k *keyFilter) asked(ctx context.Context, t *catalog.Table) (*catalog.Table, error) {
	if t.Catalog == "" {
		return t, nil
	}
	list, err := k.keyConditions(ctx)
	if list == nil {
		return t, err
	}
	out := *t
	out.Asked = list
	return &out, nil
}

// keyConditions returns the comparisons of partition columns with constants.
func (k *keyFilter) keyConditions(ctx context.Context) (list []catalog.KeyCondition, err error) {
	for _, cond := range expr.Conjuncts(k.conds...) {
		call, ok := cond.(*expr.Call)
		if !ok || flipped[call.Name] == "" || comparesTextAsNumber(call) {
			continue
		}
		for i, column := range k.scan.Table.Partition {
			values, err := k.constants(ctx, call, column.Name)
			if err != nil {
				return nil, err
			}
			if values == nil {
				continue
			}
			op := call.Name
			if _, first := call.Args[0].(*expr.Column); !first {
				op = flipped[op]
			}
			list = append(list, catalog.KeyCondition{Column: i, Op: op, Values: values})
		}
	}
	return list, nil
}

// constants returns the constant operands of call if it is a comparison or IN between the named partition column and constants. Otherwise it returns
// nil.
func (k *keyFilter) constants(ctx context.Context, call *expr.Call, name string) ([]string, error) {
	at := slices.IndexFunc(call.Args, func(a expr.Expr) bool {
		col, ok := a.(*expr.Column)
		return ok && k.key(col.ID) >= 0 && k.scan.Table.Partition[k.key(col.ID)].Name == name
	})
	if at < 0 || at > 0 && len(call.Args) > 2 { // 'a' IN (day, 'b') does not determine day
		return nil, nil
	}
	var out []string
	for _, a := range slices.Concat(call.Args[:at], call.Args[at+1:]) {
		if len(expr.Columns(a)) > 0 || expr.IsVolatile(a) {
			return nil, nil
		}
		if datatype.IsText(call.Args[at].Type()) && datatype.IsFloating(a.Type()) { // id IN (5) compares doubles, and does not name the value 5.0
			return nil, nil
		}
		v, err := expr.EvalConst(k.context(ctx), a)
		if err != nil {
			return nil, err
		}
		if !v.IsNull(0) {
			out = append(out, string(datatype.AppendCastText(nil, v, 0, k.env.Session.Zone)))
		}
		v.Release()
	}
	return out, nil
}

// sameKey reports whether two strings are the same partition value, such as 7 and 07.
func sameKey(a, b string) bool {
	if a == b {
		return true
	}
	x, err := strconv.ParseFloat(a, 64)
	y, other := strconv.ParseFloat(b, 64)
	return err == nil && other == nil && x == y
}

func (k *keyFilter) context(ctx context.Context) *funcs.Ctx {
	return &funcs.Ctx{Context: ctx, Mem: memory.DefaultAllocator, Session: k.env.Session, Warn: warning.Discard}
}

// place returns e with the Index of each column reference set to the column's position among the partition columns. The second result is false if the
// callback rejects one of these positions.
func (k *keyFilter) place(e expr.Expr, known func(i int) bool) (expr.Expr, bool) {
	ok := true
	placed := expr.Rewrite(e, func(e expr.Expr) expr.Expr {
		col, is := e.(*expr.Column)
		if !is {
			return e
		}
		moved := *col
		moved.Index = k.key(col.ID)
		ok = ok && known(moved.Index)
		return &moved
	})
	return placed, ok
}

// partition returns the partition in row i of a record.
func partition(t *catalog.Table, rec arrow.Record, i int, location string) logical.Partition {
	values := make([]catalog.Value, len(t.Partition))
	for j := range values {
		values[j].Null = rec.Column(j).IsNull(i)
		if !values[j].Null {
			values[j].Text = strings.Clone(rec.Column(j).(*array.String).Value(i))
		}
	}
	return logical.PartitionOf(t, catalog.PartitionSpec{Values: values, Location: strings.Clone(location)})
}

// Partitions returns the scans in n with their pruned partitions.
func Partitions(n logical.Node) []*logical.Scan {
	var out []*logical.Scan
	seen := map[uint32]bool{}
	logical.Walk(n, func(n logical.Node) bool {
		if s, ok := n.(*logical.Scan); ok && !seen[s.ID] {
			seen[s.ID] = true
			out = append(out, s)
		}
		return true
	})
	return slices.Clip(out)
}
