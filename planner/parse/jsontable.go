package parse

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// maxJSONPaths limits the paths of one JSON_TABLE.
const maxJSONPaths = 1000

// jsonTable is a JSON_TABLE that is being parsed.
type jsonTable struct {
	*parser
	first   token
	names   map[string]bool // of paths and columns
	columns []jsonColumn
	planned []*jsonPath // in the order of the plan
}

// jsonPath is the root path of a JSON_TABLE or a NESTED PATH.
type jsonPath struct {
	path   *ast.Literal
	name   ast.Ident
	nested []*jsonPath
}

type jsonColumn struct {
	pathClauses
	name     ast.Ident
	function string // json_value, json_query or ordinality
	path     string
	parent   *jsonPath
}

// jsonTable parses JSON_TABLE(…) [AS t] as a lateral query over the table function funcs.JSONTable. The select list
// applies the defaults, so that they are evaluated only where they are needed.
func (p *parser) jsonTable(start int) ast.TableRef {
	t := &jsonTable{parser: p, first: p.next(), names: map[string]bool{}}
	p.expect("(")
	doc, _ := p.jsonInput()
	p.expect(",")
	root := t.namedPath()
	passing := p.passing(t.first)
	t.columnsOf(root)
	plan := t.plan(root)
	onError := p.acceptAny("error", "empty")
	if onError != "" {
		p.expect("on", "error")
	}
	p.expect(")")
	if p.err != nil {
		return nil
	}
	args := []ast.Expr{doc, wordAt(t.first, plan), wordAt(t.first, onError), wordAt(t.first, strconv.Itoa(len(t.columns)))}
	for _, path := range t.planned {
		args = append(args, path.path)
	}
	all := p.from(start)
	rows := &ast.FuncTable{Pos: all, Alias: ast.Ident{Pos: all, Name: "$json"}}
	sel := &ast.Select{Pos: all, From: rows}
	for _, c := range t.columns {
		if onError == "error" {
			c.on[1] = cmp.Or(c.on[1], onError)
		}
		args = append(args, wordAt(t.first, strconv.Itoa(slices.Index(t.planned, c.parent))), wordAt(t.first, c.path))
		args = append(args, c.arguments(t.first, c.function)...)
		sel.Items = append(sel.Items, ast.SelectItem{Pos: c.name.Pos, Expr: t.value(c, rows), Alias: c.name})
	}
	rows.Call = p.plainCall(t.first, "json table", append(args, passing...)...).(*ast.Call)
	out := &ast.SubqueryTable{Query: &ast.Query{Pos: all, Body: sel}, Lateral: true}
	out.Alias, out.Columns = p.aliasAndColumns()
	out.Pos = p.from(start)
	return out
}

// value names the columns of rows that belong to c, and returns the value of c.
func (t *jsonTable) value(c jsonColumn, rows *ast.FuncTable) ast.Expr {
	at := c.name.Pos
	column := func(prefix string) ast.Expr {
		name := ast.Ident{Pos: at, Name: prefix + c.name.Name}
		rows.Columns = append(rows.Columns, name)
		return &ast.Name{Pos: at, Parts: []ast.Ident{name}}
	}
	e := &ast.Case{Pos: at, Else: t.encoded(t.first, column("value of "), c.jsonOutput)}
	for k, problem := range []string{"empty", "error"} {
		if c.defaults[k] != nil {
			e.Whens = append(e.Whens, ast.When{Pos: at, Cond: wordAt(t.first, problem), Then: c.typed(t.first, c.defaults[k])})
		}
	}
	if e.Whens == nil {
		return e.Else
	}
	e.Operand = column("problem of ")
	return e
}

// newName parses the name of a path or column.
func (t *jsonTable) newName() ast.Ident {
	name := t.columnName()
	if t.names[name.Name] {
		t.failAt(name.Span(), diag.Exists, "JSON_TABLE already has a column or path %q", name.Name)
	}
	t.names[name.Name] = true
	return name
}

func (t *jsonTable) namedPath() *jsonPath {
	at := t.peek()
	path := &jsonPath{path: wordAt(at, t.str("a JSON path"))}
	if t.accept("as") {
		path.name = t.newName()
	}
	return path
}

// columnsOf parses COLUMNS (…).
func (t *jsonTable) columnsOf(parent *jsonPath) {
	if !t.enter() {
		return
	}
	defer t.leave()
	t.expect("columns", "(")
	for more := true; more; more = t.accept(",") {
		if t.accept("nested", "path") || t.ahead(1).kind == kString && t.accept("nested") {
			path := t.namedPath()
			parent.nested = append(parent.nested, path)
			t.columnsOf(path)
		} else {
			t.columns = append(t.columns, t.column(parent))
		}
	}
	t.expect(")")
}

