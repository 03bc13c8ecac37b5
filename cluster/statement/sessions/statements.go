package sessions

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// Handles reports whether st only changes or shows the state of a session, so that Session.Run runs it.
func Handles(st ast.Statement) bool {
	switch st.(type) {
	case *ast.Use, *ast.Set, *ast.SetSession, *ast.SetTimeZone, *ast.SetRole, *ast.Reset, *ast.Transaction, *ast.Prepare, *ast.Deallocate, *ast.Resource:
		return true
	}
	return false
}

// Outcome is the result of Session.Run.
type Outcome struct {
	Column  string          // name of the only column; "": the statement returns no rows
	Lines   []string        // its values
	Warning warning.Warning // may be empty
}

// SetColumn is the name of the column in which SET lists settings.
const SetColumn = "set"

// Run runs a statement for which Handles is true. The function checkDatabase must return an error if USE may not switch to the given database.
func (s *Session) Run(st ast.Statement, checkDatabase func(ast.Ident) error) (Outcome, error) {
	defer s.charge(0)
	if err := s.reserveFor(st); err != nil {
		return Outcome{}, err
	}
	switch st := st.(type) {
	case *ast.Use:
		return s.use(st, checkDatabase)
	case *ast.Set:
		return s.set(st)
	case *ast.SetSession:
		return s.setSession(st)
	case *ast.SetTimeZone:
		return s.setZone(st.Zone, st)
	case *ast.SetRole: // all roles are in force already
		return Outcome{}, nil
	case *ast.Reset:
		return s.reset(st)
	case *ast.Transaction:
		return s.transaction(st)
	case *ast.Prepare:
		s.setPrepared(st.Name.Name, prepared{string(st.Text), st.Statement})
		return Outcome{}, nil
	case *ast.Deallocate:
		return s.deallocate(st)
	case *ast.Resource:
		return s.resource(st)
	}
	return Outcome{}, diag.Errorf(diag.Internal, "unexpected statement in a session: %T", st)
}

func (s *Session) use(st *ast.Use, checkDatabase func(ast.Ident) error) (Outcome, error) {
	if err := checkDatabase(st.Database); err != nil {
		return Outcome{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.database = strings.ToLower(st.Database.Name)
	return Outcome{}, nil
}

// resource runs ADD, DELETE and LIST of files, jars and archives. The session only remembers their paths.
func (s *Session) resource(st *ast.Resource) (out Outcome, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	added := s.added[st.Kind]
	switch st.Verb {
	case "list":
		return Outcome{Column: "resource", Lines: slices.Clone(added)}, nil
	case "delete":
		added = slices.DeleteFunc(added, func(path string) bool { return slices.Contains(st.Paths, path) })
	default:
		if st.Kind == "jar" {
			out.Warning = warning.NoEffect.New("ADD JAR has no effect: winnow does not run Java code")
		}
		for _, path := range st.Paths {
			if !slices.Contains(added, path) {
				added = append(added, path)
			}
		}
	}
	s.added[st.Kind] = added
	return out, nil
}

// transaction begins or ends the transaction of the session. Nothing can be rolled back, so a transaction only causes writes to be rejected.
func (s *Session) transaction(st *ast.Transaction) (out Outcome, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch open := s.inTransaction; {
	case st.Verb == ast.Start && open:
		return Outcome{}, diag.At(st.Span(), diag.Unsupported, "a transaction cannot be started, because one is open already").WithHint("end it with COMMIT or ROLLBACK")
	case st.Verb == ast.Rollback && !open:
		return Outcome{}, diag.At(st.Span(), diag.Unsupported, "cannot roll back: no transaction is open, and earlier statements are already committed")
	case st.Verb == ast.Commit && !open && !st.IfOpen:
		out.Warning = warning.NoEffect.New("COMMIT has no effect: no transaction is open, " +
			"and each statement is committed when it ends")
	case st.Isolation != "":
		out.Warning = warning.NoEffect.New("the isolation level " + strings.ToUpper(st.Isolation) +
			" has no effect: each statement sees the tables as they are when it begins")
	}
	s.inTransaction = st.Verb == ast.Start
	return out, nil
}

// RefuseWrites makes every statement that writes fail with err.
func (s *Session) RefuseWrites(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noWrites = err
}

// CheckWrite returns an error if st writes after RefuseWrites, or in a transaction, where ROLLBACK could not undo it.
func (s *Session) CheckWrite(st ast.Statement) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if OnlyReads(st) {
		return nil
	}
	if !s.inTransaction {
		return s.noWrites
	}
	return diag.Errorf(diag.Unsupported, "a write inside a transaction is refused, because it could not be rolled back").
		WithHint("end the transaction with COMMIT, or turn autocommit on: each statement is then atomic")
}

// OnlyReads reports whether st leaves tables, files and the catalog as they are. EXECUTE is judged by the statement that it runs.
func OnlyReads(st ast.Statement) bool {
	switch st := st.(type) {
	case *ast.Query, *ast.Tail, *ast.Show, *ast.ShowRights, *ast.Describe, *ast.Execute, *ast.KillQuery, *ast.Dfs, *ast.Refresh, *ast.ReloadFunctions, *ast.Source:
		return true
	case *ast.Explain:
		return st.Mode != ast.ExplainAnalyze && st.Mode != ast.ExplainHTML || OnlyReads(st.Statement)
	case *ast.Msck:
		return !st.Repair && !st.Add && !st.Drop
	}
	return Handles(st)
}

// ReturnsRows reports whether sql is a statement that returns a result set, even an empty one. It only parses the statement.
func (s *Session) ReturnsRows(sql string) bool {
	_, st, err := s.Parse(sql)
	return err == nil && s.returnsRows(st)
}

func (s *Session) returnsRows(st ast.Statement) bool {
	switch st := st.(type) {
	case *ast.Query, *ast.Tail, *ast.Show, *ast.ShowRights, *ast.Describe, *ast.Explain, *ast.Dfs:
		return true
	case *ast.Set:
		return st.Value == nil
	case *ast.Resource:
		return st.Verb == "list"
	case *ast.Msck:
		return !st.Repair
	case *ast.Execute:
		_, named, err := s.Executed(st)
		return err == nil && s.returnsRows(named)
	}
	return false
}
