package ddl

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// AddPartitions checks ALTER TABLE … ADD PARTITION.
func (e *Env) AddPartitions(ctx context.Context, t *catalog.Table, a *ast.AddPartitions) (catalog.AddPartitions, error) {
	c := catalog.AddPartitions{Database: t.Database, Name: t.Name, IfNotExists: a.IfNotExists}
	for _, p := range a.Partitions {
		values, err := e.Values(t, &p.Spec)
		if err != nil {
			return c, err
		}
		spec := catalog.PartitionSpec{Values: values, Location: t.PartitionLocation(values)}
		if p.Location != "" {
			if spec.Location, err = e.Locate(p.Location, p.Span()); err != nil {
				return c, err
			}
			if spec.Values, err = e.asRepaired(ctx, t, spec); err != nil {
				return c, err
			}
		}
		c.Partitions = append(c.Partitions, spec)
	}
	return c, nil
}

// asRepaired returns the partition values of p. If MSCK has already registered the folder of p, the values are spelled as in the folder name. Otherwise,
// adding the partition hour=6 at the location hour=06 would register that folder twice, and queries would read it twice.
func (e *Env) asRepaired(ctx context.Context, t *catalog.Table, p catalog.PartitionSpec) ([]catalog.Value, error) {
	name, below := strings.CutPrefix(catalog.Canonical(p.Location), catalog.Canonical(t.Location)+"/")
	spelled := catalog.ParsePartitionName(name)
	if !below || t.PathPartitioned() || len(spelled) != len(p.Values) || catalog.CompareValues(spelled, p.Values) == 0 {
		return p.Values, nil
	}
	keys, err := e.keysOf(ctx, t, [][]catalog.Value{spelled, p.Values}, len(spelled))
	if err != nil || keys[0] != keys[1] {
		return p.Values, err
	}
	if have, err := e.Source.Partition(ctx, t, spelled); have == nil {
		return p.Values, err
	}
	return spelled, nil
}

// AlterPartitions checks the forms of ALTER TABLE … PARTITION that change how the files of the matching partitions are read. ok is false
// for other forms.
func (e *Env) AlterPartitions(ctx context.Context, t *catalog.Table, st *ast.AlterTable) (changes []catalog.Change, ok bool, err error) {
	if ok, _ := e.redefine(t.Clone(), st.Action); !ok { // the error is returned for each partition
		return nil, false, nil
	}
	parts, err := e.Partitions(ctx, t, *st.Partition)
	if err != nil {
		return nil, true, err
	}
	if len(parts) == 0 {
		return nil, true, diag.At(st.Partition.Span(), diag.Unknown, "no partition of %s matches", t.FullName())
	}
	changes, err = redefineEach(t, parts, func(own *catalog.Table) error {
		old := own.Clone()
		if _, err := e.redefine(own, st.Action); err != nil {
			return err
		}
		if _, err := privileges.Redefine(e.Bind.Rights, old, own, nil); err != nil {
			return diag.Place(err, st.Action.Span())
		}
		if err := distinct(own, st.Name.Span()); err != nil {
			return err
		}
		if err := privileges.RedefinePartition(e.Bind.Rights, t, old, own); err != nil {
			return diag.Place(err, st.Action.Span())
		}
		keepCSVTypes(own)
		return e.check(own, st.Span())
	})
	return changes, true, err
}

// Follow returns the changes to registered partitions that accompany a change to their table. As in Hive, partitions keep their format when the table
// changes to another kind of files, and CASCADE applies the table's columns to partitions that have their own definition.
func (e *Env) Follow(ctx context.Context, c catalog.ReplaceTable, action ast.AlterAction) ([]catalog.Change, error) {
	if c.Old.Catalog != "" { // each partition has a definition of its own there
		return nil, nil
	}
	cascade := cascades(action)
	if !c.Old.IsPartitioned() || c.New.PathPartitioned() || !cascade && serde.SameFiles(c.Old.Format.SerDe, c.New.Format.SerDe) {
		return nil, nil
	}
	parts, err := e.Partitions(ctx, c.Old)
	if err != nil {
		return nil, err
	}
	parts = slices.DeleteFunc(parts, func(p catalog.PartitionSpec) bool { return (p.Own != "") != cascade })
	return redefineEach(c.Old, parts, func(own *catalog.Table) error {
		old := own.Clone()
		own.Columns = c.New.Columns
		return diag.Place(privileges.RedefinePartition(e.Bind.Rights, c.Old, old, own), action.Span())
	})
}

