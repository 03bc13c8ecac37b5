package ddl

import (
	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/warning"
)

// Current is like Table, but a table with metadata of its own has the columns that a query would get.
func (e *Env) Current(n ast.QName) (*catalog.Table, error) {
	t, err := e.Table(n)
	if err != nil {
		return t, err
	}
	r, whole := e.Bind.Rights, t
	if r != nil {
		whole = r.Original(t)
	}
	if view := bind.ShownView(e.Bind, whole); view != whole {
		if r != nil {
			view = r.Shown(view)
		}
		return view, nil
	}
	pinned, err := e.Bind.Pinned(whole)
	switch {
	case err != nil || pinned == whole:
		return t, err
	case pinned.Refused != nil:
		e.Bind.Warn(warning.TableVersion.Newf("the columns are those that the catalog has: %v", pinned.Refused))
		return t, nil
	case r == nil:
		return pinned, nil
	}
	return r.Shown(pinned), e.Bind.Files(r, t)
}
