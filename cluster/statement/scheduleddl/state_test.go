package scheduleddl_test

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/statement/scheduleddl"
	"github.com/winnowdb/winnow/cluster/statement/sessions"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/proto/settings"
)

func TestQueryKeepsItsDecimalLiterals(t *testing.T) {
	q := &schedule.Query{Settings: dialect.Athena.Settings(), Statement: "select 1.5"}
	if dialect.DoubleLiterals(scheduleddl.StateOf(q, nil).Settings) {
		t.Error("a query that was stored without a rule reads 1.5 as a double")
	}
	q.Settings[settings.DecimalLiterals.Key] = settings.AsDouble
	if !dialect.DoubleLiterals(scheduleddl.StateOf(q, nil).Settings) {
		t.Error("the stored rule is ignored")
	}
}

func TestQueryOfLaterLevelIsRefused(t *testing.T) {
	session := sessions.New(sessions.Config{})
	session.Resume(scheduleddl.StateOf(&schedule.Query{Settings: map[string]string{settings.Compatibility.Key: "9.9"}}, nil))
	if _, _, err := session.Parse("select 1"); err == nil || !strings.Contains(err.Error(), "9.9") {
		t.Errorf("got %v", err)
	}
}

func TestDefaultsDoNotChangeQuotes(t *testing.T) {
	defaults := map[string]string{settings.Quoting.Key: "standard", settings.QuotedIdentifiers.Key: "standard"}
	if d := dialect.Of(settings.Over(defaults, scheduleddl.StateOf(&schedule.Query{}, nil).Settings)); d != dialect.Hive {
		t.Errorf("the statement is read as %s", d.Name)
	}
}
