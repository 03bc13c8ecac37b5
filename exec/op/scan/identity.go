package scan

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/connectors/cache"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Identity returns a digest of all that decides how the bytes of files become the values of an output column, or become records if column is -1.
// The settings that decoders obey are among the properties of the scan.
func Identity(spec *winnowpb.Scan, column int) [sha256.Size]byte {
	b := fmt.Appendf(nil, "%q %t", spec.Format, spec.Strict)
	for _, key := range slices.Sorted(maps.Keys(spec.Properties)) {
		if !onlyPlans(key) {
			b = fmt.Appendf(b, " %q=%q", key, spec.Properties[key])
		}
	}
	for _, f := range spec.DataColumns {
		b = fmt.Appendf(b, " %q:%q", f.Name, f.Type)
	}
	if column >= 0 {
		c := spec.Columns[column]
		b = fmt.Appendf(b, " %d %d %q", c.Source, c.Index, c.Path)
	}
	return sha256.Sum256(b)
}

// onlyPlans reports whether a property is known to have no effect on values, so that a change of it keeps the caches.
func onlyPlans(key string) bool {
	switch key {
	case "comment", "transient_lastddltime", "last_modified_time", "last_modified_by", "numfiles", "numrows", "totalsize", "rawdatasize":
		return true
	}
	return strings.HasPrefix(key, "winnow.time.") || strings.HasPrefix(key, "projection.")
}

// Member returns the name and the version of a range in cache entries.
func Member(f *winnowpb.FileRange) cache.Member {
	var buf [128]byte
	b := buf[:0]
	for _, n := range []int64{f.Size, f.ModTimeUnixNanos, f.Length} {
		b = binary.LittleEndian.AppendUint64(b, uint64(n))
	}
	return cache.Member{Name: xxh3.HashStringSeed(f.Path, uint64(f.Offset)), Version: xxh3.Hash(append(b, f.Etag...))}
}