func (t *jsonTable) column(parent *jsonPath) jsonColumn {
	c := jsonColumn{name: t.newName(), function: "ordinality", parent: parent}
	if t.accept("for", "ordinality") {
		return c
	}
	c.function = "json_value"
	if c.jsonOutput = t.jsonOutput(); c.isJSON {
		c.function = "json_query"
	}
	if t.accept("path") {
		c.path = t.str("a JSON path")
	} else {
		c.path = "lax $." + quotedMember(c.name.Standard())
	}
	for !t.at(",") && !t.at(")") && !t.at("returning") && t.err == nil {
		t.pathClause(c.function, &c.pathClauses)
	}
	return c
}

// quotedMember returns a name as a JSON path writes it.
func quotedMember(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// plan parses the optional PLAN clause, and returns the plan in the notation of funcs.JSONTable.
func (t *jsonTable) plan(root *jsonPath) string {
	if t.accept("plan", "(") {
		defer t.expect(")")
		return t.complete([]*jsonPath{root}, t.joinedPaths)
	}
	var parents, siblings string
	if t.accept("plan") {
		t.expect("default", "(")
		for more := true; more; more = t.accept(",") {
			switch {
			case parents == "" && (t.at("outer") || t.at("inner")):
				parents = t.next().text
			case siblings == "" && (t.at("union") || t.at("cross")):
				siblings = t.next().text
			default:
				t.unexpected("one of OUTER and INNER, or one of UNION and CROSS")
			}
		}
		t.expect(")")
	}
	return t.defaultPlan(root, cmp.Or(parents, "outer"), cmp.Or(siblings, "union"))
}

// number adds a path to the plan.
func (t *jsonTable) number(path *jsonPath) string {
	if t.planned = append(t.planned, path); len(t.planned) > maxJSONPaths {
		t.failAt(path.path.Span(), diag.Limit, "JSON_TABLE has more than %d paths", maxJSONPaths)
	}
	return strconv.Itoa(len(t.planned) - 1)
}

func (t *jsonTable) defaultPlan(path *jsonPath, parents, siblings string) string {
	words := []string{parents, t.number(path)}
	if path.nested == nil {
		return words[1]
	}
	words = append(words, slices.Repeat([]string{siblings}, len(path.nested)-1)...)
	for _, nested := range path.nested {
		words = append(words, t.defaultPlan(nested, parents, siblings))
	}
	return strings.Join(words, " ")
}

// complete parses a plan that must name all the sibling paths.
func (t *jsonTable) complete(paths []*jsonPath, parse func([]*jsonPath) string) string {
	plan := parse(paths)
	t.mustBePlanned(paths)
	return plan
}

func (t *jsonTable) mustBePlanned(paths []*jsonPath) {
	for _, path := range paths {
		if t.err == nil && !slices.Contains(t.planned, path) {
			t.failAt(path.path.Span(), diag.Syntax, "this path is missing from PLAN").
				WithHint("name it with AS, and join it to its parent with OUTER or INNER")
		}
	}
}

// joinedPaths parses a plan over some of the sibling paths.
func (t *jsonTable) joinedPaths(paths []*jsonPath) string {
	if !t.enter() {
		return ""
	}
	defer t.leave()
	if next := t.ahead(1); next.is("outer") || next.is("inner") {
		parent := t.plannedPath(paths)
		return t.next().text + " " + t.number(parent) + " " + t.complete(parent.nested, t.primaryPlan)
	}
	plan := t.primaryPlan(paths)
	join := t.acceptAny("union", "cross")
	for more := join != ""; more; more = t.accept(join) {
		plan = join + " " + plan + " " + t.primaryPlan(paths)
	}
	return plan
}

func (t *jsonTable) primaryPlan(paths []*jsonPath) string {
	if t.accept("(") {
		defer t.expect(")")
		return t.joinedPaths(paths)
	}
	path := t.plannedPath(paths)
	t.mustBePlanned(path.nested)
	return t.number(path)
}

// plannedPath parses the name of one of the sibling paths.
func (t *jsonTable) plannedPath(paths []*jsonPath) *jsonPath {
	name := t.ident("the name of a path")
	for _, path := range paths {
		if path.name.Name == name.Name && !slices.Contains(t.planned, path) {
			return path
		}
	}
	t.failAt(name.Span(), diag.Unknown, "PLAN cannot have a path %q here", name.Name).
		WithHint("name each path once, after the path in which it is nested")
	return &jsonPath{path: &ast.Literal{}}
}
