// Package write implements the operator that writes the rows of an INSERT, either to files in the partition folders or to a storage handler. The
// operator's output is the list of files written.
//
// Read New first.
package write

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/parquet"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// write writes its input to files and returns one row per file. The file names include the task's attempt ID, so that two attempts never write the same
// file. After an error, all files are removed.
type write struct {
	op.Unary
	spec             *winnowpb.Write
	table            *serde.Table
	parquet          *parquet.Format // if files are Parquet, instead of table
	store            connectors.Store
	compression      string
	partitionColumns int                 // number of partition columns, the last of the input
	open             map[string]*outFile // per partition
	fileCounts       map[string]int      // per partition: how many files it has had
	finished         []*outFile
	clock            int64
	started          bool
	reported         bool // the list of files has been returned
}

// MaxOpenFiles is the maximum number of files open at a time, which limits the memory of their buffers. To open another file, write closes the least
// recently used one. If that file's partition gets more rows, it gets a new file.
const MaxOpenFiles = 64

// New returns the operator of a Write node.
func New(env *op.Env, n *winnowpb.Node, input op.Operator) (op.Operator, error) {
	spec := n.GetWrite()
	schema, err := op.SchemaOf(n.Schema)
	if err != nil {
		return nil, err
	}
	if spec.Handler != "" {
		return &handlerWrite{Unary: op.Unary{Env: env, Input: input, OutSchema: schema}, spec: spec}, nil
	}
	w := &write{Unary: op.Unary{Env: env, Input: input, OutSchema: schema}, spec: spec, partitionColumns: len(spec.PartitionColumns),
		open: map[string]*outFile{}, fileCounts: map[string]int{}}
	if fields := len(input.Schema().Fields()); fields != len(spec.Columns)+w.partitionColumns {
		return nil, diag.Errorf(diag.Internal, "plan: write of %d columns has an input of %d", len(spec.Columns)+w.partitionColumns, fields)
	}
	format, err := serde.Lookup(spec.Format)
	if err != nil {
		return nil, err
	}
	table := serde.Spec{Props: spec.Properties}
	for _, f := range spec.Columns {
		t, err := datatype.Parse(f.Type)
		if err != nil {
			return nil, err
		}
		table.Columns = append(table.Columns, serde.Column{Name: f.Name, Type: t})
	}
	if format.Name == serde.ParquetName {
		if err := w.parquetFormat(table.Columns); err != nil {
			return nil, err
		}
		w.store, err = env.Set.Store(w.folder())
		return w, err
	}
	if w.table, err = format.Open(table); err != nil {
		return nil, err
	}
	if w.compression = spec.Compression; w.compression == "" {
		w.compression = spec.Properties[property.Compression.Key]
	}
	if _, err = textfile.Extension(w.compression); err != nil {
		return nil, err
	}
	w.store, err = env.Set.Store(w.folder())
	return w, err
}

// folder returns the folder to write to: the staging folder, or the table's own if the store cannot move files.
func (w *write) folder() string {
	if w.spec.Staging != "" {
		return strings.TrimSuffix(w.spec.Staging, "/")
	}
	return strings.TrimSuffix(w.spec.Location, "/")
}

// Next implements op.Operator. The first call writes everything.
func (w *write) Next(ctx context.Context) (arrow.Record, error) {
	if w.started {
		return nil, io.EOF
	}
	w.started = true
	err := w.consume(ctx)
	if err == nil && w.spec.File && len(w.open) == 0 {
		_, err = w.createFile(ctx, "")
	}
	for _, f := range w.open {
		if err != nil {
			break
		}
		err = w.closeFile(f)
	}
	if err != nil {
		return nil, errors.Join(err, w.abort())
	}
	w.reported = true
	if len(w.finished) == 0 {
		return nil, io.EOF
	}
	return w.manifest(), nil
}

// Close implements Operator.
func (w *write) Close() error {
	var err error
	if !w.reported {
		err = w.abort()
	}
	return errors.Join(err, w.Input.Close())
}

// consume writes all rows of the input.
func (w *write) consume(ctx context.Context) error {
	for {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		rec, err := w.Input.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		err = w.writeRows(ctx, rec)
		rec.Release()
		if err != nil {
			return err
		}
	}
}

