package parse

import (
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// One parses SQL text that must contain exactly one statement.
func One(d dialect.Dialect, sql string) (ast.Statement, error) {
	list, err := Parse(d, sql)
	if err != nil {
		return nil, err
	}
	if len(list) != 1 {
		return nil, diag.Errorf(diag.Syntax, "expected one statement, found %d", len(list))
	}
	return list[0], nil
}

// MayHaveFraction is like ast.HasFraction for a statement in Athena's dialect. It is true if sql cannot be parsed,
// which can happen while its variables have no values.
func MayHaveFraction(sql string) bool {
	st, err := One(dialect.Athena, sql)
	return err != nil || ast.HasFraction(st)
}
