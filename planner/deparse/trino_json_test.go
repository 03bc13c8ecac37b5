package deparse_test

import (
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/deparse"
	"github.com/winnowdb/winnow/planner/parse"
)

// TestTrinoJSON checks that the SQL/JSON functions reach Trino with their clauses.
func TestTrinoJSON(t *testing.T) {
	session := &funcs.Session{Zone: time.UTC, Database: "default", Settings: map[string]string{"winnow.dialect": "athena"}}
	env := &bind.Env{Snapshot: logs(t), Session: session, Shown: true}
	to := deparse.Trino()
	to.Session, to.Table = session, func(t *catalog.Table) (string, error) { return t.Name, nil }
	for _, call := range []string{
		`json_value(url, 'lax $[$I]' PASSING status AS "I" RETURNING integer ERROR ON EMPTY DEFAULT 7 ON ERROR)`,
		`json_query(url, 'lax $.a' WITH CONDITIONAL ARRAY WRAPPER EMPTY ARRAY ON EMPTY)`,
		`json_exists(url, 'lax $p' PASSING url FORMAT JSON AS "p" UNKNOWN ON ERROR)`,
		`json_object(KEY 'a' VALUE status ABSENT ON NULL)`,
		`json_exists(regexp_extract(regexp_extract(url, '(?i)a'), url), 'lax $')`, // patterns stay as written
	} {
		st, err := parse.Parse(dialect.Athena, "select "+call+" from logs")
		if err != nil {
			t.Fatal(err)
		}
		n, err := bind.Query(env, st[0].(*ast.Query))
		if err != nil {
			t.Fatal(err)
		}
		if text, err := deparse.SQL(n, to); err != nil || !strings.Contains(text, call) {
			t.Errorf("%s is written as %s, %v", call, text, err)
		}
	}
}
