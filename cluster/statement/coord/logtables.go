package coord

import (
	"context"

	"github.com/winnowdb/winnow/cluster/statement/pathtables"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// createLogTables creates the tables of logs that st is the first to name. The history does not show that.
func (n *Conn) createLogTables(ctx context.Context, st ast.Statement) error {
	statements, err := pathtables.LogStatements(ctx, n.source, n.Session.Database(), st)
	for _, sql := range statements {
		id := n.origin.ID // that of the user's statement
		n.SetNextID("")
		_, create, err := n.Session.Parse(sql)
		if err == nil {
			err = n.Quietly(func() error { return n.Do(ctx, create) })
		}
		if n.SetNextID(id); err != nil {
			return diag.Errorf(diag.KindOf(err), "%v", err) // without its place, which is not in the user's text
		}
	}
	return err
}
