package ast

// Principal is USER name or ROLE name. GROUP name is treated as a role.
type Principal struct {
	Pos
	Role bool
	Name Ident
}

// Grant is GRANT privileges ON object TO …, or REVOKE privileges ON object FROM ….
type Grant struct {
	Pos
	Revoke   bool
	Option   bool // WITH GRANT OPTION; of REVOKE: GRANT OPTION FOR
	Rights   []GrantedRight
	Table    *QName // or Database
	Database Ident
	To       []Principal
}

// GrantedRight is one privilege in a Grant.
type GrantedRight struct {
	Pos
	Name    string  // upper case; ALL for all
	Columns []Ident // empty: the whole table
}

// GrantRole is GRANT [ROLE] r TO …, and REVOKE [ROLE] r FROM ….
type GrantRole struct {
	Pos
	Revoke bool
	Roles  []Ident
	To     []Principal
}

// CreateRole is CREATE ROLE.
type CreateRole struct {
	Pos
	Name Ident
}

// DropRole is DROP ROLE.
type DropRole struct {
	Pos
	Name Ident
}

// AlterQuota is ALTER USER name SET max_queries = 4, max_bytes = '1TiB', and the same for a role.
type AlterQuota struct {
	Pos
	Of     Principal
	Limits []QuotaLimit
}

// QuotaLimit is one limit of AlterQuota.
type QuotaLimit struct {
	Pos
	Name  Ident
	Value string // a number, or a size such as 1TiB; "": DEFAULT
}

// ShowRights is SHOW GRANT, SHOW ROLE GRANT, SHOW [CURRENT] ROLES and SHOW PRINCIPALS.
type ShowRights struct {
	Pos
	Kind     RightsKind
	Of       *Principal // SHOW GRANT and SHOW ROLE GRANT; nil: everybody
	Table    *QName     // SHOW GRANT ON; with neither this nor Database all objects
	Database Ident
	Role     Ident // SHOW PRINCIPALS
}

// RightsKind is the kind of list that ShowRights returns.
type RightsKind string

// The forms of ShowRights.
const (
	ShowGrants       RightsKind = "grant"
	ShowRoleGrants   RightsKind = "role grant"
	ShowRoles        RightsKind = "roles"
	ShowCurrentRoles RightsKind = "current roles"
	ShowPrincipals   RightsKind = "principals"
)

func (p *printer) principals(list []Principal) {
	sep(p, list, func(to Principal) { p.principal(to) })
}

func (p *printer) principal(to Principal) {
	word := "user "
	if to.Role {
		word = "role "
	}
	p.WriteString(word)
	p.ident(to.Name)
}

func (p *printer) object(table *QName, database Ident) {
	if table != nil {
		p.WriteString("table ")
		p.qname(*table)
		return
	}
	p.WriteString("database ")
	p.ident(database)
}

// rights writes s if it is a statement about privileges. It passes any other statement on to another printer method.
func (p *printer) rights(s Statement) {
	switch s := s.(type) {
	case *Grant:
		word, to := "grant ", " to "
		if s.Revoke {
			word, to = "revoke ", " from "
		}
		p.WriteString(word)
		p.when(s.Revoke && s.Option, "grant option for ")
		sep(p, s.Rights, func(r GrantedRight) {
			p.WriteString(r.Name)
			if len(r.Columns) > 0 {
				p.WriteByte(' ')
				parens(p, r.Columns, p.ident)
			}
		})
		p.WriteString(" on ")
		p.object(s.Table, s.Database)
		p.WriteString(to)
		p.principals(s.To)
		p.when(!s.Revoke && s.Option, " with grant option")
	case *GrantRole:
		word, to := "grant role ", " to "
		if s.Revoke {
			word, to = "revoke role ", " from "
		}
		p.WriteString(word)
		sep(p, s.Roles, p.ident)
		p.WriteString(to)
		p.principals(s.To)
	case *CreateRole:
		p.WriteString("create role ")
		p.ident(s.Name)
	case *DropRole:
		p.WriteString("drop role ")
		p.ident(s.Name)
	case *AlterQuota:
		p.WriteString("alter ")
		p.principal(s.Of)
		p.WriteString(" set ")
		sep(p, s.Limits, func(l QuotaLimit) {
			p.ident(l.Name)
			p.WriteString(" = ")
			if l.Value == "" {
				p.WriteString("default")
			} else {
				p.str(l.Value)
			}
		})
	case *ShowRights:
		p.words("show ", string(s.Kind))
		if s.Of != nil {
			p.WriteByte(' ')
			p.principal(*s.Of)
		}
		if s.Role.Given() {
			p.WriteByte(' ')
			p.ident(s.Role)
		}
		if s.Table != nil || s.Database.Given() {
			p.WriteString(" on ")
			p.object(s.Table, s.Database)
		}
	default:
		p.ddl(s)
	}
}
