package write

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/parquet"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// fileWriter writes the rows of one file.
type fileWriter interface {
	Write(rec arrow.Record) error
	// Close writes the end of the file.
	Close() error
	// Warnings returns warnings about the rows.
	Warnings() []string
}

// extension returns the file name extension.
func (w *write) extension() (string, error) {
	if w.parquet != nil {
		return ".parquet", nil
	}
	return textfile.Extension(w.compression)
}

func (w *write) newFileWriter(f *outFile) (fileWriter, error) {
	if w.parquet == nil {
		return w.table.NewWriter(f, w.compression)
	}
	out, err := w.parquet.NewWriter(f)
	return &parquetFile{out, op.NewReservation(w.Env.Budget)}, err
}

// parquetFormat sets w.parquet to the Parquet output format for the given columns and the table's properties.
func (w *write) parquetFormat(columns []serde.Column) (err error) {
	props := map[string]string{}
	for k, v := range w.spec.Properties {
		props[strings.ToLower(k)] = v
	}
	if w.spec.Compression != "" {
		props[property.ParquetCompression.Key] = w.spec.Compression
	}
	w.parquet, err = parquet.NewFormat(serde.ParquetColumns(columns), props)
	return err
}

// parquetFile is a Parquet file that is being written. Its rows are buffered in memory until their row group is complete.
type parquetFile struct {
	*parquet.Writer
	held op.Reservation
}

// Warnings implements fileWriter.
func (*parquetFile) Warnings() []string { return nil }

// Write implements fileWriter.
func (f *parquetFile) Write(rec arrow.Record) error {
	err := f.Writer.Write(rec)
	f.count()
	return err
}

// Close implements fileWriter.
func (f *parquetFile) Close() error {
	err := f.Writer.Close()
	f.count()
	return err
}

// count sets the memory reservation to the size of the buffered rows.
func (f *parquetFile) count() { f.held.Set(f.Held()) }

// mostHeld is the maximum number of bytes buffered for incomplete row groups, across all open files. A memory limit on the query may lower it further;
// see makeRoom.
const mostHeld = 512 << 20

// makeRoom flushes row groups, largest first, until the buffered rows use at most a quarter of the query's memory limit and at most mostHeld bytes.
func (w *write) makeRoom() error {
	most := int64(mostHeld)
	if b := w.Env.Budget; b != nil && b.Limit() > 0 {
		most = min(most, b.Limit()/4)
	}
	for {
		var largest *parquetFile
		held := int64(0)
		for _, f := range w.open {
			p := f.text.(*parquetFile)
			if held += p.Held(); largest == nil || p.Held() > largest.Held() {
				largest = p
			}
		}
		if held <= most {
			return nil
		}
		if err := largest.Flush(); err != nil {
			return err
		}
		largest.count()
	}
}
