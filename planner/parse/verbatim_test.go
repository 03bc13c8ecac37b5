package parse

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
)

func TestProtect(t *testing.T) {
	for d, sql := range map[dialect.Dialect]string{
		dialect.Hive:   `select '${env:A}', "it's ${a${b}}", '${run.date}' from t where s like '%${c}'`,
		dialect.Athena: `select 'it''s ${a${b}}', '${run.date}', U&'${c}\0041', U&'${d}#0041' uescape '#'`,
	} {
		want, err := One(d, sql)
		if err != nil {
			t.Fatal(err)
		}
		text := Protect(d, sql)
		got, err := One(d, text)
		if err != nil || !ast.Equal(got, want) || HasReference(text) || !strings.Contains(text, "${run.date}") {
			t.Errorf("%s: %s: %v", d.Name, text, err)
		}
	}
}