func cascades(action ast.AlterAction) bool {
	switch a := action.(type) {
	case *ast.AddColumns:
		return a.Cascade
	case *ast.ChangeColumn:
		return a.Cascade
	}
	return false
}

// redefineEach returns the changes that give each partition in parts a partition-level definition. The new definition is the partition's current
// definition, as modified by the function edit.
func redefineEach(t *catalog.Table, parts []catalog.PartitionSpec, edit func(own *catalog.Table) error) (changes []catalog.Change, err error) {
	for _, p := range parts {
		own, err := p.Defined(t)
		if err != nil {
			return nil, err
		}
		if err := edit(own); err != nil {
			return nil, err
		}
		was := p
		if p.Own, err = own.Own(); err != nil {
			return nil, err
		}
		changes = append(changes, catalog.ReplacePartition{Database: t.Database, Name: t.Name, Old: p.Values, New: p, Was: &was})
	}
	return changes, nil
}

// Partitions returns the partitions of t that match any of specs, in order. With no specs it returns all partitions.
func (e *Env) Partitions(ctx context.Context, t *catalog.Table, specs ...ast.PartSpec) ([]catalog.PartitionSpec, error) {
	var conds []expr.Expr
	for _, s := range specs {
		c, err := e.condition(t, s)
		if err != nil {
			return nil, err
		}
		conds = append(conds, c)
	}
	return e.matching(ctx, t, conds)
}

// Selected is like Partitions, but spec also supplies the values of injected columns, as the filter of a query does.
func (e *Env) Selected(ctx context.Context, t *catalog.Table, spec ast.PartSpec) ([]catalog.PartitionSpec, error) {
	injected := projection.Injected(t)
	for _, column := range t.Partition {
		if !slices.Contains(injected, column.Name) {
			continue
		}
		at := slices.IndexFunc(spec.Items, func(item ast.PartItem) bool {
			return strings.EqualFold(item.Key.Name, column.Name) && item.Op == ast.OpEq && item.Value != nil
		})
		if at < 0 {
			return nil, diag.Errorf(diag.Denied, "the injected partition column %s needs a value", column.Name).
				WithHint("add PARTITION (%s = …)", column.Name)
		}
		alone := t.Clone()
		alone.Partition = []catalog.Column{column}
		values, err := e.Values(alone, &ast.PartSpec{Items: spec.Items[at : at+1]})
		if err != nil {
			return nil, err
		}
		t = projection.Inject(t, column.Name, []string{values[0].Text})
	}
	return e.Partitions(ctx, t, spec)
}

// Where returns the partitions of t for which a condition over the partition columns is true. A nil condition matches all partitions.
func (e *Env) Where(ctx context.Context, t *catalog.Table, where ast.Expr) ([]catalog.PartitionSpec, error) {
	if where == nil {
		return e.matching(ctx, t, nil)
	}
	c, err := bind.Predicate(e.Bind, t, where)
	if err != nil {
		return nil, err
	}
	return e.matching(ctx, t, []expr.Expr{c})
}

// matching returns the partitions of t for which any of conds is true. Column i of the conditions has the ID i+1.
func (e *Env) matching(ctx context.Context, t *catalog.Table, conds []expr.Expr) ([]catalog.PartitionSpec, error) {
	rec, _, err := e.Source.Partitions(ctx, t, nil)
	if err != nil {
		return nil, err
	}
	defer rec.Release()
	all := catalog.Specs(t, rec)
	if len(conds) == 0 {
		return all, nil
	}
	typed, err := optimize.TypedKeys(e.ctx(ctx), t, rec, len(t.Partition))
	if err != nil {
		return nil, err
	}
	defer typed.Release()
	keep := map[int32]bool{}
	for _, c := range conds {
		rows, err := expr.EvalBool(e.ctx(ctx), placed(c), typed)
		if err != nil {
			return nil, err
		}
		for _, i := range rows {
			keep[i] = true
		}
	}
	var out []catalog.PartitionSpec
	for i, p := range all {
		if keep[int32(i)] {
			out = append(out, p)
		}
	}
	return out, nil
}

