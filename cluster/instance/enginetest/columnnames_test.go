package enginetest_test

import (
	"context"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// TestColumnNames: an alias in quotes keeps its case in results, as the tools expect that write one; others are in lower case, as Hive has
// them, or as typed in Athena's dialect.
func TestColumnNames(t *testing.T) {
	conn := enginetest.Connect(t, t.TempDir())
	for _, tt := range []struct{ sql, want string }{
		{"select 1 as Total, 2 as `Total Cost`, 3 as \"Other\"", "total|Total Cost|Other"},
		{"select 1 as \"Total\", 2 as total", "Total|total_1"},
		{"select * from (select 1 as \"Total\") x", "Total"},
		{"select x.`total`, x.Total as y from (select 1 as \"Total\") x", "Total|y"},
		{"select max(`Total`) over () as M, `TOTAL` from (select 1 as \"Total\") x order by \"Total\"", "m|Total"},
		{"with q(`A`, B) as (select 1, 2) select * from q", "A|b"},
		{"create table kept as select 1 as \"Total\"", ""},
		{"select * from kept", "total"},
		{"set winnow.dialect=athena", ""},
		{"select 1 as Total, 2 as \"Total Cost\", 3 as Total", "Total|Total Cost|Total"},
		{"select TOTAL from kept", "TOTAL"},
		{"select * from kept a cross join kept b", "total|total"},
		{"create table twice as select a.total, b.total as other from kept a cross join kept b", ""},
	} {
		res, err := conn.Query(context.Background(), tt.sql)
		if err != nil {
			t.Errorf("%s: %v", tt.sql, err)
			continue
		}
		var names []string
		for _, f := range res.Schema.Fields() {
			names = append(names, f.Name)
		}
		if got := strings.Join(names, "|"); got != tt.want {
			t.Errorf("%s: columns %s, want %s", tt.sql, got, tt.want)
		}
		if err := res.Close(); err != nil {
			t.Errorf("%s: %v", tt.sql, err)
		}
	}
}
