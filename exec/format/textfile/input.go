// Package textfile reads text files in the forms in which they are commonly stored. It decompresses files, unpacks archives, converts UTF-16, rejects
// files that are not text, and splits the text into chunks of whole records. It knows nothing about columns or tables; package serde decodes the
// records.
//
// Read Opener first, then Reader and Framing.
package textfile

import (
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/winnowdb/winnow/exec/format/inflate"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// HeadBytes is the number of bytes at the start of a file that decide its format.
const HeadBytes = 4096

const byteOrderMark = "\xef\xbb\xbf"

// Opener opens the files of one table. It reuses its buffers, so it is used by one goroutine, which closes each Input before it opens the next.
type Opener struct {
	Charset   Charset
	Guess     bool              // UTF-16 is known without a byte order mark too
	AnyName   bool              // compressed files usually have no extension, so that is not worth a warning
	SkipsHole bool              // leading NUL bytes are no text; see HoleStart
	Header    int               // lines to drop at the start of each file in an archive
	Cores     Cores             // decompress too while they are idle; nil: none does
	Memory    *budget.Buffers   // is charged for windows and blocks; may be nil
	gunzip    []*inflate.Reader // of a closed file, for the next one
	unzstd    *zstd.Decoder     // likewise
	head      []byte            // the start of the file opened last
}

// Input is the text of a file. UTF-16 is converted to UTF-8; text of other charsets stays as it is.
type Input struct {
	io.Reader
	Compression  string // "" if there is none
	Archive      bool   // the text is that of the files in a zip or tar archive
	UTF16        bool   // it is converted
	ByBlock      bool   // blocks are decompressed by all of Opener.Cores that are idle
	Undivided    bool   // records are found only by reading the file from its start
	Verbatim     bool   // the text is the bytes of the file
	Head         []byte // the first bytes of the text, without a byte order mark; valid until the first Read
	decompressor decompressor
}

// Close frees the decompressor. The caller closes the file itself.
func (in *Input) Close() {
	if in.decompressor != nil {
		in.decompressor.Close()
		in.decompressor = nil
	}
}

// Open returns the text of raw, which begins at the first byte of a file. The bytes of the file, and not its name, decide whether it is compressed. The
// error has code BAD_FILE if the file is not text, and code UNSUPPORTED if its compression is not supported. Open, and the Input until it is closed,
// call warn for problems that do not prevent reading the file.
func (o *Opener) Open(path string, raw io.Reader, warn warning.Func) (*Input, error) {
	head, rest, err := o.peek(raw)
	if err != nil {
		return nil, err
	}
	in := &Input{Reader: rest}
	if head, err = o.decompress(in, path, head, warn); err != nil {
		return nil, err
	}
	skipsHole := o.SkipsHole && hasHole(head)
	if skipsHole {
		head = skipHole(in, path, warn)
	}
	if err := o.checkText(path, in.Compression, head, warn); err != nil {
		in.Close()
		return nil, err
	}
	in.Head = bytes.TrimPrefix(head, []byte(byteOrderMark))
	in.Verbatim = in.Compression == "" && !skipsHole
	in.Undivided = skipsHole
	if marked := o.markedUTF16(head); marked || o.Charset.IsUTF16() {
		in.Head, _, _ = transform.Bytes(unicode.BOMOverride(o.utf16Decoder(head)), head[:len(head)&^1])
		in.Undivided, in.Verbatim = marked || skipsHole, false
		in.UTF16 = true
		in.Reader = transform.NewReader(in.Reader, unicode.BOMOverride(o.utf16Decoder(head)))
	}
	return in, nil
}

// Decompress is like Open, but returns the bytes that were compressed, whether or not they are text.
func (o *Opener) Decompress(path string, raw io.Reader, warn warning.Func) (*Input, error) {
	head, rest, err := o.peek(raw)
	if err != nil {
		return nil, err
	}
	if c, named := byName(path); named && c.endsInMagic(head) {
		return nil, &DamagedError{What: c.name + " ends early", Offset: int64(len(head)), Err: io.ErrUnexpectedEOF}
	}
	in := &Input{Reader: rest}
	_, err = o.decompress(in, path, head, warn)
	return in, err
}

// decompress sets up the Input to read the text of a file, decompressing it if necessary. head holds the first bytes of the file as stored. The result
// is the first bytes of the text.
func (o *Opener) decompress(in *Input, path string, head []byte, warn warning.Func) ([]byte, error) {
	named, hasName := byName(path)
	c, packed := codecOf(path, head)
	other, lacking := unmarkedFormat(path, head)
	switch {
	case packed && c.open == nil:
		return nil, diag.Errorf(diag.Unsupported, "%s: %s compression is not supported", path, c.name).WithHint(codecHint)
	case packed:
		d, err := c.open(o, path, in.Reader, warn)
		if err != nil {
			return nil, err
		}
		needsName := !o.AnyName && !isPipe(path)
		if hasName && named.name != c.name || !hasName && needsName {
			warn(warning.FileName.Newf("%s is %s-compressed, whatever its name", path, c.name))
		}
		head = d.Peek(HeadBytes)
		if e, ok := d.(*external); ok && e.blocks != nil {
			in.ByBlock = e.blocks.rest == nil
		}
		for n := 0; n < maxInnerGzip && bytes.HasPrefix(head, []byte(gzipMagic)); n++ {
			d = openInnerGzip(o, path, d, warn)
			head = d.Peek(HeadBytes)
		}
		in.Archive = c.name == "tar" || c.name == "zip"
		if isTar(head) || !in.Archive && beginsWithEmptyTar(path, head) {
			in.Archive = true
			files := newExternal("tar", path, d, warn)
			files.done = d.Close
			d = files.readsTar(o)
			head = d.Peek(HeadBytes)
		}
		in.Compression, in.decompressor, in.Reader = c.name, d, d
	case lacking:
		return nil, diag.Errorf(diag.Unsupported, "%s: %s is not supported", path, other).WithHint(codecHint)
	case hasName && len(head) == 0:
		warn(warning.EmptyFile.Newf("%s is empty, though its name says %s", path, named.name))
	case hasName && named.open == nil:
		return nil, diag.Errorf(diag.Unsupported, "%s: %s compression is not supported", path, named.name).WithHint(codecHint)
	case hasName:
		warn(warning.FileName.Newf("%s is plain text, though its name says %s", path, named.name))
	}
	return head, nil
}

// isPipe reports whether path is a device, which has no name to go by and is never cached.
func isPipe(path string) bool { return strings.HasPrefix(path, "/dev/") }

// IsUndivided reports whether a file that begins with head can be read only from its start, whatever its name: it is compressed, it is
// UTF-16, or its text begins after a hole.
func (o *Opener) IsUndivided(head []byte) bool {
	_, packed := byMagic(head)
	return packed || o.markedUTF16(head) || o.SkipsHole && hasHole(head)
}

// markedUTF16 reports whether a file that begins with head is UTF-16 even though the table's charset is UTF-8. It decides by the byte order mark or by
// guessUTF16.
func (o *Opener) markedUTF16(head []byte) bool {
	_, guessed := o.guessUTF16(head)
	return o.Charset.IsUTF8() && (hasUTF16Mark(head) || guessed)
}

// guessUTF16 reports whether head looks like UTF-16, and in which byte order. At least a third of the byte pairs must have a NUL in the same half, and
// hardly any may have a NUL in the other half.
func (o *Opener) guessUTF16(head []byte) (order unicode.Endianness, ok bool) {
	if !o.Guess || len(head) < 4 || bytes.IndexByte(head, 0) < 0 {
		return order, false
	}
	var nuls [2]int
	for i, c := range head {
		if c == 0 {
			nuls[i%2]++
		}
	}
	if order = unicode.BigEndian; nuls[1] > nuls[0] {
		order = unicode.LittleEndian
	}
	many, few := max(nuls[0], nuls[1]), min(nuls[0], nuls[1])
	return order, many*6 >= len(head) && few*10 < many
}

func hasUTF16Mark(head []byte) bool {
	return bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff"))
}

// utf16Decoder returns the decoder to use for UTF-16 text that has no byte order mark.
func (o *Opener) utf16Decoder(head []byte) *encoding.Decoder {
	if order, ok := o.guessUTF16(head); ok {
		return unicode.UTF16(order, unicode.IgnoreBOM).NewDecoder()
	}
	if o.Charset.IsUTF16() {
		return o.Charset.enc.NewDecoder()
	}
	return encoding.Nop.NewDecoder()
}

// peek reads the first bytes of r. It returns those bytes and a reader of all of r, including those bytes. Both are valid until the next call.
func (o *Opener) peek(r io.Reader) (head []byte, all io.Reader, err error) {
	if o.head == nil {
		o.head = make([]byte, HeadBytes)
	}
	n, err := io.ReadFull(r, o.head)
	head = o.head[:n]
	if err == io.ErrUnexpectedEOF || err == io.EOF {
		return head, bytes.NewReader(head), nil
	}
	return head, io.MultiReader(bytes.NewReader(head), r), err
}

// magics are the first bytes of files that are not text.
var magics = []struct{ magic, name string }{
	{"PAR1", "a Parquet file"}, {"ORC", "an ORC file"}, {"Obj\x01", "an Avro file"}, {"SEQ\x06", "a SequenceFile"},
	{"RCF\x01", "an RCFile"}, {"\x89PNG", "a PNG image"}, {"GIF8", "a GIF image"}, {"\xff\xd8\xff", "a JPEG image"},
	{"%PDF-", "a PDF file"}, {"\x7fELF", "an executable"}, {"\xca\xfe\xba\xbe", "a Java class"}, {"SQLite format 3\x00", "an SQLite database"},
	{"\xd0\xcf\x11\xe0", "an Office document"}, {"ARROW1", "an Arrow file"},
}

// checkText returns an error if a file that begins with head is not text. It warns if the text seems to have another charset.
func (o *Opener) checkText(path, compression string, head []byte, warn warning.Func) error {
	bad := func(format string, args ...any) error {
		return diag.Errorf(diag.BadFile, "%s: "+format, append([]any{path}, args...)...).
			WithHint("set the table property 'on_bad_file'='skip' to skip such files")
	}
	if bytes.HasPrefix(head, []byte("\xff\xfe\x00\x00")) || bytes.HasPrefix(head, []byte("\x00\x00\xfe\xff")) {
		return diag.Errorf(diag.BadFile, "%s is UTF-32, which is not supported", path).WithHint("convert it: iconv -f utf-32 -t utf-8")
	}
	if _, utf16 := o.guessUTF16(head); utf16 || hasMark(head) {
		return nil
	}
	needsSeeking := HasMagic(head, "PAR1") || HasMagic(head, "ORC") || bytes.HasPrefix(head, []byte("PK\x03\x04"))
	if compression == "gzip" && needsSeeking {
		return diag.Errorf(diag.BadFile, "%s: Parquet, ORC, zip and xlsx files cannot be read inside gzip", path).
			WithHint("decompress it, or upload it without Content-Encoding gzip")
	}
	for _, m := range magics {
		if HasMagic(head, m.magic) {
			return bad("not text, but %s", m.name)
		}
	}
	if hasUTF16Mark(head) {
		if !o.Charset.IsUTF16() && !o.Charset.IsUTF8() {
			return diag.Errorf(diag.BadFile, "%s: looks like UTF-16", path).WithHint("set 'serialization.encoding'='UTF-16'")
		}
		return nil
	}
	const ends = 512
	if len(head) > 2*ends && !mayHaveOdd(head[:ends]) && !mayHaveOdd(head[len(head)-ends:]) {
		return nil // the common case, looked at quickly, as each file costs it
	}
	sum := uint64(0)
	for _, c := range head {
		sum += uint64(oddBytes[c])
	}
	nuls, control := int(sum/oddNul), int(sum%oddNul)
	if control*10 >= len(head)*3 && control > 0 {
		return bad("not text")
	}
	if nuls*10 >= len(head) && nuls > 0 && !o.Charset.IsUTF16() {
		warn(warning.NULBytes.Newf("many NUL bytes in %s; if it is UTF-16, set 'serialization.encoding'", path))
	}
	return nil
}

// Values in the table oddBytes. They are chosen so that one sum over the first bytes of a file counts both control characters and NULs: the number of
// NULs is the sum divided by oddNul.
const (
	oddControl = 1
	oddNul     = 2 * HeadBytes
)

// oddBytes marks the bytes that are rare in text. It leaves out whitespace and the control characters that Hive uses as delimiters.
var oddBytes = func() (table [256]uint16) {
	table[0], table[0x0b], table[0x7f] = oddNul, oddControl, oddControl
	for c := 0x0e; c < ' '; c++ {
		table[c] = oddControl
	}
	table[0x1b] = 0
	return table
}()

// mayHaveOdd reports whether b may contain a byte that is marked in oddBytes: NUL, a control character above the line feed, or DEL. The length of b must
// be a multiple of 8. It tests eight bytes at a time with additions that set the high bit of every byte that reaches a threshold.
func mayHaveOdd(b []byte) bool {
	const each, high = 0x0101010101010101, 0x8080808080808080
	odd := uint64(0)
	for ; len(b) >= 8; b = b[8:] {
		x := binary.LittleEndian.Uint64(b)
		low := x &^ high
		behindLineFeed, text := low+(0x80-0x0b)*each, low+(0x80-' ')*each
		notNul, del := low+0x7f*each, low+each
		odd |= (behindLineFeed&^text | ^notNul | del) &^ x
	}
	return odd&high != 0
}

// HasMagic reports whether head is the start of a binary file that begins with magic. A text may begin with the same
// letters.
func HasMagic(head []byte, magic string) bool {
	return bytes.HasPrefix(head, []byte(magic)) && binaryStart(head)
}

// binaryStart reports whether the first bytes of head include some that do not occur in UTF-8 text.
func binaryStart(head []byte) bool {
	for i := 0; i < min(len(head), 64); {
		r, size := utf8.DecodeRune(head[i:])
		if oddBytes[head[i]] != 0 || r == utf8.RuneError && size == 1 {
			return true
		}
		i += size
	}
	return false
}
