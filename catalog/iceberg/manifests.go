package iceberg

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"

	"github.com/twmb/avro"
	"github.com/twmb/avro/ocf"

	"github.com/winnowdb/winnow/proto/budget"
)

// The contents of manifests and files. A manifest of deletes has both kinds of them.
const (
	dataContent = iota
	positionDeletes
	equalityDeletes
)

// removed is the status of an entry whose file is no longer in the snapshot.
const removed = 2

// manifest is a record of a manifest list.
type manifest struct {
	Path       string             `avro:"manifest_path"`
	Size       int64              `avro:"manifest_length"`
	Spec       int32              `avro:"partition_spec_id"`
	Content    int32              `avro:"content"`
	Sequence   int64              `avro:"sequence_number"`
	Snapshot   int64              `avro:"added_snapshot_id"`
	Partitions []partitionSummary `avro:"partitions"`
	Key        []byte             `avro:"key_metadata"`

	// Writers have used two names for each count.
	Added        *int32 `avro:"added_files_count"`
	AddedData    *int32 `avro:"added_data_files_count"`
	Existing     *int32 `avro:"existing_files_count"`
	ExistingData *int32 `avro:"existing_data_files_count"`

	transforms spec // nil: there is no manifest list, and the header of the manifest names the spec
}

type partitionSummary struct {
	HasNull bool   `avro:"contains_null"`
	HasNaN  *bool  `avro:"contains_nan"`
	Lower   []byte `avro:"lower_bound"`
	Upper   []byte `avro:"upper_bound"`
}

// files returns the number of files that m has in the snapshot. Version 1 need not record it.
func (m *manifest) files() (n int, known bool) {
	added, existing := cmp.Or(m.Added, m.AddedData), cmp.Or(m.Existing, m.ExistingData)
	if added == nil || existing == nil {
		return 0, false
	}
	return int(*added) + int(*existing), true
}

// entry is a record of a manifest.
type entry struct {
	Status   int32  `avro:"status"`
	Snapshot int64  `avro:"snapshot_id"`
	Sequence *int64 `avro:"sequence_number"`
	File     struct {
		Content    int32          `avro:"content"`
		Path       string         `avro:"file_path"`
		Format     string         `avro:"file_format"`
		Partition  map[string]any `avro:"partition"`
		Rows       int64          `avro:"record_count"`
		Size       int64          `avro:"file_size_in_bytes"`
		Nulls      countsByID     `avro:"null_value_counts"`
		NaNs       countsByID     `avro:"nan_value_counts"`
		Lower      boundsByID     `avro:"lower_bounds"`
		Upper      boundsByID     `avro:"upper_bounds"`
		Key        []byte         `avro:"key_metadata"`
		Referenced string         `avro:"referenced_data_file"`

		EqualityIDs  []int32 `avro:"equality_ids"`
		VectorOffset int64   `avro:"content_offset"`
		VectorSize   int64   `avro:"content_size_in_bytes"`
	} `avro:"data_file"`

	manifest *manifest
	tuple    []value // as Avro has them, for transforms without a source
	// lostPartition says that the manifest was written without the values of a dropped field.
	lostPartition bool
}

// sequence returns the data sequence number. A new entry inherits it, because it is not known before the commit.
func (e *entry) sequence() int64 { return *cmp.Or(e.Sequence, &e.manifest.Sequence) }

// commit returns the ID of the snapshot that added the file, which is inherited likewise.
func (e *entry) commit() int64 { return cmp.Or(e.Snapshot, e.manifest.Snapshot) }

type countsByID []struct {
	ID    int32 `avro:"key"`
	Count int64 `avro:"value"`
}

// of returns -1 if the field has no count.
func (all countsByID) of(id int32) int64 {
	for _, c := range all {
		if c.ID == id {
			return c.Count
		}
	}
	return -1
}

type boundsByID []struct {
	ID    int32  `avro:"key"`
	Bound []byte `avro:"value"`
}

