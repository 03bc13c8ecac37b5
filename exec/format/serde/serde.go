// Package serde reads and writes the text formats of Hive tables. A Decoder turns records into typed columns, and an Encoder does the reverse;
// package textfile splits files into records. Values are the same as in Hive, whose results are recorded in testdata/serde. Comments name each
// difference.
//
// Read Format first, then Decoder and Columns of package colbuf.
package serde

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Column is a data column of a table: its name in lower case and its type as declared.
type Column struct {
	Name string
	Type arrow.DataType
}

// Spec is the table definition that a Format needs: the columns and the properties.
type Spec struct {
	Columns []Column
	Props   map[string]string // table and SerDe properties, of which the latter win; the case of keys does not count
}

// Need says which columns and rows of a table a scan reads.
type Need struct {
	Mem memory.Allocator // of the columns; nil: the heap
	// Columns are indexes in Spec.Columns, each at most once. The decoded Columns are in this order.
	Columns []int
	// Where has conditions on these columns. A record that does not meet all of them is skipped. Table.Pushes is true for each.
	Where []colbuf.Predicate
	// Fields has, for each of Columns, the wanted fields of a struct or the wanted keys of a map. A field is a path of names in lower case, joined by
	// dots. Formats that can skip other fields return NULL for them, and those that can skip other entries leave them out. If Fields or a column's entry
	// is nil, everything is wanted.
	//
	// A path passes through arrays. It can end with a key of a nested map, or with the keys that lead to a member of
	// the JSON object in a string, whose other members may then be left out. See colbuf.StepOfKey and IntoEntry.
	// Within a string, datatype.ItemStep or IndexStep leads to the items of an array.
	Fields [][]string
	// Entries says, for each of Columns, that a map with string keys is decoded as a struct: one field per key in Fields, NULL if the map has no such
	// entry.
	Entries []bool
	// Named says that keys without a column do not matter, even if Columns has all columns.
	Named bool
	// Copied has those of Columns that stand for whole records. If there are any, JSON decoders list the keys without a
	// column, and those without a field in these columns, in colbuf.Columns.Skipped.
	Copied []int
	// Partition names further columns of the table, whose keys are not listed.
	Partition []string
}

// wantedFields returns the struct fields or map keys that the scan reads from n.Columns[i], or nil if it reads all of them.
func (n Need) wantedFields(i int) []string {
	if i < len(n.Fields) {
		return n.Fields[i]
	}
	return nil
}

// Decoder turns records into rows. It is used by one goroutine.
type Decoder interface {
	// Decode adds one row to out for rec, a record without its terminator, or none if Need.Where rejects the record. A record that does not have the
	// format is a row of NULLs, which out counts. An error fails the query.
	Decode(rec []byte, out *colbuf.Columns) error
}

// ChunkDecoder is a Decoder that can also decode many records at once, which is faster.
type ChunkDecoder interface {
	Decoder
	// DecodeChunk adds the rows of all records in b. b holds whole records with their terminators.
	DecodeChunk(b []byte, out *colbuf.Columns) error
}

// Encoder writes rows.
type Encoder interface {
	// Encode writes each row of rec as one record with its terminator. The columns of rec are those of the Spec.
	Encode(w io.Writer, rec arrow.Record) error
}

// Format is a format of tables, called a SerDe in Hive.
type Format struct {
	Name    string   // winnow's short name
	Classes []string // Hive's class names
	keys    []string // properties of its own, as they are written; one that ends with a point begins several
	// check returns an error if the format's own properties are invalid. It is nil if the format has no such properties.
	check func(s *spec) error
	// types returns the types that the columns really have. If it is nil, the declared types apply.
	types   func(s *spec) []arrow.DataType
	decoder func(s *spec, need Need) (Decoder, error)
	encoder func(s *spec) (Encoder, error)          // nil: the format cannot be written
	framing func(s *spec) (textfile.Framing, error) // nil: lines
	// unwrap turns the text of a whole file into lines, one per record. path is for errors. unwrap is nil if the text already consists of lines.
	unwrap func(p props, path string, text io.Reader) io.Reader
	// Columnar reads the files of a format that has typed columns instead of text records. It is nil for text.
	Columnar *columnar.Format
	// JSON says that records are JSON values. Files may have them in another form than one per line.
	JSON bool
	// ByName says that the name of a column, and not its position, decides which values it has.
	ByName bool
	where  bool // decoders obey Need.Where
	fields bool // decoders obey Need.Fields
}

