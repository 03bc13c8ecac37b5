package scan

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// columnCache reads the decoded columns of a scan from the disk cache, and writes them to it.
//
// File ranges are cached in groups called packs. A pack has one cache entry for each decoded column, and one for the row counts and warnings (Findings).
// Each range is a member of all these entries. colbuf.Writer describes the blocks of a column.
type columnCache struct {
	store *diskcache.Cache // nil: the scan uses none
	table string
	sums  [][sha256.Size]byte // of the entries: the decoded columns, and last the records
	*cacheUse
	identity   Identity
	definition [sha256.Size]byte   // its Whole
	outdated   *winnowpb.FileRange // the last range whose findings did not hold for this definition
	// onlyCounts is true if the scan does not look into records, so that its findings are less complete than those of a scan that decodes them.
	onlyCounts bool

	pack    uint64 // whose entries are open
	entries []*diskcache.Entry
	writers []*diskcache.Writer // nil until the entry gets a member
}

// cacheUse is what the tasks of a query in this process share about the column cache.
type cacheUse struct {
	used atomic.Int64   // bytes that they have read from the cache, or written to it
	team diskcache.Team // the halves of a split write the same entries
}

// usedKey is the key of the cacheUse in Env.Shared.
type usedKey struct{}

// newColumnCache returns the column cache for a scan. If the scan cannot use the cache, the store field of the result is nil.
func newColumnCache(
	store *diskcache.Cache, spec *winnowpb.Scan, need serde.Need, memory *budget.Buffers,
	identityOf func(*winnowpb.Scan) Identity,
) columnCache {
	if store == nil || serde.Columnar(spec.Format) != nil || slices.ContainsFunc(spec.Columns, isRecordColumn) {
		return columnCache{}
	}
	// With few columns, the cache needs less memory than reading the files.
	if n := len(need.Columns); n >= wideColumns && !memory.Want("cache", int64(n)*diskcache.EntryMemory) {
		return columnCache{}
	}
	c := columnCache{store: store, table: CacheName(spec), onlyCounts: serde.CountsOnly(spec.Format, spec.Properties, need)}
	c.identity = identityOf(spec)
	upTo := c.identity.UpTo
	if NoticesKeys(spec) {
		all := sha256.Sum256(fmt.Appendf(nil, "%s all", c.identity.Whole()))
		upTo = func(int) [sha256.Size]byte { return all }
	}
	for i, column := range need.Columns {
		values := upTo(column)
		c.sums = append(c.sums, sha256.Sum256(fmt.Appendf(values[:], " %d %q %t", column, need.Fields[i], need.Entries[i])))
	}
	records := upTo(1)        // with one column, no delimiter is missed
	if len(need.Copied) > 0 { // the values are the same, but only this entry says that no key was skipped
		records = sha256.Sum256(fmt.Appendf(nil, "%s copied %d %q", c.identity.Whole(), need.Copied, need.Partition))
	}
	c.sums = append(c.sums, records)
	c.definition = c.identity.Whole()
	c.entries, c.writers = make([]*diskcache.Entry, len(c.sums)), make([]*diskcache.Writer, len(c.sums))
	return c
}

// HasCachedColumns reports whether the scan node n would find all its columns of the files in store.
func HasCachedColumns(store *diskcache.Cache, n *winnowpb.Node, files ...*winnowpb.FileRange) bool {
	schema, err := op.SchemaOf(n.Schema)
	if err != nil {
		return false // the scan returns this error, and the next
	}
	columns, err := newColumnMap(n.GetScan(), schema)
	if err != nil || len(columns.need.Columns) >= wideColumns { // so many entries would need a budget
		return false
	}
	c := newColumnCache(store, n.GetScan(), columns.need, nil, IdentityOf)
	return len(c.missing(files)) == 0
}

