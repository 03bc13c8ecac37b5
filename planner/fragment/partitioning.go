package fragment

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// partitioning describes which rows of a stage are known to be in the same task. It has one set of column IDs per partition key. A partition key is a
// key of the last exchange, or a column by which a scan groups its partitions. The columns of a set have equal values in every row. A nil value means
// that the partitioning is unknown.
//
// An operator needs no exchange if it only requires rows with equal values in these columns to be in one task.
type partitioning [][]uint32

// columnID returns the ID of e if it is a column. ok is false for other expressions.
func columnID(e *winnowpb.Expr, fields []logical.Field) (uint32, bool) {
	c, ok := e.Kind.(*winnowpb.Expr_Column)
	if !ok {
		return 0, false
	}
	return fields[c.Column].ID, true
}

// byColumns returns the partitioning that results from hash-partitioning the rows on keys. It returns nil if a key is not a plain column.
func byColumns(keys []*winnowpb.Expr, fields []logical.Field) partitioning {
	by := make(partitioning, len(keys))
	for i, k := range keys {
		id, ok := columnID(k, fields)
		if !ok {
			return nil
		}
		by[i] = []uint32{id}
	}
	return by
}

// keyIndexes finds a key in each column set of the partitioning, and returns the indexes of these keys. ok is false if some set contains none of the
// keys; rows with equal keys can then be in different tasks.
func (by partitioning) keyIndexes(keys []*winnowpb.Expr, fields []logical.Field) (indexes []int, ok bool) {
	first := map[uint32]int{}
	for i, k := range slices.Backward(keys) {
		if id, ok := columnID(k, fields); ok {
			first[id] = i
		}
	}
	for _, set := range by {
		at := len(keys)
		for _, id := range set {
			if i, ok := first[id]; ok {
				at = min(at, i)
			}
		}
		if at == len(keys) {
			return nil, false
		}
		indexes = append(indexes, at)
	}
	return indexes, len(by) > 0
}

// renamed returns the partitioning of the rows after a projection, which gives columns other IDs.
func (by partitioning) renamed(exprs []expr.Expr, out []logical.Field) partitioning {
	named, setsOf := make(partitioning, len(by)), map[uint32][]int{}
	for k, set := range by {
		for _, id := range set {
			setsOf[id] = slices.Compact(append(setsOf[id], k))
		}
	}
	for i, e := range exprs {
		col, ok := e.(*expr.Column)
		if !ok {
			continue
		}
		for _, k := range setsOf[col.ID] {
			named[k] = append(named[k], out[i].ID)
		}
	}
	return named.known()
}

// in returns the partitioning restricted to the columns that are in fields.
func (by partitioning) in(fields []logical.Field) partitioning {
	left, columns := make(partitioning, len(by)), logical.SchemaOf(fields)
	for k, set := range by {
		for _, id := range set {
			if columns.Has(id) {
				left[k] = append(left[k], id)
			}
		}
	}
	return left.known()
}

// known returns the partitioning unchanged, or nil (unknown) if one of its column sets is empty.
func (by partitioning) known() partitioning {
	if len(by) == 0 || slices.ContainsFunc(by, func(set []uint32) bool { return len(set) == 0 }) {
		return nil
	}
	return by
}

// withEqual extends each set with the columns that a join makes equal to one of its members.
func (by partitioning) withEqual(left, right []*winnowpb.Expr, lfields, rfields []logical.Field) partitioning {
	out := make(partitioning, len(by))
	for k, set := range by {
		out[k] = slices.Clone(set)
		for i := range left {
			l, lok := columnID(left[i], lfields)
			r, rok := columnID(right[i], rfields)
			switch {
			case !lok || !rok:
			case slices.Contains(set, l):
				out[k] = append(out[k], r)
			case slices.Contains(set, r):
				out[k] = append(out[k], l)
			}
		}
	}
	return out
}

// satisfies reports whether rows of p with equal keys are already in the same task.
func (p *stageBuilder) satisfies(keys []*winnowpb.Expr) bool {
	_, ok := p.partitioning.keyIndexes(keys, p.fields)
	return p.distribution == single || ok
}

// hashKeys returns the indexes of the keys on which p is hash-partitioned. ok is false if p is not hash-partitioned on a subset of keys.
func (p *stageBuilder) hashKeys(keys []*winnowpb.Expr) (indexes []int, ok bool) {
	if p.distribution != hashed {
		return nil, false
	}
	return p.partitioning.keyIndexes(keys, p.fields)
}

// joinPartitioning returns the partitioning of the rows of a join.
func joinPartitioning(n *logical.Join, pb *winnowpb.Join, left, right *stageBuilder) partitioning {
	by := left.partitioning
	switch n.Kind {
	case logical.Inner:
		by = by.withEqual(pb.LeftKeys, pb.RightKeys, left.fields, right.fields)
	case logical.Right, logical.RightSemi, logical.RightAnti:
		by = right.partitioning
	case logical.Full:
		return nil
	}
	return by.in(n.Fields())
}
