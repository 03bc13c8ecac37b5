package catalog

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
)

// Layered is a Warehouse that adds the temporary tables of a connection to a shared catalog. A temporary table hides a shared table with
// the same name.
type Layered struct {
	Warehouse
	Temp *Memory
}

// NewLayered returns base with an empty temporary layer.
func NewLayered(base Warehouse) *Layered {
	return &Layered{Warehouse: base, Temp: NewMemory(Empty(""))}
}

// Load returns a snapshot that combines the shared catalog with the connection's temporary objects.
func (l *Layered) Load(ctx context.Context) (*Snapshot, error) {
	base, err := l.Warehouse.Load(ctx)
	if err != nil {
		return nil, err
	}
	return l.merged(ctx, base)
}

// Hold is like Load, but also protects the files of the shared catalog from removal until the returned function is called. The files of temporary tables
// need no protection, because they are private to the connection.
func (l *Layered) Hold(ctx context.Context) (*Snapshot, func(), error) {
	base, release, err := l.Warehouse.Hold(ctx)
	if err != nil {
		return nil, nil, err
	}
	s, err := l.merged(ctx, base)
	if err != nil {
		release()
		return nil, nil, err
	}
	return s, release, nil
}

func (l *Layered) merged(ctx context.Context, base *Snapshot) (*Snapshot, error) {
	temp, err := l.Temp.Load(ctx)
	if err != nil {
		return nil, err
	}
	out := base
	for name, db := range temp.Databases {
		if out.Databases[name] == nil {
			continue // dropped meanwhile
		}
		both := *out.Databases[name]
		both.Tables = both.Tables.clone()
		both.Macros = map[string]*Macro{}
		maps.Copy(both.Macros, out.Databases[name].Macros)
		maps.Copy(both.Macros, db.Macros)
		shadowed := slices.Clip(out.Shadowed)
		for t := range db.Tables.All() {
			both.Tables.changed[strings.ToLower(t.Name)] = t
			if base.Table(name, t.Name) != nil {
				shadowed = append(shadowed, t.FullName())
			}
		}
		out = out.withDatabase(&both)
		out.Shadowed = shadowed
	}
	return out, nil
}

// Partitions delegates to the layer that contains t.
func (l *Layered) Partitions(ctx context.Context, t *Table, prune Pruner) (arrow.Record, int, error) {
	if t.Temporary {
		return l.Temp.Partitions(ctx, t, prune)
	}
	return l.Warehouse.Partitions(ctx, t, prune)
}

// Partition delegates to the layer that contains t.
func (l *Layered) Partition(ctx context.Context, t *Table, values []Value) (*PartitionSpec, error) {
	if t.Temporary {
		return l.Temp.Partition(ctx, t, values)
	}
	return l.Warehouse.Partition(ctx, t, values)
}

// Owners looks up q in both the shared catalog and the temporary tables.
func (l *Layered) Owners(ctx context.Context, q Question) ([]Owner, error) {
	snap, err := l.Temp.Load(ctx)
	if err != nil {
		return nil, err
	}
	tables, err := snap.Tables(func(*Database) bool { return true })
	if err != nil {
		return nil, err
	}
	temp, err := Scan(ctx, tables, l.Temp)
	if err != nil {
		return nil, err
	}
	q = q.With(temp)
	shared, err := l.Warehouse.Owners(ctx, q)
	q.Depth = Indexed // nothing reads the lists of temporary link tables here
	return append(shared, q.Filter(&Resolver{}, temp)...), err
}

// Apply applies each change to the layer that has its table or macro. The changes of the shared layer are committed first, in one
// transaction.
func (l *Layered) Apply(ctx context.Context, w *Write, changes ...Change) error {
	temp, err := l.Temp.Load(ctx)
	if err != nil {
		return err
	}
	var shared, local []Change
	for _, c := range changes {
		database, is := temporary(temp, c)
		if !is {
			shared = append(shared, c)
		}
		if d, ok := c.(DropDatabase); ok { // both layers have it
			c, is = DropDatabase{Name: d.Name, IfExists: true, Cascade: true}, true
		}
		if !is {
			continue
		}
		local = append(local, c)
		if database != "" && temp.Database(database) == nil {
			db := &Database{Name: database}
			local = slices.Insert(local, len(local)-1, Change(CreateDatabase{Database: db}))
			temp = temp.withDatabase(db)
		}
		if temp, err = temp.Apply(c); err != nil { // later changes can be for a table that this one makes
			return err
		}
	}
	if w != nil || len(shared) > 0 {
		if err := l.Warehouse.Apply(ctx, w, shared...); err != nil {
			return err
		}
	}
	return l.Temp.Apply(ctx, local...)
}

// temporary reports whether c changes a temporary table or macro. If c puts a temporary object into a database, it also returns the name of that
// database.
func temporary(temp *Snapshot, c Change) (database string, is bool) {
	has := func(database, name string) bool { return temp.Table(database, name) != nil }
	switch c := c.(type) {
	case CreateTable:
		return c.Table.Database, c.Table.Temporary
	case DropTable:
		return "", has(c.Database, c.Name)
	case ReplaceTable:
		return c.New.Database, c.Old.Temporary
	case Into:
		return "", c.Table.Temporary
	case AddPartitions:
		return "", has(c.Database, c.Name)
	case DropPartitions:
		return "", has(c.Database, c.Name)
	case ReplacePartition:
		return "", has(c.Database, c.Name)
	case SetMacro:
		return c.Database, c.Macro.Temporary
	case DropMacro:
		db := temp.Database(c.Database)
		return "", db != nil && db.Macros[c.Name] != nil
	}
	return "", false
}

// Clone returns a copy of d with its own maps.
func (d *Database) Clone() *Database {
	c := *d
	c.Props = maps.Clone(d.Props)
	return &c
}
