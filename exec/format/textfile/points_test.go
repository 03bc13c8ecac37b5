package textfile

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/winnowdb/winnow/exec/format/inflate"
	"github.com/winnowdb/winnow/proto/warning"
)

func linesWithIDs(size int) (text []byte) {
	for rnd := rand.New(rand.NewPCG(1, 2)); len(text) < size; {
		text = fmt.Appendf(text, "request %x was answered in %d ms\n", rnd.Uint32(), rnd.IntN(900))
	}
	return text
}

// inMembers compresses text as members of gzip, with an empty one after each.
func inMembers(t *testing.T, text []byte, level, memberBytes int) []byte {
	var file bytes.Buffer
	w, err := gzip.NewWriterLevel(&file, level)
	for rest := bytes.NewBuffer(text); rest.Len() > 0 && err == nil; {
		for _, member := range [][]byte{rest.Next(memberBytes), nil} {
			w.Reset(&file)
			_, failed := w.Write(member)
			err = errors.Join(err, failed, w.Close())
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// inZlibStreams is like inMembers for zlib.
func inZlibStreams(t *testing.T, text []byte, streamBytes int) (file []byte) {
	for part := range slices.Chunk(text, streamBytes) {
		file = slices.Concat(file, asWritten(t, part, "deflate"), []byte(emptyZlib))
	}
	return file
}

// asWritten compresses text as INSERT and CONCATENATE do.
func asWritten(t *testing.T, text []byte, codec string) []byte {
	var file bytes.Buffer
	packing, err := NewPacking(codec, nil)
	if err != nil {
		t.Fatal(err)
	}
	w := packing.NewPacker(&file)
	if _, err := w.Write(text); errors.Join(err, w.Close()) != nil {
		t.Fatal("cannot compress with ", codec)
	}
	return file.Bytes()
}

func readFrom(codec string, file []byte, start, end Point) ([]byte, error) {
	in, err := new(Opener).Enter("f", codec, bytes.NewReader(file[start.Bit/8:]), start, warning.Discard)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	return io.ReadAll(Between(in, start, end))
}

func TestFilesAreEnteredAtTheirPoints(t *testing.T) {
	const skippableFrame = "\x50\x2a\x4d\x18\x02\x00\x00\x00ab"
	long := linesWithIDs(5 << 20)
	short := long[:1200<<10]
	for name, c := range map[string]struct {
		codec      string
		text, file []byte
	}{
		"one member":    {"gzip", short, inMembers(t, short, gzip.BestSpeed, len(short))},
		"large members": {"gzip", short, inMembers(t, short, gzip.BestSpeed, 350_001)},
		"small members": {"gzip", short, inMembers(t, short, gzip.BestSpeed, 9001)},
		"stored":        {"gzip", short, inMembers(t, short, gzip.NoCompression, len(short))},
		"own gzip":      {"gzip", short, asWritten(t, short, "gzip")},
		"own deflate":   {"deflate", short, asWritten(t, short, "deflate")},
		"zlib streams":  {"deflate", short, inZlibStreams(t, short, 250_001)},
		"own zstd":      {"zstd", long, append([]byte(skippableFrame), asWritten(t, long, "zstd")...)},
	} {
		t.Run(name, func(t *testing.T) {
			find := func(file []byte) ([]Point, error) {
				return new(Opener).FindPoints("f", c.codec, bytes.NewReader(file), 200_000)
			}
			points, err := find(c.file)
			if err != nil || len(points) < 4 || points[len(points)-1].Text != int64(len(c.text)) {
				t.Fatalf("%d points: %v", len(points), err)
			}
			for i := 1; i < len(points)-1; i++ {
				got, err := readFrom(c.codec, c.file, points[i], points[i+1])
				if err != nil || !bytes.Equal(got, c.text[points[i].Text:]) {
					t.Errorf("from point %d, got %d bytes: %v", i, len(got), err)
				}
			}
			_, ofCut := find(c.file[:len(c.file)-2])
			c.file[points[1].Bit/8+999] ^= 1
			_, ofFlipped := find(c.file)
			_, ofBlock := readFrom(c.codec, c.file, points[1], points[2])
			for i, err := range []error{ofCut, ofFlipped, ofBlock} {
				if !errors.As(err, new(*DamagedError)) {
					t.Errorf("damage %d gives the error %v", i, err)
				}
			}
		})
	}
}

func TestPointsOfAHugeFileAreThinnedOut(t *testing.T) {
	const most, step = 10, 100
	text := linesWithIDs(1000 * step)
	f := &pointFinder{spacing: 1, room: most * pointBytes, points: []Point{{}}}
	for at := 0; at+step < len(text); at += step {
		f.offer(inflate.Point{Text: int64(at + 7)})
		f.offer(inflate.Point{Text: int64(at + 50)})
		if _, err := f.Write(text[at : at+step]); err != nil {
			t.Fatal(err)
		}
	}
	points := f.finish()
	for i, p := range points[1:] {
		if p.Sum != crc32.ChecksumIEEE(text[:p.Text]) || p.Text-points[i].Text > int64(len(text))/3 || i > most {
			t.Fatalf("the points are %v", points)
		}
	}
}
