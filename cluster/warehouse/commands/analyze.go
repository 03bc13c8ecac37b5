package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// rawColumn is the name of the column that contains the whole record.
const rawColumn = "$raw"

// Analyze runs ANALYZE TABLE. Every form but NOSCAN records the event times. A failure to build statistics is only a
// warning, because Hive scripts run the statement on all kinds of tables and do not depend on its effect.
func (s *Statement) Analyze(ctx context.Context, st *ast.Analyze) (out Outcome, err error) {
	env, err := s.Env(ctx)
	if err != nil {
		return Outcome{}, err
	}
	t, err := env.DataTable(st.Name)
	if err != nil {
		return Outcome{}, err
	}
	if st.NoScan || (!st.ForColumns && timeFields(t) == nil) {
		s.Warn(warning.NoEffect.New("this form of ANALYZE has no effect: write COMPUTE STATISTICS FOR COLUMNS, without NOSCAN"))
		return out, nil
	}
	if t.Handler != "" {
		err = errors.New("its rows come from a storage handler, not from files")
	} else {
		out.Text, err = s.analyzeFiles(ctx, st, t)
	}
	restarts := errors.Is(err, catalog.ErrStale) || s.MayRestart(err)
	if kind := diag.KindOf(err); err != nil && (ctx.Err() != nil || restarts || kind == diag.Cancelled || kind == diag.Timeout) {
		return Outcome{}, err
	}
	if err != nil {
		s.Warn(warning.Statistics.Newf("no statistics were built for %s: %v", t.FullName(), err))
	}
	return out, nil
}

// analyzeFiles builds the statistics that st asks for, and those of the event times.
func (s *Statement) analyzeFiles(ctx context.Context, st *ast.Analyze, t *catalog.Table) (string, error) {
	build := func(st *ast.Analyze) (string, error) {
		return s.BuildStatistics(ctx, t, func() (logical.Node, error) { return s.bindStatistics(ctx, st, t) })
	}
	done, err := build(st)
	if err == nil && namesRecords(st) && timeFields(t) != nil {
		_, err = build(&ast.Analyze{Partition: st.Partition})
	}
	return done, err
}

// namesRecords reports whether st builds word filters of whole records. The times then get a scan of their own,
// because a search must not be warned of the lines that have no fields.
func namesRecords(st *ast.Analyze) bool {
	return slices.ContainsFunc(st.Columns, func(id ast.Ident) bool { return id.Name == rawColumn })
}

// bindStatistics binds, with the user's privileges, a query that reads the columns and partitions that st names.
func (s *Statement) bindStatistics(ctx context.Context, st *ast.Analyze, t *catalog.Table) (logical.Node, error) {
	ddlEnv, err := s.Env(ctx)
	if err != nil {
		return nil, err
	}
	env := ddlEnv.Bind
	if env.Rights != nil && !env.Rights.SeesAll(t) {
		return nil, errors.New("you may not read all of the table")
	}
	sql, err := s.statisticsQuery(st, t)
	if err != nil {
		return nil, err
	}
	query, err := env.Parse(dialect.Hive, sql)
	if err != nil {
		return nil, err
	}
	env.Foreign = nil // no other engine can do this
	return bind.Query(env, query.(*ast.Query))
}

// statisticsQuery returns the SQL text of a query that reads the columns and partitions that st names. It warns about named columns that do not support
// statistics.
func (s *Statement) statisticsQuery(st *ast.Analyze, t *catalog.Table) (string, error) {
	var counts, conds []string
	count := func(name string) { counts = append(counts, "count("+ast.HiveName(name)+")") }
	for _, c := range t.Columns {
		if st.ForColumns && len(st.Columns) == 0 && hasStatistics(c.Type) {
			count(c.Name)
		}
	}
	for _, id := range st.Columns {
		named := func(c catalog.Column) bool { return strings.EqualFold(c.Name, id.Name) }
		switch i := slices.IndexFunc(t.Columns, named); {
		case i >= 0 && hasStatistics(t.Columns[i].Type), i < 0 && id.Name == rawColumn:
			count(id.Name)
		case i >= 0:
			s.Warn(warning.Statistics.Newf("ANALYZE skips %s: arrays and maps have no statistics", id.Name))
		case !slices.ContainsFunc(t.Partition, named): // the values of a partition column are known
			s.Warn(warning.Statistics.Newf("ANALYZE skips %s: %s has no such column", id.Name, t.FullName()))
		}
	}
	if times := timeFields(t); times != nil && !namesRecords(st) {
		if !serde.HasRecords(t.Format.Reader()) { // the files have the other statistics themselves
			counts = nil
		}
		for _, field := range times {
			counts = append(counts, "count("+field+")")
		}
	}
	if len(counts) == 0 {
		return "", errors.New("none of the columns supports statistics")
	}
	sql := fmt.Sprintf("select %s from %s.%s", strings.Join(counts, ", "), ast.HiveName(t.Database), ast.HiveName(t.Name))
	if st.Partition != nil {
		for _, item := range st.Partition.Items {
			if !slices.ContainsFunc(t.Partition, func(c catalog.Column) bool { return strings.EqualFold(c.Name, item.Key.Name) }) {
				return "", fmt.Errorf("%s is not one of its partition columns", item.Key.Name)
			}
			if item.Value != nil {
				conds = append(conds, fmt.Sprintf("%s = (%s)", ast.HiveName(item.Key.Name), ast.Print(item.Value)))
			}
		}
	}
	if len(conds) > 0 {
		sql += " where " + strings.Join(conds, " and ")
	}
	return sql, nil
}

// timeFields returns, as SQL, the columns and map entries from which scans of t record their times.
func timeFields(t *catalog.Table) (fields []string) {
	e := eventtime.Recorded(t)
	if e == nil {
		return nil
	}
	for _, f := range slices.Concat(e.Sources...) {
		at := t.ColumnIndex(f.Column)
		if at < 0 {
			return nil
		}
		field := ast.HiveName(f.Column)
		if t.Columns[at].Type.ID() == arrow.MAP {
			field += "[" + ast.Quote(f.Path[0]) + "]"
		}
		fields = append(fields, field)
	}
	return fields
}

// hasStatistics reports whether a column of type t, or one of its fields, can have statistics.
func hasStatistics(t arrow.DataType) bool {
	if s, ok := t.(*arrow.StructType); ok {
		return slices.ContainsFunc(s.Fields(), func(f arrow.Field) bool { return hasStatistics(f.Type) })
	}
	return summary.Possible(t) != 0
}
