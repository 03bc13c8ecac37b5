package bind

import (
	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// Pinned returns t as Pin gives it to the user of e.
func (e *Env) Pinned(t *catalog.Table) (*catalog.Table, error) {
	if e.Pin == nil {
		return t, nil
	}
	return e.Pin(e.Rights, t)
}

// WithFiles is like Pinned for callers that list the files of t themselves.
func (e *Env) WithFiles(t *catalog.Table) (*catalog.Table, error) {
	pinned, err := e.Pinned(t)
	if err == nil && pinned != t {
		err = pinned.Refused
	}
	return pinned, err
}

// pin returns the version of t that the query reads, here or in another engine.
func (b *binder) pin(t *catalog.Table, at diag.Span) (*catalog.Table, error) {
	t, err := b.env.Pinned(t)
	switch {
	case err != nil:
		return nil, err
	case t.Foreign && b.env.Foreign != nil:
		if t, err = b.env.Foreign(t); err != nil {
			return nil, diag.Place(err, at)
		}
	case t.Refused != nil:
		return nil, diag.Place(t.Refused, at)
	}
	return t, nil
}

// hasHidden reports whether the files of t have a virtual column.
func hasHidden(t *catalog.Table, source logical.ColumnSource) bool {
	return t.Version == nil || source != logical.Line && source != logical.FileModified && source != logical.PartitionName
}
