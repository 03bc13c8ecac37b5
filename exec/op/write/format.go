package write

import (
	"cmp"
	"io"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/parquet"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// fileWriter writes the rows of one file.
type fileWriter interface {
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
	// Warnings returns warnings about the rows.
	Warnings() warning.List
}

// format is the format of the files. It is safe for concurrent use.
type format struct {
	extension string
	newWriter func(io.Writer) (fileWriter, error)
}

// newFormat returns the format of spec, whose writers use the cores of slot.
func newFormat(spec *winnowpb.Write, slot *slots.Slot) (format, error) {
	kind, err := serde.Lookup(spec.Format)
	if err != nil {
		return format{}, err
	}
	var columns []serde.Column
	for _, f := range spec.Columns {
		t, err := datatype.ParseStored(f.Type)
		if err != nil {
			return format{}, err
		}
		columns = append(columns, serde.Column{Name: f.Name, Type: t})
	}
	if kind.Name == serde.ParquetName {
		return parquetFormat(spec, columns, slot)
	}
	table, err := kind.Open(serde.Spec{Props: spec.Properties, Columns: columns})
	if err != nil {
		return format{}, err
	}
	compression := cmp.Or(spec.Compression, spec.Properties[property.Compression.Key])
	extension, err := textfile.Extension(compression)
	if err != nil {
		return format{}, err
	}
	output, err := table.NewOutput(compression, slot)
	return format{extension, func(w io.Writer) (fileWriter, error) {
		out, err := output.NewWriter(w)
		return textFile{out}, err
	}}, err
}

func parquetFormat(spec *winnowpb.Write, columns []serde.Column, slot *slots.Slot) (format, error) {
	props := map[string]string{}
	for k, v := range spec.Properties {
		props[strings.ToLower(k)] = v
	}
	if spec.Compression != "" {
		props[property.ParquetCompression.Key] = spec.Compression
	}
	f, err := parquet.NewFormat(serde.ParquetColumns(columns), props)
	if err != nil {
		return format{}, err
	}
	f.Slot = slot
	return format{".parquet", func(w io.Writer) (fileWriter, error) {
		out, err := f.NewWriter(w)
		return parquetFile{out}, err
	}}, nil
}

// textFile is the fileWriter of text.
type textFile struct{ *serde.Writer }

// Kept implements fileWriter.
func (textFile) Kept() int64 { return 0 }

// parquetFile is the fileWriter of Parquet, which keeps all values.
type parquetFile struct{ *parquet.Writer }

// Warnings implements fileWriter.
func (parquetFile) Warnings() warning.List { return nil }
