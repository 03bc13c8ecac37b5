package execution

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// settleTypes is called before the held rows are released. It restarts a query that a late value in a column without
// a type would otherwise fail; see sample.Guesses.Settle.
func (r *runningRows) settleTypes() error {
	if !awaitsValues(r.plan.Logical) {
		return nil
	}
	err := r.s.Guesses.Settle()
	if err == nil {
		return nil
	}
	r.cancel(&diag.Error{Msg: err.Error(), Misfit: &diag.Misfit{}}) // as after a misfit, it keeps its slot
	for rec := range r.rows {
		r.drop(rec)
	}
	<-r.ended
	r.dropHeld()
	return err
}

// awaitsValues reports whether n can return rows while it still reads a column that was empty in the sample.
func awaitsValues(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Aggregate, *logical.Sort:
		return false
	case *logical.Scan:
		for key, value := range n.Table.Props {
			isAbout := func(c logical.ScanColumn) bool {
				return c.Source == logical.Data &&
					strings.HasPrefix(key+".", property.Mostly.For(n.Table.Columns[c.Index].Name).Key+".")
			}
			if n.Table.Guessed && property.IsAnyType(key, value) && slices.ContainsFunc(n.Columns, isAbout) {
				return true
			}
		}
	}
	return slices.ContainsFunc(n.Inputs(), awaitsValues)
}