func placed(e expr.Expr) expr.Expr {
	return expr.Rewrite(e, func(e expr.Expr) expr.Expr {
		if col, ok := e.(*expr.Column); ok {
			moved := *col
			moved.Index = int(col.ID) - 1
			return &moved
		}
		return e
	})
}

// condition returns the condition of a partition spec. Values are compared in the type of their column.
func (e *Env) condition(t *catalog.Table, spec ast.PartSpec) (expr.Expr, error) {
	var all []expr.Expr
	for _, item := range spec.Items {
		i, err := keyIndex(t, item.Key)
		if err != nil {
			return nil, err
		}
		if item.Value == nil {
			continue
		}
		col := &expr.Column{ID: uint32(i + 1), Name: t.Partition[i].Name, T: t.Partition[i].Type, At: item.Key.Span()}
		if isRange := slices.Contains([]ast.Op{ast.OpLt, ast.OpLe, ast.OpGt, ast.OpGe}, item.Op); isRange {
			col.T = meaning.ColumnTypes(t)(t.Partition[i]) // the other operators name folders
		}
		c, err := e.compare(col, item)
		if err != nil {
			return nil, err
		}
		all = append(all, meaning.Erased(c))
	}
	if len(all) == 0 {
		return expr.Bool(true), nil
	}
	return expr.NewCall("and", append(all, expr.Bool(true)), spec.Span())
}

func (e *Env) compare(col *expr.Column, item ast.PartItem) (expr.Expr, error) {
	v, err := bind.Expr(e.Bind, item.Value)
	if err != nil {
		return nil, err
	}
	isDefault := false
	if lit, ok := v.(*expr.Literal); ok && !expr.IsNull(v) {
		isDefault = literalText(lit) == datatype.DefaultPartition
	}
	if expr.IsNull(v) || isDefault {
		name := "isnull"
		if item.Op == ast.OpNe {
			name = "isnotnull"
		}
		return expr.NewCall(name, []expr.Expr{col}, item.Key.Span())
	}
	if item.Op == ast.OpLike {
		return expr.NewCall("like", []expr.Expr{col, v}, item.Key.Span())
	}
	cast, err := expr.NewCast(v, datatype.WithoutMeaning(col.T), item.Value.Span())
	if err != nil {
		return nil, err
	}
	op := string(item.Op)
	if item.Op == ast.OpNe {
		op = "<>"
	}
	if wraps, err := e.wraps(v, cast); err != nil {
		return nil, err
	} else if wraps {
		cast = v
	}
	return meaning.NewCall(op, []expr.Expr{col, expr.Fold(cast, e.Bind.Session)}, item.Key.Span())
}

// wraps reports whether a constant number is beyond the integer type of its cast, which makes -56 of 200 for a tinyint.
func (e *Env) wraps(number, cast expr.Expr) (bool, error) {
	if !datatype.IsNumeric(number.Type()) || !datatype.IsInteger(cast.Type()) {
		return false, nil
	}
	whole, err := expr.NewCast(number, datatype.BigInt, number.Span())
	if err != nil {
		return false, err
	}
	differs, err := expr.NewCall("<>", []expr.Expr{whole, cast}, number.Span())
	if err != nil {
		return false, err
	}
	return expr.IsTrue(expr.Fold(differs, e.Bind.Session)), nil
}

// DropPartitions returns the partitions that ALTER TABLE … DROP PARTITION removes.
func (e *Env) DropPartitions(ctx context.Context, t *catalog.Table, a *ast.DropPartitions) ([]catalog.PartitionSpec, error) {
	var out []catalog.PartitionSpec
	for _, s := range a.Specs {
		found, err := e.Partitions(ctx, t.ForNames(), s)
		if err != nil {
			return nil, err
		}
		cond, err := e.condition(t, s)
		if err != nil {
			return nil, err
		}
		if err := e.checkCutoffs(ctx, t, found, cond); err != nil {
			return nil, err
		}
		if len(found) == 0 && !a.IfExists {
			return nil, diag.At(s.Span(), diag.Unknown, "no partition of %s matches", t.FullName()).WithHint("add IF EXISTS to skip it")
		}
		for _, p := range found {
			if !slices.ContainsFunc(out, func(q catalog.PartitionSpec) bool { return catalog.CompareValues(p.Values, q.Values) == 0 }) {
				out = append(out, p)
			}
		}
	}
	return out, nil
}

