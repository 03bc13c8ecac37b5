package skipping

import (
	"path"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/scantimes"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// The pack of a small file can depend on which other files are listed, so a query that lists a few hours would miss
// what a full read has stored. The ranges of times are therefore also stored by period, which depends on the path alone.
// That cannot be their only place, because a period can have more files than an entry of the cache holds.

// periodKey returns the second entry for a summary of f, whose first is k, if it has one.
func periodKey(k entryKey, f *winnowpb.FileRange) (_ entryKey, ok bool) {
	isTimeRange := k.column.ofTime && k.need == bounds.Range
	if !isTimeRange || f.Pack == 0 || splits.HasOwnPack(f) || f.Block != nil {
		return k, false
	}
	folder, name := path.Split(f.Path)
	k.pack = splits.FamilyPack(folder)
	isFlat := !strings.ContainsAny(path.Base(folder), "0123456789")
	if year := scantimes.YearIn(name); isFlat && year >= 0 {
		k.pack = xxh3.HashString(folder+name[year:min(len(name), year+len("20060102"))]) | 1
	}
	return k, k.pack != f.Pack
}
