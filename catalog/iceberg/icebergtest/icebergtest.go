// Package icebergtest writes the metadata of Iceberg tables for tests. .ci/integration compares with what other
// libraries write.
package icebergtest

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"testing"

	"github.com/twmb/avro"
	"github.com/twmb/avro/ocf"
)

const (
	// pathFieldID is the ID of the column of a position delete file that names the data file.
	pathFieldID = 2147483546
	// removed is the status of an entry whose file is no longer in the snapshot.
	removed = 2
)

// Record is a record of Avro or an object of JSON.
type Record = map[string]any

const listSchema = `{"type": "record", "name": "manifest_file", "fields": [
	{"name": "manifest_path", "type": "string"}, {"name": "manifest_length", "type": "long"},
	{"name": "partition_spec_id", "type": "int", "default": 0}, {"name": "content", "type": "int"},
	{"name": "sequence_number", "type": "long"}, {"name": "added_snapshot_id", "type": "long"},
	{"name": "added_files_count", "type": "int"}, {"name": "existing_files_count", "type": "int", "default": 0},
	{"name": "partitions", "type": {"type": "array", "items": {"type": "record", "name": "summary", "fields": [
		{"name": "contains_null", "type": "boolean", "default": false},
		{"name": "lower_bound", "type": ["null", "bytes"]}, {"name": "upper_bound", "type": ["null", "bytes"]}]}}}]}`

const entrySchema = `{"type": "record", "name": "manifest_entry", "fields": [
	{"name": "status", "type": "int"}, {"name": "sequence_number", "type": ["null", "long"]},
	{"name": "data_file", "type": {"type": "record", "name": "file", "fields": [
		{"name": "content", "type": "int"}, {"name": "file_path", "type": "string"}, {"name": "file_format", "type": "string"},
		{"name": "partition", "type": {"type": "record", "name": "tuple", "fields": [{"name": "tens", "type": ["null", "long"]}]}},
		{"name": "record_count", "type": "long"}, {"name": "file_size_in_bytes", "type": "long"},
		{"name": "equality_ids", "type": {"type": "array", "items": "int"}}, {"name": "referenced_data_file", "type": "string"},
		{"name": "content_offset", "type": "long", "default": 0}, {"name": "content_size_in_bytes", "type": "long"},
		{"name": "lower_bounds", "type": {"type": "array", "items": {"type": "record", "name": "bound", "fields": [
			{"name": "key", "type": "int"}, {"name": "value", "type": "bytes"}]}}},
		{"name": "upper_bounds", "type": {"type": "array", "items": "bound"}}]}}]}`

// Writer writes a table with the columns id and name, which is partitioned by truncate(10, id).
type Writer struct {
	T      testing.TB
	Root   string
	Put    func(path string, data []byte)
	Change Record   // replaces members of the metadata
	List   []Record // the manifest list of the last snapshot
	Last   int      // the number of its snapshot, metadata file, list and manifest
}

// File is an entry of a manifest.
type File struct {
	Path, Format string
	Size, Rows   int
	Content      int
	Tens         int64
	Removed      bool
	Sequence     any     // nil: inherited
	From, To     string  // bounds of name, or of the paths in a delete file
	Key          []int32 // the field IDs that an equality delete compares
	VectorOf     string  // the data file, if all of this file is its deletion vector
}

// Schema returns the members of the metadata that give the second column these names, the last of which is current.
func Schema(names ...string) Record {
	var all []Record
	for i, name := range names {
		fields := []Record{{"id": 1, "name": "id", "type": "long"}, {"id": 2, "name": name, "type": "string"}}
		all = append(all, Record{"schema-id": i, "fields": fields})
	}
	return Record{"schemas": all, "current-schema-id": len(names) - 1}
}

// Check ends the test after an error.
func (w *Writer) Check(err error) {
	if w.T.Helper(); err != nil {
		w.T.Fatal(err)
	}
}

func (w *Writer) avro(schema string, records []Record) []byte {
	var b bytes.Buffer
	out, err := ocf.NewWriter(&b, avro.MustParse(schema), ocf.WithBlockCount(1))
	w.Check(err)
	for _, r := range records {
		w.Check(out.Encode(r))
	}
	w.Check(out.Close())
	return b.Bytes()
}

// Commit adds a manifest of the files, and returns the path of the new metadata file.
func (w *Writer) Commit(files ...File) string {
	w.Last++
	var entries []Record
	live, least, largest := 0, files[0].Tens, files[0].Tens
	for _, f := range files {
		bound := func(text string) []Record {
			if text == "" {
				return []Record{}
			}
			return []Record{{"key": 2, "value": []byte(text)}, {"key": pathFieldID, "value": []byte(text)}}
		}
		status := removed
		if !f.Removed {
			status, live = 1, live+1
		}
		least, largest = min(least, f.Tens), max(largest, f.Tens)
		entries = append(entries, Record{"status": status, "sequence_number": f.Sequence, "data_file": Record{
			"content": f.Content, "file_path": f.Path, "file_format": cmp.Or(f.Format, "PARQUET"), "partition": Record{"tens": f.Tens},
			"record_count": f.Rows, "file_size_in_bytes": max(f.Size, 1), "lower_bounds": bound(f.From), "upper_bounds": bound(f.To),
			"equality_ids": f.Key, "referenced_data_file": f.VectorOf, "content_size_in_bytes": max(f.Size, 1),
		}})
	}
	data := w.avro(entrySchema, entries)
	w.List = append(w.List, Record{
		"manifest_path": w.put("m%d.avro", data), "manifest_length": len(data), "content": min(files[0].Content, 1),
		"sequence_number": w.Last, "added_snapshot_id": w.Last, "added_files_count": live,
		"partitions": []Record{{"lower_bound": long(least), "upper_bound": long(largest)}},
	})
	return w.put("v%d.metadata.json", w.Metadata(w.put("list%d.avro", w.avro(listSchema, w.List))))
}

func long(n int64) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(n)) }

func (w *Writer) put(name string, data []byte) string {
	path := w.Root + "/metadata/" + fmt.Sprintf(name, w.Last)
	w.Put(path, data)
	return path
}

// Metadata returns the contents of a metadata file whose current snapshot has the given manifest list.
func (w *Writer) Metadata(list string) []byte {
	var totals [2]int
	for _, m := range w.List {
		totals[m["content"].(int)] += m["added_files_count"].(int)
	}
	summary := Record{"total-data-files": fmt.Sprint(totals[0]), "total-delete-files": fmt.Sprint(totals[1])}
	m := Record{
		"format-version": 2, "table-uuid": "first", "location": w.Root, "current-snapshot-id": w.Last,
		"partition-specs": []Record{{"spec-id": 0, "fields": []Record{{"source-id": 1, "transform": "truncate[10]"}}}},
		"snapshots":       []Record{{"snapshot-id": w.Last, "manifest-list": list, "summary": summary}},
		"properties": Record{
			"schema.name-mapping.default": `[{"field-id": 1, "names": ["id"]}, {"field-id": 2, "names": ["name"]}]`,
		},
	}
	maps.Copy(m, Schema("name"))
	maps.Copy(m, w.Change)
	text, err := json.Marshal(m)
	w.Check(err)
	return text
}
