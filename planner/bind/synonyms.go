package bind

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/synonym"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file resolves the other names of columns; see package synonym. A column keeps them through subqueries and views
// until it is renamed. They lead only to columns in scope, so they cannot bypass a privilege or a mask.

// source is a column of a scan whose table has synonyms.
type source struct {
	table  *synonym.Table
	column string
}

// noteSources sets the Source of the columns of n.
func (b *binder) noteSources(n *logical.Scan) {
	table := synonym.Of(n.Table)
	if table == nil {
		return
	}
	for i := range n.Columns {
		f := &n.Columns[i].Field
		f.Source = f.ID
		b.sources[f.ID] = source{table, f.Name}
	}
}

// synonymsOf returns the table whose synonyms apply to c, or nil.
func (b *binder) synonymsOf(c column) *synonym.Table {
	if s := b.sources[c.Source]; s.column == c.Name {
		return s.table
	}
	return nil
}

// synonymUse is a synonym with the columns of its meaning.
type synonymUse struct {
	synonym.Meaning
	inputs []column
}

// respelled returns name with another last part.
func respelled(name []ast.Ident, last string) []ast.Ident {
	name = slices.Clone(name)
	name[len(name)-1].Name = last
	return name
}

// matchSynonym is scope.match for synonyms.
func (b *binder) matchSynonym(s *scope, name []ast.Ident) (found []synonymUse) {
	if len(b.sources) == 0 {
		return nil
	}
	for _, first := range s.cols {
		for _, m := range b.synonymsOf(first).Find(name[len(name)-1].Name) {
			if m.Columns[0] != first.Name {
				continue
			}
			inputs := b.inputsOf(m, first, s, name)
			isSame := func(u synonymUse) bool { return u.inputs[0].ID == first.ID }
			if inputs != nil && inputs[0].ID == first.ID && !slices.ContainsFunc(found, isSame) {
				found = append(found, synonymUse{m, inputs})
			}
		}
	}
	return found
}

// inputsOf returns the columns of m in the table of first, or nil if the qualifier of name does not reach them all.
func (b *binder) inputsOf(m synonym.Meaning, first column, s *scope, name []ast.Ident) (inputs []column) {
	isSibling := func(c column) bool {
		isMerged := c.Qualifier == "" || first.Qualifier == "" // by USING
		return b.synonymsOf(c) == b.synonymsOf(first) && (c.Qualifier == first.Qualifier || isMerged)
	}
	for _, input := range m.Columns {
		cols := s.match(respelled(name, input))
		i := slices.IndexFunc(cols, isSibling)
		if i < 0 {
			return nil
		}
		inputs = append(inputs, cols[i])
	}
	return inputs
}

// resolveSynonym is scope.resolve for synonyms. It also returns how many parts of name precede the struct fields.
func (b *binder) resolveSynonym(s *scope, name []ast.Ident) (found []synonymUse, parts int) {
	for ; s != nil; s = s.outer {
		for n := min(3, len(name)); n > 0; n-- {
			if found := b.matchSynonym(s, name[:n]); found != nil {
				return found, n
			}
		}
	}
	return nil, 0
}

// synonymInputs returns the columns that name reads if it is a synonym, and no column of s or around it.
func (b *binder) synonymInputs(s *scope, name []ast.Ident) []column {
	found, _ := b.resolveSynonym(s, name)
	if found == nil {
		return nil
	}
	if _, _, isColumn, err := s.resolve(name); isColumn || err != nil {
		return nil
	}
	return found[0].inputs
}

// ownName returns the name of the column for which name is a synonym in cols, or else name.
func (b *binder) ownName(cols []column, name ...ast.Ident) []ast.Ident {
	s := &scope{cols: cols}
	found := b.matchSynonym(s, name)
	if len(found) != 1 || found[0].Value != nil || len(s.match(name)) > 0 {
		return name
	}
	return respelled(name, found[0].inputs[0].Name)
}

