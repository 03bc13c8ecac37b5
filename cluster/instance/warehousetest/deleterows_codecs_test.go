package warehousetest

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/compress"
	"github.com/apache/arrow/go/v15/parquet/file"
	"github.com/apache/arrow/go/v15/parquet/schema"
	"github.com/klauspost/compress/zstd"
)

// fileCodec converts between the text of records and a file, without winnow's encoders and decoders.
// Decoding fails for a file of another codec.
type fileCodec struct {
	name, extension string
	encode          func(d dice, text string) ([]byte, error)
	decode          func(data []byte) (string, error)
}

var textCodecs = []fileCodec{
	{"plain", "", func(_ dice, text string) ([]byte, error) { return []byte(text), nil },
		func(data []byte) (string, error) { return string(data), nil }},
	{"gzip", ".gz", inStreams(false, newGzipWriter), decodedBy(gzip.NewReader)},
	{"gzip members", ".gz", inStreams(true, newGzipWriter), decodedBy(gzip.NewReader)},
	{"gzip without extension", "", inStreams(false, newGzipWriter), decodedBy(gzip.NewReader)},
	{"zstd", ".zst", inStreams(false, newZstdWriter), decodedBy(newZstdReader)},
	{"zstd frames", ".zst", inStreams(true, newZstdWriter), decodedBy(newZstdReader)},
	{"deflate", ".deflate", inStreams(false, newZlibWriter), decodedBy(zlib.NewReader)},
}

type compressor interface {
	io.WriteCloser
	Flush() error
	Reset(io.Writer)
}

func newGzipWriter(w io.Writer) (compressor, error) { return gzip.NewWriterLevel(w, gzip.BestSpeed) }

func newZlibWriter(w io.Writer) (compressor, error) { return zlib.NewWriterLevel(w, zlib.BestSpeed) }

func newZstdWriter(w io.Writer) (compressor, error) {
	return zstd.NewWriter(w, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<16))
}

func newZstdReader(r io.Reader) (*zstd.Decoder, error) {
	return zstd.NewReader(r, zstd.WithDecoderConcurrency(1))
}

// inStreams returns an encoder that begins a new block, or a new stream, at random bytes of the text.
func inStreams(several bool, open func(io.Writer) (compressor, error)) func(dice, string) ([]byte, error) {
	return func(d dice, text string) ([]byte, error) {
		var out bytes.Buffer
		w, err := open(&out)
		if err != nil {
			return nil, err
		}
		for part := range slices.Chunk([]byte(text), 30+d.IntN(1000)) {
			if several && out.Len() > 0 {
				err = errors.Join(err, w.Close())
				w.Reset(&out)
			}
			_, failed := w.Write(part)
			err = errors.Join(err, failed, w.Flush())
		}
		err = errors.Join(err, w.Close())
		return out.Bytes(), err
	}
}

func decodedBy[R io.Reader](open func(io.Reader) (R, error)) func([]byte) (string, error) {
	return func(data []byte) (string, error) {
		compressed := bytes.NewReader(data)
		r, err := open(compressed)
		if err != nil {
			return "", err
		}
		text, err := io.ReadAll(r)
		if err == nil && compressed.Len() > 0 {
			err = fmt.Errorf("%d bytes follow the stream", compressed.Len())
		}
		return string(text), err
	}
}

// leafEntry is a value of a Parquet column with its levels. The text of a Parquet record is a line of JSON, with a
// list of entries for each leaf column.
type leafEntry struct {
	Def, Rep int16
	Value    string // "": NULL
}

var parquetCodecs = []fileCodec{parquetCodec(compress.Codecs.Uncompressed), parquetCodec(compress.Codecs.Snappy),
	parquetCodec(compress.Codecs.Gzip), parquetCodec(compress.Codecs.Zstd), parquetCodec(compress.Codecs.Brotli)}

func parquetCodec(codec compress.Compression) fileCodec {
	return fileCodec{"parquet " + strings.ToLower(codec.String()), "",
		func(d dice, text string) ([]byte, error) { return encodeParquet(d, text, codec) },
		func(data []byte) (string, error) { return decodeParquet(data, codec) }}
}

// eventSchema has the leaves ts, id, who, amount, note, meta.tags and meta.secret. No table declares the last.
func eventSchema() *schema.GroupNode {
	optional := parquet.Repetitions.Optional
	leaf := func(name string, logical schema.LogicalType, physical parquet.Type) schema.Node {
		return schema.Must(schema.NewPrimitiveNodeLogical(name, optional, logical, physical, -1, -1))
	}
	text := func(name string) schema.Node { return leaf(name, schema.StringLogicalType{}, parquet.Types.ByteArray) }
	meta := schema.FieldList{schema.Must(schema.ListOf(text("tags"), optional, -1)), text("secret")}
	return schema.MustGroup(schema.NewGroupNode("events", parquet.Repetitions.Required, schema.FieldList{
		leaf("ts", schema.NewTimestampLogicalType(false, schema.TimeUnitMillis), parquet.Types.Int64),
		text("id"), text("who"), leaf("amount", schema.NoLogicalType{}, parquet.Types.Int64), text("note"),
		schema.Must(schema.NewGroupNode("meta", parquet.Repetitions.Required, meta, -1)),
	}, -1))
}

