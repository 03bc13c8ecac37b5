package web

import (
	"testing"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/coord/coordtest"
	"github.com/winnowdb/winnow/planner/privileges"
)

// TestProgressInsideFile: the bar moves while one file is read, but not for a run that waits for its turn or for a user with a row filter.
func TestProgressInsideFile(t *testing.T) {
	t.Parallel() // the server waits some time before it responds that a run is still going
	rules, err := privileges.ParseRules([]byte(`{"tables": [{"user": "clerk", "table": "t", "filter": "s > 'a'"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	dir := coordtest.LargeFile(t)
	for user, visible := range map[string]bool{"root": true, "clerk": false} {
		coordinator, m := coordtest.New(t, func(cfg *coord.Config) {
			cfg.Rights = func() *privileges.Policy { return &privileges.Policy{Admins: []string{"root"}, Rules: rules} }
		})
		server := serve(t, Config{Coordinator: coordinator, Machine: m, Authenticated: true})
		paused, resume := coordtest.PauseInFile(t, coordinator, m)
		for _, sql := range []string{"create external table t (s string) location '" + dir + "'", "grant select on table t to user clerk"} {
			if st := server.as("root").run(sql); st.State != "done" {
				t.Fatalf("%s: %+v", sql, st.Error)
			}
		}
		c := server.as(user)
		var st, next status
		c.post("/ui/run", request{Session: "one", SQL: "select max(s) from t"}, &st)
		<-paused
		c.json("/ui/result/"+st.ID, &st)
		var detail history.Statement
		c.json("/ui/view/statement?of="+st.Query, &detail)
		if (st.Fraction > 0) != visible || (st.Bytes > 0) != visible || (detail.Fraction > 0) != visible || st.Fraction >= 1 {
			t.Errorf("%s sees %+v and %+v", user, st, detail)
		}
		if visible {
			if c.post("/ui/run", request{Session: "one", SQL: "select 1"}, &next); next.Fraction != 0 || next.Query != "" {
				t.Errorf("the run that waits has %+v", next)
			}
		}
		for resume(); st.State == "running"; {
			c.json("/ui/result/"+st.ID+"?wait=1000", &st)
		}
		if st.State != "done" || st.Fraction != 1 {
			t.Errorf("at the end %s sees %+v", user, st)
		}
	}
}
