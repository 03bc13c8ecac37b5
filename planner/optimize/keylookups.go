package optimize

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// This file is the part of deriveKeys for tables with a shared index. Most files pass a Bloom filter by chance if it is
// asked for thousands of keys. An index finds just the files that have them, so a larger input is worth evaluating.

// lookupLimits are the limits for a plan in which an index can look up the keys of a join.
func lookupLimits() keyLimits {
	const keys = 25_000
	return keyLimits{
		fewKeys: keys, mostKeys: keys, terms: 4 * keys, tableBytes: smallFilteredBytes,
		cells: cellLimit{count: 4 * mostCells, bytes: 4 * mostCellBytes},
	}
}

func (d *deriver) hasIndex(s *logical.Scan) bool {
	return d.skipsByStatistics(s) && d.env.Files.HasIndex(s.Table)
}

// suitsIndex reports whether an index can decide cond, once keys take the places of its NULLs.
func suitsIndex(cond expr.Expr) bool {
	return statisticsFor(expr.Rewrite(cond, keyForNull))&(bounds.Values|bounds.Words) != 0
}

// keyForNull returns a typical key if e is a NULL of its type, and else e.
func keyForNull(e expr.Expr) expr.Expr {
	switch literal, ok := e.(*expr.Literal); {
	case !ok || literal.Value.IsValid(0):
		return e
	case datatype.IsText(e.Type()):
		return expr.String("0af7651916cd43dd8448eb211c80319c")
	case datatype.IsInteger(e.Type()):
		return expr.BigInt(123_456_789)
	}
	return e
}

// looksUp reports whether an index would look up the keys of l. That ends when its target has been evaluated.
func (l *link) looksUp() bool {
	isReached := func(s *logical.Scan) bool { return l.scans[s.ID] }
	return l.skips == skipsByIndex && slices.ContainsFunc(Partitions(l.target()), isReached)
}

// isSearch reports whether an index looks up words for s. Its rows are then likely to be few, like those of the
// subquery in: trace in (select trace from logs where ip = '10.1.2.3').
func (d *deriver) isSearch(s *logical.Scan) bool {
	return d.hasIndex(s) && (&keyFilter{scan: s}).seeksWords()
}

// seeksWords reports whether the words of a file can decide a condition of the scan.
func (k *keyFilter) seeksWords() bool {
	return slices.ContainsFunc(k.scan.Filters, func(cond expr.Expr) bool {
		return !k.takes(cond) && statisticsFor(cond)&bounds.Words != 0
	})
}
