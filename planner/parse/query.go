package parse

import (
	"slices"
	"strconv"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// beginsQuery reports whether t begins a query and cannot begin an expression.
func beginsQuery(t token) bool {
	switch t.text {
	case "select", "with", "from", "values":
		return t.kind == kWord
	}
	return false
}

// queryAhead is like beginsQuery for the token n ahead, but also knows TABLE name.
func (p *parser) queryAhead(n int) bool {
	return beginsQuery(p.ahead(n)) || p.ahead(n).is("table") && isName(p.ahead(n+1))
}

// parenQuery reads a query in parentheses.
func (p *parser) parenQuery() *ast.Query {
	p.expect("(")
	q := p.query()
	p.expect(")")
	return q
}

// query reads a complete query, including all its clauses.
func (p *parser) query() *ast.Query {
	start := p.here()
	if !p.enter() {
		return nil
	}
	defer p.leave()
	q := &ast.Query{With: p.with()}
	bodyStart := p.here()
	q.Body = p.setOps(bodyStart, p.queryTerm())
	p.tail(q)
	q.Pos = p.from(start)
	if inner, ok := q.Body.(*ast.Query); ok && inner != nil && plain(q) {
		return inner
	}
	return q
}

// plain reports whether q has no clauses besides its body.
func plain(q *ast.Query) bool {
	return q.With == nil && q.OrderBy == nil && q.SortBy == nil && q.DistributeBy == nil &&
		q.ClusterBy == nil && q.Limit == nil && q.Offset == nil
}

// unwrap returns the body of q if q has no other clauses, else q.
func unwrap(q *ast.Query) ast.QueryExpr {
	if q != nil && plain(q) {
		return q.Body
	}
	return q
}

// with parses an optional WITH ….
func (p *parser) with() []ast.CTE {
	if !p.accept("with") {
		return nil
	}
	recursive := p.at("recursive") && isName(p.ahead(1)) && p.accept("recursive")
	return list(p, func() ast.CTE {
		c := ast.CTE{Pos: ast.Pos(p.peek().span()), Recursive: recursive}
		c.Name = p.ident("a name")
		if p.at("(") {
			c.Columns = p.columnNames()
		}
		p.expect("as")
		c.Query = p.parenQuery()
		c.End = p.end()
		return c
	})
}

func (p *parser) atSetOp() bool {
	return p.at("union") || p.at("intersect") || p.at("except") || p.at("minus")
}

// setOps parses UNION and the other set operations after left. They are left-associative and have the same precedence, except for INTERSECT in
// dialects in which it binds more tightly.
func (p *parser) setOps(start int, left ast.QueryExpr) ast.QueryExpr {
	if !p.d.IntersectFirst {
		return p.setOpsOf(start, left, p.queryTerm, "union", "except", "minus", "intersect")
	}
	term := func() ast.QueryExpr {
		start := p.here()
		return p.setOpsOf(start, p.queryTerm(), p.queryTerm, "intersect")
	}
	return p.setOpsOf(start, p.setOpsOf(start, left, p.queryTerm, "intersect"), term, "union", "except", "minus")
}

// setOpsOf parses a chain of set operations whose first operand is left. words lists the accepted operators, and term parses each right operand.
func (p *parser) setOpsOf(start int, left ast.QueryExpr, term func() ast.QueryExpr, words ...string) ast.QueryExpr {
	for {
		word := p.acceptAny(words...)
		if word == "" {
			return left
		}
		op := ast.SetKind(word)
		if op == "minus" {
			op = ast.Except
		}
		all := p.accept("all")
		if !all {
			p.accept("distinct")
		}
		byName := op == ast.Union && p.accept("by", "name")
		right := term()
		left = &ast.SetOp{Pos: p.from(start), Op: op, All: all, ByName: byName, Left: left, Right: right}
	}
}

// queryTerm reads a SELECT, VALUES or a query in parentheses.
func (p *parser) queryTerm() ast.QueryExpr {
	start := p.here()
	switch {
	case p.at("("):
		return unwrap(p.parenQuery())
	case p.accept("from"):
		src := p.fromSource()
		if p.at("insert") {
			p.failAt(p.peek().span(), diag.Syntax, "FROM … INSERT is a statement, not a query")
			return nil
		}
		return p.selectOf(start, src)
	case p.at("pivot") && isName(p.ahead(1)):
		return p.pivotQuery()
	case p.accept("table"):
		return p.wholeTable().Body
	case p.atSummarize(0):
		return p.summarize()
	case p.at("values"):
		v := p.values()
		if p.at("as") && p.ahead(2).is("(") || p.canAlias() && p.namesAhead(1) { // only the names of the columns are seen outside
			_, v.Columns = p.aliasAndColumns()
			v.End = p.end()
		}
		return v
	}
	return p.selectOf(start, nil)
}

// values parses VALUES and its rows. The values of the first row can have aliases.
func (p *parser) values() *ast.Values {
	start := p.next().start
	v := &ast.Values{}
	for ok := true; ok; ok = p.accept(",") {
		if !p.atRow() { // as in Trino, an expression is a row
			v.Rows = append(v.Rows, []ast.Expr{p.expr()})
			continue
		}
		var aliases []ast.Ident
		v.Rows = append(v.Rows, parens(p, func() ast.Expr {
			e := p.expr()
			if len(v.Rows) == 0 {
				aliases = append(aliases, p.columnAlias())
			}
			return e
		}))
		if slices.ContainsFunc(aliases, ast.Ident.Given) {
			v.Columns = aliases
		}
	}
	v.Pos = p.from(start)
	return v
}

// atRow reports whether a list of values in parentheses is next, and not an expression that begins with a parenthesis.
func (p *parser) atRow() bool {
	if !p.at("(") || p.queryAhead(1) {
		return false
	}
	after := p.toks[min(p.closing(0)+1, len(p.toks)-1)]
	if after.kind == kSym {
		return after.is(",") || after.is(")") || after.is(";") || after.is("(")
	}
	return !slices.ContainsFunc([]string{"and", "or", "is", "in", "not", "like", "between"}, after.is)
}

// selectOf parses SELECT, MAP or REDUCE. src is the table of a FROM clause before it, or nil.
func (p *parser) selectOf(start int, src ast.TableRef) ast.QueryExpr {
	s := &ast.Select{From: src}
	switch {
	case p.accept("select"):
		if p.peek().kind == kHint {
			s.Hint = p.next().text
		}
		s.Distinct = p.accept("distinct")
		if !s.Distinct {
			p.acceptModifier("all")
		}
		if p.atTransform() {
			p.next()
			s.Transform = p.transform("transform", parens[ast.Expr])
		} else {
			s.Items = list(p, p.selectItem)
		}
	case p.at("map"), p.at("reduce"):
		word := p.next().text
		s.Transform = p.transform(word, list[ast.Expr])
	case src != nil: // FROM t is SELECT * FROM t
		s.Items = []ast.SelectItem{{Pos: p.from(start), Expr: &ast.Star{Pos: p.from(start)}}}
	default:
		p.unexpected("a query (SELECT, FROM or VALUES)")
		return s
	}
	if s.From == nil && p.accept("from") {
		s.From = p.fromSource()
	}
	for p.at("lateral", "view") { // after FROM t SELECT a
		s.From = p.lateralView(s.From)
	}
	p.selectClauses(s)
	s.Pos = p.from(start)
	return s
}

// selectClauses reads WHERE, GROUP BY, HAVING, WINDOW and QUALIFY.
func (p *parser) selectClauses(s *ast.Select) {
	if p.accept("where") {
		s.Where = p.expr()
	}
	if p.at("group", "by") {
		s.GroupBy = p.groupBy()
	}
	if p.accept("having") {
		s.Having = p.expr()
	}
	for {
		switch {
		case s.Windows == nil && p.accept("window"):
			s.Windows = list(p, p.windowDef)
		case s.Qualify == nil && p.accept("qualify"):
			s.Qualify = p.expr()
		default:
			return
		}
	}
}

func (p *parser) windowDef() ast.WindowDef {
	start := p.here()
	w := ast.WindowDef{Name: p.ident("a window name")}
	p.expect("as")
	w.Window = p.over()
	w.Pos = p.from(start)
	return w
}

func (p *parser) selectItem() ast.SelectItem {
	start := p.here()
	defer func(outer int) { p.item = outer }(p.item)
	p.item = p.i
	it := ast.SelectItem{Expr: p.star()}
	if it.Expr == nil {
		it.Expr = p.orFields(start, p.expr())
	}
	if star, isStar := it.Expr.(*ast.Star); p.at("as", "(") {
		p.next()
		it.Aliases = p.columnNames()
	} else if !isStar || star.Each {
		if p.d.TrinoForms && p.afterConstant() {
			it.Unit = ast.SourceText(unit(p.peek()))
		}
		it.Alias = p.columnAlias()
	}
	it.Pos = p.from(start)
	return it
}

// groupBy reads GROUP BY in all its forms.
func (p *parser) groupBy() *ast.GroupBy {
	start := p.here()
	p.i += 2
	g := &ast.GroupBy{}
	distinct := p.accept("distinct")
	if p.peek().free && beginsOperand(p.ahead(1)) && !p.allIsName && !p.endsAlias(1) && !clauseWords.Has(p.ahead(1).text) || p.groupingAhead(1) {
		p.accept("all") // the opposite of DISTINCT, and the default
	}
	switch {
	case !distinct && p.acceptAll():
		g.Mode = ast.GroupAll
	case p.accept("(", ")"):
	case p.groupingAhead(0):
		p.grouping(g)
	default:
		g.Exprs = []ast.Expr{p.expr()}
		for p.at(",") && !p.groupingAhead(1) && !p.at(",", "(", ")") {
			p.next()
			g.Exprs = append(g.Exprs, p.expr())
		}
		if t, ok := g.Exprs[0].(*ast.Tuple); ok && len(g.Exprs) == 1 && !p.at(",") {
			g.Exprs = t.Items
		}
		p.oldGrouping(g)
	}
	if p.at(",") && g.Mode != ast.GroupAll {
		p.combined(g)
	}
	if g.Mode != ast.GroupPlain {
		p.checkKeys(g.Exprs)
	}
	g.Distinct = distinct && g.Mode != ast.GroupPlain
	g.Pos = p.from(start)
	return g
}

// groupingAhead reports whether ROLLUP (…), CUBE (…) or GROUPING SETS begins n tokens ahead.
func (p *parser) groupingAhead(n int) bool {
	t := p.ahead(n)
	return (t.is("rollup") || t.is("cube")) && p.ahead(n+1).is("(") || t.is("grouping") && p.ahead(n+1).is("sets")
}

// grouping reads ROLLUP (a, b), CUBE (a, b) or GROUPING SETS ((a, b), (a)).
func (p *parser) grouping(g *ast.GroupBy) {
	if p.accept("grouping", "sets") {
		g.Mode = ast.GroupSets
		g.Sets = parens(p, p.groupingSet)
		g.Exprs = keysOf(g.Sets)
		return
	}
	g.Mode = ast.GroupMode(p.next().text)
	g.Exprs = parens(p, p.expr)
}

// maxCombined is the maximum number of grouping sets that the parts of a GROUP BY may produce in combination.
const maxCombined = 4096

// maxWrittenKeys bounds the keys of grouping sets before the sets are written out. The binder's limit is lower, but
// counts a key once however often and however it is written.
const maxWrittenKeys = 256

// checkKeys reports an error and returns false if there are too many keys, alone or in tuples.
func (p *parser) checkKeys(keys []ast.Expr) bool {
	n := len(keys)
	for _, e := range keys {
		if t, ok := e.(*ast.Tuple); ok {
			n += len(t.Items) - 1
		}
	}
	if n > maxWrittenKeys {
		p.failAt(p.peek().span(), diag.Limit, "the grouping sets have too many keys: more than %d are written", maxWrittenKeys)
	}
	return n <= maxWrittenKeys
}

// combined parses the parts of GROUP BY after the first one, as in a, ROLLUP (b), CUBE (c, d). The result has every combination of grouping sets of
// the parts.
func (p *parser) combined(g *ast.GroupBy) {
	parts, keys := []*ast.GroupBy{g}, slices.Clone(g.Exprs)
	for p.accept(",") {
		part := &ast.GroupBy{}
		if p.groupingAhead(0) {
			p.grouping(part)
		} else {
			part.Exprs = p.groupingSet()
		}
		if changesSets := len(part.Exprs) > 0 || len(part.Sets) > 1; changesSets {
			parts, keys = append(parts, part), append(keys, part.Exprs...)
		}
	}
	if !p.checkKeys(keys) {
		return
	}
	sets := [][]ast.Expr{{}}
	for _, part := range parts {
		more := p.setsOf(part)
		if len(sets)*len(more) > maxCombined {
			p.failAt(p.peek().span(), diag.Limit, "GROUP BY makes more than %d grouping sets", maxCombined)
			return
		}
		for _, b := range more {
			if !p.checkKeys(b) {
				return
			}
		}
		var all [][]ast.Expr
		for _, a := range sets {
			for _, b := range more {
				all = append(all, slices.Concat([]ast.Expr{}, a, b))
			}
		}
		sets = all
	}
	g.Mode, g.Sets, g.Exprs = ast.GroupSets, sets, keysOf(sets)
}

// setsOf returns the grouping sets of one part of GROUP BY.
func (p *parser) setsOf(g *ast.GroupBy) [][]ast.Expr {
	units := make([][]ast.Expr, len(g.Exprs))
	for i, e := range g.Exprs {
		units[i] = []ast.Expr{e}
		if t, ok := e.(*ast.Tuple); ok {
			units[i] = t.Items
		}
	}
	var sets [][]ast.Expr
	switch g.Mode {
	case ast.GroupSets:
		return g.Sets
	case ast.GroupRollup:
		for n := len(units); n >= 0; n-- {
			sets = append(sets, slices.Concat(units[:n]...))
		}
	case ast.GroupCube:
		if 1<<min(len(units), 62) > maxCombined {
			p.failAt(p.peek().span(), diag.Limit, "GROUP BY makes more than %d grouping sets", maxCombined)
			return nil
		}
		for mask := range 1 << len(units) {
			var set []ast.Expr
			for i, u := range units {
				if mask>>(len(units)-1-i)&1 == 0 {
					set = append(set, u...)
				}
			}
			sets = append(sets, set)
		}
	default:
		return [][]ast.Expr{slices.Concat(units...)}
	}
	return sets
}

// oldGrouping parses WITH ROLLUP, WITH CUBE or GROUPING SETS after the keys.
func (p *parser) oldGrouping(g *ast.GroupBy) {
	switch {
	case p.accept("with", "rollup"):
		g.Mode = ast.GroupRollup
	case p.accept("with", "cube"):
		g.Mode = ast.GroupCube
	case p.accept("grouping", "sets"):
		g.Mode = ast.GroupSets
		g.Sets = parens(p, p.groupingSet)
	}
}

// groupingSet reads (a, b), () or one expression.
func (p *parser) groupingSet() []ast.Expr {
	if p.accept("(", ")") {
		return []ast.Expr{}
	}
	e := p.expr()
	if t, ok := e.(*ast.Tuple); ok {
		return t.Items
	}
	return []ast.Expr{e}
}

// keysOf returns the distinct keys of the grouping sets, in the order of their first occurrence.
func keysOf(sets [][]ast.Expr) []ast.Expr {
	var keys []ast.Expr
	seen := map[string]bool{}
	for _, s := range sets {
		for _, e := range s {
			if text := ast.Print(e); !seen[text] {
				seen[text] = true
				keys = append(keys, e)
			}
		}
	}
	return keys
}

// exprs parses a list of expressions, with or without parentheses.
func (p *parser) exprs() []ast.Expr {
	items := list(p, p.expr)
	if t, ok := items[0].(*ast.Tuple); ok && len(items) == 1 {
		return t.Items
	}
	return items
}

func (p *parser) orderBy() []ast.OrderItem {
	p.expect("order", "by")
	return list(p, p.orderItem)
}

func (p *parser) orderItem() ast.OrderItem {
	start := p.here()
	o := ast.OrderItem{}
	if all := p.peek(); p.acceptAll() { // columns, from left to right
		o.Expr = &ast.Star{Pos: ast.Pos(all.span())}
	} else {
		o.Expr = p.orderKey()
	}
	o.Desc = p.acceptAny("asc", "desc") == "desc"
	switch {
	case p.accept("nulls", "first"):
		o.Nulls = ast.NullsFirst
	case p.accept("nulls", "last"):
		o.Nulls = ast.NullsLast
	}
	o.Pos = p.from(start)
	return o
}

// orderKey parses a sort key expression. A lone double-quoted string is treated as a name, because sorting by a constant has no effect and client tools
// quote aliases this way.
func (p *parser) orderKey() ast.Expr {
	start := p.i
	e := p.expr()
	if t := p.toks[start]; isDoubleQuoted(t) && p.i == start+1 {
		id := ast.Ident{Pos: ast.Pos(t.span()), Name: lower(t.text), Quoted: true}
		return &ast.Name{Pos: id.Pos, Parts: []ast.Ident{id}}
	}
	return e
}

// sortBy parses SORT BY. Its list can have parentheses.
func (p *parser) sortBy() []ast.OrderItem {
	p.expect("sort", "by")
	if p.at("(") && !beginsQuery(p.ahead(1)) {
		end := p.closing(0)
		if after := p.toks[min(end+1, len(p.toks)-1)]; p.sortListEnds(after) {
			return parens(p, p.orderItem)
		}
	}
	return list(p, p.orderItem)
}

// sortListEnds reports whether t may follow a SORT BY list in parentheses.
func (p *parser) sortListEnds(t token) bool {
	return t.kind == kEOF || t.is(";") || t.is(")") || t.is("limit") || t.is("rows") || t.is("range") ||
		t.is("insert") || t.is("union") || t.is("using")
}

// closing returns the index of the token that matches the opening parenthesis n tokens ahead. If there is none, it returns the index of the last token.
func (p *parser) closing(n int) int {
	depth := 0
	for i := p.i + n; i < len(p.toks); i++ {
		switch {
		case p.toks[i].is("("):
			depth++
		case p.toks[i].is(")"):
			if depth--; depth == 0 {
				return i
			}
		}
	}
	return len(p.toks) - 1
}

func (p *parser) atTail() bool {
	return p.at("order", "by") || p.at("limit") || p.at("offset") || p.at("fetch") ||
		p.at("sort", "by") || p.at("cluster", "by") || p.at("distribute", "by")
}

// tail parses the clauses that order and limit a query, each at most once, in any order.
func (p *parser) tail(q *ast.Query) {
	for {
		switch {
		case q.OrderBy == nil && p.at("order", "by"):
			q.OrderBy = p.orderBy()
		case q.SortBy == nil && p.at("sort", "by"):
			q.SortBy = p.sortBy()
		case q.ClusterBy == nil && p.accept("cluster", "by"):
			q.ClusterBy = p.exprs()
		case q.DistributeBy == nil && p.accept("distribute", "by"):
			q.DistributeBy = p.exprs()
		case q.Limit == nil && p.accept("limit"):
			p.limit(q)
		case q.Offset == nil && p.accept("offset"):
			q.Offset = p.count("OFFSET")
			_ = p.accept("rows") || p.accept("row")
		case q.Limit == nil && p.at("fetch"):
			p.fetch(q)
		default:
			return
		}
	}
}

// limit parses the part after LIMIT: a count, or an offset and a count separated by a comma. LIMIT ALL means no limit.
func (p *parser) limit(q *ast.Query) {
	if p.accept("all") {
		return
	}
	n := p.count("LIMIT")
	if q.Offset == nil && p.accept(",") {
		q.Offset, n = n, p.count("LIMIT")
	}
	q.Limit = n
}

// fetch reads FETCH FIRST n ROWS ONLY.
func (p *parser) fetch(q *ast.Query) {
	p.next()
	if p.acceptAny("first", "next") == "" {
		p.unexpected("FIRST")
	}
	if p.at("row") || p.at("rows") {
		q.Limit = &ast.Literal{Pos: ast.Pos(p.peek().span()), Kind: ast.LitInt, Text: "1"}
	} else {
		q.Limit = p.count("FETCH FIRST")
	}
	_ = p.accept("rows") || p.accept("row")
	if q.Ties = p.accept("with", "ties"); !q.Ties {
		p.expect("only")
	} else if len(q.OrderBy) == 0 {
		p.failAt(p.toks[p.i-1].span(), diag.Unsupported, "WITH TIES needs ORDER BY")
	}
}

// count parses a row count or a ? parameter. word is the preceding keyword, for use in error messages.
func (p *parser) count(word string) ast.Expr {
	t := p.peek()
	if t.is("?") {
		return p.primary()
	}
	if t.kind != kNumber {
		p.unexpected("a whole number after " + word)
		return nil
	}
	lit := p.number()
	if _, err := strconv.ParseInt(lit.Text, 10, 64); err != nil ||
		lit.Kind != ast.LitInt && lit.Kind != ast.LitBigint {
		p.failAt(t.span(), diag.Syntax, "%s takes a whole number below 2^63, found %s", word, t.text)
		return nil
	}
	return lit
}
