package scan

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file passes filters with a long list of values, such as the keys of a join, from one task of a query to the
// next. Decoding 20,000 values takes about as long as reading a split.

// longList is the number of terms from which a filter is worth passing on.
const longList = 1000

// decodedFilters are the filters of a scan. One task uses them at a time.
type decodedFilters struct {
	spec  *winnowpb.Scan
	conds []expr.Expr
}

// filtersKey is the key in Env.Shared of a scan's pool of decodedFilters.
type filtersKey struct{ scanID uint32 }

// acquireFilters returns the filters of an earlier task, or else decodes them.
func acquireFilters(env *op.Env, spec *winnowpb.Scan) (*decodedFilters, error) {
	if f, ok := env.Shared.Pool(filtersKey{spec.ScanId}).Get().(*decodedFilters); ok && proto.Equal(f.spec, spec) {
		return f, nil
	}
	conds, err := env.ExprsOf(spec.Filters)
	return &decodedFilters{spec, conds}, err
}

// releaseFilters makes the filters available to the next task, if that is right and saves time.
func (s *scan) releaseFilters() {
	if f := s.decoded; f != nil && areReusable(f.conds) {
		s.env.Shared.Pool(filtersKey{s.spec.ScanId}).Put(f)
	}
	s.decoded = nil
}

func areReusable(conds []expr.Expr) bool {
	isLong := func(cond expr.Expr) bool { return expr.Size(cond, longList) >= longList }
	mayRememberRows := func(cond expr.Expr) bool { return expr.IsVolatile(cond) || expr.MayComplain(cond) }
	return slices.ContainsFunc(conds, isLong) && !slices.ContainsFunc(conds, mayRememberRows)
}