// writeRows writes each row of rec to the file of its partition.
func (w *write) writeRows(ctx context.Context, rec arrow.Record) error {
	if err := w.Env.Machine.Fault("write.rows"); err != nil {
		return err
	}
	if w.partitionColumns == 0 {
		return w.writePartition(ctx, "", rec)
	}
	names, rows := w.partitions(rec)
	for i, name := range names {
		part := rec
		if len(names) > 1 {
			part = vec.TakeRecord(w.Env.Mem, rec, rows[i])
		} else {
			part.Retain()
		}
		err := w.writePartition(ctx, name, part)
		part.Release()
		if err != nil {
			return err
		}
	}
	return nil
}

// partitions groups the rows of rec by partition. It returns the folder name of each partition, in order of first occurrence, and the row indexes of
// each.
func (w *write) partitions(rec arrow.Record) (names []string, rows [][]int32) {
	at := map[string]int{}
	first := int(rec.NumCols()) - w.partitionColumns
	var key, last []byte
	lastAt := -1
	for r := range int(rec.NumRows()) {
		key = key[:0]
		for c := range w.partitionColumns {
			a := rec.Column(first + c)
			if a.DataType().ID() == arrow.NULL || a.IsNull(r) {
				key = append(key, 0)
				continue
			}
			start := len(key)
			key = datatype.AppendCastText(append(key, 1), a, r, time.UTC)
			key = binary.LittleEndian.AppendUint32(key, uint32(len(key)-start))
		}
		if lastAt < 0 || string(key) != string(last) {
			i, ok := at[string(key)]
			if !ok {
				i = len(names)
				at[string(key)] = i
				names, rows = append(names, w.partitionName(rec, r)), append(rows, nil)
			}
			lastAt = i
			last = append(last[:0], key...)
		}
		rows[lastAt] = append(rows[lastAt], int32(r))
	}
	return mergeSameFolder(names, rows)
}

// mergeSameFolder merges the row lists of partitions that have the same folder name. This happens because NULL and the empty string map to the same
// folder.
func mergeSameFolder(names []string, rows [][]int32) ([]string, [][]int32) {
	at := map[string]int{}
	out := 0
	for i, n := range names {
		if j, ok := at[n]; ok {
			rows[j] = append(rows[j], rows[i]...)
			continue
		}
		at[n] = out
		names[out], rows[out] = n, rows[i]
		out++
	}
	return names[:out], rows[:out]
}

// partitionName returns the folder for row r, such as k=v/k2=v2.
func (w *write) partitionName(rec arrow.Record, r int) string {
	var b strings.Builder
	first := int(rec.NumCols()) - w.partitionColumns
	for c, col := range w.spec.PartitionColumns {
		if c > 0 {
			b.WriteByte('/')
		}
		text := datatype.AppendCastText(nil, rec.Column(first+c), r, time.UTC)
		if rec.Column(first+c).DataType().ID() == arrow.BOOL {
			text = bytes.ToLower(text) // CAST returns TRUE, but a folder is called b=true
		}
		b.WriteString(datatype.EscapePartition(strings.ToLower(col)) + "=" + datatype.EscapePartition(string(text)))
	}
	return b.String()
}

// writePartition writes the data columns of rec to the file of a partition.
func (w *write) writePartition(ctx context.Context, partition string, rec arrow.Record) error {
	f := w.open[partition]
	if f == nil {
		var err error
		if f, err = w.createFile(ctx, partition); err != nil {
			return err
		}
	}
	w.clock++
	f.used = w.clock
	data := rec
	if n := len(w.spec.Columns); n < int(rec.NumCols()) {
		data = array.NewRecord(arrow.NewSchema(rec.Schema().Fields()[:n], nil), rec.Columns()[:n], rec.NumRows())
		defer data.Release()
	}
	f.rows += rec.NumRows()
	if err := f.text.Write(data); err != nil || w.parquet == nil {
		return err
	}
	return w.makeRoom()
}

