package textfile

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"testing/iotest"

	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/ulikunitz/xz"

	"github.com/winnowdb/winnow/proto/warning"
)

// hadoopFile packs text as Hadoop's codecs do: blocks of two chunks.
func hadoopFile(text string, pack func([]byte) []byte) []byte {
	var out []byte
	for len(text) > 0 {
		block := text[:min(len(text), 300)]
		text = text[len(block):]
		out = binary.BigEndian.AppendUint32(out, uint32(len(block)))
		for _, chunk := range []string{block[:len(block)/2], block[len(block)/2:]} {
			packed := pack([]byte(chunk))
			out = append(binary.BigEndian.AppendUint32(out, uint32(len(packed))), packed...)
		}
	}
	return out
}

// packedFiles returns files that hold the lines "no,pet", "1,cat", … as each of the formats has them.
func packedFiles(t *testing.T) (text string, files map[string][]byte) {
	t.Helper()
	var z, tz, x, l bytes.Buffer
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	first, second := "no,pet\n"+strings.Repeat("1,cat\n", 200), "no,pet\n"+strings.Repeat("2,owl\n", 100)
	text = first + strings.TrimPrefix(second, "no,pet\n")
	zw, gz := zip.NewWriter(&z), gzip.NewWriter(&tz)
	tw := tar.NewWriter(gz)
	for _, f := range []struct{ name, data string }{{"a/", ""}, {"a/1.csv", strings.TrimSuffix(first, "\n")}, {"__MACOSX/a/._1.csv", "junk"}, {"a/2.csv", second}} {
		w, err := zw.Create(f.name)
		check(err)
		_, err = io.WriteString(w, f.data)
		check(err)
		if strings.HasSuffix(f.name, "/") {
			check(tw.WriteHeader(&tar.Header{Name: f.name, Typeflag: tar.TypeDir}))
			continue
		}
		check(tw.WriteHeader(&tar.Header{Name: f.name, Size: int64(len(f.data)), Typeflag: tar.TypeReg}))
		_, err = io.WriteString(tw, f.data)
		check(err)
	}
	check(zw.Close())
	check(tw.Close())
	check(gz.Close())
	xw, err := xz.NewWriter(&x)
	check(err)
	_, err = io.WriteString(xw, text)
	check(err)
	check(xw.Close())
	lw := lz4.NewWriter(&l)
	_, err = io.WriteString(lw, text)
	check(err)
	check(lw.Close())
	return text, map[string][]byte{
		"a.zip": z.Bytes(), "a.tgz": tz.Bytes(), "a.xz": x.Bytes(), "a.lz4": l.Bytes(),
		"b.snappy": hadoopFile(text, func(b []byte) []byte { return snappy.Encode(nil, b) }),
		"b.lz4": hadoopFile(text, func(b []byte) []byte {
			out := make([]byte, lz4.CompressBlockBound(len(b)))
			n, err := lz4.CompressBlock(b, out, nil)
			check(err)
			if n == 0 {
				t.Fatal("incompressible")
			}
			return out[:n]
		}),
	}
}

func TestPackedFiles(t *testing.T) {
	text, files := packedFiles(t)
	o := Opener{Header: 1}
	read := func(name string, data []byte) (string, error) {
		in, err := o.Open(name, bytes.NewReader(data), warning.Discard)
		if err != nil {
			return "", err
		}
		defer in.Close()
		got, err := io.ReadAll(in)
		return string(got), err
	}
	for name, data := range files {
		if got, err := read(name, data); err != nil || got != text {
			t.Errorf("%s: %v, %d bytes of text, want %d", name, err, len(got), len(text))
		}
		for n := MagicBytes; n < len(data); n++ {
			// What is cut is never more than a beginning, and an error tells unless a block of Hadoop's ends there.
			got, err := read(name, data[:n])
			if !strings.HasPrefix(text, got) {
				t.Fatalf("%s cut at %d: other text", name, n)
			}
			if err == nil && len(got) < len(text) && name[0] != 'b' {
				t.Fatalf("%s cut at %d: %d bytes and no error", name, n, len(got))
			}
		}
	}
}

// compressor returns a function that compresses a text as one stream.
func compressor[W io.WriteCloser](t *testing.T, newWriter func(io.Writer) W) func(string) string {
	return func(text string) string {
		var file strings.Builder
		w := newWriter(&file)
		if _, err := io.WriteString(w, text); errors.Join(err, w.Close()) != nil {
			t.Fatal("cannot compress")
		}
		return file.String()
	}
}