// NoticesKeys reports whether a scan checks its records for keys that have no column in the table. Such a scan cannot use cache entries written by scans
// that do not check.
func NoticesKeys(spec *winnowpb.Scan) bool {
	f, err := serde.Lookup(spec.Format)
	return err == nil && f.Name != "csv" && f.Name != "delimited" && property.Exact.Get(spec.Properties) && readsAllColumns(spec)
}

// share makes c count its cache reads and writes together with those of the query's other tasks.
func (c *columnCache) share(env *op.Env) error {
	used, err := env.Shared.Do(env.Slot, usedKey{}, func() (any, error) { return new(cacheUse), nil })
	if err == nil {
		c.cacheUse = used.(*cacheUse)
	}
	return err
}

// covers reports whether the columns of f can be cached.
func (c *columnCache) covers(f *winnowpb.FileRange) bool { return c.store != nil && f.Pack != 0 }

// records returns the index of the cache entry that holds the row counts and warnings (Findings). That entry comes after the entries for the columns.
func (c *columnCache) records() int { return len(c.sums) - 1 }

func (c *columnCache) key(i int) diskcache.Key {
	return diskcache.Key{Table: c.table, Kind: diskcache.Columns, Sum: c.sums[i], Pack: c.pack}
}

// open opens the cache entries of a pack, which is a group of file ranges that are cached together.
func (c *columnCache) open(pack uint64) {
	if pack == c.pack {
		return
	}
	c.close()
	c.pack = pack
	for i := range c.entries {
		c.entries[i] = c.store.Entry(c.key(i))
	}
}

// has opens the entries of f's pack, and reports whether all of them contain f.
func (c *columnCache) has(f *winnowpb.FileRange) bool {
	if !c.covers(f) || f.FilterText || f.BlockBytes > 0 {
		return false
	}
	c.open(f.Pack)
	for i, e := range c.entries {
		if !e.Has(c.member(i, f)) {
			return false
		}
	}
	return true
}

// member returns the name and version under which the range f is stored in cache entry i. A scan that only counts rows does not detect every kind of bad
// data. It therefore stores its counts and warnings under a separate version, which other kinds of scans do not accept.
func (c *columnCache) member(i int, f *winnowpb.FileRange) diskcache.Member {
	m := Member(f)
	if c.onlyCounts && !c.entries[i].Has(m) {
		m.Version++
	}
	return m
}

// lost closes cache entry i after it was found to be damaged, so that the remaining files are written to the cache again.
func (c *columnCache) lost(i int) {
	c.entries[i].Close()
	c.entries[i] = nil
}

// missing returns the ranges among files that are not in the cache.
func (c *columnCache) missing(files []*winnowpb.FileRange) []*winnowpb.FileRange {
	if c.store == nil {
		return files
	}
	defer c.close()
	return slices.DeleteFunc(slices.Clone(files), c.has)
}

// hasRoom reports whether the query may write more data to the cache. A query uses at most half of the cache, so that one large scan does not evict
// everything, and a repeat of that scan still finds the part that was stored.
func (c *columnCache) hasRoom() bool { return c.used.Load() < c.store.Limit()/2 }

// begin starts writing the range f to each cache entry that does not contain it yet. It appends one writer per entry to its last argument and returns
// the result. The writer is nil for an entry that already contains f.
func (c *columnCache) begin(f *winnowpb.FileRange, into []*diskcache.Writer) []*diskcache.Writer {
	c.open(f.Pack)
	for i, e := range c.entries {
		m := c.member(i, f)
		if e.Has(m) && f != c.outdated {
			into = append(into, nil)
			continue
		}
		if c.writers[i] == nil {
			c.writers[i] = c.team.Update(c.store, c.key(i))
		}
		c.writers[i].Begin(m)
		into = append(into, c.writers[i])
	}
	return into
}

// close commits what was stored, and closes the entries.
func (c *columnCache) close() {
	for i := range c.entries {
		c.entries[i].Close()
		c.writers[i].Commit()
		c.entries[i], c.writers[i] = nil, nil
	}
	c.pack = 0
}
