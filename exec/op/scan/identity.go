package scan

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/zeebo/xxh3"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Identity returns a digest of everything that determines how the bytes of files become records and values. The settings that affect decoders are
// included in the properties of the scan.
func Identity(spec *winnowpb.Scan) [sha256.Size]byte { return identity(spec, spec.Strict) }

// ValuesIdentity is like Identity, but the same for a strict scan, which gets the same values unless it fails.
func ValuesIdentity(spec *winnowpb.Scan) [sha256.Size]byte { return identity(spec, false) }

func identity(spec *winnowpb.Scan, strict bool) [sha256.Size]byte {
	b := strconv.AppendBool(make([]byte, 0, 4<<10), strict)
	add := func(texts ...string) {
		for _, text := range texts {
			b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
		}
	}
	if spec.Guessed { // such a scan keeps only files that fit
		add("guessed")
	}
	add(spec.Format, strconv.Itoa(len(spec.DataColumns)))
	for _, f := range spec.DataColumns {
		add(f.Name, f.Type)
	}
	for _, key := range slices.Sorted(maps.Keys(spec.Properties)) {
		if !onlyPlans(key) {
			add(key, spec.Properties[key])
		}
	}
	return sha256.Sum256(b)
}

// onlyPlans reports whether a table property is known to have no effect on decoded values. Changing such a property does not invalidate the caches.
func onlyPlans(key string) bool {
	switch key {
	case "comment", "transient_lastddltime", "last_modified_time", "last_modified_by", "numfiles", "numrows", "totalsize", "rawdatasize":
		return true
	case property.Layout.Key:
		return true
	}
	return strings.HasPrefix(key, property.TimePrefix) || strings.HasPrefix(key, "projection.")
}

// Member returns the name and version that identify the file range f within a cache entry.
func Member(f *winnowpb.FileRange) diskcache.Member {
	var buf [128]byte
	b := buf[:0]
	for _, n := range []int64{f.Size, f.ModTimeUnixNanos, f.Length} {
		b = binary.LittleEndian.AppendUint64(b, uint64(n))
	}
	b = AppendListed(b, f.Listed)
	return diskcache.Member{Name: xxh3.HashStringSeed(f.Path, uint64(f.Offset)), Version: xxh3.Hash(append(b, f.Etag...))}
}

// AppendListed appends what the metadata of a table says about a file, for the key of a cache: the same file has other
// rows once a delete file applies to it. l may be nil.
func AppendListed(b []byte, l *winnowpb.ListedFile) []byte {
	if l == nil {
		return b
	}
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(l)
	if err != nil { // a path is not UTF-8
		return append(b, l.String()...)
	}
	return append(b, encoded...)
}