// createFile opens a new file for a partition. If too many files are open, it closes one first.
func (w *write) createFile(ctx context.Context, partition string) (*outFile, error) {
	limit := w.spec.MaxPartitions
	if limit <= 0 {
		limit = settings.DynamicPartitions.Get(nil)
	}
	if _, known := w.fileCounts[partition]; !known && int64(len(w.fileCounts)) >= limit {
		return nil, diag.Errorf(diag.Limit, "the INSERT would create more than %d partitions", limit).
			WithHint("is %s the right partition column? %s sets the limit", strings.Join(w.spec.PartitionColumns, ", "), settings.DynamicPartitions.Key)
	}
	if len(w.open) >= MaxOpenFiles {
		if err := w.closeFile(w.oldest()); err != nil {
			return nil, err
		}
	}
	ext, err := w.extension()
	if err != nil {
		return nil, err
	}
	name := fmt.Sprintf("%s-%05d%s", w.attempt(), w.fileCounts[partition], ext)
	w.fileCounts[partition]++
	f := &outFile{slot: w.Env.Slot, partition: partition, path: fileIn(w.folder(), partition, name), final: fileIn(w.spec.Location, partition, name)}
	if w.spec.File {
		f.path, f.final = w.spec.Location, w.spec.Location
	}
	if f.slot.Without(func() { f.out, err = w.store.Create(ctx, f.path) }); err != nil {
		return nil, fmt.Errorf("create %s: %w", f.path, err)
	}
	w.open[partition] = f
	f.text, err = w.newFileWriter(f)
	return f, err
}

// attempt returns the prefix of the file names, which identifies the statement, the stage, the task and the attempt. The prefix must not begin with an
// underscore or a dot, because scans ignore such files.
func (w *write) attempt() string {
	id := strings.Map(func(r rune) rune {
		if r == '/' || r < ' ' {
			return '-'
		}
		return r
	}, w.Env.Task.GetAttemptId())
	if _, place, ok := strings.Cut(id, "-"); ok && w.spec.Name != "" {
		return w.spec.Name + "-" + place
	}
	return "part-" + id
}

func fileIn(folder, partition, name string) string {
	folder = strings.TrimSuffix(folder, "/")
	if partition == "" {
		return folder + "/" + name
	}
	return folder + "/" + partition + "/" + name
}

func (w *write) oldest() *outFile {
	var old *outFile
	for _, f := range w.open {
		if old == nil || f.used < old.used {
			old = f
		}
	}
	return old
}

// closeFile completes a file.
func (w *write) closeFile(f *outFile) error {
	if err := w.Env.Machine.Fault("write.close"); err != nil {
		return err
	}
	if err := f.text.Close(); err != nil {
		return fmt.Errorf("write %s: %w", f.path, err)
	}
	for _, text := range f.text.Warnings() {
		w.Env.Counters.Add(&winnowpb.Stats{Warnings: []string{text}})
	}
	delete(w.open, f.partition)
	w.finished = append(w.finished, f)
	var err error
	if f.slot.Without(func() { err = f.out.Close() }); err != nil {
		return fmt.Errorf("write %s: %w", f.path, err)
	}
	return nil
}

// abort removes all files.
func (w *write) abort() (err error) {
	w.Env.Slot.Without(func() { err = w.removeFiles() })
	return err
}

func (w *write) removeFiles() error {
	var errs []error
	for p, f := range w.open {
		if a, ok := f.out.(connectors.Aborter); ok {
			errs = append(errs, a.Abort())
		}
		delete(w.open, p)
	}
	if r, ok := w.store.(connectors.Remover); ok {
		for _, f := range w.finished {
			// The context of a cancelled statement would prevent this.
			errs = append(errs, r.Remove(context.Background(), f.path))
		}
		w.finished = nil
	}
	return errors.Join(errs...)
}

// manifest returns a batch with one row per file written. The columns are the path written to, the number of rows, the size in bytes, the partition and
// the final path.
func (w *write) manifest() arrow.Record {
	b := array.NewRecordBuilder(w.Env.Mem, w.OutSchema)
	defer b.Release()
	for _, f := range w.finished {
		b.Field(0).(*array.StringBuilder).Append(f.path)
		b.Field(1).(*array.Int64Builder).Append(f.rows)
		b.Field(2).(*array.Int64Builder).Append(f.bytes)
		b.Field(3).(*array.StringBuilder).Append(f.partition)
		b.Field(4).(*array.StringBuilder).Append(f.final)
	}
	return b.NewRecord()
}

// outFile is a file that is being written. It counts the bytes that are written to the store.
type outFile struct {
	partition, path, final string
	out                    io.WriteCloser
	slot                   *slots.Slot
	text                   fileWriter
	rows, bytes            int64
	used                   int64 // clock of the last write
}

// Write implements io.Writer.
func (f *outFile) Write(p []byte) (n int, err error) {
	f.slot.Yield()
	f.slot.Without(func() { n, err = f.out.Write(p) })
	f.bytes += int64(n)
	return n, err
}
