package store

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// The bbolt buckets of the catalog file.
var (
	metaBucket       = []byte("meta")
	databasesBucket  = []byte("databases")  // name: JSON
	tablesBucket     = []byte("tables")     // database, NUL, name: ID, version of the last change, JSON
	partitionsBucket = []byte("partitions") // ID of a table: a bucket; its keys are the values of the partitions, its values what encodePartition returns
	listsBucket      = []byte("lists")      // ID of a table: version and length of its list of partitions
	movesBucket      = []byte("moves")      // key of a table whose folder will be moved: nothing
	writesBucket     = []byte("writes")     // ID of a write that has ended: see ended
	recentBucket     = []byte("recent")     // version, while an older statement runs: the catalog.Access of its commit, JSON
	openBucket       = []byte("open")       // name of a write of format 2 that never committed
	replacedBucket   = []byte("replaced")   // number: replaced files and dropped tables that are still in their place, JSON
	trashBucket      = []byte("trash")      // number: those in the trash, JSON
	hiddenBucket     = []byte("hidden")     // number: replaced files that belong to the original of a restored warehouse, JSON
	rolesBucket      = []byte("roles")      // name: catalog.Role, JSON
	groupsBucket     = []byte("groups")     // name of a user: catalog.Groups, JSON
	quotasBucket     = []byte("quotas")     // key of a catalog.Principal: catalog.Quota, JSON
)

// Keys of the meta bucket.
var (
	versionKey      = []byte("version")     // number of changes so far
	definitionsKey  = []byte("definitions") // version that last changed a database or table
	nextKey         = []byte("next")        // the next free number
	tagKey          = []byte("tag")
	identityKey     = []byte("identity")     // of the file; a copy has another one
	pathKey         = []byte("path")         // of the file
	ancestryKey     = []byte("ancestry")     // JSON; only a copy has it
	writeTagsKey    = []byte("write tags")   // separated by spaces; see Store.writeTags
	lineageKey      = []byte("lineage")      // JSON; without it, the tag is the family
	olderKey        = []byte("older")        // it is set while the catalog is known to be older than its files
	numberedTagKey  = []byte("numbered tag") // the tag and the next number when the catalog left format 2
	numberedNextKey = []byte("numbered next")
	formatKey       = []byte("format")
)

// format is the current version of the catalog file's layout. Format 1 keyed tables by database.name, stored absolute locations and had no numeric IDs.
// Format 2 identified writes by a sequence number and kept no record of committed writes.
const (
	firstFormat  = 1
	secondFormat = 2
	format       = 3
)

// state holds the values that show whether the catalog has changed.
type state struct {
	format               byte
	version, definitions uint64
	tag                  string
}

// stateOf returns the state of the catalog. It returns an error if the file is in a later format.
func stateOf(tx *bbolt.Tx) (state, error) {
	b := tx.Bucket(metaBucket)
	if b == nil {
		return state{}, nil
	}
	s := state{version: number(b.Get(versionKey)), definitions: number(b.Get(definitionsKey)), tag: string(b.Get(tagKey))}
	if f := b.Get(formatKey); len(f) == 1 {
		s.format = f[0]
	}
	if s.format > format {
		return s, diag.Errorf(diag.Config, "the catalog was written by a newer winnow (format %d; this version supports up to %d)", s.format, format).
			WithHint("use the newer version, or a separate warehouse for this version")
	}
	return s, nil
}

func number(b []byte) uint64 {
	if len(b) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(b)
}

