package optimize

import (
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// mergePatterns combines several searches on the same value into one: a LIKE '%x%' OR a LIKE '%y%' becomes a RLIKE 'x|y', and calls of regexp_extract
// that differ only in their group become fields of one call, which is evaluated once.
func mergePatterns(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		extracts := map[uint64][]*expr.Call{} // by the hash of value and pattern
		n = logical.MapExprs(n, func(e expr.Expr) expr.Expr {
			if !mayBeQuoted(n, e) {
				e = expr.Rewrite(e, extractLogField)
			}
			return expr.Rewrite(e, func(e expr.Expr) expr.Expr {
				call, ok := e.(*expr.Call)
				switch {
				case !ok:
				case call.Name == "or":
					if all := expr.Disjuncts(e); len(all) > 1 {
						if merged := mergeSearches(all, false); len(merged) < len(all) {
							return expr.Any(merged)
						}
					}
				case call.Name == "likeany":
					return mergeLikeAny(call)
				case isExtract(call):
					hash := expr.Hash(call.Args[:2]...)
					extracts[hash] = append(extracts[hash], call)
				}
				return e
			})
		})
		switch n := n.(type) { // mapExprs has copied it
		case *logical.Scan:
			n.Filters = mergeSearches(n.Filters, true)
		case *logical.Filter:
			n.Conds = mergeSearches(n.Conds, true)
		}
		if len(extracts) == 0 {
			return n, nil
		}
		return logical.MapExprs(n, func(e expr.Expr) expr.Expr {
			return expr.Rewrite(e, func(e expr.Expr) expr.Expr { return shareMatch(e, extracts) })
		}), nil
	})
}

// mergeLikeAny treats LIKE ANY with constant patterns as an OR of LIKEs, if some of those can be merged.
func mergeLikeAny(call *expr.Call) expr.Expr {
	b := expr.Builder{At: call.Span()}
	var likes []expr.Expr
	for _, pattern := range call.Args[1:] {
		if _, ok := stringLiteral(pattern); !ok {
			return call
		}
		likes = append(likes, b.Call("like", call.Args[0], pattern))
	}
	if b.Err == nil {
		if merged := mergeSearches(likes, false); len(merged) < len(likes) {
			return expr.Any(merged)
		}
	}
	return call
}

// mergeSearches merges the searches on each value among the branches of an OR, or the negated searches among the conditions of an AND.
func mergeSearches(conds []expr.Expr, negated bool) []expr.Expr {
	if len(conds) < 2 {
		return conds
	}
	type target struct {
		value int
		frame
	}
	var values expr.Set
	searches, targets := make([]search, len(conds)), make([]target, len(conds))
	items := map[target]int{}
	for i, c := range conds {
		if s := searchOf(c, negated); s.value != nil {
			k, _ := values.Add(s.value)
			searches[i], targets[i] = s, target{k, s.frame}
			items[targets[i]]++
		}
	}
	var out []expr.Expr
	places, patterns := map[target]int{}, map[target][]string{}
	for i, s := range searches {
		t, pattern := targets[i], s.item
		if isListed := s.item != "" && items[t] >= t.least; !isListed {
			t.frame, pattern = frame{}, s.pattern
		}
		if pattern != "" {
			if patterns[t] = append(patterns[t], pattern); len(patterns[t]) > 1 {
				continue
			}
			places[t] = len(out)
		}
		out = append(out, conds[i])
	}
	for t, place := range places {
		if len(patterns[t]) == 1 {
			continue
		}
		b := expr.Builder{At: out[place].Span()}
		merged := b.Call("rlike", values.List()[t.value], expr.String(t.before+strings.Join(patterns[t], "|")+t.after))
		if negated {
			merged = b.Call("not", merged)
		}
		if b.Err != nil { // too long together, or with the same name of a group
			return conds
		}
		out[place] = merged
	}
	return out
}

// search is a condition as an alternative of a regular expression.
type search struct {
	value expr.Expr // nil: it is no search
	// pattern is "" if merging a few such searches gains nothing, as for tests of the start or the end of a value.
	pattern string
	// item is its form in a list (see javaregex.IsItem), or "". A list is fastest as a pattern of its own.
	item string
	frame
}

// frame is what stands around a list.
type frame struct {
	least         int // the number of items from which the list is made
	before, after string
}

// leastAnchored is the least number of tests of a start or an end that become a list. File statistics understand only
// the single tests, so these stay as long as they are cheap.
const leastAnchored = 256

