package ddl_test

import (
	"testing"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ddl"
)

func TestViewType(t *testing.T) {
	for _, c := range []struct{ trino, hive string }{
		{"varchar", "string"},
		{"VARCHAR(7)", "varchar(7)"},
		{"varchar(0)", "string"},
		{"array(varchar(2147483647))", "array<string>"},
		{"row(a char(1000))", "struct<a:string>"},
		{"uuid", "string"},
		{"unknown", "void"},
		{"decimal(38,2)", "decimal(38,2)"},
		{"timestamp(3) with time zone", "timestamp with time zone"},
		{"timestamp(12)", "timestamp(9)"},
		{"interval day to second", "interval_day_time"},
		{"row(integer,varchar(0))", "struct<col1:int,col2:string>"},
		{"array(row(date date, from map(varchar, real)))", "array<struct<date:date,from:map<string,float>>>"},
		{`row("a, (b" integer,"C" row("d e" real))`, "struct<`a, (b`:int,c:struct<`d e`:float>>"},
		{"row(user-agent varchar,@t decimal(5, 2), 1st bigint)", "struct<`user-agent`:string,`@t`:decimal(5,2),`1st`:bigint>"},
		{"array<struct<a:string>>", "array<struct<a:string>>"},
	} {
		want, err := datatype.Parse(c.hive)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := ddl.ViewType(c.trino); err != nil || datatype.Name(got) != datatype.Name(want) {
			t.Errorf("%s: %v, %v; want %s", c.trino, got, err, c.hive)
		}
	}
	for _, text := range []string{"", "Geometry", "array(", "map(integer)", "decimal(99)"} {
		if got, err := ddl.ViewType(text); err == nil {
			t.Errorf("%q is %v", text, got)
		}
	}
}
