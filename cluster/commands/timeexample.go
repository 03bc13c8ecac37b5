package commands

import (
	"context"
	"fmt"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/cluster/inspect"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/cluster/visibility"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

// addTimeExample looks at the files of t if the statement declares a number or a string as its time column, and adds the property that says how
// these write times. It warns if the files do not show that. old is t before the statement, or nil.
func (s *Statement) addTimeExample(ctx context.Context, old, t *catalog.Table) error {
	column, err := timecolumn.Of(t)
	if err != nil || column == nil || !column.Vague() || old != nil && timecolumn.Named(old) == column.Name {
		return err
	}
	example, why := "", "the table has no rows that agree with their folders"
	if old != nil || t.PathPartitioned() {
		cut := splits.DefaultConfig
		cut.Visible = &visibility.Filter{Snapshot: s.env.Bind.Snapshot}
		source := discover.Source{Warehouse: s.Source, Set: s.Set, Now: func() time.Time { return s.Session.Now }}
		if example, err = (inspect.Table{Table: t, Set: s.Set, Source: source, Splits: cut}).TimeExample(ctx, column); err != nil {
			why = err.Error()
		}
	}
	if example != "" {
		t.Props[timecolumn.ExampleProperty] = example
	} else {
		s.Warn(fmt.Sprintf("it is not known how %s writes times (%s): some conditions skip more folders if the property %q has one of its values",
			column.Name, why, timecolumn.ExampleProperty))
	}
	return context.Cause(ctx)
}
