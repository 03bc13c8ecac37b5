package ddl

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/warning"
)

var (
	hasDefault = lazyregexp.New(`(?i)\bdefault\b`)
	constraint = lazyregexp.New(`(?i)\b(not\s+null|check|unique|primary\s+key|foreign\s+key|references)\b`)
	unenforced = lazyregexp.New(`(?i)\b(disable|not\s+enforced)\b`)
)

// WarnIneffective warns about the clauses of st that are accepted only so that scripts for Hive run.
func (e *Env) WarnIneffective(st ast.Statement) {
	switch st := st.(type) {
	case *ast.CreateTable:
		e.warnConstraints(slices.Concat(st.Columns, st.PartitionedBy), st.Constraints...)
	case *ast.DropTable:
		e.warnPurge(st.Purge)
	case *ast.AlterTable:
		e.warnIneffectiveAction(st.Action)
	}
}

func (e *Env) warnIneffectiveAction(action ast.AlterAction) {
	switch a := action.(type) {
	case *ast.AddColumns:
		e.warnConstraints(a.Columns)
	case *ast.ChangeColumn:
		e.warnConstraints([]ast.ColumnDef{a.New})
	case *ast.DropPartitions:
		e.warnPurge(a.Purge)
	case *ast.AddConstraint:
		e.Warn(warning.NoEffect.New("the statement has no effect: constraints are neither stored nor enforced"))
	case *ast.Touch, *ast.UpdateColumns, *ast.UpdateStatistics:
		e.Warn(warning.NoEffect.New("TOUCH, UPDATE COLUMNS and UPDATE STATISTICS have no effect"))
	}
}

// warnConstraints warns about the constraints of columns and of a table, unless they say that they are not enforced.
func (e *Env) warnConstraints(columns []ast.ColumnDef, texts ...string) {
	texts = slices.Clone(texts)
	for _, c := range columns {
		texts = append(texts, c.Constraints)
		if hasDefault().MatchString(c.Constraints) {
			e.Warn(warning.NoEffect.Newf("the DEFAULT of %s has no effect: an INSERT that leaves the column out writes NULL", c.Name.Name))
		}
	}
	var kinds []string
	for _, text := range slices.DeleteFunc(texts, unenforced().MatchString) {
		kinds = append(kinds, constraint().FindAllString(strings.ToUpper(text), -1)...)
	}
	if slices.Sort(kinds); len(kinds) > 0 {
		list := strings.Join(slices.Compact(kinds), ", ")
		e.Warn(warning.NoEffect.Newf("constraints have no effect (%s): rows that violate them are written and read", list))
	}
}

func (e *Env) warnPurge(purge bool) {
	if purge {
		e.Warn(warning.NoEffect.New("PURGE has no effect: only winnow vacuum deletes files, and it leaves those of external tables"))
	}
}
