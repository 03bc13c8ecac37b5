package optimize

import (
	"context"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/logical"
)

// Simplify computes constant expressions and removes columns that nothing reads. The plan remains declarative: no execution strategy is chosen.
func Simplify(ctx context.Context, s *funcs.Session, n logical.Node) (logical.Node, error) {
	n, err := fold(ctx, &Env{Session: s}, n)
	if err != nil {
		return nil, err
	}
	if n, err = expandEventTime(ctx, &Env{Session: s}, n); err != nil {
		return nil, err
	}
	return pruneColumns(ctx, nil, n)
}
