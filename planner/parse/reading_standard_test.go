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
		`select ';'`,
	}
	got, _ := Split(dialect.Of(map[string]string{"winnow.quoting": "standard"}), strings.Join(want, ";")+";")
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
