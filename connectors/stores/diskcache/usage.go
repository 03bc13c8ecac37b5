package diskcache

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
)

// Usage is the space that a table's entries occupy in the cache.
type Usage struct {
	Table string         // "" for copies of objects, which belong to no table, and for entries that cannot be read
	Bytes map[Kind]int64 // that count towards the bound
}

// Total returns the number of bytes used by entries of all kinds.
func (u Usage) Total() (n int64) {
	for _, bytes := range u.Bytes {
		n += bytes
	}
	return n
}

// Usage returns the cache usage of each table, sorted by table name. It includes the entries of other builds.
func (c *Cache) Usage() ([]Usage, error) {
	if _, err := c.statFolder(); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	// The names of a table's entries share a prefix, so only one entry of each table is opened.
	common := c.prefixOf(commonTable)
	byPrefix := map[string]*Usage{}
	err := eachFile(c.dir, isEntry, func(f os.FileInfo) {
		kind, _ := kindOf(f.Name())
		prefix := f.Name()[:2*tableHashBytes]
		if kind == Objects {
			prefix = ""
		} else if prefix == common {
			prefix = f.Name()
		}
		u := byPrefix[prefix]
		if u == nil {
			u = &Usage{Bytes: map[Kind]int64{}}
			byPrefix[prefix] = u
		}
		u.Bytes[kind] += onDisk(f.Size())
		if u.Table == "" && kind != Objects {
			u.Table = c.tableOf(f.Name())
		}
	})
	byTable := map[string]Usage{}
	for _, u := range byPrefix {
		for kind, n := range byTable[u.Table].Bytes {
			u.Bytes[kind] += n
		}
		byTable[u.Table] = *u
	}
	all := slices.Collect(maps.Values(byTable))
	slices.SortFunc(all, func(a, b Usage) int { return cmp.Compare(a.Table, b.Table) })
	return all, err
}

// prefixOf returns how the names of a table's entries begin.
func (c *Cache) prefixOf(table string) string { return c.name(Key{Table: table})[:2*tableHashBytes] }

// tableOf returns the table of an entry, or "" if it is damaged.
func (c *Cache) tableOf(name string) string {
	e, _ := c.openEntry(name)
	if e == nil {
		return ""
	}
	defer e.Close()
	return e.table
}

// Clear deletes the entries of the given tables, or all entries if no table is given. It returns the number of bytes freed. Concurrent queries may add
// new entries in the meantime.
func (c *Cache) Clear(tables ...string) (freed int64, err error) {
	if _, err := c.statFolder(); errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	prefixes := map[string]bool{}
	for _, table := range tables {
		prefixes[c.prefixOf(table)] = true
	}
	common := c.prefixOf(commonTable)
	wanted := func(name string) bool {
		kind, ok := kindOf(name)
		if ok && len(tables) > 0 && strings.HasPrefix(name, common) {
			return slices.Contains(tables, c.tableOf(name))
		}
		return ok && (len(tables) == 0 || kind != Objects && prefixes[name[:2*tableHashBytes]])
	}
	// The entries are deleted without updating the ledger, because a full disk may have no room for it. The walk afterwards corrects the ledger.
	var failed error
	err = eachFile(c.dir, wanted, func(f os.FileInfo) {
		if err := os.Remove(c.path(f.Name())); err == nil {
			freed += onDisk(f.Size())
		} else if !errors.Is(err, fs.ErrNotExist) {
			failed = err
		}
	})
	if err = cmp.Or(err, failed); err != nil {
		return freed, err
	}
	return freed, c.withLedger(func(l *ledger) error {
		_, err := l.walk()
		return err
	})
}