// spec is a Spec that has been validated.
type spec struct {
	Spec
	props props
	types []arrow.DataType // effective
	// notations holds the notation of each column, indexed by colbuf.Column.Number. It is nil if no column has one.
	notations []textvalue.Notation
	origins   []int       // see origin
	skipped   []int       // the columns of the table that no payload fills
	logTimes  bool        // as in textvalue.Parser
	strays    *strayRules // nil unless the table detects formats
	inPayload bool        // likewise, and the records are payloads
	// skippedFrom has, by a column of the table, the columns that its text does not fill.
	skippedFrom map[int][]int
}

// surplus returns how many of the given number of fields a record should not have; see property.UsualFields.
func (s *spec) surplus(fields int) int {
	return max(0, fields-cmp.Or(int(property.UsualFields.Get(s.props)), fields))
}

func (f *Format) spec(in Spec) (*spec, error) {
	s := &spec{Spec: in, props: newProps(in.Props)}
	s.logTimes = s.props.has(property.OtherFormats.Key) // a column may have its type from another format
	s.setSkipped()
	for _, c := range in.Columns {
		s.types = append(s.types, c.Type)
	}
	if f.types != nil {
		s.types = f.types(s)
	}
	if _, err := s.framing(f); err != nil {
		return nil, err
	}
	if _, err := s.charset(); err != nil {
		return nil, err
	}
	for _, lines := range []settings.Setting[int64]{property.Header, property.Footer} {
		if _, err := lines.Read(s.props); err != nil {
			return nil, err
		}
	}
	if err := checkDetect(f, s); err != nil {
		return nil, err
	}
	var err error
	if s.notations, err = notationsOf(s); err != nil {
		return nil, err
	}
	if f.check != nil {
		return s, f.check(s)
	}
	return s, nil
}

func (s *spec) framing(f *Format) (textfile.Framing, error) {
	if f.framing != nil {
		return f.framing(s)
	}
	return lineFraming(s.props)
}

// Check returns an error if s is not a valid table definition for the format. The error has code CONFIG, TYPE or UNSUPPORTED and names the property or
// column.
func (f *Format) Check(s Spec) error {
	_, err := f.spec(s)
	return err
}

// Warnings returns messages about properties that are allowed but probably wrong, such as a delimiter of which only the first character
// counts.
func (f *Format) Warnings(s Spec) []string {
	return newProps(s.Props).warnings(f)
}

// ColumnTypes returns the types that the columns really have. They can differ from the declared types: OpenCSVSerde reads every column as
// string.
func (f *Format) ColumnTypes(in Spec) []arrow.DataType {
	s := &spec{Spec: in, props: newProps(in.Props)}
	for _, c := range in.Columns {
		s.types = append(s.types, c.Type)
	}
	if f.types != nil {
		return f.types(s)
	}
	return s.types
}

// Table reads and writes the files of one table.
type Table struct {
	*reader                  // of the file opened last
	Types   []arrow.DataType // of the Spec's columns; see Format.ColumnTypes
	MaxLine int              // bytes of the longest record; a longer record is a row of NULLs
	// Forms counts the changes of Format, of Framing and of the order of fields, which opening a file can cause. Readers
	// and decoders from before a change do not fit the file.
	Forms  int
	files  textfile.Opener
	own    *reader     // of the declared format
	choice *fileChoice // nil: all files have that format

	hasOwnTime bool         // see AddOwnTime
	dated      logtime.File // see DateBy
}

