package parse

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// rightNames lists the privileges that GRANT supports. otherRights lists Hive privileges that have no effect in winnow.
var (
	rightNames   = []string{"all", "select", "insert", "delete", "create"}
	otherRights  = []string{"alter", "drop", "index", "lock", "show_database", "update"}
	ownersRights = "only the owner can alter or drop a table: ALTER TABLE t SET OWNER USER name"
)

// grant reads GRANT and REVOKE: privileges on an object, or roles.
func (p *parser) grant() ast.Statement {
	start := p.here()
	revoke := p.next().text == "revoke"
	option := revoke && p.accept("grant", "option", "for")
	if revoke {
		p.accept("admin", "option", "for")
	}
	if p.accept("role") || !p.beginsRight() {
		g := &ast.GrantRole{Revoke: revoke, Roles: list(p, func() ast.Ident { return p.ident("a role or a privilege") })}
		g.To = p.receivers(revoke)
		if !revoke {
			p.accept("with", "admin", "option")
		}
		g.Pos = p.from(start)
		return g
	}
	g := &ast.Grant{Revoke: revoke, Option: option, Rights: list(p, p.right)}
	p.expect("on")
	g.Table, g.Database = p.grantObject()
	g.To = p.receivers(revoke)
	if !revoke && p.accept("with", "grant", "option") {
		g.Option = true
	}
	g.Pos = p.from(start)
	return g
}

func (p *parser) beginsRight() bool {
	return slices.ContainsFunc(slices.Concat(rightNames, otherRights), func(w string) bool { return p.at(w) })
}

func (p *parser) right() ast.GrantedRight {
	start := p.here()
	for _, w := range otherRights {
		if p.at(w) {
			e := p.failAt(p.peek().span(), diag.Unsupported, "there is no privilege %s: the privileges are SELECT, INSERT, DELETE and CREATE", strings.ToUpper(w))
			e.Hint = ownersRights
			return ast.GrantedRight{}
		}
	}
	r := ast.GrantedRight{Name: strings.ToUpper(p.acceptAny(rightNames...))}
	if r.Name == "" {
		p.unexpected("SELECT, INSERT, DELETE, CREATE or ALL")
	}
	if r.Name == "ALL" {
		p.accept("privileges")
	}
	if p.at("(") {
		at := p.peek().span()
		r.Columns = p.columnNames()
		if r.Name != "SELECT" {
			p.failAt(at, diag.Unsupported, "only SELECT can be granted on individual columns")
		}
	}
	r.Pos = p.from(start)
	return r
}

// grantObject reads [TABLE] t or DATABASE d.
func (p *parser) grantObject() (*ast.QName, ast.Ident) {
	if p.acceptAny("database", "schema") != "" {
		return nil, p.databaseName()
	}
	if p.accept("table") || !p.accept("view") {
		return p.tableNamed(), ast.Ident{}
	}
	return p.tableNamed(), ast.Ident{}
}

func (p *parser) receivers(revoke bool) []ast.Principal {
	word := "to"
	if revoke {
		word = "from"
	}
	p.expect(word)
	return list(p, p.principal)
}

func (p *parser) principal() ast.Principal {
	start := p.here()
	word := p.acceptAny("user", "role", "group")
	at := p.here()
	to := ast.Principal{Role: word == "role" || word == "group"}
	to.Name.Name = lower(p.userName())
	to.Role = to.Role || word == "" && to.Name.Name == "public" // as in Trino, any other bare name is a user's
	to.Name.Pos = p.from(at)
	to.Pos = p.from(start)
	return to
}

// alterQuota reads the rest of ALTER USER or ALTER ROLE, after the word ALTER.
func (p *parser) alterQuota(start int) ast.Statement {
	q := &ast.AlterQuota{Of: p.principal()}
	p.expect("set")
	q.Limits = list(p, func() ast.QuotaLimit {
		at := p.here()
		l := ast.QuotaLimit{Name: p.ident("MAX_QUERIES, MAX_BYTES or MAX_RUN_TIME")}
		if !p.accept("=") {
			p.expect("to")
		}
		switch {
		case p.accept("default"):
		case p.peek().kind == kNumber:
			l.Value = p.next().text
		default:
			value := p.peek().span()
			if l.Value = p.str("a number, a size in quotes or DEFAULT"); l.Value == "" && p.err == nil {
				p.failAt(value, diag.Syntax, "the quota limit cannot be empty")
			}
		}
		l.Pos = p.from(at)
		return l
	})
	q.Pos = p.from(start)
	return q
}

// showRights parses SHOW GRANT and similar statements. It returns nil if the next tokens are something else.
func (p *parser) showRights(start int) ast.Statement {
	s := &ast.ShowRights{}
	switch {
	case p.accept("roles"):
		s.Kind = ast.ShowRoles
		p.inCatalog() // a role applies in all of them
	case p.accept("current", "roles"):
		s.Kind = ast.ShowCurrentRoles
		p.inCatalog()
	case p.accept("principals"):
		s.Kind, s.Role = ast.ShowPrincipals, p.ident("a role")
	case p.accept("role", "grant"):
		s.Kind = ast.ShowRoleGrants
		of := p.principal()
		s.Of = &of
	case p.accept("grant"):
		s.Kind = ast.ShowGrants
		if p.at("user") || p.at("role") || p.at("group") {
			of := p.principal()
			s.Of = &of
		}
		if p.accept("on") && !p.accept("all") {
			s.Table, s.Database = p.grantObject()
		}
	default:
		return nil
	}
	s.Pos = p.from(start)
	return s
}