// archived returns a zip or tar archive with text as its only file, or without files if text is empty.
func archived(t *testing.T, format, text string) string {
	var file strings.Builder
	files := fstest.MapFS{}
	if text != "" {
		files["a.log"] = &fstest.MapFile{Data: []byte(text)}
	}
	var err error
	if format == "zip" {
		w := zip.NewWriter(&file)
		err = errors.Join(w.SetComment("a comment"), w.AddFS(files), w.Close())
	} else {
		w := tar.NewWriter(&file)
		err = errors.Join(w.AddFS(files), w.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	return file.String()
}

// streamWriters returns, by file name, the functions that write one stream of a format that has an end mark.
func streamWriters(t *testing.T) map[string]func(string) string {
	gz := compressor(t, gzip.NewWriter)
	lz4With := func(options ...lz4.Option) func(string) string {
		return compressor(t, func(file io.Writer) *lz4.Writer {
			w := lz4.NewWriter(file)
			if err := w.Apply(append(options, lz4.BlockSizeOption(lz4.Block64Kb))...); err != nil {
				t.Fatal(err)
			}
			return w
		})
	}
	const skippable = "\x50\x2a\x4d\x18\x02\x00\x00\x00ab"
	return map[string]func(string) string{
		"a.gz":         gz,
		"a.deflate":    compressor(t, zlib.NewWriter),
		"a.gz.deflate": func(text string) string { return compressor(t, zlib.NewWriter)(gz(text)) },
		"a.zst":        func(text string) string { return string(zstandard(t, text, zstd.WithZeroFrames(true))) },
		"a.lz4":        lz4With(),
		"no-sums.lz4":  lz4With(lz4.ChecksumOption(false)),
		"all-sums.lz4": func(text string) string {
			return lz4With(lz4.BlockChecksumOption(true), lz4.SizeOption(uint64(len(text))))(text)
		},
		"skippable.lz4": func(text string) string { return skippable + lz4With()(text) },
		"a.zip":         func(text string) string { return archived(t, "zip", text) },
		"a.tar":         func(text string) string { return archived(t, "tar", text) },
		"a.tar.gz":      func(text string) string { return gz(archived(t, "tar", text)) },
		"a.xz": compressor(t, func(file io.Writer) *xz.Writer {
			w, err := xz.WriterConfig{DictCap: 1 << 12, BlockSize: 1 << 12}.NewWriter(file)
			if err != nil {
				t.Fatal(err)
			}
			return w
		}),
	}
}

// readAll returns the text of a file and the codes of its warnings.
func readAll(o *Opener, name string, file io.Reader) (text string, codes []warning.Code, _ error) {
	in, err := o.Open(name, file, func(w warning.Warning) { codes = append(codes, w.Code) })
	if err != nil {
		return "", codes, err
	}
	defer in.Close()
	all, err := io.ReadAll(in)
	return string(all), codes, err
}

func TestJoinedStreams(t *testing.T) {
	const short = "1,cat\n"
	long := string(linesWithIDs(200 << 10))
	trailing, padding := []warning.Code{warning.TrailingBytes}, []warning.Code{warning.Padding}
	o := &Opener{AnyName: true}
	for name, pack := range streamWriters(t) {
		one, empty, padded := pack(short), pack(""), padding
		if allowsPadding := name == "a.xz" || name == "a.tar"; allowsPadding {
			padded = nil
		}
		for _, c := range []struct {
			what, file, text string
			codes            []warning.Code
		}{
			{"long streams", pack(long) + one + pack(long), long + short + long, nil},
			{"many streams", strings.Repeat(one, 200), strings.Repeat(short, 200), nil},
			{"empty streams", empty + one + empty + empty + one + empty, short + short, nil},
			{"text at the end", one + one + "rest", short + short, trailing},
			{"one byte at the end", one + "r", short, trailing},
			{"another codec", one + bz, short, trailing},
			{"padding", one + one + strings.Repeat("\x00", 70_000), short + short, padded},
			{"text after padding", one + strings.Repeat("\x00", 70_000) + "r", short, trailing},
		} {
			for _, file := range []io.Reader{strings.NewReader(c.file), iotest.OneByteReader(strings.NewReader(c.file))} {
				text, codes, err := readAll(o, name, file)
				if err != nil || text != c.text || !slices.Equal(codes, c.codes) {
					t.Errorf("%s, %s: %d of %d bytes, %v, %v", name, c.what, len(text), len(c.text), codes, err)
				}
			}
		}
	}
}

func TestDamageInALaterStreamIsNoticed(t *testing.T) {
	first, second := "1,cat\n", "2,owl\n3,dog\n"
	o := &Opener{AnyName: true}
	for name, pack := range streamWriters(t) {
		one, two := pack(first), pack(second)
		isSilent := func(file string) bool {
			text, codes, err := readAll(o, name, strings.NewReader(file))
			return err == nil && len(codes) == 0 && text != first+second
		}
		for n := 1; n < len(two); n++ {
			endsWithFrame := name == "skippable.lz4" && len(afterSkippable([]byte(two))) == len(two)-n
			if !endsWithFrame && isSilent(one+two[:n]) {
				t.Errorf("%s, cut after %d of %d bytes", name, n, len(two))
			}
			flipped := []byte(two)
			flipped[n] ^= 1
			if hasSums := name != "no-sums.lz4" && name != "a.tar"; hasSums && isSilent(one+string(flipped)) {
				t.Errorf("%s, with a flipped bit in byte %d of %d", name, n, len(two))
			}
		}
	}
}

func TestJoinedArchivesAreReadByName(t *testing.T) {
	const text = "1,cat\n"
	for name, archives := range map[string]int{
		"a.ZIP": 2, "a.tar.1": 2, "/dev/stdin": 2, "a": 1, "a.tar/b.log": 1, "zip.log": 1, "a.target.log": 1,
	} {
		for _, format := range []string{"zip", "tar"} {
			file := strings.Repeat(archived(t, format, text), 2)
			got, codes, err := readAll(&Opener{}, name, strings.NewReader(file))
			if err != nil || got != strings.Repeat(text, archives) || slices.Contains(codes, warning.TrailingBytes) != (archives == 1) {
				t.Errorf("%s as %s: %q, %v, %v", format, name, got, codes, err)
			}
		}
	}
}

func TestHoleInAnArchiveIsNoEmptyArchive(t *testing.T) {
	file := archived(t, "tar", strings.Repeat("\x00", 2000)+"1,cat\n")
	if text, _, err := readAll(&Opener{SkipsHole: true}, "a.tar", strings.NewReader(file)); err != nil || text != "1,cat\n" {
		t.Errorf("%q, %v", text, err)
	}
}