func (all boundsByID) of(id int32) []byte {
	for _, b := range all {
		if b.ID == id {
			return b.Bound
		}
	}
	return nil
}

// openAvro returns a reader that skips unknown fields, and gives the stored values of logical types.
func openAvro(data []byte, memory *budget.Budget) (*ocf.Reader, error) {
	options := []avro.SchemaOpt{avro.WithLaxNames(nil)}
	for _, name := range []string{
		"date", "time-micros", "timestamp-micros", "local-timestamp-micros", "timestamp-nanos", "local-timestamp-nanos",
		"decimal", "uuid",
	} {
		options = append(options, avro.CustomType{LogicalType: name})
	}
	limit := blockLimit(data)
	if err := memory.Take(limit); err != nil {
		return nil, err
	}
	return ocf.NewReader(withDistinctNames(data), ocf.WithSchemaOpts(options...), ocf.WithDecodeOpts(avro.SkipUnknown()),
		ocf.WithMaxBlockBytes(int64(len(data))), ocf.WithMaxDecompressedBlockBytes(limit))
}

// markerBytes is the length of the marker that ends the header and each block of an Avro file.
const markerBytes = 16

// withDistinctNames returns an Avro file in whose schema no fixed type is defined twice. pyiceberg does that for two
// partition fields of one type, although Avro forbids it. The new names are as long as the old ones.
func withDistinctNames(data []byte) io.Reader {
	const longestHeader = 1 << 20
	end := min(bytes.Index(data, data[max(0, len(data)-markerBytes):]), longestHeader)
	header, seen := bytes.Clone(data[:end]), map[string]bool{}
	for i, definition := range bytes.Split(header, []byte(`{"type": "fixed",`))[1:] {
		_, name, _ := bytes.Cut(definition, []byte(`"name": "`))
		name, _, _ = bytes.Cut(name, []byte(`"`))
		if seen[string(name)] {
			copy(name, fmt.Sprintf("_%d_", i))
		}
		seen[string(name)] = true
	}
	return io.MultiReader(bytes.NewReader(header), bytes.NewReader(data[end:]))
}

// blockLimit returns the size to which a block of an Avro file may expand.
func blockLimit(data []byte) int64 {
	const anyBlock, bestRatio = 1 << 20, 64
	largest := 0
	for block := range bytes.SplitSeq(data, data[max(0, len(data)-markerBytes):]) {
		largest = max(largest, len(block))
	}
	return min(anyBlock+bestRatio*int64(largest), maxFileBytes)
}

// parseManifestList charges its result to kept.
func (m *Metadata) parseManifestList(data []byte, memory, kept *budget.Budget) (list []*manifest, err error) {
	r, err := openAvro(data, memory)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	for {
		next := &manifest{}
		switch err := r.Decode(next); {
		case errors.Is(err, io.EOF):
			return list, nil
		case err != nil:
			return nil, err
		case next.Path == "" || next.Content != dataContent && next.Content != positionDeletes:
			return nil, errors.New("a record does not describe a manifest")
		case len(next.Key) > 0:
			return nil, unsupported("encryption")
		}
		if err := cmp.Or(m.findSpec(next), kept.Take(recordBytes+int64(len(next.Path)))); err != nil {
			return nil, err
		}
		list = append(list, next)
	}
}

func (m *Metadata) findSpec(of *manifest) error {
	if of.transforms = m.specs[of.Spec]; of.transforms == nil {
		return fmt.Errorf("the table has no partition spec %d", of.Spec)
	}
	return nil
}

func checkCount(listed, expected int) error {
	if listed < expected {
		return fmt.Errorf("it lists %d of %d files", listed, expected)
	}
	return nil
}

// batchEntries is how many entries are held with their statistics, and tested together.
const batchEntries = 128

