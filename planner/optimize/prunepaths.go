package optimize

import (
	"slices"
	"unicode/utf8"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/logical"
)

// narrowPaths tells the listings of partitions and files how the filters of s restrict the start of $path. The scan
// still tests the filters.
func narrowPaths(s *logical.Scan) {
	prefixes := prefixesOfAll(s, s.Filters)
	if prefixes == nil || s.Table.Format.Links() { // manifests can name files anywhere
		return
	}
	slices.Sort(prefixes)
	asked := *s.Pruned.Filter.Asked
	asked.AskedPaths = prefixes
	s.Pruned.Filter.Asked = &asked
}

// namesFiles reports whether a filter of s has a list of whole paths, and no more than most. Its alternatives
// must restrict the start of the path.
func namesFiles(s *logical.Scan, most int64) bool {
	return slices.ContainsFunc(s.Filters, func(cond expr.Expr) bool {
		call, ok := cond.(*expr.Call)
		if ok && call.Name == "or" && prefixesOf(s, call) != nil {
			call, ok = call.Args[0].(*expr.Call)
		}
		if !ok || !slices.Contains([]string{"=", "in"}, dialect.PlainName(call.Name)) {
			return false
		}
		paths := comparedWithPath(s, call)
		return paths != nil && int64(len(paths)) <= most
	})
}

// prefixesOfAll returns the prefixes of the condition that seems the narrowest, or nil.
func prefixesOfAll(s *logical.Scan, conds []expr.Expr) (best []string) {
	longest := 0
	for _, cond := range conds {
		prefixes := prefixesOf(s, cond)
		if prefixes == nil {
			continue
		}
		shortest := slices.MinFunc(prefixes, func(a, b string) int { return len(a) - len(b) })
		if len(shortest) > longest {
			best, longest = prefixes, len(shortest)
		}
	}
	return best
}

// prefixesOf returns texts with one of which $path begins if cond is true, or nil.
func prefixesOf(s *logical.Scan, cond expr.Expr) (prefixes []string) {
	call, ok := cond.(*expr.Call)
	if !ok || len(call.Args) < 2 {
		return nil
	}
	switch name := dialect.PlainName(call.Name); name {
	case "and":
		return prefixesOfAll(s, call.Args)
	case "or":
		for _, arg := range call.Args {
			some := prefixesOf(s, arg)
			if some == nil {
				return nil
			}
			prefixes = append(prefixes, some...)
		}
	case "=", "in", "starts_with":
		return comparedWithPath(s, call)
	case "like", "likeany":
		patterns, escape := comparedWithPath(s, call), funcs.HiveEscape
		if name == "like" && len(patterns) == 2 {
			escape, _ = utf8.DecodeRuneInString(patterns[1])
			patterns = patterns[:1]
		}
		for _, pattern := range patterns {
			prefixes = append(prefixes, funcs.LikePrefix(pattern, escape, catalog.AnyCharacter))
		}
	}
	return prefixes
}

// comparedWithPath returns the further arguments of a call whose first is $path, if they are all constant text.
func comparedWithPath(s *logical.Scan, call *expr.Call) (texts []string) {
	col, ok := call.Args[0].(*expr.Column)
	isPath := func(c logical.ScanColumn) bool { return c.Field.ID == col.ID && c.Source == logical.FileName }
	if !ok || !slices.ContainsFunc(s.Columns, isPath) {
		return nil
	}
	for _, arg := range call.Args[1:] {
		text, ok := stringLiteral(arg)
		if !ok || !utf8.ValidString(text) {
			return nil
		}
		texts = append(texts, text)
	}
	return texts
}
