package web

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/server/web/logview"
)

func TestChartOfResult(t *testing.T) {
	c := newClient(t)
	const errors = "select timestamp '1970-01-01 00:01:00' as time, 'ERROR' as level, 1200 as records"
	for _, test := range []struct {
		sql  string
		in   chartRequest
		want string // the labels of the x axis, the values and the note, or the reason
	}{
		{errors, chartRequest{Kind: "bar", Buckets: &logview.Buckets{Step: 60, Count: 3}}, "[1970-01-01 00:00 1970-01-01 00:01 1970-01-01 00:02] [[0 1,200 0]]"},
		{
			errors + " union all select null, 'INFO', 7", chartRequest{Buckets: &logview.Buckets{First: 60, Step: 60, Count: 1}},
			"[1970-01-01 00:01] [[1,200]]Records without a time are not counted here: 7.",
		},
		{
			"select cast(null as timestamp) as time, 7 as records", chartRequest{Buckets: &logview.Buckets{First: 60, Step: 60, Count: 1}},
			"[1970-01-01 00:01] [[0]]Records without a time are not counted here: 7.",
		},
		{
			"select timestamp '0001-01-01 00:00:00' as time, 7 as records", chartRequest{Buckets: &logview.Buckets{First: -62135596800, Step: 86400, Count: 2}},
			"[0001-01-01 0001-01-02] [[7 0]]",
		},
		{errors, chartRequest{X: "level"}, "[ERROR] [[1,200]]"},
		{errors, chartRequest{Y: "none"}, `no column "none" in the result`},
		{errors + " where false", chartRequest{}, "nothing to draw: the result has no rows"},
		{errors + ", repeat('x', 100) as message", chartRequest{Unasked: true}, ""},
	} {
		var got struct {
			Reason string
			Chart  struct{ Note string }
			Labels []string
			Panels []panelTexts
		}
		c.post("/ui/result/"+c.run(test.sql).ID+"/chart", test.in, &got)
		if len(got.Panels) > 0 {
			got.Reason = fmt.Sprint(got.Labels, got.Panels[0].Values) + got.Chart.Note
		}
		if got.Reason != test.want {
			t.Errorf("%s, %+v: got %q, want %q", test.sql, test.in, got.Reason, test.want)
		}
	}
}

func TestForgottenResultIsGone(t *testing.T) {
	c := newClient(t)
	st := c.run("select 1")
	c.post("/ui/cancel", map[string]any{"id": st.ID, "forget": true}, &st)
	if code, body := c.get("/ui/result/" + st.ID); code != http.StatusNotFound || !strings.Contains(string(body), "no longer stored") {
		t.Errorf("%d %s", code, body)
	}
}
