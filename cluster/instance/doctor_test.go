package instance_test

import (
	"context"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// TestDoctorFormat runs the statements that doctor suggests, and checks that they skip a header but never a row of data.
func TestDoctorFormat(t *testing.T) {
	const commas = " row format delimited fields terminated by ','"
	for _, c := range []struct {
		name, definition, file string
		fixes, rows            int
		finding                string
	}{
		{"a bad value in the only column", "(d date)", "2026-01-07\nbad\n2026-01-08\n", 0, 3, "might be a header"},
		{"strings without a header", "(a string, b string)" + commas, "Ann,Oslo\nBernd,Rome\nCy,Lima\n", 0, 3, "might be a header"},
		{"strings below the column names", "(who string, town string)" + commas, "Who,Town\nBernd,Rome\nCy,Lima\n", 1, 2, "have a header"},
		{"numbers below other names", "(a int, b int)" + commas, "width,height\n1,2\n3,4\n", 1, 2, "have a header"},
		{"a header and another delimiter", "(a int, b int)", "a;b\n1;2\n3;4\n", 2, 2, "field delimiter"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			enginetest.Write(t, dir, txtar.File{Name: "t/a.csv", Data: []byte(c.file)})
			engine := enginetest.Open(t, enginetest.Config(dir), instance.Cluster{})
			conn := engine.Connect()
			t.Cleanup(func() { engine.Coord.Disconnect(context.Background()) })
			run := func(sql string) int {
				t.Helper()
				rows, _, err := enginetest.Rows(conn, sql)
				if err != nil {
					t.Fatalf("%s: %v", sql, err)
				}
				return strings.Count(rows, "\n")
			}
			run("create external table t " + c.definition + " location '" + dir + "/t'")
			findings, err := conn.Browser().Doctor(context.Background(), "t")
			if err != nil {
				t.Fatal(err)
			}
			fixes, found := 0, false
			for _, f := range findings {
				found = found || strings.Contains(f.What, c.finding)
				if strings.HasPrefix(f.Mend, "alter") {
					run(f.Mend)
					fixes++
				}
			}
			if rows := run("select * from t"); !found || fixes != c.fixes || rows != c.rows {
				t.Errorf("%d rows after the findings %q; want %d rows, %d fixes and %q", rows, findings, c.rows, c.fixes, c.finding)
			}
		})
	}
}
