package parquet

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"

	"github.com/apache/arrow/go/v15/parquet/metadata"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// Files are merged by copying their row groups, so that no value depends on how winnow decodes it.

// mostJoinedChunks bounds the footer of a merged file, which its writer and its readers keep in memory.
const mostJoinedChunks = 50_000

// piece implements columnar.Piece.
type piece struct {
	pages []byte // all between the magic and the footer
	meta  *metadata.FileMetaData
	empty []byte // the footer without rows
	kind  []byte // Besides the schema, the writer and its keys decide what times mean.
}

// inMemory implements columnar.Source.
type inMemory []byte

func (b inMemory) OpenRange(off, n int64) (io.ReadCloser, error) {
	return io.NopCloser(bytes.NewReader(b[off : off+n])), nil
}

func newPiece(path string, file []byte) (columnar.Piece, error) {
	opened, err := Open(path, inMemory(file), int64(len(file)), nil)
	if err != nil {
		return nil, err
	}
	f := opened.(*File)
	if f.newTypes != nil {
		return nil, columnar.Unsupported(path, "it has a logical type that winnow does not know")
	}
	p := &piece{pages: file[len(Magic) : len(file)-lengthBytes-len(f.footer)]}
	return p, f.guard(func() (err error) {
		if p.meta, err = metadata.NewFileMetaData(f.footer, nil); err != nil {
			return err
		}
		for _, group := range p.meta.RowGroups {
			for _, chunk := range group.Columns {
				if chunk.MetaData == nil || chunk.GetFilePath() != "" {
					return columnar.Unsupported(path, "a column is stored elsewhere")
				}
			}
		}
		f.meta.NumRows = 0
		if p.empty, err = f.meta.Serialize(context.Background()); err != nil {
			return err
		}
		forgetRowNumbers(f.meta.KeyValueMetadata())
		p.kind, err = f.meta.Serialize(context.Background())
		return err
	})
}

var rangeBound = lazyregexp.New(`"(start|stop)": ?\d+`)

// forgetRowNumbers removes the range with which pandas numbers the rows of each file. It numbers those of a merged file
// anew, since the range no longer fits.
func forgetRowNumbers(keys metadata.KeyValueMetadata) {
	frame := keys.FindValue("pandas")
	if frame == nil {
		return
	}
	*frame = rangeBound().ReplaceAllString(*frame, "")
	if encodedCopy := keys.FindValue("ARROW:schema"); encodedCopy != nil {
		*encodedCopy = ""
	}
}

func (p *piece) Kind() string { return string(p.kind) }

func (p *piece) NewJoiner(w io.Writer) (columnar.Joiner, error) {
	meta, err := metadata.NewFileMetaData(p.empty, nil)
	if err != nil {
		return nil, err
	}
	_, err = io.WriteString(w, Magic)
	return &joiner{w: w, meta: meta}, err
}

// joiner implements columnar.Joiner.
type joiner struct {
	w      io.Writer
	meta   *metadata.FileMetaData
	pages  int64 // bytes so far
	chunks int
}

func (j *joiner) Add(next columnar.Piece) (bool, error) {
	p := next.(*piece)
	for _, group := range p.meta.RowGroups {
		if group.NumRows == 0 {
			continue
		}
		group.Ordinal = nil
		j.shift(group.FileOffset)
		for _, c := range group.Columns {
			m := c.MetaData
			j.shift(&c.FileOffset, &m.DataPageOffset, m.DictionaryPageOffset, m.IndexPageOffset, m.BloomFilterOffset)
			// The optional page index has the old offsets inside it.
			c.OffsetIndexOffset, c.OffsetIndexLength, c.ColumnIndexOffset, c.ColumnIndexLength = nil, nil, nil, nil
		}
		j.meta.RowGroups = append(j.meta.RowGroups, group)
		j.meta.NumRows += group.NumRows
		j.chunks += len(group.Columns)
	}
	j.pages += int64(len(p.pages))
	_, err := j.w.Write(p.pages)
	return j.chunks < mostJoinedChunks, err
}

func (j *joiner) shift(offsets ...*int64) {
	for _, at := range offsets {
		if at != nil && *at > 0 { // some writers put 0 for none
			*at += j.pages
		}
	}
}

func (j *joiner) Close() error {
	footer, err := j.meta.Serialize(context.Background())
	if err != nil {
		return err
	}
	footer = binary.LittleEndian.AppendUint32(footer, uint32(len(footer)))
	_, err = j.w.Write(append(footer, Magic...))
	return err
}
