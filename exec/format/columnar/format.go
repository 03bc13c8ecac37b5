package columnar

import (
	"context"
	"io"
	"iter"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/settings"
)

// Format is a columnar file format. The list of formats is in package serde.
type Format struct {
	Name    string // in SQL, in lower case
	Title   string // in messages
	Magic   string // how its files begin
	Classes Classes
	// Properties are the table properties that apply only to this format.
	Properties settings.List
	// Positional is the one among them that matches columns by position instead of by name.
	Positional settings.Setting[bool]
	// Renames is the one that leaves that choice to the names in each file. It may be nil.
	Renames *settings.Setting[bool]
	// MayLackNames says that File.Nameless can be true.
	MayLackNames bool
	// Open reads the footer of a file of size bytes. It and later calls fail with code BadFile for a damaged file, and
	// with code Unsupported for a valid file that they cannot read. memory may be nil.
	Open func(path string, src Source, size int64, memory *budget.Buffers) (File, error)
	// Piece prepares a whole file for merging. It is nil if the files of the format cannot be merged.
	Piece func(path string, file []byte) (Piece, error)
	// Cut writes a file of size bytes to w without some of its rows, whose numbers (from 0) come in ascending order.
	// It fails with code Unsupported if the other rows cannot be kept exactly. It is nil if the format has no such copy.
	Cut func(path string, src Source, size int64, rows iter.Seq[int64], w io.Writer, memory *budget.Buffers) error
	// Unreadable names the part of a table's definition that readers will refuse, or returns "". It may be nil.
	Unreadable func(columns []Column, props map[string]string) string
	// Output is nil if the format is read-only.
	Output *Output
}

// Classes are the Java classes by which Hive and the catalogs name a format.
type Classes struct {
	SerDe, Input, Output string
	OlderSerDes          []string
	Mark                 string // what the names of all its classes contain, also older ones, in lower case
}

// Output is the writing half of a Format.
type Output struct {
	// Prepare returns the function that begins a file of a table, which is safe for concurrent use. The keys of props
	// are in lower case. slot lends cores and may be nil.
	Prepare func(columns []Column, props map[string]string, slot *slots.Slot) (func(io.Writer) (Writer, error), error)
	// Compression is the key of the property that chooses the codec.
	Compression string
	// Substitution says which codec is written instead of the one that props ask for. It returns "" if that one is.
	Substitution func(props map[string]string) string
	// ExactTimes are the properties with which files keep all years and all digits of timestamps.
	ExactTimes map[string]string
}

// Writer writes the rows of one file.
type Writer interface {
	Write(recs ...arrow.Record) error
	// Size returns the approximate size of the file so far.
	Size() int64
	// Held returns the bytes of memory that Flush would free.
	Held() int64
	Flush() error
	// Kept returns the bytes of memory that only Close frees.
	Kept() int64
	// Close writes the end of the file.
	Close() error
}

// Extension returns the usual end of the names of its files.
func (f *Format) Extension() string { return "." + f.Name }

// OpenObject is Open for an object of a store. Its footer is charged to the statement of ctx while it is parsed.
func (f *Format) OpenObject(ctx context.Context, store connectors.Store, o connectors.Object) (File, error) {
	memory := budget.NewBuffers(ctx, budget.Reading)
	defer memory.Release()
	return f.Open(o.Path, Object(ctx, store, o), o.Size, memory)
}
