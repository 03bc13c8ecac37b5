package parse

import (
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/dialect"
)

func TestSplitWithStandardQuoting(t *testing.T) {
	want := []string{
		`create table a (s string) tblproperties ("quote" = "\";")`,
		`create table b comment 'it\'s' stored as orc as select 'C:\' as "\"`,
		`alter table a add partition (k = 'C:\') location /* ' */ 'it\'s;' partition (k = '\')`,
		`explain create table c (s string) row format delimited fields TERMINATED BY '\'' ';'`,
		`select location "l", '\', properties('\'), my_comment '\'`,
		`select ';'`,
	}
	got, _ := Split(dialect.Of(map[string]string{"winnow.quoting": "standard"}), strings.Join(want, ";")+";")
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
