package optimize

import (
	"context"
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// openSources replaces each scan that has a Source by what that returns. It follows the rules, which have left the
// scan with its filters and its used columns.
func openSources(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	scans := Partitions(n)
	if !slices.ContainsFunc(scans, func(s *logical.Scan) bool { return s.Source != nil }) {
		return n, nil
	}
	withFiles := slices.ContainsFunc(scans, func(s *logical.Scan) bool { return s.Table.Handler == "" || s.Job != nil })
	// A rule may have put one scan in several places, of which only one is limited.
	uses, limited := map[*logical.Scan]int{}, map[*logical.Scan]logical.Demand{}
	logical.Walk(n, func(n logical.Node) bool {
		if s, ok := n.(*logical.Scan); ok {
			uses[s]++
		} else if s, d := limitedScan(n); s != nil {
			limited[s] = d
		}
		return true
	})
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		s, ok := n.(*logical.Scan)
		if !ok || s.Source == nil {
			return n, nil
		}
		k := filterOfSource(env, s)
		conditions, err := k.keyConditions(ctx)
		if err != nil {
			return nil, err
		}
		d := logical.Demand{Keep: k.keepRows, Conditions: conditions, WithFiles: withFiles}
		if uses[s] == 1 {
			d.First, d.Order = limited[s].First, limited[s].Order
		}
		opened, err := s.Source(ctx, s, d)
		if err != nil && !errors.Is(err, catalog.ErrStale) {
			err = diag.Place(err, s.At)
		}
		return opened, err
	})
}

// limitedScan returns the scan of which n needs only the first rows by some columns, or nil.
func limitedScan(n logical.Node) (*logical.Scan, logical.Demand) {
	input, wants := wantsOf(n)
	if len(wants) != 1 {
		return nil, logical.Demand{}
	}
	keys := keyExprs(wants[0].keys)
	for p, ok := input.(*logical.Project); ok; p, ok = input.(*logical.Project) {
		keys, input = substituteAll(keys, p.Out, p.Exprs), p.Input
	}
	s, ok := input.(*logical.Scan)
	if !ok || s.Sample != nil {
		return nil, logical.Demand{}
	}
	d := logical.Demand{First: wants[0].rows}
	for i, key := range wants[0].keys {
		column, ok := keys[i].(*expr.Column)
		if !ok {
			return nil, logical.Demand{}
		}
		index := s.Columns[logical.Output(s).Index(column.ID)].Index
		d.Order = append(d.Order, logical.ColumnOrder{Column: index, Descending: key.Descending, NullsFirst: key.NullsFirst})
	}
	return s, d
}

// filterOfSource returns a filter for which all columns of s are partition columns.
func filterOfSource(env *Env, s *logical.Scan) *keyFilter {
	keyed := &logical.Scan{Table: &catalog.Table{Partition: s.Table.Columns}, Columns: slices.Clone(s.Columns)}
	for i := range keyed.Columns {
		keyed.Columns[i].Source = logical.PartitionKey
	}
	return &keyFilter{env: env, scan: keyed, conds: logical.MapList(expr.Conjuncts(s.Filters...), likeAsEquality)}
}

// likeAsEquality replaces a LIKE without wildcards, by which JDBC drivers name one table.
func likeAsEquality(cond expr.Expr) expr.Expr {
	call, ok := cond.(*expr.Call)
	if !ok || dialect.PlainName(call.Name) != "like" || !datatype.Equal(call.Args[0].Type(), datatype.String) {
		return cond
	}
	pattern, isConstant := stringLiteral(call.Args[1])
	escape := funcs.HiveEscape
	if len(call.Args) > 2 {
		text, ok := stringLiteral(call.Args[2])
		escape, _ = utf8.DecodeRuneInString(text)
		isConstant = isConstant && ok
	}
	text := funcs.LikePrefix(pattern, escape, "")
	hasHole := text != funcs.LikePrefix(pattern, escape, "_")
	if !isConstant || hasHole || strings.Contains(pattern, "%") {
		return cond
	}
	equal, err := expr.NewCall("=", []expr.Expr{call.Args[0], expr.String(text)}, call.At)
	if err != nil {
		return cond
	}
	return equal
}

// keepRows implements logical.Demand.Keep. It gives no warnings, because the scan tests the conditions again.
func (k *keyFilter) keepRows(ctx context.Context, keys arrow.Record) ([]bool, error) {
	typed, err := k.typed(ctx, keys)
	if err != nil {
		return nil, err
	}
	defer typed.Release()
	isKnown := func(i int) bool { return i < int(typed.NumCols()) && keys.Column(i).DataType().ID() != arrow.NULL }
	take := func(e expr.Expr) (expr.Expr, bool) {
		_, ok := k.place(e, isKnown)
		return e, ok
	}
	var conds []expr.Expr
	for _, cond := range k.conds {
		if _, ok := take(cond); ok {
			conds = append(conds, cond)
		} else if weaker := weakenOr(cond, take); weaker != nil {
			conds = append(conds, weaker)
		}
	}
	return k.satisfy(ctx, conds, keys, typed, true)
}
