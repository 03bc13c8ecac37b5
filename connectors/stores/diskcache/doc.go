// Package diskcache stores data that queries have read or computed on the local disk, for later queries and other
// processes on this machine: copies of remote objects, file statistics, task outputs and decoded columns. It does not
// interpret their bytes.
//
// Read Cache first, then Entry and Writer. The type ledger enforces the size limit.
//
// The cache is one folder with a bound on its size, and each entry is a file whose name is a hash of its key. An entry
// appears by a rename and has checksums, so a partial or damaged one is never used, even after a kill. Any problem with
// the folder causes a cache miss, never an error.
//
// # Keys
//
// Other programs change the files of a table without telling winnow. So nothing is invalidated: each query lists its
// files, and looks only for what was computed from those versions. Outdated entries are left to eviction, which deletes
// the least recently used first. This is correct as long as a key has everything that determines the contents:
//
//   - The build of winnow is in the name of each entry, so a change to a decoder or an encoding needs no migration.
//     Only copies of objects, and entries with a Key.Revision, which a test of their owner pins, outlive an upgrade.
//   - Key.Sum, which the caller computes, covers the definition and the computation. For a decoded column, that is
//     scan.Identity, the column, and its selected fields or map keys. Filters are not in it, because columns are stored
//     unfiltered. scan.Identity has the properties that are declared for readers, and the columns that can affect
//     this one.
//   - A Member names a range of a file and its version: size, modification time and ETag. The ranges of neighbouring
//     files share an entry (Key.Pack), but each is checked by itself.
//
// A file can be written twice within one tick of the clock, and keep its version. Nothing that is computed from it is
// cached until splits.IsSettled rules that out. A rewrite that preserves size, time and ETag still goes unnoticed.
//
// Packages fragmentcache and resultcache describe their own keys. TestMembers, TestDamagedEntries and TestKilledWriter
// guard the entries. In winnow-torture, caches compares random queries and changes with an engine that has no caches.
package diskcache
