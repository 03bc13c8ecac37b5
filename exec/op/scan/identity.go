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
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Identity names how the bytes of files become records and values, for the keys of caches. The settings that affect
// decoders are among the properties of the scan.
type Identity struct {
	spec    *winnowpb.Scan
	reading []byte // the format and its properties
	strict  bool
	// extensible says that a column has the same values whichever columns follow it.
	extensible bool
}

// IdentityOf returns the identity of a scan.
func IdentityOf(spec *winnowpb.Scan) Identity {
	id := Identity{spec: spec, strict: spec.Strict, reading: appendTexts(nil, spec.Format)}
	for _, key := range slices.Sorted(maps.Keys(spec.Properties)) {
		if serde.AffectsReading(key) {
			id.reading = appendTexts(id.reading, key, spec.Properties[key])
		}
	}
	id.extensible = serde.IgnoresLaterColumns(spec.Format, spec.Properties, func(name string) bool {
		return slices.ContainsFunc(spec.DataColumns, func(f *winnowpb.Field) bool { return strings.EqualFold(f.Name, name) })
	})
	return id
}

// OfValues returns an identity that is the same for a strict scan, which gets the same values unless it fails.
func (id Identity) OfValues() Identity {
	id.strict = false
	return id
}

// Whole returns a digest of the whole definition.
func (id Identity) Whole() [sha256.Size]byte {
	return id.sum(len(id.spec.DataColumns), id.spec.Guessed)
}

// UpTo returns a digest of what the values of the data columns up to the given one depend on.
func (id Identity) UpTo(column int) [sha256.Size]byte {
	if !id.extensible || id.strict {
		return id.Whole()
	}
	return id.sum(column+1, id.spec.Guessed)
}

// Text returns a digest of what the text of the records depends on.
func (id Identity) Text() [sha256.Size]byte {
	columns := len(id.spec.DataColumns)
	if id.extensible || id.ByName() {
		columns = 1
	}
	return id.sum(columns, false)
}

// ByName reports whether records name their values, so that the number of columns causes no warning.
func (id Identity) ByName() bool {
	f, err := serde.Lookup(id.spec.Format)
	return err == nil && f.ByName
}

// sum returns the digest with the first columns. A guessed scan has its own, because it keeps only files that fit.
func (id Identity) sum(columns int, guessed bool) [sha256.Size]byte {
	b := appendTexts(make([]byte, 0, 4<<10), string(id.reading))
	b = strconv.AppendBool(strconv.AppendBool(b, id.strict), guessed)
	b = strconv.AppendBool(b, id.extensible)
	for _, f := range id.spec.DataColumns[:min(columns, len(id.spec.DataColumns))] {
		b = appendTexts(b, f.Name, f.Type)
	}
	return sha256.Sum256(b)
}

func appendTexts(b []byte, texts ...string) []byte {
	for _, text := range texts {
		b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
	}
	return b
}

// LastRead returns the last data column that the values of some columns of a scan depend on.
func LastRead(spec *winnowpb.Scan, columns ...*winnowpb.ScanColumn) (last int) {
	for _, c := range columns {
		if isOwnTime(c) {
			return len(spec.DataColumns) - 1
		}
		if c.Source == winnowpb.ScanColumn_DATA {
			last = max(last, int(c.Index))
		}
	}
	return last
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
