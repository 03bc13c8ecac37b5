package scan

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/zeebo/xxh3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Identity names how the bytes of files become records and values, for the keys of caches. The settings that affect
// decoders are among the properties of the scan.
type Identity struct {
	spec    *winnowpb.Scan
	reading []byte // the format and its properties
	strict  bool
	guessed bool // such a scan keeps only files that fit
	// extensible says that a column has the same values whichever columns follow it.
	extensible bool
	sums       *sync.Map // the results of sum by their sumKey; nil: they are not kept
}

// sumKey holds what differs between the digests of one definition.
type sumKey struct {
	columns         int
	strict, guessed bool
}

// IdentityOf returns the identity of a scan.
func IdentityOf(spec *winnowpb.Scan) Identity {
	id := Identity{spec: spec, strict: spec.Strict, guessed: spec.Guessed, reading: readingOf(spec, serde.AffectsReading)}
	id.extensible = serde.IgnoresLaterColumns(spec.Format, spec.Properties, func(name string) bool {
		return slices.ContainsFunc(spec.DataColumns, func(f *winnowpb.Field) bool { return strings.EqualFold(f.Name, name) })
	})
	return id
}

func readingOf(spec *winnowpb.Scan, matters func(key string) bool) []byte {
	b := appendTexts(nil, spec.Format)
	for _, key := range slices.Sorted(maps.Keys(spec.Properties)) {
		if matters(key) {
			b = appendTexts(b, key, spec.Properties[key])
		}
	}
	// The statistics of 0.3.0 count such a marker as a date. A new revision of the decoders would void those of all tables.
	if serde.NullMarkerIsDate(spec.Properties[property.NullFormat.Key]) {
		b = appendTexts(b, "NULL dates")
	}
	if serde.JoinsLists(spec.Properties, spec.DataColumns) { // the statistics of 0.4.0 have the shifted fields
		b = appendTexts(b, "lists")
	}
	return b
}

// Settled returns the identity that a guessed table has once it is stored. It is for values that were read without a
// flaw, and whose type cannot be corrected otherwise.
func (id Identity) Settled() Identity {
	if id.guessed {
		id.guessed = false
		id.reading = readingOf(id.spec, func(key string) bool {
			return serde.AffectsReading(key) && key != property.JSONStrings.Key
		})
	}
	return id
}

// OfValues returns an identity that is the same for a strict scan, which gets the same values unless it fails.
func (id Identity) OfValues() Identity {
	id.strict = false
	return id
}

// ForEveryLine returns the identity with which winnow grep reads the same path, unless the table has a header, a footer
// or comments. Then it returns id.
func (id Identity) ForEveryLine() Identity {
	spec := id.spec
	if len(spec.Properties) == 0 || property.SkipsText(spec.Properties) {
		return id
	}
	return IdentityOf(&winnowpb.Scan{
		Format: spec.Format, Properties: property.ForEveryLine(spec.Properties), DataColumns: spec.DataColumns,
		Strict: id.strict, Guessed: id.guessed,
	})
}

// Whole returns a digest of the whole definition.
func (id Identity) Whole() [sha256.Size]byte {
	return id.sum(len(id.spec.DataColumns))
}

// UpTo returns a digest of what the values of the data columns up to the given one depend on.
func (id Identity) UpTo(column int) [sha256.Size]byte {
	if !id.extensible || id.strict {
		return id.Whole()
	}
	return id.sum(column + 1)
}

// Text returns a digest of what the text of the records depends on.
func (id Identity) Text() [sha256.Size]byte {
	if !id.ByName() {
		return id.Settled().UpTo(0)
	}
	text := Identity{spec: id.spec, reading: readingOf(id.spec, serde.AffectsRecords)}
	if property.Exact.Get(id.spec.Properties) {
		return text.sum(0)
	}
	return text.sum(1) // its type decides whether a JSON array is one record
}

// ByName reports whether records name their values, so that the number of columns causes no warning.
func (id Identity) ByName() bool {
	f, err := serde.Lookup(id.spec.Format)
	return err == nil && f.ByName
}

// sum returns the digest with the first columns.
func (id Identity) sum(columns int) [sha256.Size]byte {
	if id.sums == nil {
		return id.computeSum(columns)
	}
	key := sumKey{columns, id.strict, id.guessed}
	sum, isKnown := id.sums.Load(key)
	if !isKnown {
		sum = id.computeSum(columns)
		id.sums.Store(key, sum)
	}
	return sum.([sha256.Size]byte)
}

func (id Identity) computeSum(columns int) [sha256.Size]byte {
	b := appendTexts(make([]byte, 0, 4<<10), string(id.reading))
	b = strconv.AppendBool(strconv.AppendBool(b, id.strict), id.guessed)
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
	if revision := textfile.Revision(f.Path); revision > 0 {
		b = append(b, revision)
	}
	name := xxh3.HashStringSeed(f.Path, uint64(f.Offset)+f.Block.GetCut())
	return diskcache.Member{Name: name, Version: xxh3.Hash(append(b, f.Etag...))}
}

// AppendListed appends what the metadata of a table says about a file, for the key of a cache: the same file has other
// rows once a delete file applies to it. l may be nil.
func AppendListed(b []byte, l *winnowpb.ListedFile) []byte {
	if l == nil {
		return b
	}
	if deletes := l.EqualityDeletes; len(deletes) > 0 { // many files have the same long lists
		brief := &winnowpb.ListedFile{}
		l.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
			brief.ProtoReflect().Set(field, value)
			return true
		})
		brief.EqualityDeletes = nil
		for _, d := range deletes {
			brief.EqualityDeletes = append(brief.EqualityDeletes, &winnowpb.EqualityDeletes{Digest: d.Digest})
		}
		l = brief
	}
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(l)
	if err != nil { // a path is not UTF-8
		return append(b, l.String()...)
	}
	return append(b, encoded...)
}