func numberKey(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// read returns the snapshot that tx sees. It reuses the databases and tables cached in s.databases if they have not changed.
func (s *Store) read(tx *bbolt.Tx, now state) (*catalog.Snapshot, error) {
	snap := catalog.Empty(s.warehouse)
	if s.databases == nil || now.format < secondFormat || now.format != s.state.format || now.definitions != s.state.definitions {
		if err := s.readDatabases(tx, now, snap); err != nil {
			return nil, err
		}
		s.databases = snap.Databases
	}
	snap.Databases = maps.Clone(s.databases)
	snap.Version = now.version
	if err := readPrincipals(tx, snap); err != nil {
		return nil, err
	}
	if now.format < secondFormat {
		return snap, nil
	}
	writes, err := s.writesOf(tx, now)
	if err != nil {
		return nil, err
	}
	snap.Files = &catalog.Files{Tag: now.tag, Writes: writes, Replaced: map[string]catalog.File{}, Older: writes.older}
	line, err := s.lineage(tx)
	if err != nil {
		return nil, err
	}
	snap.Files.Predecessors = line.Predecessors
	first, _ := tx.Bucket(movesBucket).Cursor().First()
	s.untidy = first != nil
	old, err := s.discarded(tx, replacedBucket)
	hidden, more := s.discarded(tx, hiddenBucket)
	if err := errors.Join(err, more); err != nil {
		return nil, err
	}
	snap.Files.Leases = map[string]catalog.WriteIn{}
	snap.Files.Replacers = map[catalog.WriteIn]bool{}
	for _, d := range append(old, hidden...) {
		s.untidy = s.untidy || !d.Stays
		for _, folder := range d.Folders {
			for _, f := range folder.Files {
				p := catalog.Canonical(folder.Path + "/" + f.Name)
				snap.Files.Replaced[p] = f
				if folder.Lease != "" {
					snap.Files.Leases[p] = catalog.WriteIn{Write: d.Write, Folder: folder.Lease}
				}
				snap.Files.Replacers[catalog.WriteIn{Write: d.Write, Folder: connectors.Parent(p)}] = true
			}
		}
	}
	for _, t := range s.moving(tx) {
		snap.Databases[t.Database] = moved(snap.Databases[t.Database], t)
	}
	return snap, nil
}

// moved returns db with the location of t corrected. t is a table whose folder is scheduled to be moved. A process may have been killed after moving the
// folder but before updating the catalog, so this function checks which folder exists.
func moved(db *catalog.Database, t *catalog.Table) *catalog.Database {
	if exists(t.Location) || !exists(t.Wanted) {
		return db
	}
	t = t.Clone()
	t.Moved(t.Wanted, "")
	out := *db
	out.Tables = catalog.NewTables(db.Tables, t)
	return &out
}

func exists(path string) bool {
	_, err := os.Lstat(filepath.FromSlash(path))
	return err == nil
}

func (s *Store) readDatabases(tx *bbolt.Tx, now state, snap *catalog.Snapshot) error {
	if b := tx.Bucket(databasesBucket); b != nil {
		err := b.ForEach(func(k, v []byte) error {
			db := &catalog.Database{}
			if err := json.Unmarshal(v, db); err != nil {
				return damagedEntry("database", k, err)
			}
			db.Location = s.absolute(db.Location)
			db.Tables = nil
			snap.Databases[string(k)] = db
			return nil
		})
		if err != nil {
			return err
		}
	}
	b := tx.Bucket(tablesBucket)
	if b == nil {
		return nil
	}
	if now.format < secondFormat {
		return s.readFirst(tx, snap)
	}
	for name, db := range snap.Databases {
		db.Tables = catalog.NewTables(&stored{s: s, seen: now, database: name, read: map[string]*catalog.Table{}})
	}
	return nil
}

// stored implements catalog.Stored for one database, and reads each table on first use. If a table was created or altered after the snapshot was taken,
// it is returned with ErrStale as its error.
type stored struct {
	s        *Store
	seen     state
	database string

	mu      sync.Mutex
	read    map[string]*catalog.Table // nil: there is no such table
	names   []string                  // nil: not read yet; otherwise each table is in read or in entries
	entries map[string][]byte         // listed, but not decoded yet
}

// Names implements catalog.Stored.
func (t *stored) Names() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.list() // List returns the error
	return t.names
}

// List implements catalog.Stored.
func (t *stored) List() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.list()
}

// list reads all tables once. The caller holds t.mu.
func (t *stored) list() error {
	if t.names != nil {
		return nil
	}
	names := []string{}
	t.entries = map[string][]byte{}
	err := t.look(func(b *bbolt.Bucket) {
		prefix := tableKey(t.database, "")
		cur := b.Cursor()
		for k, v := cur.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); k, v = cur.Next() {
			name := string(k[len(prefix):])
			names = append(names, name)
			if _, ok := t.read[name]; !ok {
				t.entries[name] = bytes.Clone(v)
			}
		}
	})
	if err == nil {
		t.names = names
	}
	return err
}

