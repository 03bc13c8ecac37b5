package parse

import (
	"math"
	"strconv"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// fromSource parses the part after FROM.
func (p *parser) fromSource() ast.TableRef {
	if (!p.peek().free || p.ahead(1).is("preserve") || isName(p.ahead(2)) && p.ahead(3).is("(")) && p.accept("uniquejoin") {
		return p.uniqueJoin()
	}
	return p.joins()
}

// joins reads tables separated by joins, commas and lateral views, all of which are left-associative.
func (p *parser) joins() ast.TableRef {
	start := p.here()
	var left ast.TableRef
	if p.at("unnest", "(") {
		left = p.unnest(start)
		if p.at("match_recognize", "(") {
			left = p.matchRecognize(start, left)
		}
	} else {
		left = p.tablePart()
	}
	for {
		switch {
		case p.at("lateral", "view"), p.at(",", "lateral", "view"):
			p.accept(",")
			left = p.lateralView(left)
		case p.at("natural"):
			p.failAt(p.peek().span(), diag.Unsupported, "NATURAL JOIN is not in HiveQL").
				WithHint("write JOIN … USING (columns)")
		default:
			comma := p.at(",")
			kind := p.joinKind()
			if kind != "" {
				left = p.join(start, left, kind, comma)
			} else if outer := p.lateCondition(left); outer != nil {
				left = outer
			} else {
				return left
			}
		}
	}
}

// lateCondition parses the second ON in a nested join such as "a JOIN b JOIN c ON … ON …". That condition belongs to the last join without a condition,
// and everything after that join becomes the join's right side. The result is nil if there is no such ON.
func (p *parser) lateCondition(t ast.TableRef) ast.TableRef {
	if !p.at("on") {
		return nil
	}
	for j, ok := t.(*ast.Join); ok; j, ok = j.Left.(*ast.Join) {
		open, ok := j.Left.(*ast.Join)
		if !ok || open.On != nil || open.Using != nil || open.Kind == ast.CrossJoin {
			continue
		}
		for inner := t.(*ast.Join); inner != open; inner = inner.Left.(*ast.Join) {
			inner.Start = open.Right.Span().Start
		}
		j.Left, open.Right = open.Right, t
		p.next()
		open.On = p.expr()
		open.End = p.end()
		return open
	}
	return nil
}

// joinKind parses the keywords that introduce a join, or a comma, if either is present.
func (p *parser) joinKind() ast.JoinKind {
	switch {
	case p.accept(","), p.accept("cross", "join"):
		return ast.CrossJoin
	case p.accept("join"), p.accept("inner", "join"):
		return ast.InnerJoin
	case p.accept("asof", "join"), p.accept("asof", "inner", "join"):
		return ast.AsofJoin
	case p.accept("asof", "left", "join"), p.accept("asof", "left", "outer", "join"):
		return ast.AsofLeftJoin
	case p.accept("left", "semi", "join"):
		return ast.SemiJoin
	case p.accept("left", "anti", "join"):
		return ast.AntiJoin
	case p.at("right", "semi"), p.at("right", "anti"):
		p.i++
		p.unexpected(quoteToken("join"))
	}
	side := p.acceptAny("left", "right", "full")
	if side == "" {
		return ""
	}
	p.accept("outer")
	p.expect("join")
	return ast.JoinKind(side + " join")
}

// join parses the right side of a join and its condition. Lateral views between the two belong to the right side if a condition follows. Otherwise
// they belong to the whole join and can use all its columns.
func (p *parser) join(start int, left ast.TableRef, kind ast.JoinKind, comma bool) ast.TableRef {
	j := &ast.Join{Kind: kind, Left: left}
	if p.at("unnest", "(") {
		u := p.unnest(p.here())
		if p.keepsAll(kind, comma) {
			u.Left, u.Outer, u.Start = left, kind == ast.LeftJoin, start
			return u
		}
		j.Right = u
	} else {
		j.Right = p.tablePart()
	}
	j.Pos = p.from(start)
	var views []*ast.LateralView
	for p.at("lateral", "view") {
		views = append(views, p.lateralView(nil).(*ast.LateralView))
	}
	whole := ast.TableRef(j)
	to := &whole
	if !comma && (p.at("on") || p.at("using")) {
		to = &j.Right
	}
	for _, v := range views {
		v.Left = *to
		*to = v
	}
	switch {
	case comma:
		j.Comma = ","
	case p.accept("on"):
		j.On = p.expr()
	case p.accept("using"):
		j.Using = p.columnNames()
	}
	if kind == ast.CrossJoin && (j.On != nil || j.Using != nil) {
		j.Kind = ast.InnerJoin
	}
	if to == &j.Right {
		j.Pos = p.from(start)
	}
	return whole
}

// keepsAll reports whether a join with UNNEST keeps every element, which is the case if it has no condition or the condition ON TRUE. In the second
// case, keepsAll consumes ON TRUE.
func (p *parser) keepsAll(kind ast.JoinKind, comma bool) bool {
	switch {
	case kind != ast.CrossJoin && kind != ast.InnerJoin && kind != ast.LeftJoin:
		return false
	case comma || !p.at("on") && !p.at("using"):
		return true
	}
	after := p.ahead(2)
	goesOn := after.kind == kSym && !p.endsAlias(2) || after.is("and") || after.is("or") || after.is("is")
	return !goesOn && p.accept("on", "true")
}

// unnest reads UNNEST(a, b) [WITH ORDINALITY] [AS t(x, y)].
func (p *parser) unnest(start int) *ast.Unnest {
	u := &ast.Unnest{}
	if !p.enter() {
		return u
	}
	defer p.leave()
	p.next()
	u.Exprs = parens(p, p.expr)
	u.Ordinality = p.accept("with", "ordinality")
	u.Alias, u.Columns = p.aliasAndColumns()
	u.Pos = p.from(start)
	return u
}

// aliasAndColumns parses an optional [AS] t [(a, b)].
func (p *parser) aliasAndColumns() (ast.Ident, []ast.Ident) {
	alias := p.tableAlias()
	if alias.Given() && p.at("(") {
		return alias, p.columnNames()
	}
	return alias, nil
}

// lateralView parses LATERAL VIEW [OUTER] f(…) alias [AS a, b] after left.
func (p *parser) lateralView(left ast.TableRef) ast.TableRef {
	start := p.here()
	v := &ast.LateralView{Left: left}
	if left != nil {
		start = left.Span().Start
	}
	p.expect("lateral", "view")
	v.Outer = p.accept("outer")
	v.Call = p.tableCall()
	if p.err == nil && p.canAlias() {
		v.Alias = p.anyWord()
	}
	if p.accept("as") {
		if p.at("(") {
			v.Columns = p.columnNames()
		} else {
			v.Columns = p.columnList()
		}
	}
	v.Pos = p.from(start)
	return v
}

// columnList parses a, b without parentheses. It does not consume a comma that joins another table.
func (p *parser) columnList() []ast.Ident {
	out := []ast.Ident{p.columnName()}
	for p.at(",") && isName(p.ahead(1)) && p.lateralColumn() {
		p.next()
		out = append(out, p.columnName())
	}
	return out
}

// lateralColumn reports whether the name after a comma in a LATERAL VIEW is another column alias rather than a table. Hive always reads it as a column.
// winnow reads it as a table if the token after the name cannot follow a column.
func (p *parser) lateralColumn() bool {
	n := p.ahead(2)
	return !n.is(".") && !n.is("(") && !(p.ahead(1).is("lateral") && (n.is("view") || n.is("table")))
}

// tableCall reads the call of a table function.
func (p *parser) tableCall() *ast.Call {
	t := p.peek()
	if !isName(t) && !ast.Callable(t.text) {
		p.unexpected("a table function")
		return &ast.Call{}
	}
	e := p.nameOrCall()
	c, ok := e.(*ast.Call)
	if !ok {
		p.unexpected(quoteToken("("))
		return &ast.Call{}
	}
	return c
}

// tablePart parses one table, subquery, table function, or joins in parentheses, and any MATCH_RECOGNIZE or PIVOT after it.
func (p *parser) tablePart() ast.TableRef {
	start := p.here()
	t := p.tableAlone()
	if p.at("match_recognize", "(") {
		t = p.matchRecognize(start, t)
	}
	for p.at("pivot", "(") {
		t = p.pivot(start, t)
	}
	return t
}

func (p *parser) tableAlone() ast.TableRef {
	start := p.here()
	if !p.enter() {
		return nil
	}
	defer p.leave()
	lateral := (!p.peek().free || p.ahead(1).is("(") || p.ahead(1).is("table")) && p.accept("lateral")
	switch {
	case p.at("values"):
		v := p.values()
		s := &ast.SubqueryTable{Query: &ast.Query{Pos: v.Pos, Body: v}, Lateral: lateral}
		s.Alias, s.Columns = p.aliasAndColumns()
		s.Pos = p.from(start)
		return s
	case p.at("(") && p.queryInParens():
		return p.subqueryTable(start, lateral)
	case p.accept("("):
		t := p.joins()
		p.expect(")")
		alias, columns := p.aliasAndColumns()
		if !alias.Given() {
			return t
		}
		return &ast.SubqueryTable{Pos: p.from(start), Query: allOf(t, p.from(start)), Alias: alias, Columns: columns}
	case p.at("table", "("):
		return p.tableFunction(start, lateral)
	case p.at("json_table", "("):
		return p.jsonTable(start)
	case p.at("generate_series", "("):
		return p.series(start)
	case lateral:
		p.unexpected("VIEW, TABLE or a query in parentheses")
		return nil
	}
	return p.table(start)
}

// queryInParens reports whether the next parenthesis contains a query and not joins.
func (p *parser) queryInParens() bool {
	second := p.ahead(1)
	if !second.is("(") {
		return p.queryAhead(1) || p.atSummarize(1) || !second.free && (second.is("map") || second.is("reduce"))
	}
	n := 1
	for p.ahead(n).is("(") && n <= maxDepth {
		n++
	}
	if t := p.ahead(n); !p.queryAhead(n) && (t.free || !t.is("map") && !t.is("reduce")) {
		return false
	}
	after := p.toks[min(p.closing(1)+1, len(p.toks)-1)]
	for _, w := range []string{"union", "intersect", "except", "minus", ")", "order", "limit", "offset", "fetch", "sort", "cluster", "distribute"} {
		if after.is(w) {
			return true
		}
	}
	return false
}

func (p *parser) subqueryTable(start int, lateral bool) ast.TableRef {
	s := &ast.SubqueryTable{Query: p.parenQuery(), Lateral: lateral}
	s.Sample = p.sample()
	s.Alias, s.Columns = p.aliasAndColumns()
	if s.Sample == nil {
		s.Sample = p.sample()
	}
	s.Pos = p.from(start)
	return s
}

// tableFunction reads TABLE(VALUES …) or TABLE(f(…)).
func (p *parser) tableFunction(start int, lateral bool) ast.TableRef {
	p.next()
	if beginsQuery(p.ahead(1)) {
		return p.subqueryTable(start, lateral)
	}
	p.next()
	p.accept("system", ".", "builtin", ".")
	f := &ast.FuncTable{Lateral: lateral}
	switch {
	case p.at("exclude_columns", "("):
		return p.excludeColumns(start)
	case p.at("sequence", "("):
		f.Call = p.sequenceCall()
	default:
		f.Call = p.tableCall()
	}
	p.expect(")")
	f.Alias, f.Columns = p.aliasAndColumns()
	f.Pos = p.from(start)
	return f
}

// series parses generate_series(…) [AS t(c)] as the rows of the array that the function returns.
func (p *parser) series(start int) ast.TableRef {
	first := p.peek()
	call := p.tableCall()
	f := &ast.FuncTable{Call: p.plainCall(first, "explode", call).(*ast.Call)}
	if p.err != nil {
		return f
	}
	if len(call.Args) == 1 { // from 0
		call.Args = []ast.Expr{&ast.Literal{Pos: call.Pos, Kind: ast.LitInt, Text: "0"}, call.Args[0]}
	}
	ast.Walk(call, func(n ast.Node) bool { // it may read the columns of the tables to its left
		_, name := n.(*ast.Name)
		_, subquery := n.(*ast.Subquery)
		f.Lateral = f.Lateral || name
		return !subquery
	})
	if f.Alias, f.Columns = p.aliasAndColumns(); !f.Alias.Given() {
		f.Alias = call.Name.Parts[0]
	}
	if f.Columns == nil {
		f.Columns = []ast.Ident{f.Alias} // as in PostgreSQL
	}
	f.Pos = p.from(start)
	return f
}

// table reads a named table with its sample and alias.
func (p *parser) table(start int) ast.TableRef {
	t := p.tableOrPath()
	if p.at("(") {
		if p.err == nil && p.ahead(1).is("on") && t.Name.Name() == "matchpath" {
			return p.matchPath(start)
		}
		p.notATable()
		return t
	}
	t.Sample = p.sample()
	if p.at("for") || p.at("version", "as", "of") || p.at("timestamp", "as", "of") {
		p.failAt(p.peek().span(), diag.Unsupported, "time travel (AS OF) is not supported: a statement reads the current version of a table")
	}
	t.Alias = p.tableAlias()
	if t.Alias.Given() && p.namesAhead(0) {
		t.Columns = p.columnNames()
	}
	if t.Sample == nil {
		t.Sample = p.sample()
	}
	t.Pos = p.from(start)
	return t
}

// notATable records a parse error for a parenthesis that follows a table name in FROM.
func (p *parser) notATable() {
	if p.ahead(1).is("on") {
		p.failAt(p.peek().span(), diag.Unsupported, "matchpath is the only supported partitioned table function").
			WithHint("use window functions")
		return
	}
	p.failAt(p.peek().span(), diag.Syntax, "a function is not allowed in FROM").
		WithHint("write FROM t LATERAL VIEW f(…) v AS c, or FROM TABLE(f(…)) AS v(c)")
}

// sample parses an optional TABLESAMPLE (…).
func (p *parser) sample() *ast.Sample {
	start := p.here()
	if p.canAlias() || !p.accept("tablesample") {
		return nil
	}
	s := &ast.Sample{}
	method := p.acceptAny("bernoulli", "system")
	p.expect("(")
	switch t := p.peek(); {
	case method != "" && t.kind == kNumber:
		s.Kind, s.Percent = ast.SamplePercent, p.percent(p.next())
		if method == "bernoulli" {
			s.Kind = ast.SampleEach
		}
	case p.accept("bucket"):
		s.Kind = ast.SampleBucket
		s.N = p.wholeNumber()
		p.expect("out", "of")
		s.Buckets = p.wholeNumber()
		if p.accept("on") {
			s.On = list(p, p.expr)
		}
	case t.kind == kNumber:
		p.sampleNumber(s)
	case t.kind == kWord && isDigit(t.text[0]):
		s.Kind, s.N = ast.SampleBytes, byteLength(t.text)
		if s.N < 0 {
			p.unexpected("a size such as 10M")
		}
		p.next()
	default:
		p.unexpected("a number or BUCKET")
	}
	p.expect(")")
	s.Pos = p.from(start)
	return s
}

func (p *parser) sampleNumber(s *ast.Sample) {
	t := p.next()
	switch {
	case p.accept("percent"):
		s.Kind, s.Percent = ast.SamplePercent, p.percent(t)
	case p.accept("rows"):
		n, err := strconv.ParseInt(t.text, 10, 64)
		if err != nil {
			p.failAt(t.span(), diag.Syntax, "the sample size must be a whole number of rows, found %s", t.text)
		}
		s.Kind, s.N = ast.SampleRows, n
	default:
		p.unexpected("PERCENT or ROWS")
	}
}

// percent returns the number t, which must be from 0 to 100.
func (p *parser) percent(t token) float64 {
	f, err := strconv.ParseFloat(t.text, 64)
	if err != nil || f < 0 || f > 100 {
		p.failAt(t.span(), diag.Syntax, "the sample size must be 0 to 100 percent, found %s", t.text)
	}
	return f
}

// byteLength parses a size such as 10m and returns it in bytes. It returns -1 if s is invalid.
func byteLength(s string) int64 {
	shift := map[byte]int{'b': 0, 'k': 10, 'm': 20, 'g': 30}
	n, ok := shift[s[len(s)-1]]
	v, err := strconv.ParseInt(s[:len(s)-1], 10, 64)
	if !ok || err != nil || v < 0 || v > math.MaxInt64>>n {
		return -1
	}
	return v << n
}

// wholeNumber reads a non-negative integer that fits into an int64.
func (p *parser) wholeNumber() int64 {
	t := p.peek()
	n, err := strconv.ParseInt(t.text, 10, 64)
	if t.kind != kNumber || err != nil {
		p.unexpected("a whole number")
		return 0
	}
	p.next()
	return n
}

func (p *parser) uniqueJoin() ast.TableRef {
	u := &ast.UniqueJoin{}
	start := p.here()
	u.Sources = list(p, func() ast.UniqueSource {
		begin := p.here()
		s := ast.UniqueSource{Preserve: p.accept("preserve")}
		t := &ast.Table{Pos: ast.Pos{Start: p.here()}, Name: p.tableName(), Sample: p.sample()}
		t.Alias = p.tableAlias()
		t.End = p.end()
		s.Table = t
		s.Keys = parens(p, p.expr)
		s.Pos = p.from(begin)
		return s
	})
	u.Pos = p.from(start)
	return u
}