// reader reads the files of one format.
type reader struct {
	Format      *Format
	Envelope    *envelope.Format // nil: the records have none
	Framing     textfile.Framing
	Header      int // records to skip at the start of each file
	Footer      int // records to skip at its end
	spec        *spec
	sep         byte // see separator
	quote       byte // around fields; 0 if the format has none
	skipsBlank  bool
	jsonRecords string        // the value of property.JSONRecords, which each file needs
	shipped     bool          // it has property.DetectPayload
	known       csvform.Known // see Known
	lastHeader  string        // a skipped line that was found not to be data
	aboveValues bool          // the line that was judged last has words where the rows below have values
	probe       *probe        // nil until it is needed

	declared, form *fileForm         // by the definition, and of the file opened last; nil unless props.hasForms
	lineFraming    textfile.Framing  // of a form without line breaks in fields
	detector       *csvform.Detector // nil: all files have the declared form
	head           []byte            // the start of the file opened last
	byName         bool              // see MatchesByName

	reorderer *logfields.Reorderer // nil until a file needs it
	events    *envelope.Reader     // nil until a file needs it

	inferred   *Inferred      // nil for the declared format
	matched    *matched       // likewise
	splittable bool           // see needsWholeFile
	series     string         // of the file for which it was last inferred
	last       *probe         // see LastColumn
	patterns   []eventPattern // see explains
	walker     JSONWalker
}

// Open validates the table definition and returns a Table for it.
func (f *Format) Open(in Spec) (*Table, error) {
	s, err := f.spec(in)
	if err != nil {
		return nil, err
	}
	r, err := newReader(f, s)
	if err != nil {
		return nil, err
	}
	t := &Table{reader: r, own: r, Types: s.types, MaxLine: max(1, int(property.MaxLine.Get(s.props)))}
	t.files.Charset, _ = s.charset()
	t.files.Header = t.Header
	t.files.SkipsHole = SkipsHoles(t.Format.Name, s.props)
	t.files.AnyName = t.Envelope == envelope.CloudWatch || t.shipped
	t.files.Guess = s.props.detects(property.DetectEncoding) && s.props[property.Encoding.Key] == ""
	if s.props.detects(property.DetectFormat) {
		t.choice, s.strays = &fileChoice{}, &strayRules{}
	}
	return t, nil
}

func newReader(f *Format, s *spec) (_ *reader, err error) {
	r := &reader{Format: f, Envelope: f.envelopeOf(s.props), spec: s, shipped: s.props.detects(property.DetectPayload)}
	r.sep, r.quote = r.punctuation()
	if r.Framing, err = s.framing(f); err != nil {
		return nil, err
	}
	r.Header, r.Footer = int(property.Header.Get(s.props)), int(property.Footer.Get(s.props))
	r.jsonRecords = property.JSONRecords.Get(s.props)
	r.skipsBlank = property.SkipBlank.Get(s.props) || s.props.detects(property.DetectHeader)
	if !s.props.hasForms(f.Name) {
		return r, nil
	}
	if r.lineFraming, err = lineFraming(s.props); err != nil {
		return nil, err
	}
	if r.declared, err = declaredForm(f, s); err != nil {
		return nil, err
	}
	r.useForm(r.declared)
	if s.props.detectsFields() {
		r.detector = newDetector(s, r.declared)
	}
	return r, nil
}

// Pushes reports whether the predicate p can be pushed down to the table's decoders.
func (t *Table) Pushes(p colbuf.Predicate) bool {
	typ := t.Types[p.Column]
	if !t.own.Format.where || datatype.IsNested(typ) || t.own.inPayload(p.Column) {
		return false
	}
	if p.Op == colbuf.IsNull || p.Op == colbuf.IsNotNull {
		return p.Values == nil
	}
	if p.Op == colbuf.InKeySet {
		return datatype.Equal(p.Keys.Type, typ)
	}
	if p.Values == nil || !datatype.Equal(p.Values.DataType(), typ) || p.Values.NullN() > 0 || (p.Op != colbuf.In && p.Values.Len() != 1) {
		return false
	}
	_, ok := colbuf.NewTest(p)
	return ok
}

// NewColumns returns empty columns for need.Columns.
func (t *Table) NewColumns(need Need) *colbuf.Columns {
	return newColumns(t.Types, need, t.own.Format.fields || t.choice != nil || ReadsObjects(t.own.spec.props))
}

