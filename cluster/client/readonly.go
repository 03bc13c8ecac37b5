package client

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/sessions"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
)

// ReadOnly is a Client that refuses the statements which change more than their session. It judges them before they
// are sent, so it works with a server of any version. It prevents mistakes, and is no access control.
type ReadOnly struct {
	Client
	Refusal error
}

// Query implements Client.
func (c ReadOnly) Query(ctx context.Context, sql string, args ...any) (Rows, error) {
	return c.QueryWith(ctx, coord.Options{}, sql, args...)
}

// QueryWith implements Client.
func (c ReadOnly) QueryWith(ctx context.Context, o coord.Options, sql string, args ...any) (Rows, error) {
	if err := c.check(ctx, sql); err != nil {
		return nil, err
	}
	return c.Client.QueryWith(ctx, o, sql, args...)
}

func (c ReadOnly) check(ctx context.Context, sql string) error {
	switch strings.ToLower(parse.FirstWords(sql, 1)[0]) {
	case "select", "show", "describe", "set", "use": // whatever their variables hold
		return nil
	}
	text, err := c.substitute(ctx, sql)
	if err != nil {
		return err
	}
	list, err := parse.Parse(c.State().Dialect, text)
	if err != nil && strings.Contains(text, unknownValue) {
		return c.Refusal
	}
	for i := 0; i < len(list) && err == nil; i++ {
		err = c.checkStatement(ctx, list[i])
	}
	return err
}

// unknownValue stands for a variable that a server does not show. It can be parsed as a name or a value.
const unknownValue = "winnow_variable"

func (c ReadOnly) substitute(ctx context.Context, sql string) (string, error) {
	if e, ok := c.Client.(Embedded); ok {
		return e.Conn.Session.Substitute(sql)
	}
	var failure error
	text, err := parse.Substitute(sql, func(space, name string) (string, bool) {
		for _, asked := range []string{"hivevar", "hiveconf"} {
			if space != "" && space != asked {
				continue
			}
			shown, err := FirstValue(ctx, c.Client, "set "+asked+":"+name)
			failure = cmp.Or(failure, err)
			if _, value, isDefined := strings.Cut(shown, "="); isDefined {
				return value, true
			}
		}
		return unknownValue, true
	})
	return text, cmp.Or(failure, err)
}

func (c ReadOnly) checkStatement(ctx context.Context, st ast.Statement) error {
	isAllowed := sessions.OnlyReads(st)
	switch st := st.(type) {
	case *ast.Prepare:
		return c.checkStatement(ctx, st.Statement)
	case *ast.Execute:
		if st.Immediate != nil {
			return c.check(ctx, *st.Immediate)
		}
	case *ast.CreateMacro, *ast.DropMacro:
		isAllowed = true
	case *ast.CreateFunction:
		isAllowed = st.Temporary
	case *ast.DropFunction:
		isAllowed = st.Temporary
	case *ast.CreateTable:
		onlyDeclares := (st.External || st.LikeFile != nil) && st.As == nil
		hasScratchFolder := st.Location == "" && st.Stored == nil
		isAllowed = st.Temporary && (onlyDeclares || hasScratchFolder)
	case *ast.DropTable:
		return c.checkTemporary(ctx, st.Name)
	case *ast.AlterTable:
		switch st.Action.(type) {
		case *ast.SetProps, *ast.UnsetProps, *ast.SetSerDe:
			return c.checkTemporary(ctx, st.Name)
		}
	}
	if !isAllowed {
		return c.Refusal
	}
	return nil
}

func (c ReadOnly) checkTemporary(ctx context.Context, table ast.QName) error {
	var quoted []string
	for _, part := range table.Parts {
		quoted = append(quoted, ast.QuoteName(part.Name))
	}
	start, err := FirstValue(ctx, c.Client, "show create table "+strings.Join(quoted, "."))
	if err != nil && diag.KindOf(err) != diag.Unknown {
		return err
	}
	if !strings.HasPrefix(start, "CREATE TEMPORARY ") {
		return c.Refusal
	}
	return nil
}

// FirstValue returns the first value in the result of a statement, as text.
func FirstValue(ctx context.Context, c Client, sql string) (_ string, err error) {
	rows, err := c.Query(ctx, sql)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	rec, err := rows.Next(ctx)
	if err != nil {
		return "", err
	}
	defer rec.Release()
	return strings.Clone(datatype.Text(rec.Column(0), 0)), nil
}

// Unguarded returns c without its ReadOnly.
func Unguarded(c Client) Client {
	if guard, ok := c.(ReadOnly); ok {
		return guard.Client
	}
	return c
}