// setItem sets s.item if pattern is one, apart from its anchors.
func (s *search) setItem(flags, pattern string) {
	f := frame{least: javaregex.LeastItems, before: flags}
	pattern, atStart := strings.CutPrefix(pattern, "^")
	if atStart {
		f.before += "^"
	}
	if rest, atEnd := strings.CutSuffix(pattern, `\z`); atEnd && javaregex.IsItem(rest) {
		pattern, f.after = rest, `\z`
	}
	if atStart || f.after != "" { // word filters understand a list only without a group
		f.least = leastAnchored
		f.before, f.after = f.before+"(?:", ")"+f.after
	}
	if javaregex.IsItem(pattern) {
		s.item, s.frame = pattern, f
	}
}

// searchOf returns the search that the condition e is, or that it negates.
func searchOf(e expr.Expr, negated bool) search {
	if expr.IsTentative(e) {
		return search{}
	}
	call, ok := e.(*expr.Call)
	if ok && negated {
		if call.Name != "not" {
			return search{}
		}
		call, ok = call.Args[0].(*expr.Call)
	}
	if !ok || len(call.Args) < 2 {
		return search{}
	}
	text, ok := stringLiteral(call.Args[1])
	if !ok || text == "" || strings.ContainsRune(text, utf8.RuneError) || expr.IsVolatile(call) {
		return search{}
	}
	s := search{value: call.Args[0]}
	switch strings.TrimPrefix(call.Name, dialect.Athena.Functions) {
	case "like":
		r := funcs.HiveEscape
		if len(call.Args) == 3 {
			var escape string
			escape, ok = stringLiteral(call.Args[2])
			r, _ = utf8.DecodeRuneInString(escape)
		}
		pattern := funcs.LikeRegex(text, r)
		s.setItem("", pattern)
		if text[0] == '%' && text[len(text)-1] == '%' {
			s.pattern = pattern
		}
	case "ilike":
		isASCII := utf8.RuneCountInString(text) == len(text) // beyond it, ILIKE and (?iu) differ in a few letters
		ok = isASCII && len(call.Args) == 2
		s.setItem("(?iu)", funcs.LikeRegex(text, funcs.HiveEscape))
	case "contains":
		s.pattern, ok = regexp.QuoteMeta(text), datatype.IsText(s.value.Type())
		s.setItem("", s.pattern)
	case "rlike", "regexp_like":
		s.setItem("", text)
		s.pattern, ok = text, s.item != "" || canBeBranch(text)
		if strings.Contains(text, "(?") { // flags end with their group
			s.pattern = "(?:" + text + ")"
		}
	default:
		ok = false
	}
	if !ok {
		return search{}
	}
	return s
}

// canBeBranch reports whether a pattern keeps its meaning and its speed in an alternation. A \Q quotation or a comment
// would extend into the next branch, and back-references would count the groups of all branches.
func canBeBranch(pattern string) bool {
	engine := funcs.Engine("rlike", pattern)
	mayExtend := strings.Contains(pattern, `\Q`) || strings.Contains(pattern, "#")
	return !mayExtend && engine != "backtracking" && engine != "list"
}

func stringLiteral(e expr.Expr) (string, bool) {
	if l, ok := e.(*expr.Literal); ok {
		if s, ok := l.Value.(*array.String); ok && s.IsValid(0) {
			return s.Value(0), true
		}
	}
	return "", false
}

// isExtract reports whether call is regexp_extract with a constant pattern and group.
func isExtract(call *expr.Call) bool {
	if strings.TrimPrefix(call.Name, dialect.Athena.Functions) != "regexp_extract" || len(call.Args) != 3 {
		return false
	}
	_, fixed := stringLiteral(call.Args[1])
	_, known := call.Args[2].(*expr.Literal)
	return fixed && known && !expr.IsVolatile(call)
}

// shareMatch lets calls of regexp_extract share one regular expression match. It rewrites e as a field of a regexp_groups call if e is in extracts and
// other calls in that list use different groups of the same match. Otherwise it returns e.
func shareMatch(e expr.Expr, extracts map[uint64][]*expr.Call) expr.Expr {
	call, ok := e.(*expr.Call)
	if !ok || !isExtract(call) {
		return e
	}
	var groups []expr.Expr
	for _, x := range extracts[expr.Hash(call.Args[:2]...)] {
		if x.Name == call.Name && slices.EqualFunc(x.Args[:2], call.Args[:2], expr.Equal) && !expr.Contains(groups, x.Args[2]) {
			groups = append(groups, x.Args[2])
		}
	}
	place := slices.IndexFunc(groups, func(g expr.Expr) bool { return expr.Equal(g, call.Args[2]) })
	if len(groups) < 2 || place < 0 {
		return e
	}
	b := expr.Builder{At: call.At}
	all := b.Call(strings.TrimSuffix(call.Name, "extract")+"groups", slices.Concat(call.Args[:2], groups)...)
	field := b.Call("getfield", all, expr.String("col"+strconv.Itoa(place+1)))
	if b.Err != nil { // a group that the pattern lacks is an error only for some rows
		return e
	}
	return field
}
