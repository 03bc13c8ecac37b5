// Package timeindex finds the files of a table by the times that scans have seen in them.
//
// File statistics have the same times, but only for a query that has listed the file. A query that skips folders by
// their dates asks the index which of them it must list after all. So the index only ever adds files to a scan: an
// outdated record costs a listing, and a lost one leaves the query with what it assumes about paths until
// the file is read again.
//
// The index is one entry of the disk cache. It groups files by the day of their first row, and has a directory of the
// groups, so a query reads only the part for its own times. It depends on neither the layout nor the slack.
// ANALYZE also keeps the records in a shared index, and those of late files in the warehouse (LateFiles).
//
// Read Index first.
package timeindex

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Record holds the times that were seen in a byte range of a file.
type Record struct {
	timecolumn.File
	Offset, Length int64
	Version        uint64 // of the file; 0: the range may have other times too
	Definition     uint64 // of the table as which it was read
}

// equal compares two records of one range.
func (r Record) equal(other Record) bool {
	sameSource := r.Length == other.Length && r.Version == other.Version && r.Definition == other.Definition
	return sameSource && r.Extent == other.Extent && slices.Equal(r.Values, other.Values)
}

// Index is the index of one table.
type Index struct {
	cache      *diskcache.Cache // nil: the index is empty
	key        diskcache.Key
	definition uint64
	source     string // of the times
	partition  []catalog.Column
	shared     *sharedindex.Index // see With
}

// Of returns the index of t. Paths and temporary tables with the same location, partition columns and time share one.
func Of(cache *diskcache.Cache, t *catalog.Table) Index {
	time := eventtime.Recorded(t)
	if time == nil {
		return Index{}
	}
	name := t.FullName()
	if t.ByPath || t.Temporary {
		name = redact.Text(t.Location)
	}
	source := fmt.Sprintf("%q %q", time.Sources[0][0].Name(), time.Zone)
	what := fmt.Appendf(nil, "times %q %s", strings.TrimSuffix(t.Location, "/"), source)
	for _, c := range t.Partition {
		what = fmt.Appendf(what, " %q", c.Name)
	}
	props := t.Properties()
	maps.DeleteFunc(props, func(key, _ string) bool { return !serde.AffectsReading(key) && key != property.EventTime.Key })
	key := diskcache.Key{
		Table: name, Kind: diskcache.Statistics, Sum: sha256.Sum256(what), Revision: fmt.Sprint("times ", encodingRevision),
	}
	definition := xxh3.Hash(fmt.Append(nil, t.FullName(), t.Guessed, t.Format.Reader(), props, t.Columns))
	return Index{
		cache: cache, key: key, definition: definition + sharedindex.DecoderRevision, source: source, partition: t.Partition,
	}
}

// Find returns the files that have a wanted extent, among others.
func (x Index) Find(wanted timecolumn.Wanted) (files []timecolumn.File, err error) {
	if files, err = x.findShared(x.filesKind(), wanted); err != nil {
		return nil, err
	}
	entry := x.cache.Entry(x.key)
	defer entry.Close()
	var members memberReader
	var days []timecolumn.Extent
	for _, group := range members.read(entry, directory) {
		days = append(days, group.Extent)
	}
	verdicts, err := wanted(days)
	for i, isWanted := range verdicts {
		if !isWanted {
			continue
		}
		for _, r := range members.read(entry, groupOf(days[i])) {
			files = append(files, r.File)
		}
	}
	return files, err
}

// Add stores records, in place of earlier ones of the same ranges and days. It returns those of new ranges.
func (x Index) Add(records []Record) (fresh []Record) {
	if x.cache == nil || len(records) == 0 {
		return records
	}
	added := map[uint64][]Record{}
	for _, r := range records {
		r.Definition = x.definition
		added[groupOf(r.Extent)] = append(added[groupOf(r.Extent)], r)
	}
	x.cache.Revise(x.key, func(old *diskcache.Entry, w *diskcache.Writer) {
		var members memberReader
		groups := map[uint64]Record{}
		for _, group := range members.read(old, directory) {
			groups[groupOf(group.Extent)] = group
		}
		isChanged := func(name uint64) bool {
			_, isListed := groups[name]
			before := members.read(old, name)
			return !isListed || !slices.EqualFunc(before, merge(before, added[name]), Record.equal)
		}
		if !slices.ContainsFunc(slices.Collect(maps.Keys(added)), isChanged) {
			return
		}
		// The unchanged groups are written too, since damage elsewhere removes the whole entry. Only one is in memory
		// at a time, because the days of a few files can have those of the whole archive.
		for name, records := range added {
			before := members.read(old, name)
			merged := merge(before, records)
			fresh = append(fresh, merged[len(before):]...)
			groups[name] = summaryOf(merged)
			write(w, name, merged)
		}
		write(w, directory, slices.Collect(maps.Values(groups)))
	})
	return fresh
}

// summaryOf returns the record of a group in the directory.
func summaryOf(records []Record) (group Record) {
	for _, r := range records {
		group.Extent = group.Union(r.Extent)
	}
	return group
}

// merge replaces the old records of the ranges that are added, and appends the others.
func merge(old, added []Record) (merged []Record) {
	positions := map[place]int{}
	for _, r := range slices.Concat(old, added) {
		at := place{path: r.Path, offset: r.Offset}
		if i, ok := positions[at]; ok {
			merged[i] = r
			continue
		}
		positions[at] = len(merged)
		merged = append(merged, r)
	}
	return merged
}

// directory names the member of the cache entry that has one record for each group, with the extent of all its files.
const directory = math.MaxInt64

// groupOf names the member of the cache entry for a file with the extent e.
func groupOf(e timecolumn.Extent) uint64 {
	day, _ := datatype.SplitSecond(e.Rows.From.Unix())
	return uint64(day)
}
