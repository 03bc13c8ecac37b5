package flightsql

import (
	"context"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// requote translates the quotes of sql to Hive's if they can only be the standard's, and otherwise returns sql. It is
// for other vendors' clients, which write standard SQL and show no warnings. Since the text changes, a view or a ticket
// that stores it means the same in any session.
func (ss *session) requote(ctx context.Context, sql string) string {
	if !strings.Contains(sql, `"`) || wantsRaw(ctx) || ss.hasChosenQuotes() {
		return sql
	}
	text, st, err := ss.conn.Session.Parse(sql)
	if usesVariables := text != sql; err != nil || st == nil || usesVariables {
		return sql // the caller parses it again, and reports the error
	}
	evidence := parse.StandardQuotes(sql, st)
	if evidence == parse.NoEvidence {
		return sql
	}
	requoted := parse.FromStandardQuotes(sql, st)
	if _, st, err = ss.conn.Session.Parse(requoted); err != nil {
		return sql
	}
	if evidence == parse.PointlessString && ss.isInvalid(ctx, requoted, st) {
		return sql
	}
	return requoted
}

func (ss *session) hasChosenQuotes() bool {
	values := ss.conn.Session.State().Settings
	_, isSet := values[settings.Quoting.Key]
	return isSet || ss.conn.Session.Dialect().QuotedNames || settings.QuotedIdentifiers.Get(values) == "none"
}

// isInvalid reports whether the query of st has a wrong name or type. An outage must not decide what quotes mean, so
// other errors do not count.
func (ss *session) isInvalid(ctx context.Context, text string, st ast.Statement) bool {
	var query *ast.Query
	ast.Walk(st, func(node ast.Node) bool {
		if query == nil {
			query, _ = node.(*ast.Query)
		}
		return query == nil
	})
	if query == nil {
		return true
	}
	if _, inserts := st.(*ast.Insert); !inserts { // the WITH of an INSERT is outside its query
		st = query
	}
	err := ss.conn.TryPrepare(ctx, text, st)
	return bind.MayDependOnValues(err) || diag.KindOf(err) == diag.Unknown
}