// newColumns implements NewColumns for a table with the types all. skipsFields says that decoders obey Need.Fields.
func newColumns(all []arrow.DataType, need Need, skipsFields bool) *colbuf.Columns {
	types := make([]arrow.DataType, len(need.Columns))
	for i, c := range need.Columns {
		types[i] = all[c]
	}
	c := colbuf.NewColumns(types, cmp.Or(need.Mem, memory.DefaultAllocator))
	c.RejectNulls = !colbuf.NullPasses(need.Where)
	for i, col := range c.Cols {
		col.Number = need.Columns[i] + 1
		if i < len(need.Entries) && need.Entries[i] {
			c.Cols[i] = colbuf.NewEntries(types[i].(*arrow.MapType), need.wantedFields(i), col.Mem)
		} else if col.Kind == colbuf.KindMap {
			col.Keys = need.wantedFields(i)
		} else if skipsFields {
			col.KeepFields(need.wantedFields(i))
		}
	}
	return c
}

// NewDecoder returns a decoder of the table's records. It is a ChunkDecoder if the format has one and the table's properties allow it.
func (t *Table) NewDecoder(need Need) (Decoder, error) {
	if place := slices.Index(need.Columns, len(t.own.spec.Columns)); place >= 0 && t.hasOwnTime {
		return t.newOwnTimeDecoder(need, place)
	}
	if CountsOnly(t.Format.Name, t.spec.props, need) {
		return rowCounter{t.Framing}, nil
	}
	d, err := t.newUTF8Decoder(need)
	if err != nil || len(need.Columns) == 0 && t.files.Guess {
		return d, err
	}
	return t.recoded(d), nil
}

// newUTF8Decoder is NewDecoder for records that are UTF-8 already.
func (t *Table) newUTF8Decoder(need Need) (Decoder, error) {
	if t.matched != nil {
		need = t.matched.need(need)
	}
	switch {
	case t.form != nil:
		return t.newFormWithObjects(need)
	case t.shipped && len(need.Columns) > 0:
		return newShipped(t.spec, need)
	}
	return t.Format.decoder(t.spec, need)
}

// NewEncoder returns an encoder. The error has code UNSUPPORTED if the table is read-only.
func (t *Table) NewEncoder() (Encoder, error) {
	if t.Format.encoder == nil {
		return nil, diag.Errorf(diag.Unsupported, "tables of format %s are read-only", t.Format.Name).
			WithHint("formats that can be written: %s", strings.Join(writable(), ", "))
	}
	if t.spec.props[property.DecimalSeparator.Key] == "," {
		return nil, diag.Errorf(diag.Unsupported, "tables with 'decimal.separator'=',' are read-only")
	}
	if ReadsObjects(t.spec.props) {
		return nil, diag.Errorf(diag.Unsupported, "tables with the property %q are read-only", property.Payload.Key)
	}
	for i, c := range t.spec.Columns {
		if datatype.HasUnion(t.spec.types[i]) {
			return nil, diag.Errorf(diag.Unsupported, "column %q of type %s is read-only", c.Name, datatype.Name(t.spec.types[i])).
				WithHint("write extract_union(x), a struct")
		}
	}
	return t.Format.encoder(t.spec)
}

// rowCounter decodes no columns, as for count(*): it only looks at the ends of records.
type rowCounter struct{ framing textfile.Framing }

// CountsOnly reports whether a decoder for need does nothing but count records. The keys of the table's properties are in lower case.
func CountsOnly(format string, properties map[string]string, need Need) bool {
	if len(need.Columns) > 0 || csvSpark(properties) { // there not every record is a row
		return false
	}
	f, err := Lookup(format)
	return err == nil && !props(properties).hasForms(f.Name) // there quotes and the number of fields are checked
}

// TakesMapped reports whether a decoder for need can safely read a memory-mapped file, whose bytes may change while they are being read.
func (t *Table) TakesMapped(need Need) bool {
	return CountsOnly(t.Format.Name, t.spec.props, need) || len(need.Columns) == 0 && t.form != nil && !t.form.lines && t.files.Charset.IsUTF8()
}

func (r rowCounter) Decode(_ []byte, out *colbuf.Columns) error {
	out.AddRows(1)
	return nil
}

func (r rowCounter) DecodeChunk(b []byte, out *colbuf.Columns) error {
	out.AddRows(r.framing.Count(b))
	return nil
}