// Table implements catalog.Stored.
func (t *stored) Table(name string) *catalog.Table {
	t.mu.Lock()
	defer t.mu.Unlock()
	if entry, ok := t.entries[name]; ok {
		t.read[name] = t.decode(name, entry)
		delete(t.entries, name)
	}
	tab, ok := t.read[name]
	if !ok && t.names == nil {
		if err := t.look(func(b *bbolt.Bucket) {
			if v := b.Get(tableKey(t.database, name)); v != nil {
				tab = t.decode(name, v)
			}
		}); err != nil {
			return &catalog.Table{Database: t.database, Name: name, Kind: catalog.External, Damaged: err}
		}
		t.read[name] = tab
	}
	return tab
}

// look calls f with the bucket of all tables.
func (t *stored) look(f func(*bbolt.Bucket)) error {
	t.s.mu.Lock()
	defer t.s.mu.Unlock()
	return t.s.view(func(tx *bbolt.Tx) error {
		f(tx.Bucket(tablesBucket))
		return nil
	})
}

func (t *stored) decode(name string, entry []byte) *catalog.Table {
	tab := t.s.decode(t.database, name, entry)
	if tab.Changed > t.seen.version {
		tab.Damaged = catalog.ErrStale
	}
	return tab
}

var errShort = errors.New("it is truncated")

// entryHead is the number of bytes before the JSON of a table's entry: its ID and the version that last changed it.
const entryHead = 16

// decode parses the entry of a table. If the entry is damaged, the table that it returns carries the error, so that other tables can still be read.
func (s *Store) decode(database, name string, entry []byte) *catalog.Table {
	if len(entry) < entryHead {
		return &catalog.Table{Database: database, Name: name, Kind: catalog.External, Damaged: damagedEntry("table", []byte(database+"."+name), errShort)}
	}
	t, err := catalog.DecodeTable(entry[entryHead:])
	if err != nil {
		t = &catalog.Table{Kind: catalog.External, Damaged: damagedEntry("table", []byte(database+"."+name), err)}
	}
	if name != "" {
		t.Database, t.Name = database, name
	}
	t.ID, t.Changed = number(entry[:8]), number(entry[8:entryHead])
	t.Location, t.Wanted = s.absolute(t.Location), s.absolute(t.Wanted)
	t.ChangeTemplate(func(template string) string {
		if stored, ok := strings.CutPrefix(template, templateMark); ok {
			return s.absolute(stored)
		}
		return template
	})
	return t
}

// templateMark is the prefix that marks a stored location template as relative to the warehouse. The prefix "./" is not sufficient, because earlier
// versions stored "./…" as the user wrote it.
const templateMark = "\x00"

// encode returns the entry of t. version is the version of the catalog that stores it.
func (s *Store) encode(t *catalog.Table, version uint64) ([]byte, error) {
	c := *t.Clone()
	c.Location, c.Wanted = s.relative(t.Location), s.relative(t.Wanted)
	c.ChangeTemplate(func(template string) string {
		if stored := s.relative(template); stored != template {
			return templateMark + stored
		}
		return template
	})
	b, err := catalog.EncodeTable(&c)
	if err != nil {
		return nil, diag.Errorf(diag.Internal, "%w", err)
	}
	return append(binary.BigEndian.AppendUint64(numberKey(t.ID), version), b...), nil
}

func tableKey(database, name string) []byte {
	return []byte(strings.ToLower(database) + "\x00" + strings.ToLower(name))
}

// below is the prefix of stored locations that are inside the warehouse. These locations are stored as relative paths, so that the warehouse can be
// moved and copied.
const below = "./"

// relative converts a location to its stored form, which is a relative path if the location is inside the warehouse.
func (s *Store) relative(location string) string {
	rest, ok := strings.CutPrefix(location, filepath.ToSlash(s.warehouse))
	if !ok || rest != "" && rest[0] != '/' {
		return location
	}
	return below + strings.TrimPrefix(rest, "/")
}

// absolute converts a stored location back to an absolute one. It is the inverse of relative.
func (s *Store) absolute(stored string) string {
	rest, ok := strings.CutPrefix(stored, below)
	if !ok {
		return stored
	}
	return strings.TrimSuffix(filepath.ToSlash(s.warehouse)+"/"+rest, "/")
}