// One returns the partition identified by a spec that lists all partition columns. It compares the values as strings first and, if nothing matches, as
// typed values: for an int column, hour=6 finds hour=06. It fails with error UNKNOWN if there is no such partition.
func (e *Env) One(ctx context.Context, t *catalog.Table, spec *ast.PartSpec) (catalog.PartitionSpec, error) {
	values, err := e.Values(t, spec)
	if err != nil {
		return catalog.PartitionSpec{}, err
	}
	if t.Catalog != "" && !t.PathPartitioned() { // the whole list of a metastore can take minutes
		if p, err := e.Source.Partition(ctx, t, values); err != nil {
			return catalog.PartitionSpec{}, err
		} else if p != nil {
			return *p, nil
		}
	}
	all, err := e.matching(ctx, t, nil)
	if err != nil {
		return catalog.PartitionSpec{}, err
	}
	for _, p := range all {
		if catalog.CompareValues(p.Values, values) == 0 {
			return p, nil
		}
	}
	equal, err := e.Partitions(ctx, t, *spec)
	if err != nil {
		return catalog.PartitionSpec{}, err
	}
	if len(equal) == 1 {
		return equal[0], nil
	}
	return catalog.PartitionSpec{}, diag.At(spec.Span(), diag.Unknown, "no partition %s in %s", t.PartitionName(values), t.FullName())
}

func literalText(l *expr.Literal) string { return datatype.Text(l.Value, 0) }

// Among returns the partitions in parts that match any of specs. The partitions need not be registered in the catalog.
func (e *Env) Among(ctx context.Context, t *catalog.Table, parts []catalog.PartitionSpec, specs ...ast.PartSpec) ([]catalog.PartitionSpec, error) {
	other := *e
	other.Source = listed{e.Source, parts}
	return other.Partitions(ctx, t, specs...)
}

// listed is a catalog.Source that returns the same fixed list of partitions for every table.
type listed struct {
	catalog.Source
	parts []catalog.PartitionSpec
}

func (l listed) Partitions(_ context.Context, t *catalog.Table, _ catalog.Pruner) (arrow.Record, int, error) {
	return catalog.PartitionRecord(t, l.parts), len(l.parts), nil
}

// typedKeys returns a row for each partition, with its values in the types of their columns. The caller releases it.
func (e *Env) typedKeys(ctx context.Context, t *catalog.Table, parts []catalog.PartitionSpec) (arrow.Record, error) {
	rec := catalog.PartitionRecord(t, parts)
	defer rec.Release()
	return optimize.TypedKeys(e.ctx(ctx), t, rec, len(t.Partition))
}

// WarnUnreadable warns if a value of a partition does not fit the type of its column. Such a value is read as NULL.
func (e *Env) WarnUnreadable(ctx context.Context, t *catalog.Table, parts []catalog.PartitionSpec) error {
	typed, err := e.typedKeys(ctx, t, parts)
	if err != nil {
		return err
	}
	defer typed.Release()
	for i, p := range parts {
		for j, v := range p.Values {
			if !v.Null && typed.Column(j).IsNull(i) {
				e.Warn(warning.Partitions.Newf("%s of partition %s is not a valid %s and is read as NULL",
					t.Partition[j].Name, t.PartitionName(p.Values), datatype.Name(t.Partition[j].Type)))
			}
		}
	}
	return nil
}

// literal returns the text of a literal that is not NULL.
func literal(e expr.Expr) (string, bool) {
	l, ok := e.(*expr.Literal)
	if !ok || expr.IsNull(e) {
		return "", false
	}
	return literalText(l), true
}

// Deleted returns the candidate partitions of t for a DELETE, and a plan that returns the indexes of the partitions to remove. The plan is nil if all
// are removed. An unpartitioned table is treated as a single partition.
func (e *Env) Deleted(ctx context.Context, t *catalog.Table, st *ast.Delete) (all []catalog.PartitionSpec, plan logical.Node, err error) {
	all = []catalog.PartitionSpec{{Location: t.Location}}
	if t.IsPartitioned() {
		if all, err = e.Partitions(ctx, t); err != nil {
			return nil, nil, err
		}
	}
	if st.Where == nil {
		return all, nil, nil
	}
	keys, err := e.typedKeys(ctx, t, all)
	if err != nil {
		return nil, nil, err
	}
	defer keys.Release()
	plan, err = bind.Delete(e.Bind, st, t, keys)
	return all, plan, err
}
