package xlsx

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	maxPart    = 8 << 30            // bytes of the XML of one worksheet
	maxStrings = 1 << 30            // bytes of the XML of a part that is held in memory
	xlsMagic   = "\xd0\xcf\x11\xe0" // of .xls files, and of .xlsx files with a password
)

// book is an open .xlsx file, read as a zip archive from a local copy of the object.
type book struct {
	path     string
	file     sys.File
	memory   *budget.Buffers // nil for a new workbook
	zip      *zip.Reader
	workbook string // the name of its part
	sheets   []sheetRef
	ours     []sheetRef // the worksheets that hold chart values; they are not tables and are not in sheets
	names    []definedName
	date1904 bool
	isNew    bool // the workbook was created for this append

	growth     sheet.Growth // of the existing worksheet that gets rows; zero if there is none
	dependents *dependents
	rewrites   sheet.Rewrites

	styles     *styles // read at the first use
	stylesPart string  // "" if there is none
	strings    []string
	hasStrings bool
	changed    map[string][]byte // the changed and new parts; nil marks a removed part
}

// sheetRef is a worksheet of a book.
type sheetRef struct {
	name, part string
	hidden     bool
	tailAt     int64 // the offset after the rows in its XML, once readFormulas has run; 0 if it refers to nothing
}

// definedName is a name for a range or a formula.
type definedName struct {
	Name    string `xml:"name,attr"`
	Formula string `xml:",chardata"`
}

// openBook opens the workbook o and reads its structure. It first copies o to a spill file, because a zip archive needs random access. The caller closes
// the book.
func (h *Handler) openBook(ctx context.Context, store connectors.Store, o connectors.Object) (*book, error) {
	r, err := store.OpenRange(ctx, o, 0, o.Size)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	file, err := h.machine.Spill()
	if err != nil {
		return nil, err
	}
	if _, err := io.Copy(file, r); err != nil {
		file.Close()
		return nil, err
	}
	return openFile(file, o.Size, o.Path, budget.NewBuffers(ctx, budget.Workbooks))
}

// openFile reads the structure of the workbook in file. It closes file if there is an error.
func openFile(file sys.File, size int64, path string, memory *budget.Buffers) (*book, error) {
	b := &book{path: path, file: file, memory: memory, changed: map[string][]byte{}}
	if err := b.read(size); err != nil {
		b.close()
		return nil, err
	}
	return b, nil
}

func (b *book) close() {
	b.file.Close()
	b.memory.Release()
}

// hold charges the given number of copies of a part. The zip reader returns no more than the declared size.
func (b *book) hold(f *zip.File, copies int64) error {
	return b.memory.Need(f.Name, copies*int64(min(f.UncompressedSize64, maxStrings)))
}

func (b *book) read(size int64) error {
	magic := make([]byte, 4)
	b.file.ReadAt(magic, 0)
	var err error
	if b.zip, err = zip.NewReader(b.file, size); err != nil {
		e := diag.Errorf(diag.Config, "%s is not an .xlsx file: %w", b.path, err)
		switch {
		case string(magic) == xlsMagic:
			return e.WithHint("it is an old .xls file, or it has a password")
		case string(magic[:2]) == "PK":
			return diag.Errorf(diag.BadFile, "%s is damaged: %w", b.path, err)
		}
		return e
	}
	if slices.ContainsFunc(b.zip.File, func(f *zip.File) bool { return f.Flags&1 != 0 }) {
		return b.unsupported("encryption")
	}
	if err := b.readWorkbook(); err != nil {
		return err
	}
	if len(b.sheets) == 0 {
		return diag.Errorf(diag.Config, "%s has no worksheets", b.path)
	}
	return nil
}

// relationships is the XML of a .rels part.
type relationships struct {
	Relationship []struct {
		ID     string `xml:"Id,attr"`
		Type   string `xml:"Type,attr"`
		Target string `xml:"Target,attr"`
	}
}

// readWorkbook finds the worksheets.
func (b *book) readWorkbook() error {
	b.workbook = "xl/workbook.xml"
	var top relationships
	if err := b.unmarshal("_rels/.rels", &top); err != nil {
		return err
	}
	for _, r := range top.Relationship {
		if strings.HasSuffix(r.Type, "/officeDocument") {
			b.workbook = strings.TrimPrefix(r.Target, "/")
		}
	}
	if b.part(b.workbook) == nil {
		return diag.Errorf(diag.Config, "%s is not an .xlsx file: it has no workbook", b.path)
	}
	if strings.HasSuffix(b.workbook, ".bin") {
		return b.unsupported("the binary format of .xlsb files")
	}
	var wb struct {
		Properties struct {
			Date1904 string `xml:"date1904,attr"`
		} `xml:"workbookPr"`
		Sheets []struct {
			Name  string     `xml:"name,attr"`
			State string     `xml:"state,attr"`
			Attrs []xml.Attr `xml:",any,attr"`
		} `xml:"sheets>sheet"`
		Names []definedName `xml:"definedNames>definedName"`
	}
	var rels relationships
	if err := errors.Join(b.unmarshal(b.workbook, &wb), b.unmarshal(relsOf(b.workbook), &rels)); err != nil {
		return err
	}
	b.names = wb.Names
	b.date1904 = wb.Properties.Date1904 == "1" || wb.Properties.Date1904 == "true"
	for _, s := range wb.Sheets {
		for _, a := range s.Attrs {
			if a.Name.Local != "id" {
				continue
			}
			for _, r := range rels.Relationship {
				// The others are chart sheets and the like.
				if r.ID == a.Value && strings.HasSuffix(r.Type, "/worksheet") {
					ref := sheetRef{name: s.Name, part: resolve(b.workbook, r.Target), hidden: s.State != "" && s.State != "visible"}
					if chartDataNames().MatchString(s.Name) {
						b.ours = append(b.ours, ref)
					} else {
						b.sheets = append(b.sheets, ref)
					}
				}
			}
		}
	}
	return nil
}