// synonym binds a name that has no other meaning.
func (p *exprContext) synonym(parts []ast.Ident) (expr.Expr, error) {
	found, n := p.b.resolveSynonym(p.scope, parts)
	if found == nil {
		if p.lastResort != nil {
			if x, err := p.lastResort(parts); x != nil || err != nil {
				return x, err
			}
		}
		return nil, p.scope.missing(parts)
	}
	if len(found) > 1 {
		return nil, ambiguous(parts[:n], []column{found[0].inputs[0], found[1].inputs[0]})
	}
	var inputs []expr.Expr
	for _, c := range found[0].inputs {
		col := p.scope.read(c, spanOf(parts))
		col.BySynonym = true
		if p.passesWithheld(respelled(parts[:n], c.Name), col) {
			return nil, p.scope.missing(parts)
		}
		if err := p.b.checkRepeated(c, col.At); err != nil {
			return nil, err
		}
		isOuter := n == 1 && p.scope.position(c.ID) < 0
		if isOuter && p.b.paths > 0 {
			p.notePassedPaths(parts[:1])
		}
		inputs = append(inputs, col)
	}
	if found[0].InRecord {
		if inputs[0] = p.recordWith(parts[n-1].Name, found[0].inputs[0]); inputs[0] == nil {
			return nil, p.scope.missing(parts[:n])
		}
	}
	x, m := inputs[0], &expr.Builder{At: spanOf(parts)}
	if found[0].Value != nil {
		x = found[0].Value(m, inputs)
	}
	if m.Err != nil {
		return nil, m.Err
	}
	return p.b.fieldsOf(x, parts[n:])
}

// recordWith returns the records from which to read a key that the table of c lacks, or nil if they are out of reach.
// The files of a guessed table are searched first, which makes a column of the key.
func (p *exprContext) recordWith(key string, c column) expr.Expr {
	switch table := p.b.synonymsOf(c); {
	case table.Guessed && !p.b.env.Guesses.Searched(key):
		return nil
	case table.Guessed && p.b.env.Guesses.Lacks(key):
		return expr.Null(datatype.String)
	case table.Guessed:
		p.b.env.Guesses.UnseenKey(key) // another SELECT may read other files
		return p.recordOf(table)
	default:
		return p.recordOf(table)
	}
}

// recordOf returns the hidden column with the records of table, or nil if it is not in scope.
func (p *exprContext) recordOf(table *synonym.Table) expr.Expr {
	for _, c := range p.scope.cols {
		if c.Name == eventtime.Record && table != nil && p.b.synonymsOf(c) == table {
			return p.scope.read(c, diag.Span{})
		}
	}
	return nil
}

// lacksOptional reports whether a search has not found a nested key that the vendor of a log writes only at times.
func (b *binder) lacksOptional(at place, key string) bool {
	return synonym.Of(at.table.Table).HasNested(key) && b.env.Guesses.Searched(key)
}

// redefines reports whether the select list uses name as a synonym, as in sum(numbytes) AS numbytes. Such a query is
// written for the vendor's table, so the name ranks as a column there, and not below the alias.
func (b *binder) redefines(s *scope, name string) (found bool) {
	if len(b.sources) == 0 {
		return false
	}
	visit := func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Lambda, *ast.Query: // they have names of their own
			return false
		case *ast.Name:
			found = found || n.Parts[len(n.Parts)-1].Name == name && b.synonymInputs(s, n.Parts) != nil
		}
		return !found
	}
	for _, it := range s.list {
		if it.Alias.Name == name {
			ast.Walk(it.Expr, visit)
		}
	}
	return found
}

// warnPassedSynonym warns if name has been resolved to col of an enclosing query, but is a synonym in the subquery.
func (p *exprContext) warnPassedSynonym(name []ast.Ident, col *expr.Column) {
	if p.scope.outer != nil && p.scope.position(col.ID) < 0 && p.b.matchSynonym(p.scope, name) != nil {
		p.b.warnAmbiguous(text(name), "the column of the enclosing query")
	}
}
