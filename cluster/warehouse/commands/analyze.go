package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// rawColumn is the name of the column that contains the whole record.
const rawColumn = "$raw"

// Analyze runs ANALYZE TABLE. Every form but NOSCAN records the event times. A failure to build statistics is only a
// warning, because Hive scripts run the statement on all kinds of tables and do not depend on its effect. Other machines
// do depend on a shared index, so there a failure to read or write is an error.
func (s *Statement) Analyze(ctx context.Context, st *ast.Analyze) (out Outcome, err error) {
	t, err := s.analyzed(ctx, st)
	if err != nil {
		return Outcome{}, err
	}
	if st.NoScan || (!st.ForColumns && timeFields(t) == nil) {
		s.Warn(warning.NoEffect.New("this form of ANALYZE has no effect: " +
			"write COMPUTE STATISTICS FOR COLUMNS, without NOSCAN").AsNote())
		return out, nil
	}
	if t.Handler != "" {
		err = skipping.NoStatistics("its rows come from a storage handler, not from files")
	} else {
		out.Text, err = s.analyzeFiles(ctx, st, t)
	}
	d, ok := errors.AsType[*diag.Error](err)
	isMisfit := ok && d.Misfit != nil
	restarts := isMisfit || errors.Is(err, catalog.ErrStale) || s.MayRestart(err)
	if kind := diag.KindOf(err); err != nil && (ctx.Err() != nil || restarts || kind == diag.Cancelled || kind == diag.Timeout) {
		return Outcome{}, err
	}
	if err != nil && !errors.As(err, new(skipping.NoStatistics)) && s.HasIndex(t) {
		return Outcome{}, err
	}
	if err != nil {
		s.Warn(warning.Statistics.Newf("no statistics were built for %s: %v", t.FullName(), err))
	}
	return out, nil
}

// analyzed returns the table of st, or the one that is inferred for its path.
func (s *Statement) analyzed(ctx context.Context, st *ast.Analyze) (*catalog.Table, error) {
	env, err := s.Env(ctx)
	if err != nil {
		return nil, err
	}
	if st.Files == nil {
		return env.DataTable(st.Name)
	}
	t, _, err := env.Bind.File(st.Files, compat.Of(env.Bind.Session.Settings), s.Warn)
	if t == nil && err == nil {
		err = diag.At(st.Files.Span(), diag.Unsupported, "a list of files has no statistics").WithHint("name only the path")
	}
	return t, err
}

// analyzeFiles builds the statistics that st asks for, and those of the event times, in one scan.
func (s *Statement) analyzeFiles(ctx context.Context, st *ast.Analyze, t *catalog.Table) (string, error) {
	a := s.analysisOf(st, t)
	return s.BuildStatistics(ctx, t, a, st.Partition == nil, func() (logical.Node, error) {
		ddlEnv, err := s.Env(ctx)
		if err != nil {
			return nil, err
		}
		env := ddlEnv.Bind
		if st.Files == nil && env.Rights != nil && !env.Rights.SeesAll(t) {
			return nil, skipping.NoStatistics("you may not read all of the table")
		}
		read := a
		if st.ForColumns && len(st.Columns) == 0 {
			if read.Columns, err = s.columnsToCheck(ctx, t, a); err != nil {
				return nil, err
			}
		}
		sql, err := statisticsQuery(st, t, read)
		if err != nil {
			return nil, err
		}
		query, err := env.Parse(dialect.Hive, sql)
		if err != nil {
			return nil, err
		}
		env.Foreign = nil // no other engine can do this
		return bind.Query(env, query.(*ast.Query))
	})
}

// columnsToCheck returns the columns of a, or all columns if any of them may correct the sample of t.
func (s *Statement) columnsToCheck(ctx context.Context, t *catalog.Table, a skipping.Analysis) ([]string, error) {
	if all, err := s.CheckSample(ctx, t); !all || err != nil {
		return a.Columns, err
	}
	var names []string
	for _, c := range t.Columns {
		names = append(names, c.Name)
	}
	return names, nil
}

// analysisOf returns the statistics that st asks for. It warns about named columns that do not support any.
func (s *Statement) analysisOf(st *ast.Analyze, t *catalog.Table) (a skipping.Analysis) {
	all := st.ForColumns && len(st.Columns) == 0
	a.Text = all
	for _, c := range t.Columns {
		// A struct of a columnar file can have any other shape, which would fail a statement that has not named it.
		mayMismatch := !serde.HasRecords(t.Format.Reader()) && c.Type.ID() == arrow.STRUCT
		if all && hasStatistics(c.Type) && !mayMismatch {
			a.Columns = append(a.Columns, c.Name)
		}
	}
	for _, id := range st.Columns {
		named := func(c catalog.Column) bool { return strings.EqualFold(c.Name, id.Name) }
		switch i := slices.IndexFunc(t.Columns, named); {
		case i >= 0 && hasStatistics(t.Columns[i].Type):
			a.Columns = append(a.Columns, t.Columns[i].Name)
		case i >= 0:
			s.Warn(warning.Statistics.Newf("ANALYZE skips %s: arrays and maps have no statistics", id.Name))
		case id.Name == rawColumn:
			a.Text = true
		case !slices.ContainsFunc(t.Partition, named): // the values of a partition column are known
			s.Warn(warning.Statistics.Newf("ANALYZE skips %s: %s has no such column", id.Name, t.FullName()))
		}
	}
	if serde.HasRecords(t.Format.Reader()) {
		return a
	}
	if !s.HasIndex(t) || t.Version != nil { // the files or the metadata have the other statistics themselves
		a.Columns = nil
	} else if a.Text && !all {
		s.Warn(warning.Statistics.Newf("the index of %s gets no words of $raw, because columnar files have no text; "+
			"name the columns that you search, as in FOR COLUMNS id", t.FullName()).AsNote())
	}
	a.Text = false
	return a
}

// statisticsQuery returns the SQL text of a query that reads what a needs from the partitions that st names.
func statisticsQuery(st *ast.Analyze, t *catalog.Table, a skipping.Analysis) (string, error) {
	var fields, conds []string
	for _, name := range a.Columns {
		fields = append(fields, ast.HiveName(name))
	}
	fields = append(fields, timeFields(t)...)
	if a.Text {
		fields = append(fields, "*")
	}
	if format := serde.Columnar(t.Format.Reader()); len(fields) == 0 && format != nil {
		return "", skipping.NoStatistics(format.Title + " files have their own statistics")
	}
	if len(fields) == 0 {
		return "", skipping.NoStatistics("none of the columns supports statistics")
	}
	from := ast.HiveName(t.Database) + "." + ast.HiveName(t.Name)
	if st.Files != nil {
		from = ast.Print(st.Files)
	}
	sql := fmt.Sprintf("select count(%s) from %s", strings.Join(fields, "), count("), from)
	if st.Partition != nil {
		for _, item := range st.Partition.Items {
			if !slices.ContainsFunc(t.Partition, func(c catalog.Column) bool { return strings.EqualFold(c.Name, item.Key.Name) }) {
				return "", skipping.NoStatistics(item.Key.Name + " is not one of its partition columns")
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
		offsetMatters := datatype.IsTimestamp(f.Type) && e.Zone != "" && e.Zone != "UTC"
		if offsetMatters && serde.HasRecords(t.Format.Reader()) { // only the record shows whether it had one
			fields = append(fields, ast.HiveName(rawColumn))
		}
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