// relsOf returns the name of the part with the relationships of part.
func relsOf(part string) string {
	return path.Join(path.Dir(part), "_rels", path.Base(part)+".rels")
}

// resolve returns the name of the part (zip entry) that a relationship points to. The arguments are the source part of the relationship and the value of
// its Target attribute.
func resolve(part, target string) string {
	if strings.HasPrefix(target, "/") {
		return target[1:]
	}
	return path.Join(path.Dir(part), target)
}

// related returns the target of the workbook's relationship whose type ends in kind, or nil.
func (b *book) related(kind string) (*zip.File, error) {
	var rels relationships
	if err := b.unmarshal(relsOf(b.workbook), &rels); err != nil {
		return nil, err
	}
	for _, r := range rels.Relationship {
		if strings.HasSuffix(r.Type, kind) {
			return b.part(resolve(b.workbook, r.Target)), nil
		}
	}
	return nil, nil
}

// part returns the part (zip entry) with the given name, or nil. The match ignores case, because some programs write names in the wrong case.
func (b *book) part(name string) *zip.File {
	for _, f := range b.zip.File {
		if strings.EqualFold(f.Name, name) {
			return f
		}
	}
	return nil
}

// sheet returns the worksheet called name ("" for the first), or nil.
func (b *book) sheet(name string) *sheetRef {
	for i := range b.sheets {
		if name == "" || strings.EqualFold(b.sheets[i].name, name) {
			return &b.sheets[i]
		}
	}
	return nil
}

// bytes returns the contents of a part. A part that does not exist is empty.
func (b *book) bytes(f *zip.File) ([]byte, error) {
	if f == nil {
		return nil, nil
	}
	if err := b.hold(f, sheet.ParsedCopies); err != nil {
		return nil, err
	}
	r, err := f.Open()
	if err != nil {
		return nil, b.damaged(f.Name, err)
	}
	defer r.Close()
	data, err := io.ReadAll(&limited{r: r, left: maxStrings})
	if err != nil {
		return nil, b.damaged(f.Name, err)
	}
	return data, nil
}

// text returns the current contents of the named part, including any edits made so far.
func (b *book) text(name string) ([]byte, error) {
	f := b.part(name)
	if f != nil {
		name = f.Name
	}
	if data, ok := b.changed[name]; ok {
		return data, nil
	}
	return b.bytes(f)
}

// edit applies change to the contents of the named part.
func (b *book) edit(name string, change func([]byte) ([]byte, error)) error {
	data, err := b.text(name)
	if err != nil {
		return err
	}
	if f := b.part(name); f != nil {
		name = f.Name
	}
	after, err := change(data)
	if err != nil {
		return b.damaged(name, err)
	}
	if !bytes.Equal(after, data) {
		b.changed[name] = after
	}
	return nil
}

func (b *book) unmarshal(name string, v any) error {
	data, err := b.bytes(b.part(name))
	if err != nil || data == nil {
		return err
	}
	d := xml.NewDecoder(bytes.NewReader(data))
	if err := d.Decode(v); err != nil {
		return b.damaged(name, err)
	}
	return nil
}

// damaged returns the error of a part that cannot be read.
func (b *book) damaged(part string, err error) error {
	if errors.Is(err, errTooLong) {
		return diag.Errorf(diag.Limit, "%s: %s: %w", b.path, part, err)
	}
	if diag.KindOf(err) == diag.Limit || errors.Is(err, context.Canceled) {
		return err
	}
	if errors.Is(err, zip.ErrAlgorithm) {
		return b.unsupported("the compression of " + part)
	}
	if strings.Contains(err.Error(), "Decoder.CharsetReader is nil") || b.isUTF16(part) {
		return b.unsupported("the character encoding of " + part)
	}
	return diag.Errorf(diag.BadFile, "%s is damaged: %s: %w", b.path, part, err)
}

// isUTF16 reports whether a part begins with the byte order mark of UTF-16, which the format allows.
func (b *book) isUTF16(part string) bool {
	f := b.part(part)
	if f == nil {
		return false
	}
	r, err := f.Open()
	if err != nil {
		return false
	}
	defer r.Close()
	mark := make([]byte, 2)
	_, err = io.ReadFull(r, mark)
	return err == nil && (string(mark) == "\xff\xfe" || string(mark) == "\xfe\xff")
}

// unsupported returns the error for a valid workbook that winnow cannot read.
func (b *book) unsupported(what string) error {
	return diag.Errorf(diag.Unsupported, "%s: %s is not supported", b.path, what).WithHint("save it as an .xlsx file without a password")
}

var errTooLong = errors.New("too long to read")

// limited is a reader that fails after a maximum number of bytes. It is needed because a zip file can expand to far more than its own size.
type limited struct {
	r    io.Reader
	left int64
}

func (l *limited) Read(p []byte) (int, error) {
	n, err := l.r.Read(p)
	if l.left -= int64(n); l.left < 0 {
		return 0, fmt.Errorf("%w", errTooLong)
	}
	return n, err
}
