package textfile

import (
	"archive/tar"
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/klauspost/compress/flate"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// archive reads the files of a zip or tar file in order.
type archive interface {
	// next advances to the next file and returns its name, or io.EOF if there are no more files.
	next() (name string, err error)
	io.Reader // of the current file
}

// members joins the files of an archive into one text stream. Each file begins with a new record and has its own header lines.
type members struct {
	archive
	header int // lines to drop at the start of each file but the first, whose header the Reader drops
	file   *bufio.Reader
	later  bool // file is not the first
	last   byte // the last byte that Read returned
}

func newMembers(a archive, header int) *members {
	return &members{archive: a, header: header, last: '\n'}
}

// Read implements io.Reader.
func (m *members) Read(p []byte) (int, error) {
	for len(p) > 0 {
		if m.file == nil {
			if err := m.open(); err != nil {
				return 0, err
			}
			if m.last != '\n' {
				p[0], m.last = '\n', '\n'
				return 1, nil
			}
		}
		n, err := m.file.Read(p)
		if n > 0 {
			m.last = p[n-1]
			return n, nil
		}
		if err != io.EOF {
			return 0, err
		}
		m.file = nil
	}
	return 0, nil
}

// open advances to the next file in the archive that contains data.
func (m *members) open() error {
	for {
		name, err := m.next()
		if err != nil {
			return err
		}
		switch base := path.Base(name); {
		case strings.HasPrefix(name, "[Content_Types]"), strings.HasPrefix(name, "xl/"):
			return diag.Errorf(diag.BadFile, "the file is an Excel workbook, not text").WithHint("create a table STORED BY 'xlsx' for it, or save it as CSV")
		case strings.HasSuffix(name, "/"), strings.HasPrefix(name, "__MACOSX/"), strings.HasPrefix(base, "."), strings.HasPrefix(base, "_"):
			continue // folders, and names that Hive ignores in a table's location too
		}
		m.file = bufio.NewReader(m.archive)
		for range m.header {
			if !m.later {
				break
			}
			if err := dropLine(m.file); err != nil {
				return err
			}
		}
		m.later = true
		return nil
	}
}

func dropLine(r *bufio.Reader) error {
	for {
		_, err := r.ReadSlice('\n')
		if !errors.Is(err, bufio.ErrBufferFull) {
			if err == io.EOF {
				return nil
			}
			return err
		}
	}
}

// isTar reports whether a file that begins with head is a tar archive.
func isTar(head []byte) bool {
	return len(head) > tarMagic+5 && string(head[tarMagic:tarMagic+5]) == "ustar" && !hasMark(head)
}

const tarMagic = 257 // offset of "ustar"

// beginsWithEmptyTar reports whether head is the end mark of a tar archive. Only the name tells it from a hole.
func beginsWithEmptyTar(path string, head []byte) bool {
	const endMark = 1024
	if len(head) < endMark || !isAllNUL(head[:endMark]) {
		return false
	}
	return isTarName(path) || isTarName(UncompressedName(path))
}

func isTarName(name string) bool {
	return slices.Contains(tarNames, strings.ToLower(strings.TrimPrefix(path.Ext(name), ".")))
}

// readsJoinedArchives reports whether the archives after the first one are read. Under other names they are trailing
// bytes, so that the rows agree with the stored statistics and older workers that Revision cannot exclude.
func readsJoinedArchives(path string) bool { return Revision(path) > 0 || isPipe(path) }

// tarFiles reads the files of one or more tar archives.
type tarFiles struct {
	*tar.Reader
	file *external
}

func (t *tarFiles) next() (string, error) {
	for {
		h, err := t.Next()
		if err == io.EOF {
			err = t.nextArchive()
		} else if err == nil && h.Typeflag == tar.TypeReg {
			return h.Name, nil
		}
		if err != nil {
			return "", err
		}
	}
}

// nextArchive reads past the padding of an archive. It returns io.EOF if no other follows.
func (t *tarFiles) nextArchive() error {
	if err := t.file.skipNULs(); err != nil {
		return err
	}
	head, err := peek(t.file.in, MagicBytes)
	if err != nil {
		return err
	}
	if !isTar(head) || !readsJoinedArchives(t.file.path) {
		return t.file.end(nil)
	}
	t.Reader = tar.NewReader(t.file.in)
	return nil
}

func openTar(o *Opener, path string, raw io.Reader, warn warning.Func) (decompressor, error) {
	return newExternal("tar", path, raw, warn).readsTar(o), nil
}

// readsTar sets e to read the files of the tar archives in e.in.
func (e *external) readsTar(o *Opener) *external {
	return e.reads(newMembers(&tarFiles{tar.NewReader(e.in), e}, o.Header))
}

func openZip(o *Opener, path string, raw io.Reader, warn warning.Func) (decompressor, error) {
	l := newExternal("zip", path, raw, warn)
	return l.reads(newMembers(&zipFiles{file: l, in: l.in}, o.Header)), nil
}

// zipFiles reads one or more zip archives sequentially, using the local header before each file. It does not use the
// central directory at the end, because the source cannot seek backwards.
type zipFiles struct {
	file *external
	in   *bufio.Reader
	data io.Reader // of the current file
	sum  uint32    // checksum of the data read so far
	want uint32    // checksum by the header
	late bool      // want and the sizes follow the data, in a descriptor

	ended bool // the last archive has been read
}

var errZip = errors.New("zip is damaged")

const (
	zipFile       = "PK\x03\x04"
	zipDescriptor = "PK\x07\x08"
	zipEnd        = "PK\x05\x06"
)

// Read implements io.Reader.
func (z *zipFiles) Read(p []byte) (int, error) {
	n, err := z.data.Read(p)
	z.sum = crc32.Update(z.sum, crc32.IEEETable, p[:n])
	if err != io.EOF {
		return n, err
	}
	if z.late {
		if err := z.descriptor(); err != nil {
			return n, err
		}
		z.late = false
	}
	if z.sum != z.want {
		return n, errZip
	}
	return n, io.EOF
}

// descriptor reads the checksum and the two sizes after a file that was compressed as a stream. A size has 4 or 8 bytes.
func (z *zipFiles) descriptor() error {
	if sign, _ := z.in.Peek(4); string(sign) == zipDescriptor {
		_, _ = z.in.Discard(4) // Peek has read them
	}
	var d [12]byte
	if _, err := io.ReadFull(z.in, d[:]); err != nil {
		return noEOF(err)
	}
	z.want = binary.LittleEndian.Uint32(d[:])
	if sign, _ := z.in.Peek(2); string(sign) != "PK" {
		_, err := z.in.Discard(8)
		return noEOF(err)
	}
	return nil
}

func noEOF(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// zipRecordBytes returns the length of the record of a central directory at the start of b, or 0 if it is none.
func zipRecordBytes(b [zipEntryBytes]byte) int {
	short := func(at int) int { return int(binary.LittleEndian.Uint16(b[at:])) }
	switch string(b[:4]) {
	case "PK\x01\x02": // an entry, with its name, extra field and comment
		return zipEntryBytes + short(28) + short(30) + short(32)
	case "PK\x05\x05": // a signature
		return 6 + short(4)
	case "PK\x06\x06": // the end record of zip64
		return 12 + short(4)
	case "PK\x06\x07": // its locator
		return 20
	case zipEnd: // the end record, with the archive's comment
		return 22 + short(20)
	}
	return 0
}

const zipEntryBytes = 46

// nextArchive reads past a central directory, and past empty archives. It returns io.EOF if no file follows. A cut
// directory is no error, because all files precede it.
func (z *zipFiles) nextArchive() error {
	for {
		var record [zipEntryBytes]byte
		b, err := peek(z.in, len(record))
		if err != nil {
			return err
		}
		if hasPrefix(b, zipFile) && readsJoinedArchives(z.file.path) {
			return nil
		}
		copy(record[:], b)
		n := zipRecordBytes(record)
		if n == 0 {
			return z.file.end(nil)
		}
		if _, err := z.in.Discard(n); err != nil {
			return err
		}
	}
}

func (z *zipFiles) next() (string, error) {
	if z.ended {
		return "", io.EOF
	}
	if z.data != nil { // skip the rest of the file before
		if _, err := io.Copy(io.Discard, z); err != nil {
			return "", err
		}
	}
	sign, err := z.in.Peek(4)
	if err != nil {
		return "", noEOF(err)
	}
	if string(sign) != zipFile {
		if !bytes.HasPrefix(sign, []byte("PK")) {
			return "", errZip
		}
		if err := z.nextArchive(); err != nil {
			z.ended = err == io.EOF
			return "", err
		}
	}
	var h [30]byte
	if _, err := io.ReadFull(z.in, h[:]); err != nil {
		return "", noEOF(err)
	}
	flags, method := binary.LittleEndian.Uint16(h[6:]), binary.LittleEndian.Uint16(h[8:])
	size := int64(binary.LittleEndian.Uint32(h[18:]))
	name := make([]byte, binary.LittleEndian.Uint16(h[26:]))
	extra := make([]byte, binary.LittleEndian.Uint16(h[28:]))
	if _, err := io.ReadFull(z.in, name); err != nil {
		return "", noEOF(err)
	}
	if _, err := io.ReadFull(z.in, extra); err != nil {
		return "", noEOF(err)
	}
	if size == 1<<32-1 && len(extra) >= 20 && binary.LittleEndian.Uint16(extra) == 1 { // zip64: both sizes, the compressed one last
		size = int64(binary.LittleEndian.Uint64(extra[12:]))
	}
	z.sum, z.want, z.late = 0, binary.LittleEndian.Uint32(h[14:]), flags&8 != 0
	switch {
	case flags&1 != 0:
		return "", diag.Errorf(diag.Unsupported, "%q in the zip file is encrypted", name)
	case method == 8:
		z.data = flate.NewReader(z.in)
	case method == 0 && (!z.late || size > 0):
		z.data = io.LimitReader(z.in, size)
	default:
		return "", diag.Errorf(diag.Unsupported, "%q in the zip file is compressed by method %d", name, method).WithHint("compress it with deflate, the default of zip")
	}
	return string(name), nil
}
