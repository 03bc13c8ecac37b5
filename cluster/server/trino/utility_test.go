package trino

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestShapesOfResults(t *testing.T) {
	url := serve(t)
	for _, tt := range []struct {
		sql, column string
		counts      bool
	}{
		{eventsTable, "rows", true},
		{"create view v as select 1 as n", "rows", false},
		{"delete from events", "rows", false},
		{"show create table events", "Create Table", false},
		{"show create view v", "Create View", false},
		{"show create schema default", "Create Schema", false},
		{"explain select * from events", "Query Plan", false},
		{"explain (type validate) select * from events", "Valid", false},
	} {
		a, _ := firstPage(t, url, tt.sql, nil)
		hasOneRow := a.Data != nil && !strings.Contains(string(a.Data), "],[")
		if !hasOneRow || a.Columns[0].Name != tt.column || (a.UpdateCount != nil) != tt.counts {
			t.Errorf("%s: %+v %s", tt.sql, a.response, a.Data)
		}
	}
}

func TestUnknownCatalog(t *testing.T) {
	url := serve(t)
	for _, sql := range []string{"select * from a.b.c", "use a.b", "show schemas from a", "drop table a.b.c"} {
		if a, _ := firstPage(t, url, sql, nil); a.Error == nil || a.Error.Name != "CATALOG_NOT_FOUND" {
			t.Errorf("%s: %+v", sql, a.Error)
		}
	}
}

func TestQueryInfo(t *testing.T) {
	url := serve(t)
	done, _ := firstPage(t, url, "use default", nil)
	failed, _ := firstPage(t, url, "select nothing", nil)
	for id, want := range map[string]string{done.ID: `"state":"FINISHED"`, failed.ID: "COLUMN_NOT_FOUND", "x": "no query"} {
		resp, err := http.Get(url + "/v1/query/" + id)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil || !strings.Contains(string(body), want) {
			t.Errorf("got %s, %v; want %s", body, err, want)
		}
	}
}