// parseManifest passes the entries of the files that are in the snapshot to each.
func (m *Metadata) parseManifest(of *manifest, data []byte, memory *budget.Budget, each func([]*entry) error) error {
	r, err := openAvro(data, memory)
	if err != nil {
		return err
	}
	defer r.Close()
	if of.transforms == nil {
		id, err := strconv.ParseInt(cmp.Or(string(r.Metadata()["partition-spec-id"]), "0"), 10, 32)
		of.Spec = int32(id)
		if err := cmp.Or(err, m.findSpec(of)); err != nil {
			return err
		}
	}
	tuple, err := of.tupleFields(r.Schema())
	if err != nil {
		return err
	}
	var batch []*entry
	for listed := 0; ; {
		e := &entry{manifest: of}
		switch err := r.Decode(e); {
		case errors.Is(err, io.EOF):
			return cmp.Or(of.checkComplete(listed, len(data)), each(batch))
		case err != nil:
			return err
		case e.Status == removed:
			continue
		}
		if err := cmp.Or(e.check(), e.setTuple(tuple)); err != nil {
			return err
		}
		listed++
		if batch = append(batch, e); len(batch) == batchEntries {
			if err := each(batch); err != nil {
				return err
			}
			batch = nil
		}
	}
}

func (m *manifest) checkComplete(listed, size int) error {
	expected, known := m.files()
	if !known && int64(size) < m.Size {
		return fmt.Errorf("it has %d of %d bytes", size, m.Size)
	}
	return checkCount(listed, expected)
}

// tupleFields returns the Avro fields of the partition values, whose names writers derive in different ways.
func (m *manifest) tupleFields(schema *avro.Schema) ([]avro.SchemaField, error) {
	if len(m.transforms) == 0 {
		return nil, nil
	}
	fields := fieldsOf(fieldsOf(schema.Root().Fields, "data_file"), "partition")
	if len(fields) != len(m.transforms) {
		return nil, fmt.Errorf("it has %d partition fields, but its spec has %d", len(fields), len(m.transforms))
	}
	return fields, nil
}

func fieldsOf(fields []avro.SchemaField, record string) []avro.SchemaField {
	for _, f := range fields {
		if f.Name == record {
			return f.Type.Fields
		}
	}
	return nil
}

func (e *entry) check() error {
	f := &e.File
	described := f.Path != "" && f.Size > 0 && f.Rows >= 0 && e.Status >= 0 && e.Status < removed
	locatesVector := f.Referenced != "" && f.VectorOffset >= 0 && f.VectorSize > 0 && f.VectorSize <= f.Size-f.VectorOffset
	switch {
	case !described:
		return errors.New("a record does not describe a file")
	case f.Content > equalityDeletes:
		return unsupported("files with the content type %d", f.Content)
	case f.Content == equalityDeletes && len(f.EqualityIDs) == 0:
		return fmt.Errorf("the equality deletes %s have no columns", f.Path)
	case e.isVector() && (!locatesVector || f.VectorSize > math.MaxInt32):
		return fmt.Errorf("a deletion vector lacks its data file, or its place in %s", f.Path)
	case min(f.Content, positionDeletes) != e.manifest.Content:
		return fmt.Errorf("the content of %s differs from that of the manifest", f.Path)
	case len(f.Key) > 0:
		return unsupported("encryption")
	}
	return nil
}

func (e *entry) setTuple(fields []avro.SchemaField) error {
	e.tuple = make([]value, len(fields))
	for i, t := range e.spec() {
		stored := e.File.Partition[fields[i].Name]
		e.tuple[i] = stored
		if t.source != nil {
			e.tuple[i] = t.result.fromAvro(stored)
		}
		misfit := stored != nil && e.tuple[i] == nil
		if misfit && !t.source.dropped {
			return fmt.Errorf("the partition value %s of %s has the wrong type", fields[i].Name, e.File.Path)
		}
		if hasNoType := fields[i].Type.Type == "null" && t.name != void; misfit || hasNoType {
			e.lostPartition = true
		}
	}
	return nil
}
