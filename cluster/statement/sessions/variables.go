package sessions

import (
	"slices"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// Scope says which variables a session replaces in its statements.
type Scope int

const (
	// AllVariables is Hive's rule: it includes the server's settings and environment.
	AllVariables Scope = iota
	// OwnVariables are those that the session has set. Trino and Athena have no variables, so their clients put any
	// text into a string without escaping ${…}.
	OwnVariables
	// NoVariables is for a stored statement whose variables were replaced when it was written.
	NoVariables
)

// SetScope is called before the first statement.
func (s *Session) SetScope(scope Scope) { s.scope = scope }

// Verbatim reports whether a ${…} that Substitute leaves is ordinary text, and not a variable that lacks a value.
func (s *Session) Verbatim() bool { return s.scope != AllVariables }

// CheckVariables warns about a variable without a value in the text of st. It refuses a statement that removes rows,
// because a condition on the text ${…} selects all rows or none. A verbatim session gets only the refusal.
func (s *Session) CheckVariables(text string, st ast.Statement, warn warning.Func) error {
	places := parse.Undefined(s.Dialect(), text)
	if len(places) == 0 || Handles(st) { // SET and PREPARE store their text for later
		return nil
	}
	switch outer := st.(type) {
	case *ast.CreateSchedule, *ast.AlterSchedule: // they are checked with the variables of a run
		return nil
	case *ast.Execute: // only its arguments count here, because the inner statement is checked when it runs
		places = slices.DeleteFunc(places, func(at diag.Span) bool { return at.Start < outer.Name.Span().End })
		_, st, _ = s.Executed(outer) // running it reports the error
	}
	remedy := "define it with SET or --hivevar"
	if s.Verbatim() {
		remedy = "put its value in its place"
	}
	return s.reportUndefined(text, places, st, remedy, warn)
}

// StoredChecker returns a function like CheckVariables for the texts of the views and functions that st uses, or nil.
func (s *Session) StoredChecker(st ast.Statement) func(dialect.Dialect, string, warning.Func) error {
	switch st.(type) {
	case nil, *ast.Show, *ast.Describe: // no rows are computed
		return nil
	}
	return func(d dialect.Dialect, text string, warn warning.Func) error {
		return s.reportUndefined(text, parse.Undefined(d, text), st, "define it and create its view or function again", warn)
	}
}

func (s *Session) reportUndefined(text string, places []diag.Span, st ast.Statement, remedy string, warn warning.Func) error {
	removes := len(places) > 0 && removesRows(st, s.ForStatement().Settings)
	if isText := s.Verbatim() && !removes; isText || len(places) == 0 {
		return nil
	}
	remedy += ", or write concat('$', '{…}') for that text"
	variable := text[places[0].Start:places[0].End]
	if removes && compat.Of(s.Settings()).Has(compat.RefusedVariables) {
		return diag.At(places[0], diag.Unknown, "the variable %s has no value, so nothing was changed", variable).
			WithHint("%s", remedy)
	}
	warn(warning.UndefinedVariable.Newf("the variable %s has no value, and is taken as text: %s", variable, remedy))
	return nil
}

// removesRows reports whether st can take rows from a table or a file, with the given settings.
func removesRows(st ast.Statement, set map[string]string) bool {
	intoOverwrites := settings.ExistingPartitions.Get(set) == "overwrite"
	switch st := st.(type) {
	case *ast.Delete, *ast.Truncate, *ast.DropTable, *ast.DropDatabase:
		return true
	case *ast.Insert:
		return st.Target.Overwrite || intoOverwrites
	case *ast.MultiInsert:
		for _, insert := range st.Inserts {
			if insert.Target.Overwrite || intoOverwrites {
				return true
			}
		}
	case *ast.Load:
		return st.Overwrite
	case *ast.CreateTable:
		return st.OrReplace
	case *ast.Unload:
		return settings.ForceOverwrite.Get(set) ||
			slices.ContainsFunc(st.Props, func(p ast.UnloadProp) bool { return p.Key == "overwrite" })
	case *ast.Explain:
		runs := st.Mode == ast.ExplainAnalyze || st.Mode == ast.ExplainHTML
		return runs && removesRows(st.Statement, set)
	case *ast.AlterTable:
		switch st.Action.(type) {
		case *ast.DropPartitions, *ast.SetLocation, *ast.RenamePartition, *ast.ExchangePartition:
			return true
		}
	}
	return false
}
