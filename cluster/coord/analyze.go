package coord

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/cluster/skipping"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/summary"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag"
)

// rawColumn is the name of the column that has the whole record.
const rawColumn = "$raw"

// analyzeTable runs ANALYZE TABLE. Only FOR COLUMNS has work to do. Scripts for Hive run it on tables of every kind and do not depend on its effect,
// so what keeps it from building statistics is a warning.
func (s *statement) analyzeTable(ctx context.Context, st *ast.Analyze) (*Result, error) {
	env, err := s.ddlEnv(ctx)
	if err != nil {
		return nil, err
	}
	t, err := env.DataTable(st.Name)
	if err != nil {
		return nil, err
	}
	done := s.c.done()
	if !st.ForColumns || st.NoScan {
		return done, nil
	}
	done.summary.Outcome, err = s.buildStatistics(ctx, st, t)
	if kind := diag.KindOf(err); err != nil && (ctx.Err() != nil || errors.Is(err, catalog.ErrStale) || kind == diag.Cancelled || kind == diag.Timeout) {
		return nil, err
	}
	if err != nil {
		s.warned = append(s.warned, fmt.Sprintf("the statistics of %s are not built: %v", t.FullName(), err))
	}
	return done, nil
}

// buildStatistics reads the files of t that lack statistics, and says what it has done.
func (s *statement) buildStatistics(ctx context.Context, st *ast.Analyze, t *catalog.Table) (outcome string, err error) {
	p, err := s.statisticsPlan(ctx, st, t)
	if err != nil {
		return "", err
	}
	tooNew, err := s.unsettled(ctx, p)
	if err != nil {
		return "", err
	}
	s.more, s.analyzing = true, true
	sum, err := s.analyze(ctx, p)
	if err != nil {
		return "", err
	}
	op.MergeStats(s.stats, sum.Stats)
	if tooNew > 0 {
		s.warned = append(s.warned, fmt.Sprintf("%s of %s changed a moment ago, so a further change could go unnoticed: run ANALYZE again later",
			countOfFiles(tooNew), t.FullName()))
	}
	lacking, err := s.lacking(ctx, p)
	if err != nil {
		return "", err
	}
	if lacking > 0 {
		s.warned = append(s.warned, fmt.Sprintf("the statistics of %s of %s were not kept: a file is damaged, or the cache is too small or cannot be written",
			countOfFiles(lacking), t.FullName()))
	}
	return fmt.Sprintf("analyzed %s; %d had statistics already", countOfFiles(sum.Stats.Files+sum.Stats.FilesCached), sum.Stats.FilesSkipped-tooNew), nil
}

func countOfFiles(n int64) string {
	if n == 1 {
		return "1 file"
	}
	return fmt.Sprintf("%d files", n)
}

// statisticsPlan returns an admitted plan that reads the columns and partitions of st with the rights of the user.
func (s *statement) statisticsPlan(ctx context.Context, st *ast.Analyze, t *catalog.Table) (*planner.Planned, error) {
	if t.Handler != "" {
		return nil, errors.New("its rows come from a handler, and not from files")
	}
	if s.cache() == nil {
		return nil, errors.New("they are kept in the cache, which is off")
	}
	env, err := s.bindEnv(ctx)
	if err != nil {
		return nil, err
	}
	if env.Rights != nil && !env.Rights.SeesAll(t) {
		return nil, errors.New("you may not read all of the table")
	}
	sql, err := s.statisticsQuery(st, t)
	if err != nil {
		return nil, err
	}
	query, err := s.parse(dialect.Hive, sql)
	if err != nil {
		return nil, err
	}
	env.Foreign = nil // no other engine can do this
	n, err := bind.Query(env, query.(*ast.Query))
	if err != nil {
		return nil, err
	}
	p, err := s.admitted(ctx, n)
	if err != nil {
		return nil, err
	}
	for _, scan := range dispatch.ScanNodes(p.Plan) {
		if why := skipping.WhyNoStatistics(scan); why != "" {
			return nil, errors.New(why)
		}
	}
	return p, nil
}

// statisticsQuery returns a query that reads the columns and partitions of st. It warns of named columns that can have no statistics.
func (s *statement) statisticsQuery(st *ast.Analyze, t *catalog.Table) (string, error) {
	var counts, conds []string
	count := func(name string) { counts = append(counts, "count("+ast.HiveName(name)+")") }
	for _, c := range t.Columns {
		if len(st.Columns) == 0 && hasStatistics(c.Type) {
			count(c.Name)
		}
	}
	for _, id := range st.Columns {
		named := func(c catalog.Column) bool { return strings.EqualFold(c.Name, id.Name) }
		switch i := slices.IndexFunc(t.Columns, named); {
		case i >= 0 && hasStatistics(t.Columns[i].Type), i < 0 && id.Name == rawColumn:
			count(id.Name)
		case i >= 0:
			s.warned = append(s.warned, fmt.Sprintf("ANALYZE leaves out %s: it builds no statistics of arrays and maps", id.Name))
		case !slices.ContainsFunc(t.Partition, named): // the values of a partition column are known
			s.warned = append(s.warned, fmt.Sprintf("ANALYZE leaves out %s: %s has no such column", id.Name, t.FullName()))
		}
	}
	if len(counts) == 0 {
		return "", errors.New("none of the columns can have any")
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

// hasStatistics reports whether a column of type t, or one of its fields, can have statistics.
func hasStatistics(t arrow.DataType) bool {
	if s, ok := t.(*arrow.StructType); ok {
		return slices.ContainsFunc(s.Fields(), func(f arrow.Field) bool { return hasStatistics(f.Type) })
	}
	return summary.Possible(t) != 0
}

// unsettled lists the files of p for its run, and returns how many of them are too new for the cache.
func (s *statement) unsettled(ctx context.Context, p *planner.Planned) (files int64, err error) {
	if err := s.findAll(ctx, p); err != nil {
		return 0, err
	}
	listed, err := s.packed(p.Plan)
	for _, l := range listed {
		for _, split := range l.Splits {
			for _, f := range split.Files {
				if f.Pack == 0 && f.Offset == 0 {
					files++
				}
			}
		}
	}
	return files, err
}

// lacking returns how many files of p, which were listed for its run, another ANALYZE would read again.
func (s *statement) lacking(ctx context.Context, p *planner.Planned) (int64, error) {
	listed, err := s.packed(p.Plan)
	if err != nil {
		return 0, err
	}
	files := int64(0)
	for _, stage := range p.Plan.Stages {
		for _, src := range stage.Scans {
			scan, err := skipping.New(ctx, skipping.Config{Cache: s.cache(), Session: p.Plan.Session, Analyze: true}, stage, src, dispatch.ScanNode(stage, src))
			if err != nil {
				return 0, err
			}
			for _, split := range listed[src.ScanId].Splits {
				left, _, err := scan.Apply(split)
				if err != nil {
					return 0, err
				}
				for _, f := range left.GetFiles() {
					if f.Offset == 0 { // the other ranges of a file that cannot be cut have no rows, and get no statistics
						files++
					}
				}
			}
		}
	}
	return files, nil
}
