// Package deparse translates a bound query to the SQL of another engine, such that the engine returns the same rows as winnow would. Anything that the
// engine cannot compute with the same result is an error before the query is sent.
//
// Each engine is described by one Go file, such as trino.go, and one function table, such as trino.tsv. Read SQL and Target first, then dialect.
package deparse

import (
	"context"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/diag"
)

// Target is an external engine for which the function SQL can generate queries. The functions Trino, Athena, Spark and Hive create Targets.
type Target struct {
	// Table returns the quoted name of a table in the target engine, or an error that explains why the engine cannot read it. It is called for each use
	// of a table.
	Table func(t *catalog.Table) (string, error)
	// Column is called after Table. It returns the error of a query that uses the column, or nil. It may be nil.
	Column func(t *catalog.Table, name string) error
	// Session is the session of the statement. Constant expressions such as current_date are evaluated in it, and clock functions use its time zone. If
	// it is nil, the time zone is UTC.
	Session *funcs.Session
	dialect
}

// mostText is the maximum length of a generated statement in bytes. Trino's limit is a million characters.
const mostText = 1_000_000

// SQL translates n, a plan from bind.Query, into a single statement for the target engine, without a trailing semicolon. The statement's columns have
// the same names as the plan's result columns. If the engine has no equivalent for a function or clause, SQL returns an Unsupported error that names it
// and gives its position.
func SQL(n logical.Node, to *Target) (string, error) {
	target := *to
	if target.Session == nil {
		target.Session = &funcs.Session{Now: time.Now(), Zone: time.UTC}
	}
	p := &printer{Target: &target, shared: map[uint32]string{}, names: map[string]bool{}, exists: map[uint32]string{}}
	n, err := optimize.Simplify(context.Background(), target.Session, n)
	if err != nil {
		return "", err
	}
	b, err := p.node(n)
	if err != nil {
		return "", err
	}
	text, err := p.answer(b, n.Fields())
	if err != nil {
		return "", err
	}
	if len(p.with) > 0 {
		text = "WITH " + strings.Join(p.with, ", ") + " " + text
	}
	if len(text) > mostText {
		return "", diag.Errorf(diag.Limit, "the statement for %s has %d bytes, more than its limit of %d", p.title, len(text), mostText)
	}
	return text, nil
}

// printer writes one statement.
type printer struct {
	*Target
	shared map[uint32]string // names of the subqueries in WITH, by logical.Shared.ID
	with   []string          // their definitions
	names  map[string]bool   // aliases of tables and subqueries that are taken
	params int               // number of lambda parameters so far
	exists map[uint32]string // conditions with EXISTS, by the ID of the column of a logical.Mark join
}

// alias returns a unique name for a table or subquery.
func (p *printer) alias(want string) string {
	if want == "" {
		want = "q"
	}
	return unique(strings.ToLower(want), p.names)
}

// columnName returns a name for f as a column of a subquery. It chooses a name that is not yet in the given set of used names, and adds it to the set.
func (p *printer) columnName(f logical.Field, taken map[string]bool) string {
	name := plain(f.Name)
	if p.hiveQL {
		name = hiveAlias(name)
	}
	return p.name(unique(name, taken))
}

// refuse returns the error for a part of the statement that the engine has no equivalent for.
func (p *printer) refuse(at diag.Span, what, why string) error {
	return diag.At(at, diag.Unsupported, "%s cannot be offloaded to %s: %s", what, p.title, why)
}
