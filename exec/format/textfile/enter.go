package textfile

import (
	"bytes"
	"fmt"
	"io"

	"github.com/klauspost/compress/flate"

	"github.com/winnowdb/winnow/exec/format/inflate"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file reads a compressed file from one of its points.

// Enter returns the text of a file from a point on, which is not its start. raw begins at byte at.Bit/8 of the file.
func (o *Opener) Enter(path, codec string, raw io.Reader, at Point, warn warning.Func) (*Input, error) {
	in := &Input{Compression: codec}
	var err error
	if codec == "zstd" {
		in.decompressor, err = openZstd(o, path, raw, warn)
	} else {
		in.decompressor, err = o.enterDeflate(path, codec, raw, at, warn)
	}
	in.Reader = in.decompressor
	return in, err
}

func (o *Opener) enterDeflate(path, codec string, raw io.Reader, at Point, warn warning.Func) (decompressor, error) {
	start := inflate.Point{Bit: at.Bit, Text: at.Text}
	if len(at.Window) > 0 {
		window, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(at.Window)), inflate.MaxWindow))
		if err != nil {
			return nil, fmt.Errorf("decompress the window of a block: %w", err)
		}
		start.Window = window
	}
	g := newGunzip(o, path, codec, raw, warn)
	g.z.Enter(start)
	return g, nil
}

// Between returns a reader of text, which begins at start. It verifies the text up to end, in place of the checksums of
// the file. After that it reads in small steps, because only the rest of a record is needed.
func Between(text io.Reader, start, end Point) io.Reader {
	return &between{text: text, at: start, end: end}
}

type between struct {
	text    io.Reader
	at, end Point
}

// Read implements io.Reader.
func (b *between) Read(p []byte) (int, error) {
	const step = 16 << 10
	left := b.end.Text - b.at.Text
	if left == 0 {
		return b.text.Read(p[:min(len(p), step)])
	}
	n, err := b.text.Read(p[:min(int64(len(p)), left)])
	b.at.advance(p[:n])
	if hasEnded := int64(n) == left || err == io.EOF; hasEnded && b.at.Sum != b.end.Sum {
		return n, &DamagedError{What: "a block has a wrong checksum", Offset: b.at.Bit / 8, Err: errChecksum}
	}
	return n, err
}
