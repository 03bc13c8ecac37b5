package parse

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// procedure is a procedure of Trino that does what one of Hive's statements does.
type procedure struct {
	name      string // after "system."
	params    string // separated by spaces
	required  int    // the number of leading params that need a value
	statement func(*parser, procedureArgs) ast.Statement
}

var procedures = []procedure{
	{"runtime.kill_query", "query_id message", 1, (*parser).killCall},
	{"sync_partition_metadata", "schema_name table_name mode case_sensitive", 3, (*parser).syncCall},
	{"create_empty_partition", "schema_name table_name partition_columns partition_values", 4, (*parser).addCall},
	{"register_partition", "schema_name table_name partition_columns partition_values location", 4, (*parser).addCall},
	{"flush_metadata_cache", "schema_name table_name", 2, (*parser).flushCall},
}

// procedureArgs are the arguments of a call, by the names of their parameters.
type procedureArgs struct {
	ast.Pos             // of the statement
	catalog []ast.Ident // empty if none is written
	texts   map[string]string
	arrays  map[string][]string
}

// procedureCall reads CALL [catalog.]system.name(…), and returns the statement that it stands for.
func (p *parser) procedureCall() ast.Statement {
	start := p.next().start
	args := procedureArgs{texts: map[string]string{}, arrays: map[string][]string{}}
	if p.ahead(1).is(".") && p.ahead(2).text == "system" {
		args.catalog = []ast.Ident{p.afterDot()}
		p.next()
	}
	name := p.propertyName()
	var known []string
	for _, proc := range procedures {
		if name == "system."+proc.name {
			p.readProcedureArgs(proc, args)
			args.Pos = p.from(start)
			return proc.statement(p, args)
		}
		known = append(known, "system."+proc.name)
	}
	p.failAt(p.from(start).Span(), diag.Unsupported, "the procedure %s is not supported", name).
		WithHint("the procedures are %s", strings.Join(known, ", "))
	return nil
}

// readProcedureArgs reads the arguments of proc, by position or by name.
func (p *parser) readProcedureArgs(proc procedure, into procedureArgs) {
	start, params := p.here(), strings.Fields(proc.params)
	var given []string
	text := func() string { return p.str("a string in quotes") }
	p.expect("(")
	for more := !p.at(")"); more && p.err == nil; more = p.accept(",") {
		name := p.acceptAny(params...)
		if name == "" {
			name = params[min(len(given), len(params)-1)]
		} else if !p.accept("=>") {
			p.expect("=", ">")
		}
		switch {
		case slices.Contains(given, name):
			p.unexpected(`")"`)
		case strings.HasPrefix(name, "partition_"):
			p.expect("array", "[")
			into.arrays[name] = list(p, text)
			p.expect("]")
		case name == "case_sensitive":
			into.texts[name] = lower(p.propertyValue())
		default:
			into.texts[name] = text()
		}
		given = append(given, name)
	}
	p.expect(")")
	for _, name := range params[:proc.required] {
		if p.err == nil && !slices.Contains(given, name) {
			p.failAt(p.from(start).Span(), diag.Syntax, "%s requires a value for %s", proc.name, name)
		}
	}
}

func (a procedureArgs) ident(name string) ast.Ident {
	return ast.Ident{Pos: a.Pos, Name: lower(name), Quoted: true}
}

// calledTable returns the table that the arguments name.
func (p *parser) calledTable(a procedureArgs) ast.QName {
	parts := p.withoutCatalog(append(a.catalog, a.ident(a.texts["schema_name"]), a.ident(a.texts["table_name"])))
	if len(parts) > 2 {
		p.noCatalog(parts[0].Name, parts[0].Span())
	}
	return ast.QName{Pos: a.Pos, Parts: parts}
}

func (p *parser) killCall(a procedureArgs) ast.Statement {
	return &ast.KillQuery{Pos: a.Pos, IDs: []string{a.texts["query_id"]}, Message: a.texts["message"]}
}

func (p *parser) flushCall(a procedureArgs) ast.Statement {
	return &ast.Refresh{Pos: a.Pos, Name: p.calledTable(a)}
}

func (p *parser) syncCall(a procedureArgs) ast.Statement {
	mode := lower(a.texts["mode"])
	if !slices.Contains([]string{"add", "drop", "full"}, mode) {
		p.failAt(a.Span(), diag.BadValue, "the mode must be ADD, DROP or FULL, not %q", a.texts["mode"])
	}
	if value, given := a.texts["case_sensitive"]; given && value != "false" {
		p.failAt(a.Span(), diag.Unsupported, "case_sensitive can only be false: folders match partition columns in any case")
	}
	return &ast.Msck{Pos: a.Pos, Name: p.calledTable(a), Repair: true, Add: mode != "drop", Drop: mode != "add"}
}

func (p *parser) addCall(a procedureArgs) ast.Statement {
	columns, values := a.arrays["partition_columns"], a.arrays["partition_values"]
	if len(columns) != len(values) {
		p.failAt(a.Span(), diag.BadValue, "partition_columns and partition_values differ in length")
		return nil
	}
	added := ast.NewPartition{Pos: a.Pos, Spec: ast.PartSpec{Pos: a.Pos}, Location: a.texts["location"]}
	for i, column := range columns {
		value := &ast.Literal{Pos: a.Pos, Kind: ast.LitString, Text: values[i]}
		added.Spec.Items = append(added.Spec.Items, ast.PartItem{Pos: a.Pos, Key: a.ident(column), Op: ast.OpEq, Value: value})
	}
	action := &ast.AddPartitions{Pos: a.Pos, Partitions: []ast.NewPartition{added}}
	return &ast.AlterTable{Pos: a.Pos, Name: p.calledTable(a), Action: action}
}
