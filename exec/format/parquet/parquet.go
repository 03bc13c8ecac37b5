// Package parquet reads and writes Parquet files as batches of the engine's columns. It does not depend on operators.
//
// Columns and fields are matched by name and not by position, as in Hive.
//
// Read File first, then Writer.
package parquet

import (
	"errors"
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/parquet/metadata"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Columnar returns the format.
func Columnar() *columnar.Format {
	const hive = "org.apache.hadoop.hive.ql.io.parquet."
	return &columnar.Format{
		Name: "parquet", Title: "Parquet", Magic: Magic,
		Classes: columnar.Classes{
			SerDe:       hive + "serde.ParquetHiveSerDe",
			Input:       hive + "MapredParquetInputFormat",
			Output:      hive + "MapredParquetOutputFormat",
			OlderSerDes: []string{"parquet.hive.serde.ParquetHiveSerDe"},
			Mark:        "parquet",
		},
		Properties: property.OfParquet, Positional: property.ParquetByPosition,
		Open: Open, Piece: newPiece, Cut: cut,
		Output: &columnar.Output{
			Prepare:      prepareOutput,
			Compression:  property.ParquetCompression.Key,
			Substitution: substitution,
			ExactTimes:   map[string]string{property.ParquetTimestamp.Key: "int96"}, // as Hive and Athena write them
		},
	}
}

// File implements columnar.File.
type File struct {
	path     string                 // for messages
	meta     *metadata.FileMetaData // without the row groups
	footer   []byte
	groups   []rowGroup
	newTypes map[int]bool // the leaves whose logical type, and so the order of their statistics, is unknown
	fields   []*node      // the columns
	size     int64
	memory   int64
}

// Magic is the marker at the start and end of a Parquet file.
const Magic = "PAR1"

const (
	encryptedMagic = "PARE"
	lengthBytes    = 8 // the footer's length and the magic
)

// Open reads the footer of a file of size bytes. It fails with code BadFile if the file is not a complete Parquet file. Open and later calls fail with
// code Unsupported for a valid file that they cannot read, such as an encrypted one. memory may be nil.
func Open(path string, src columnar.Source, size int64, memory *budget.Buffers) (columnar.File, error) {
	footer, err := readFooter(path, src, size, memory)
	if err != nil {
		return nil, err
	}
	f := &File{path: path, size: size}
	if err := f.parseFooter(footer); err != nil {
		return nil, err
	}
	if f.meta.IsSetEncryptionAlgorithm() {
		return nil, encrypted(path)
	}
	return f, f.readSchema()
}

// Memory implements columnar.File.
func (f *File) Memory() int64 { return f.memory }

// Rows implements columnar.File.
func (f *File) Rows() int64 { return f.meta.NumRows }

// GroupRows implements columnar.File.
func (f *File) GroupRows(g int) int64 { return f.groups[g].rows }

// Columns implements columnar.File.
func (f *File) Columns() []arrow.Field {
	out := make([]arrow.Field, len(f.fields))
	for i, n := range f.fields {
		out[i] = arrow.Field{Name: n.name, Type: n.natural(), Nullable: true}
	}
	return out
}

// Stored implements columnar.File.
func (f *File) Stored(i int) arrow.DataType { return f.fields[i].stored() }

// Nameless implements columnar.File.
func (f *File) Nameless() bool { return false }

// Named implements columnar.File.
func (f *File) Named(names []string) columnar.File {
	named := *f
	named.fields = make([]*node, min(len(names), len(f.fields)))
	for i := range named.fields {
		n := *f.fields[i]
		n.name, named.fields[i] = names[i], &n
	}
	return &named
}

func encrypted(path string) *diag.Error {
	return columnar.Unsupported(path, "the Parquet file is encrypted, and winnow has no keys for such files").
		WithHint("rewrite it without encryption, using the engine that created it")
}

// guard calls the function do, which uses the Arrow Parquet library, and converts its panics to errors. An error that does not come from the Source is
// taken to mean that the file is damaged.
func (f *File) guard(do func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = columnar.Damaged(f.path, "%s", plainText(fmt.Sprint(r)))
		}
	}()
	err = do()
	var known *diag.Error
	var source *sourceError
	switch {
	case err == nil || errors.As(err, &known):
		return err
	case errors.As(err, &source):
		return source.err
	case errors.As(err, new(unknownEncoding)), errors.Is(err, errLong):
		return columnar.Unsupported(f.path, "%s", err).WithHint("write it with the default encodings and sizes of its writer")
	}
	return columnar.Damaged(f.path, "%s", plainText(err.Error()))
}

// plainText removes the "parquet: " prefix from a message of the Arrow Parquet library.
func plainText(text string) string { return strings.TrimPrefix(text, "parquet: ") }

// sourceError wraps an I/O error from the Source, to distinguish it from errors caused by the file's contents.
type sourceError struct{ err error }

func (e *sourceError) Error() string { return e.err.Error() }
func (e *sourceError) Unwrap() error { return e.err }
