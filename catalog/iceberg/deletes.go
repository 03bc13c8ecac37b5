package iceberg

import (
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

// pathFieldID is the ID of the column of a position delete file that names the data file.
const pathFieldID = 2147483546

// deleteFile is a file of position or equality deletes, or a deletion vector.
type deleteFile struct {
	*winnowpb.DeleteFile
	scope          scope
	sequence       int64
	least, largest string // bounds of the paths in position deletes; "": not known

	key     []int32  // the sorted IDs of the fields that equality deletes compare
	extents []extent // of each
}

// scope is the one data file to which deletes refer, or else their partition. The zero value is the whole table.
type scope struct {
	file      string
	spec      int32
	partition string
}

func (m *Metadata) deleteFileOf(e *entry, path string) (deleteFile, error) {
	f := &e.File
	d := deleteFile{
		DeleteFile: &winnowpb.DeleteFile{Path: path, Size: f.Size, Format: f.Format, Rows: f.Rows, Commit: e.commit()},
		sequence:   e.sequence(), least: string(f.Lower.of(pathFieldID)), largest: string(f.Upper.of(pathFieldID)),
	}
	switch {
	case f.Content == equalityDeletes && e.lostPartition:
		return d, errLostPartition
	case f.Content == equalityDeletes:
		d.Sequence, d.key = d.sequence, slices.Compact(slices.Sorted(slices.Values(f.EqualityIDs)))
		for _, id := range d.key {
			d.extents = append(d.extents, e.keyExtent(m.byID[id]))
		}
		if e.spec().isPartitioned() {
			d.scope = e.exactPartition()
		}
	case e.isVector():
		d.scope.file, d.VectorOffset, d.VectorSize = f.Referenced, f.VectorOffset, f.VectorSize
	case f.Referenced != "":
		d.scope.file = f.Referenced
	case d.least != "" && d.least == d.largest:
		d.scope.file = d.least
	default:
		d.scope = e.roughPartition()
	}
	return d, nil
}

const errLostPartition = feature("equality deletes in partitions whose values were dropped with their column")

func (e *entry) isVector() bool {
	return e.File.Content == positionDeletes && strings.EqualFold(e.File.Format, "puffin")
}

// exactPartition is equal for the files of a partition, and for no others.
func (e *entry) exactPartition() scope {
	return e.partitionBy(func(t transform) bool { return t.name != void })
}

// roughPartition leaves out the values that a manifest may have lost. It suffices for deletes that name their file.
func (e *entry) roughPartition() scope {
	return e.partitionBy(func(t transform) bool { return t.source != nil && !t.source.dropped })
}

func (e *entry) partitionBy(counts func(transform) bool) scope {
	var values []value
	for i, t := range e.spec() {
		if counts(t) {
			values = append(values, e.tuple[i])
		}
	}
	return scope{spec: e.manifest.Spec, partition: fmt.Sprintf("%#v", values)}
}

// deleteIndex holds the deletes of a snapshot.
type deleteIndex struct {
	positions map[scope][]deleteFile
	bundles   map[scope][]*bundle
	keys      fieldsByID     // that the bundles compare
	specs     map[int32]bool // whose partitions have bundles
}

func (m *Metadata) indexOf(files []deleteFile) (index *deleteIndex, err error) {
	index = &deleteIndex{map[scope][]deleteFile{}, map[scope][]*bundle{}, fieldsByID{}, map[int32]bool{}}
	byKey := map[scope][]deleteFile{}
	for _, d := range files {
		if d.key == nil {
			index.positions[d.scope] = append(index.positions[d.scope], d)
		} else {
			byKey[d.scope] = append(byKey[d.scope], d)
		}
	}
	for s, files := range byKey {
		if index.bundles[s], err = m.bundlesOf(files, index.keys); err != nil {
			return nil, err
		}
		if s.partition != "" {
			index.specs[s.spec] = true
		}
	}
	return index, nil
}

// addPositions adds the position deletes of a data file. A commit can delete rows that it adds, but no later ones.
func (index *deleteIndex) addPositions(e *entry, to *winnowpb.ListedFile) error {
	if len(index.positions) == 0 {
		return nil
	}
	path := e.File.Path
	var vectors []*winnowpb.DeleteFile
	for _, s := range []scope{{file: path}, e.roughPartition()} {
		for _, d := range index.positions[s] {
			switch {
			case d.sequence < e.sequence():
			case d.VectorSize > 0:
				vectors = append(vectors, d.DeleteFile)
			case d.least <= path && (d.largest == "" || path <= d.largest):
				to.Deletes = append(to.Deletes, d.DeleteFile)
			}
		}
	}
	if len(vectors) > 1 {
		return fmt.Errorf("%s has %d deletion vectors", path, len(vectors))
	}
	if vectors != nil { // it replaces the older files
		to.Deletes = vectors
	}
	return nil
}

// addBundles adds the equality deletes of a data file.
func (index *deleteIndex) addBundles(e *entry, to *winnowpb.ListedFile) error {
	candidates := index.bundles[scope{}]
	if index.specs[e.manifest.Spec] {
		if e.lostPartition {
			return errLostPartition
		}
		candidates = slices.Concat(candidates, index.bundles[e.exactPartition()])
	}
	for _, b := range candidates {
		if b.appliesTo(e) {
			to.EqualityDeletes, to.Sequence = append(to.EqualityDeletes, b.EqualityDeletes), e.sequence()
		}
	}
	return nil
}
