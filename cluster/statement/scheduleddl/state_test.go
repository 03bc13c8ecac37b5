package scheduleddl

import (
	"testing"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/proto/settings"
)

func TestQueryKeepsItsDecimalLiterals(t *testing.T) {
	q := &schedule.Query{Settings: dialect.Athena.Settings()}
	if dialect.DoubleLiterals(StateOf(q, nil).Settings) {
		t.Error("a query that was stored without a rule reads 1.5 as a double")
	}
	q.Settings[settings.DecimalLiterals.Key] = settings.AsDouble
	if !dialect.DoubleLiterals(StateOf(q, nil).Settings) {
		t.Error("the stored rule is ignored")
	}
}
