package textfile

import (
	"bytes"
	"errors"
	"hash/crc32"
	"io"

	"github.com/klauspost/compress/flate"

	"github.com/winnowdb/winnow/exec/format/inflate"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file finds the points at which a compressed file can be entered.

// Point is the start of a block of gzip or zlib, or of a frame of zstd. The zero Point is the start of the file.
type Point struct {
	Bit    int64  // its offset in the file, in bits
	Text   int64  // its offset in the text
	Sum    uint32 // the CRC-32 of all text before it
	Window []byte // the text that later data can refer to, compressed with DEFLATE; nil if there is none
}

const (
	// mostPointBytes limits the memory of the points of one file. A file with more gets longer blocks.
	mostPointBytes = 32 << 20
	// pointBytes is about what a point takes besides its window.
	pointBytes = 128
)

// HasPoints reports whether FindPoints and Enter give the text of the file.
func (in *Input) HasPoints() bool {
	if in.Archive || in.UTF16 {
		return false
	}
	if g, ok := in.decompressor.(*gunzip); ok {
		return g.outer == nil
	}
	return in.Compression == "zstd"
}

// FindPoints reads a whole file for which HasPoints holds, and verifies its checksums. It returns its start, points
// that are about spacing bytes of text apart, and its end, which has no Bit.
func (o *Opener) FindPoints(path, codec string, raw io.Reader, spacing int64) (_ []Point, err error) {
	f := &pointFinder{spacing: spacing, room: mostPointBytes, points: []Point{{}}}
	if codec == "zstd" {
		err = f.inZstd(o, path, raw)
	} else {
		g := newGunzip(o, path, codec, raw, warning.Discard)
		defer g.Close()
		g.z.ReportPoints(f.offer)
		err = f.consume(g)
	}
	return f.finish(), err
}

// pointFinder chooses among the points of a file.
type pointFinder struct {
	spacing int64
	room    int     // for further points
	points  []Point // the last ones may lie ahead of end, and then lack their sums
	summed  int     // how many have them
	end     Point   // of the text so far
	buffer  []byte
	packer  *flate.Writer
	err     error // of packer
}

// offer takes the next point if it is far enough from the last one.
func (f *pointFinder) offer(p inflate.Point) {
	if p.Text-f.points[len(f.points)-1].Text < f.spacing || f.err != nil {
		return
	}
	chosen := Point{Bit: p.Bit, Text: p.Text}
	if len(p.Window) > 0 {
		chosen.Window, f.err = f.pack(p.Window)
	}
	f.points = append(f.points, chosen)
	f.room -= pointBytes + len(chosen.Window)
	if f.room < 0 {
		f.thinOut()
	}
}

func (f *pointFinder) pack(window []byte) (_ []byte, err error) {
	if f.packer == nil {
		if f.packer, err = flate.NewWriter(nil, flate.BestCompression); err != nil {
			return nil, err
		}
	}
	var packed bytes.Buffer
	f.packer.Reset(&packed)
	_, err = f.packer.Write(window)
	err = errors.Join(err, f.packer.Close())
	return bytes.Clone(packed.Bytes()), err
}

// thinOut drops every second point.
func (f *pointFinder) thinOut() {
	var kept []Point
	for i, p := range f.points {
		if i%2 == 0 {
			kept = append(kept, p)
		} else {
			f.room += pointBytes + len(p.Window)
		}
	}
	f.points = kept
	f.summed = (f.summed + 1) / 2
	f.spacing = max(2*f.spacing, kept[len(kept)-1].Text/int64(len(kept)))
}

// consume reads the next part of the text to its end.
func (f *pointFinder) consume(text io.Reader) error {
	if f.buffer == nil {
		f.buffer = make([]byte, bodySize)
	}
	_, err := io.CopyBuffer(f, text, f.buffer)
	return err
}

// Write takes the next text, and gives the points within it their sums.
func (f *pointFinder) Write(text []byte) (int, error) {
	rest := text
	for ; f.summed < len(f.points); f.summed++ {
		before := f.points[f.summed].Text - f.end.Text
		if before > int64(len(rest)) {
			break
		}
		f.end.advance(rest[:before])
		f.points[f.summed].Sum = f.end.Sum
		rest = rest[before:]
	}
	f.end.advance(rest)
	return len(text), f.err
}

// advance moves Text and Sum past the text that follows p.
func (p *Point) advance(text []byte) {
	p.Text += int64(len(text))
	p.Sum = crc32.Update(p.Sum, crc32.IEEETable, text)
}

// finish returns the points. A short last block joins the one before it.
func (f *pointFinder) finish() []Point {
	last := len(f.points) - 1
	if last > 0 && 2*(f.end.Text-f.points[last].Text) < f.spacing {
		f.points = f.points[:last]
	}
	return append(f.points, f.end)
}

// inZstd decompresses each frame as a file of its own, since the decoder does not tell where a frame's text ends.
func (f *pointFinder) inZstd(o *Opener, path string, raw io.Reader) error {
	file := newExternal("zstd", path, raw, warning.Discard)
	for {
		if next, err := peek(file.in, 1); len(next) == 0 {
			return err
		}
		f.offer(inflate.Point{Bit: 8 * (file.raw.n - int64(file.in.Buffered())), Text: f.end.Text})
		if err := file.readsZstd(o, &oneFrame{frames: newZstdFrames(file, o.Memory)}); err != nil {
			return err
		}
		err := f.consume(file)
		file.Close()
		if err != nil {
			return err
		}
	}
}

// oneFrame reads the next frame of a zstd file.
type oneFrame struct {
	frames *zstdFrames
	begun  bool
}

// Read implements io.Reader.
func (f *oneFrame) Read(p []byte) (int, error) {
	if hasEnded := f.begun && f.frames.left == 0 && !f.frames.inFrame; hasEnded {
		return 0, io.EOF
	}
	f.begun = true
	return f.frames.Read(p)
}