func parquetRecord(d dice, e *event) string {
	optional := func(value string) []leafEntry { return []leafEntry{{Def: int16(min(len(value), 1)), Value: value}} }
	tags := [][]leafEntry{{{0, 0, ""}}, {{1, 0, ""}}, {{3, 0, e.id}}, {{3, 0, "a"}, {2, 1, ""}, {3, 1, e.note}}}
	return jsonLine([][]leafEntry{optional(fmt.Sprint(e.time.UnixMilli())), optional(e.id), optional(e.user),
		optional(e.amount), optional(e.note), tags[d.IntN(len(tags))], optional(d.pick("", "of "+e.id))})
}

func jsonLine(row [][]leafEntry) string {
	text, _ := json.Marshal(row) // strings and integers cannot fail
	return string(text) + "\n"
}

func encodeParquet(d dice, text string, codec compress.Compression) ([]byte, error) {
	var out bytes.Buffer
	w := file.NewParquetWriter(&out, eventSchema(), file.WithWriterProps(parquet.NewWriterProperties(
		parquet.WithCompression(codec), parquet.WithDictionaryDefault(d.oneIn(2)), parquet.WithDataPageSize(200),
		parquet.WithDataPageVersion(parquet.DataPageVersion(d.IntN(2))))))
	for lines := range slices.Chunk(slices.Collect(strings.Lines(text)), 1+d.IntN(40)) {
		group := w.AppendBufferedRowGroup()
		for _, line := range lines {
			var row [][]leafEntry
			if err := json.Unmarshal([]byte(line), &row); err != nil {
				return nil, err
			}
			for leaf, entries := range row {
				chunk, err := group.Column(leaf)
				if err != nil {
					return nil, err
				}
				if err := writeLeaf(chunk, entries); err != nil {
					return nil, err
				}
			}
		}
		if err := group.Close(); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return out.Bytes(), err
}

func writeLeaf(chunk file.ColumnChunkWriter, entries []leafEntry) (err error) {
	var def, rep []int16
	var texts []parquet.ByteArray
	for _, e := range entries {
		def, rep = append(def, e.Def), append(rep, e.Rep)
		if e.Value != "" {
			texts = append(texts, parquet.ByteArray(e.Value))
		}
	}
	if w, ok := chunk.(*file.ByteArrayColumnChunkWriter); ok {
		_, err = w.WriteBatch(texts, def, rep)
		return err
	}
	numbers := make([]int64, len(texts))
	for i, text := range texts {
		if numbers[i], err = strconv.ParseInt(string(text), 10, 64); err != nil {
			return err
		}
	}
	_, err = chunk.(*file.Int64ColumnChunkWriter).WriteBatch(numbers, def, rep)
	return err
}

func decodeParquet(data []byte, codec compress.Compression) (string, error) {
	r, err := file.NewParquetReader(bytes.NewReader(data))
	if err != nil {
		return "", err
	}
	if !r.MetaData().Schema.Equals(schema.NewSchema(eventSchema())) {
		return "", fmt.Errorf("the schema is %v", r.MetaData().Schema)
	}
	var text strings.Builder
	for g, group := range r.MetaData().RowGroups {
		rows := make([][][]leafEntry, group.NumRows)
		for leaf, column := range group.Columns {
			if got := compress.Compression(column.MetaData.Codec); got != codec {
				return "", fmt.Errorf("the codec is %v", got)
			}
			chunk, err := r.RowGroup(g).Column(leaf)
			if err != nil {
				return "", err
			}
			row := -1
			for range column.MetaData.NumValues {
				entry, err := readLeafEntry(chunk)
				if err != nil {
					return "", err
				}
				if entry.Rep == 0 {
					row++
					rows[row] = append(rows[row], nil)
				}
				rows[row][leaf] = append(rows[row][leaf], entry)
			}
		}
		for _, row := range rows {
			text.WriteString(jsonLine(row))
		}
	}
	return text.String(), nil
}

func readLeafEntry(chunk file.ColumnChunkReader) (leafEntry, error) {
	def, rep := []int16{0}, []int16{0}
	if r, ok := chunk.(*file.ByteArrayColumnChunkReader); ok {
		texts := []parquet.ByteArray{nil}
		_, _, err := r.ReadBatch(1, texts, def, rep)
		return leafEntry{def[0], rep[0], string(texts[0])}, err
	}
	numbers := []int64{0}
	_, values, err := chunk.(*file.Int64ColumnChunkReader).ReadBatch(1, numbers, def, rep)
	if values == 0 {
		return leafEntry{def[0], rep[0], ""}, err
	}
	return leafEntry{def[0], rep[0], fmt.Sprint(numbers[0])}, err
}
