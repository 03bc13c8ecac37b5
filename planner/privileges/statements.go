package privileges

import (
	"cmp"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// Allows returns an error if the user may not run st. snap is the catalog as the user sees it, and database is the current database. Statements that
// Allows does not know are for administrators only. The binder checks the privileges to read tables.
func (r *Set) Allows(st ast.Statement, snap *catalog.Snapshot, database string) error {
	return check{r, snap, database}.statement(st)
}

// check checks the privileges for one statement.
type check struct {
	r       *Set
	snap    *catalog.Snapshot
	current string // database
}

func denied(n ast.Node, format string, args ...any) *diag.Error {
	return diag.At(n.Span(), diag.Denied, format, args...)
}

// table returns the table or view called name. If its definition is damaged, it returns both the table and an error.
func (c check) table(name ast.QName) (*catalog.Table, error) {
	database := strings.ToLower(cmp.Or(name.Database(), c.current))
	if t := c.snap.Table(database, name.Name()); t != nil {
		return t, t.Damaged
	}
	err := c.snap.NoTable(database, name.Name())
	err.Span = name.Span()
	return nil, err
}

func (c check) statement(st ast.Statement) error {
	switch st := st.(type) {
	case *ast.Insert:
		return c.insert(&st.Target)
	case *ast.MultiInsert:
		for i := range st.Inserts {
			if err := c.insert(&st.Inserts[i].Target); err != nil {
				return err
			}
		}
		return nil
	case *ast.Unload: // its location is checked separately
		return nil
	case *ast.Load:
		return c.writes(st.Table, st.Overwrite)
	case *ast.Truncate:
		return c.removes(st.Name)
	case *ast.Delete:
		if err := c.removes(st.Table); err != nil || st.Where == nil {
			return err
		}
		return c.seesAll(st.Table) // a condition reads the values of partitions
	case *ast.Undelete:
		return c.writes(st.Table, false)
	case *ast.Msck:
		return c.repair(st)
	case *ast.Analyze:
		if st.Files != nil { // the check of its path demands the same of the tables that are there
			return nil
		}
		return c.writes(st.Name, false)
	case *ast.CreateTable:
		return c.createTable(st)
	case *ast.CreateView:
		return c.creates(st.Name, st.OrReplace)
	case *ast.DropTable:
		return c.ownsIfThere(st.Name, st.IfExists)
	case *ast.DropView:
		return c.ownsIfThere(st.Name, st.IfExists)
	case *ast.AlterViewAs:
		return c.ownsIfThere(st.Name, st.IfExists)
	case *ast.AlterTable:
		if t, _ := c.table(st.Name); t == nil && st.IfExists {
			return nil
		}
		return c.alter(st)
	case *ast.UndropTable: // the trash records who owned it
		return nil
	case *ast.DropDatabase:
		return c.dropDatabase(st)
	case *ast.AlterDatabase:
		return c.alterDatabase(st)
	case *ast.CreateFunction:
		if st.Temporary {
			return nil
		}
	case *ast.DropFunction:
		if st.Temporary {
			return nil
		}
	case *ast.Resource:
		if st.Verb == "list" {
			return nil
		}
	case *ast.Show:
		return c.show(st)
	case *ast.Describe:
		return c.describe(st)
	}
	if c.r.Admin() {
		return nil
	}
	return denied(st, "only administrators may do this")
}

func (c check) insert(t *ast.InsertTarget) error {
	if t.Table == nil {
		return nil
	}
	if err := c.writes(*t.Table, t.Overwrite); err != nil {
		return err
	}
	return c.updates(*t.Table)
}

// updates checks the further privileges to insert into a table with key columns. That replaces rows, and its errors
// show the keys of others.
func (c check) updates(name ast.QName) error {
	t, err := c.table(name)
	if err != nil || !c.r.Original(t).HasKey() {
		return err
	}
	if !c.r.May(Delete, t) || !c.r.SeesAll(t) {
		return denied(name, "%s may not update rows of %s", c.r.User(), t.FullName()).
			WithHint("it has key columns, so INSERT also needs DELETE, and SELECT on all rows and columns")
	}
	return nil
}

// repair checks the privileges for MSCK. Without REPAIR, MSCK lists partitions, so it requires the same access as SHOW PARTITIONS.
func (c check) repair(st *ast.Msck) error {
	err := c.writes(st.Name, false)
	if st.Drop {
		err = c.removes(st.Name)
	}
	if err != nil || st.Repair {
		return err
	}
	return c.seesAll(st.Name)
}

// writes checks the privilege to add rows to a table. If replace is set, it also checks the privilege to remove the existing rows.
func (c check) writes(name ast.QName, replace bool) error {
	t, err := c.table(name)
	if err != nil {
		return err
	}
	if !c.r.May(Insert, t) {
		return denied(name, "%s has no privilege to insert into %s", c.r.User(), t.FullName())
	}
	if replace {
		return c.removes(name)
	}
	return nil
}

// removes checks the privilege to remove rows. Users cannot remove rows or values that are hidden from them.
func (c check) removes(name ast.QName) error {
	t, err := c.table(name)
	if err != nil {
		return err
	}
	if !c.r.May(Delete, t) {
		return denied(name, "%s has no privilege to remove rows of %s", c.r.User(), t.FullName())
	}
	t = c.r.Original(t)
	a := c.r.to(t)
	if a.rule != nil && a.rule.filter != "" {
		return denied(name, "%s may not remove rows of %s: an access rule hides some of its rows", c.r.User(), t.FullName())
	}
	for _, column := range t.AllColumns() {
		if read := a.has[Select]; a.rule.on(t).hides(column.Name) || read.any() && !read.has(column.Name) {
			return denied(name, "%s may not remove rows of %s: some of its values are hidden from this user", c.r.User(), t.FullName()).
				WithHint("a user who sees all columns can; INSERT INTO adds rows, unless the session is set to overwrite partitions")
		}
	}
	return nil
}

// owns returns an error if the user may not change the definition of the named table or view. A user who may see only a part of a definition cannot
// rewrite it.
func (c check) owns(name ast.QName) error {
	t, err := c.table(name)
	if t == nil {
		return err
	}
	return c.changes(name, t)
}

func (c check) changes(name ast.QName, t *catalog.Table) error {
	if !c.r.Owns(t) {
		return denied(name, "only the owner of %s may change it", t.FullName())
	}
	if !c.r.SeesAll(t) {
		return denied(name, "%s may not change %s: an access rule hides part of it", c.r.User(), t.FullName())
	}
	return nil
}

func (c check) ownsIfThere(name ast.QName, ifExists bool) error {
	err := c.owns(name)
	if ifExists && diag.KindOf(err) == diag.Unknown {
		return nil
	}
	return err
}

// creates checks the privilege to create a table or view in a database. If replace is set, it also checks the privilege to change an existing one.
func (c check) creates(name ast.QName, replace bool) error {
	database := name.Database()
	if database == "" {
		database = c.current
	}
	db := c.r.Whole().Database(database)
	if db == nil || c.snap.Database(database) == nil {
		err := c.snap.NoDatabase(database)
		err.Span = name.Span()
		return err
	}
	if !c.r.MayCreate(db) {
		return denied(name, "%s has no privilege to create tables and views in %s", c.r.User(), db.Name)
	}
	if old := c.r.Whole().Table(database, name.Name()); replace && old != nil {
		return c.changes(name, old)
	}
	return nil
}

func (c check) createTable(st *ast.CreateTable) error {
	if st.Like != nil {
		t, err := c.table(*st.Like)
		if err != nil {
			return err
		}
		if !c.r.SeesAll(t) {
			return denied(*st.Like, "%s may not copy the definition of %s", c.r.User(), t.FullName())
		}
	}
	if st.Temporary {
		return nil
	}
	return c.creates(st.Name, st.OrReplace)
}

func (c check) alter(st *ast.AlterTable) error {
	switch a := st.Action.(type) {
	case *ast.AddPartitions:
		return c.writes(st.Name, false)
	case *ast.DropPartitions:
		return c.removes(st.Name)
	case *ast.Compact:
		return c.writes(st.Name, true)
	case *ast.Touch:
		return c.writes(st.Name, false)
	case *ast.SetOwner:
		if a.Kind == "role" || a.Kind == "group" {
			return diag.At(a.Span(), diag.Unsupported, "a role or group cannot own a table").WithHint("grant it the privileges: GRANT ALL ON TABLE t TO ROLE r")
		}
		if !c.r.Admin() && a.Name.Name != c.r.User() {
			return denied(a, "only administrators may give a table to another user")
		}
	case *ast.ExchangePartition:
		if err := cmp.Or(c.owns(a.With), c.owns(st.Name)); err != nil {
			return err
		}
		from, _ := c.table(a.With) // owns has found both
		to, _ := c.table(st.Name)
		return diag.Place(c.r.policy.Rules.follow(from, to), a.With.Span())
	case *ast.RenameTable:
		if t, err := c.table(st.Name); err == nil {
			renamed := *c.r.Original(t)
			renamed.Database, renamed.Name = strings.ToLower(cmp.Or(a.To.Database(), t.Database)), a.To.Name()
			if err := c.r.policy.Rules.follow(t, &renamed); err != nil {
				return diag.Place(err, st.Name.Span())
			}
		}
		if db := a.To.Database(); db != "" {
			if err := c.creates(a.To, false); err != nil {
				return err
			}
		}
	}
	return c.owns(st.Name)
}

func (c check) database(name ast.Ident) (*catalog.Database, error) {
	db := c.snap.Database(name.Name)
	if db == nil {
		err := c.snap.NoDatabase(name.Name)
		err.Span = name.Span()
		return nil, err
	}
	if !c.r.OwnsDatabase(db) {
		return nil, denied(name, "only the owner of database %s may change it", db.Name)
	}
	return db, nil
}

func (c check) dropDatabase(st *ast.DropDatabase) error {
	db, err := c.database(st.Name)
	if err != nil {
		if st.IfExists && diag.KindOf(err) == diag.Unknown {
			return nil
		}
		return err
	}
	whole := c.r.Whole().Database(db.Name)
	if err := whole.Tables.List(); err != nil {
		return err
	}
	for t := range whole.Tables.All() {
		if st.Cascade && !c.r.Owns(t) {
			return denied(st.Name, "cannot drop database %s: it has tables of other users", db.Name)
		}
		if st.Cascade && !c.r.SeesAll(t) {
			return denied(st.Name, "%s may not drop %s: an access rule hides part of it", c.r.User(), t.FullName())
		}
	}
	return nil
}

func (c check) alterDatabase(st *ast.AlterDatabase) error {
	if st.Owner != "" && !c.r.Admin() {
		return denied(st, "only administrators may give a database to another user")
	}
	_, err := c.database(st.Name)
	return err
}

func (c check) show(st *ast.Show) error {
	switch st.Kind {
	case ast.ShowProps, ast.ShowPartitions, ast.ShowTrash:
		return c.seesAll(*st.Table)
	case ast.ShowCreateTable:
		t, err := c.table(*st.Table)
		if err != nil {
			return err
		}
		if !c.r.Owns(t) && (t.Kind == catalog.View || !c.r.MayPass(Select, nil, t)) || !c.r.SeesAll(t) {
			return denied(*st.Table, "%s may not see the definition of %s", c.r.User(), t.FullName())
		}
	case ast.ShowCreateDB:
		_, err := c.database(st.Database)
		return err
	}
	return nil
}

func (c check) describe(st *ast.Describe) error {
	if st.Kind != ast.DescribeTable || st.Mode == "" && st.Partition == nil {
		return nil
	}
	return c.seesAll(st.Name)
}

// seesAll returns an error if the user may not see the whole table, or the text of a view.
func (c check) seesAll(name ast.QName) error {
	t, err := c.table(name)
	if err != nil {
		return err
	}
	if !c.r.SeesAll(t) || t.Kind == catalog.View && !c.r.Owns(t) {
		return denied(name, "%s may not run this statement: it requires full access to %s", c.r.User(), t.FullName())
	}
	return nil
}
