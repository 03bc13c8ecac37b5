// Package iceberg reads the metadata of Apache Iceberg tables, in the format versions 1 to 3. It tells which columns
// a table has, which data files a query must read, and which deletes apply to each. It opens no data files
// and writes nothing.
//
// Read Metadata first, then version.Files.
package iceberg

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Metadata is the current schema and snapshot of a table according to one metadata file.
type Metadata struct {
	Path     string
	Columns  []catalog.Column
	Warnings warning.List // doubts about whether this is the table that the user means

	uuid        string
	location    string
	fields      []*field
	byID        fieldsByID   // of the current schema
	schemas     []schemaJSON // oldest first
	specs       map[int32]spec
	defaultSpec int32
	nameMapping []*winnowpb.MappedName
	snapshot    *snapshot // nil: nothing has been written yet
}

// metadataFile is the part of a metadata file that reading needs.
type metadataFile struct {
	FormatVersion int    `json:"format-version"`
	UUID          string `json:"table-uuid"`
	Location      string `json:"location"`

	Schemas       []schemaJSON `json:"schemas"`
	CurrentSchema *int         `json:"current-schema-id"`
	OnlySchema    *schemaJSON  `json:"schema"` // of version 1

	Specs []struct {
		ID     int32           `json:"spec-id"`
		Fields []partitionJSON `json:"fields"`
	} `json:"partition-specs"`
	DefaultSpec int32           `json:"default-spec-id"`
	OnlySpec    []partitionJSON `json:"partition-spec"` // of version 1

	Snapshots       []snapshot `json:"snapshots"`
	CurrentSnapshot *int64     `json:"current-snapshot-id"`
	Refs            map[string]struct {
		Snapshot int64 `json:"snapshot-id"`
	} `json:"refs"`

	Properties struct {
		NameMapping   string `json:"schema.name-mapping.default"`
		EncryptionKey string `json:"encryption.key-id"`
	} `json:"properties"`
}

type snapshot struct {
	ID           int64    `json:"snapshot-id"`
	Parent       int64    `json:"parent-snapshot-id"`
	ManifestList string   `json:"manifest-list"`
	Manifests    []string `json:"manifests"` // of version 1, instead of a list
	Key          string   `json:"key-id"`    // that encrypts the list
	Summary      struct {
		Operation   any   `json:"operation"`
		DataFiles   total `json:"total-data-files"`
		DeleteFiles total `json:"total-delete-files"`

		AddedData      total `json:"added-data-files"`
		AddedDeletes   total `json:"added-delete-files"`
		RemovedData    total `json:"deleted-data-files"`
		RemovedDeletes total `json:"removed-delete-files"`
	} `json:"summary"`

	parentList string // the manifest list of Parent; "": not known
}

// total is a count in the summary of a snapshot. Summaries are optional, so it is 0 unless it is a number.
type total int

// UnmarshalJSON implements json.Unmarshaler.
func (t *total) UnmarshalJSON(text []byte) error {
	if n, err := strconv.Atoi(string(bytes.Trim(text, `"`))); err == nil {
		*t = total(n)
	}
	return nil
}

// Read reads the metadata file at a location as a catalog records it.
func (s Storage) Read(ctx context.Context, location string) (m *Metadata, err error) {
	err = s.parse(ctx, file{what: "metadata file", location: location}, func(data []byte, memory *budget.Budget) (err error) {
		if m, err = parseMetadata(data, memory); err == nil {
			m.Path = location
		}
		return err
	})
	return m, err
}

// uncompressed returns the text of a metadata file.
func uncompressed(data []byte, memory *budget.Budget) ([]byte, error) {
	if !bytes.HasPrefix(data, []byte("\x1f\x8b")) {
		return data, nil
	}
	text, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	return readAll(text, memory)
}

func parseMetadata(data []byte, memory *budget.Budget) (*Metadata, error) {
	data, err := uncompressed(data, memory)
	if err != nil {
		return nil, err
	}
	var f metadataFile
	err = json.Unmarshal(data, &f)
	switch {
	case f.FormatVersion > 3: // its features are unknown, so they would go unnoticed
		return nil, unsupported("format version %d", f.FormatVersion)
	case err != nil:
		return nil, err
	case f.FormatVersion < 1:
		return nil, errors.New("it has no format version")
	case f.Properties.EncryptionKey != "":
		return nil, unsupported("encryption")
	}
	m := &Metadata{uuid: f.UUID, location: f.Location, defaultSpec: f.DefaultSpec, byID: fieldsByID{}}
	m.schemas = slices.SortedFunc(slices.Values(f.Schemas), func(a, b schemaJSON) int { return cmp.Compare(a.ID, b.ID) })
	if m.fields, err = f.currentFields(m.byID); err != nil {
		return nil, err
	}
	for _, c := range m.fields {
		m.Columns = append(m.Columns, catalog.Column{Name: c.name, Type: c.typ, Comment: c.doc})
	}
	m.specs = map[int32]spec{}
	if f.Specs == nil {
		m.specs[0] = m.specOf(f.OnlySpec)
	}
	for _, s := range f.Specs {
		m.specs[s.ID] = m.specOf(s.Fields)
	}
	if m.nameMapping, err = parseNameMapping(f.Properties.NameMapping); err != nil {
		return nil, err
	}
	m.snapshot, err = f.currentSnapshot()
	return m, err
}

func (f *metadataFile) currentFields(byID fieldsByID) ([]*field, error) {
	current := f.OnlySchema
	for i, s := range f.Schemas {
		if f.CurrentSchema != nil && s.ID == *f.CurrentSchema {
			current = &f.Schemas[i]
		}
	}
	if current == nil {
		return nil, errors.New("it lacks the current schema")
	}
	fields, err := byID.addAll(current.Fields, nil)
	for _, s := range f.Schemas {
		for _, old := range s.Fields {
			if now := byID[old.ID]; now != nil && !strings.EqualFold(now.name, old.Name) {
				now.former = append(now.former, strings.ToLower(old.Name))
			}
		}
	}
	return fields, err
}

func (f *metadataFile) currentSnapshot() (*snapshot, error) {
	const none = -1
	id := int64(none)
	if f.CurrentSnapshot != nil {
		id = *f.CurrentSnapshot
	} else if main, ok := f.Refs["main"]; ok {
		id = main.Snapshot
	}
	if id == none {
		return nil, nil
	}
	at := slices.IndexFunc(f.Snapshots, func(s snapshot) bool { return s.ID == id })
	if at < 0 {
		return nil, fmt.Errorf("it lacks the current snapshot %d", id)
	}
	current := f.Snapshots[at]
	if current.ManifestList == "" && current.Manifests == nil {
		return nil, fmt.Errorf("snapshot %d has no manifest list", id)
	}
	if current.Key != "" {
		return nil, unsupported("encryption")
	}
	for _, s := range f.Snapshots {
		if s.ID == current.Parent {
			current.parentList = s.ManifestList
		}
	}
	return &current, nil
}
