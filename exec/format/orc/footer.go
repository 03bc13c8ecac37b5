package orc

import (
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/proto/budget"
)

const (
	defaultBlock = 256 << 10
	mostBlock    = 1 << 23 // the header of a chunk has no more bits
	nodeBytes    = 512     // about the memory for a node of the schema
	stripeBytes  = 128
)

// Open reads the end of a file: the statistics of the stripes, the footer, the postscript and its length.
func Open(path string, src columnar.Source, size int64, memory *budget.Buffers) (columnar.File, error) {
	f := &file{path: path, size: size, tail: make([]byte, min(size, columnar.TailBytes))}
	if size == 0 { // Hive writes such files for empty buckets
		return f, nil
	}
	if err := columnar.ReadAt(src, size-int64(len(f.tail)), f.tail); err != nil {
		return nil, err
	}
	postscript, err := f.readPostscript(src)
	if err != nil {
		return nil, err
	}
	in := newInput(f, src, columnar.Options{Memory: memory, Piece: size})
	if err := f.readFooter(in, postscript); err != nil {
		return nil, f.explain("the ORC footer is damaged", err)
	}
	return f, nil
}

func (f *file) readPostscript(src columnar.Source) (message, error) {
	last := len(f.tail) - 1
	m := message(f.tail[max(0, last-int(f.tail[last])):last])
	if !m.valid() || string(m.bytes(postscriptMagic)) != Magic {
		if err := f.checkUnmarked(src, m); err != nil {
			return nil, err
		}
	}
	if v := m.lengths(postscriptVersion, 2); len(v) == 2 && (v[0] > 0 || v[1] > 12) {
		return nil, columnar.Unsupported(f.path, "version %d.%d of the ORC format is not supported", v[0], v[1]).
			WithHint("write it in version 0.12, which is the default")
	}
	f.codec = codec(m.number(postscriptCodec))
	if f.codec > brotliChunks {
		return nil, columnar.Unsupported(f.path, "ORC compression number %d is not supported", f.codec).
			WithHint("write it with zlib, snappy, zstd or lz4")
	}
	f.block = int(min(cmp.Or(m.number(postscriptBlock), defaultBlock), mostBlock))
	f.revision = m.number(postscriptRevision)
	return m, nil
}

// checkUnmarked accepts a file whose postscript lacks the magic only if it is like those of Hive 0.11.
func (f *file) checkUnmarked(src columnar.Source, postscript message) error {
	head := make([]byte, min(f.size, int64(len(Magic))))
	if err := columnar.ReadAt(src, 0, head); err != nil {
		return err
	}
	if string(head) != Magic {
		return columnar.Damaged(f.path, "it is not an ORC file")
	}
	_, rest, _ := postscript.cut()
	plausible := postscript.valid() && postscript.has(postscriptFooter) && rest.has(postscriptCodec) &&
		codec(rest.number(postscriptCodec)) <= lzoChunks && !rest.has(postscriptVersion)
	if !plausible {
		return columnar.Damaged(f.path, "the ORC file has no footer: it is truncated or still being written")
	}
	return nil
}

func (f *file) readFooter(in *input, postscript message) error {
	end := f.size - 1 - int64(len(postscript))
	footerAt := end - postscript.length(postscriptFooter)
	statisticsAt := footerAt - postscript.length(postscriptStatistics)
	if statisticsAt < 0 {
		return errLength
	}
	footer, err := in.message(section{footerAt, end})
	if err != nil {
		return err
	}
	parsed := int64(nodeBytes*footer.count(footerTypes) + stripeBytes*footer.count(footerStripes))
	if err := in.hold(parsed); err != nil {
		return err
	}
	if err := f.readSchema(footer); err != nil {
		return err
	}
	if err := f.checkSupport(footer); err != nil {
		return err
	}
	if err := f.readStripes(footer, statisticsAt); err != nil {
		return err
	}
	const unknownCalendar, julianCalendar = 0, 1
	calendar := footer.number(footerCalendar)
	f.writer = footer.number(footerWriter)
	f.julian = calendar == julianCalendar || calendar == unknownCalendar && f.writer == javaWriter
	f.stride = footer.length(footerStride)

	statistics, err := in.message(section{statisticsAt, footerAt})
	if err == nil && statistics.count(elements) == len(f.stripes) {
		for g, e := range statistics.all(elements) {
			f.stripes[g].statistics = e.bytes
		}
	}
	f.memory = parsed + int64(len(f.tail)+cap(footer)+cap(statistics))
	return err
}

func (f *file) checkSupport(footer message) error {
	if len(footer.bytes(footerEncryption)) > 0 {
		return columnar.Unsupported(f.path, "the ORC file is encrypted, and winnow has no keys for such files").
			WithHint("rewrite it without encryption, using the engine that created it")
	}
	event := []string{"operation", "originaltransaction", "bucket", "rowid", "currenttransaction", "row"}
	if slices.Equal(f.Names(), event) {
		return columnar.Unsupported(f.path, "the ORC file belongs to a Hive ACID table, which winnow cannot read").
			WithHint("offload the query to Hive or Trino, or copy the rows to a table that is not transactional")
	}
	return nil
}

// readStripes reads the list of stripes, which must all be before the offset end.
func (f *file) readStripes(footer message, end int64) error {
	previous := int64(0)
	for g, e := range footer.all(footerStripes) {
		m := e.bytes
		from := m.length(stripeOffset)
		footerAt := from + m.length(stripeIndex) + m.length(stripeData)
		to := footerAt + m.length(stripeFooter)
		s := stripe{streams: section{from, footerAt}, footer: section{footerAt, to}, rows: m.length(stripeRows)}
		f.rows += s.rows
		if !m.valid() || f.rows >= mostLength {
			return errMessage
		}
		if from < previous || to > end {
			return damagef("stripe %d overlaps another part of the file", g+1)
		}
		previous = to
		f.stripes = append(f.stripes, s)
	}
	if rows := footer.length(footerRows); rows != f.rows {
		return damagef("it counts %d rows, but its stripes have %d", rows, f.rows)
	}
	return nil
}
