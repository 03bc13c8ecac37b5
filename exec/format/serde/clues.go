package serde

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file tells which bytes a record must have if one of its strings contains a given text, so that a scan can skip
// the other records without decoding them. A decoder that learns a new way to spell a string must add it here.

// Sought is a text within a string. The string is a column, or a field, item or map value at any depth in it.
type Sought struct {
	textsearch.Literal
	Column  int  // of the table, or WholeRecord
	Leading bool // the string begins with the text
	AtPath  bool // the string was extracted from JSON text in the column
	Cased   bool // the string was converted to upper or lower case
}

// WholeRecord is the Column of a text that is sought in the record itself.
const WholeRecord = -1

// Clue describes the records that may have a sought text: those with one of Literals or of Escapes, and others as
// Foreign says.
type Clue struct {
	Literals []textsearch.Literal
	Escapes  []textsearch.Literal // one of them is in each other spelling of a literal
	Foreign  Foreign
}

// Foreign says whether bytes beyond ASCII may spell a literal.
type Foreign uint8

// Values of Foreign. Each covers the records of the one before.
const (
	NeverForeign   Foreign = iota
	InvalidForeign         // only bytes that are not UTF-8
	AnyForeign
)

// Or returns the clue for the records of c and those of other.
func (c Clue) Or(other Clue) Clue {
	return Clue{union(c.Literals, other.Literals), union(c.Escapes, other.Escapes), max(c.Foreign, other.Foreign)}
}

func union(a, b []textsearch.Literal) []textsearch.Literal {
	a = slices.Clip(a)
	for _, l := range b {
		if !slices.Contains(a, l) {
			a = append(a, l)
		}
	}
	return a
}

// spelling describes how the text of a string can differ from the bytes in its record.
type spelling struct {
	unsure  string // bytes of the string that the record may lack, besides control characters
	escapes string // bytes of the record that may be dropped, or change the next one
	quote   string // a byte of the record that may be dropped if it stands alone
	json    bool   // it has JSON's escapes
	numbers bool   // numbers are printed anew
	printed bool   // it may be an object or an array, printed anew
	cased   bool   // the case of letters may differ
}

// Clues returns clues that each hold for all records with the sought text, in the form of the file opened last. It
// returns none if the format allows no such conclusion.
func (t *Table) Clues(s Sought) (clues []Clue) {
	p, ok := t.spellingOf(s)
	if !ok {
		return nil
	}
	if s.List != nil {
		return t.listClues(s, p)
	}
	l := s.Literal
	if p.cased {
		l = l.AnyCase()
	}
	isUnsure := func(i int) bool {
		return p.mayLack(l, i) || p.cased && !l.Slice(i, i+1).IsASCII()
	}
	for _, part := range l.Split(isUnsure) {
		if p.printed {
			part = afterEscape(part)
		}
		for _, l := range ends(part) {
			if l.Text != "" && !p.mayInvent(l) {
				clues = append(clues, Clue{[]textsearch.Literal{l}, p.escapesOf(l), t.foreignFor(l, p)})
			}
		}
	}
	return append(clues, t.casedClues(s, p)...)
}

// mayLack reports whether a record may lack byte i of a literal that its string has.
func (p spelling) mayLack(l textsearch.Literal, i int) bool {
	isControl := l.Text[i]&^l.Ignore[i] < ' '
	return isControl || l.MayBe(i, p.unsure)
}

// listClues is Clues for a list, which is sought only if records have its texts unchanged. To search whole records for
// a list costs about as much as to decode JSON or delimited text and search one column.
func (t *Table) listClues(s Sought, p spelling) []Clue {
	isQuickToDecode := s.Column != WholeRecord && t.Format.Name == "delimited"
	if isQuickToDecode || p.json || p.cased || p.quote != "" {
		return nil
	}
	alphabet := s.List.Alphabet()
	for i := range len(alphabet.Text) {
		if p.mayLack(alphabet, i) {
			return nil
		}
	}
	return []Clue{{[]textsearch.Literal{s.Literal}, p.escapesOf(alphabet), t.foreignFor(alphabet, p)}}
}

// ends returns l, or its two ends if it is long. Paths and ids often differ at one end only.
func ends(l textsearch.Literal) []textsearch.Literal {
	const tail = textsearch.MaxLength / 2
	n := len(l.Text)
	if n <= tail {
		return []textsearch.Literal{l}
	}
	return []textsearch.Literal{l.Slice(n-tail, n), l.Slice(0, min(n, textsearch.MaxLength))}
}

func (t *Table) spellingOf(s Sought) (p spelling, ok bool) {
	if s.Column != WholeRecord {
		if p, ok = t.columnSpelling(s.Column); !ok {
			return p, false
		}
	}
	if s.AtPath {
		p.json, p.numbers = true, true
		if p.quote != "" { // it may stand within an escape of JSON
			p.escapes += `\`
		}
	}
	if p.json {
		// A pattern may cut a column out of an object that is the payload of an envelope.
		isScalar := s.Leading && s.Text != "" && !s.MayBe(0, "{[") && t.Envelope == nil && !t.hasPayloads()
		p.unsure += `"\`
		p.printed = !isScalar
	}
	if p.printed {
		p.unsure += "{}[],:"
	}
	lowersKeys := p.printed && t.Format.Name == "openx"
	p.cased = s.Cased || lowersKeys
	p.unsure += p.quote
	if c := t.files.Charset; !c.IsUTF8() && !c.IsUTF16() {
		p.escapes += "\x1b" // ISO-2022 shifts between charsets with it
	}
	return p, true
}

func (t *Table) columnSpelling(column int) (p spelling, ok bool) {
	if t.matched != nil {
		column = t.matched.places[column]
	}
	props, name := t.spec.props, t.spec.Columns[column].Name
	switch t.Framing.(type) {
	case textfile.AnyLine, textfile.Newline, textfile.ExactEnd, textfile.Entries:
	default: // finding the records costs as much as decoding them
		return p, false
	}
	isUnseen := func(path string) bool { return strings.HasPrefix(path+".", property.PathName(name)+".") }
	if slices.ContainsFunc(property.JSONStrings.Get(props), isUnseen) { // its values must show their type
		return p, false
	}
	if f := t.form; f != nil { // quotes may show that the file has another form
		return spelling{escapes: strings.ReplaceAll(string([]byte{f.Quote, f.Escape}), "\x00", "")}, !ReadsObjects(props)
	}
	inPairs := `"'\=|`
	if strings.Contains(name, logfields.Unnamed) {
		inPairs += " "
	}
	switch t.Format.Name {
	case "lines", "grok", "multidelimit":
	case "regex":
		if property.RegexFurther.Get(props) != "" {
			p.unsure = inPairs
		}
		p.json, p.numbers = ReadsObjects(props), ReadsObjects(props)
	case "logfmt":
		p.unsure = inPairs
	case "delimited":
		if text, ok := props.first(property.Escape.Key); ok {
			p.escapes = string([]byte{delimiter(text)})
		}
	case "csv":
		c, err := newCSVChars(props)
		p.escapes, p.quote = string([]byte{c.escape}), string([]byte{c.quote})
		return p, err == nil && !csvSpark(props)
	case "json", "cloudtrail", "openx":
		p.json, p.numbers = true, t.Format.Name != "openx" && !property.Exact.Get(props)
	case EnvelopeName:
		p.json, p.numbers, p.unsure = true, true, inPairs
	default:
		return p, false
	}
	if property.IgnoreColors.Get(props) && name != "message" { // a message keeps its codes
		p.escapes += ansi.Escape
	}
	if t.hasPayloads() {
		p.unsure = inPairs
	} else if t.choice != nil && !p.json { // a stray may be JSON
		p.escapes += `\`
	}
	return p, true
}

// afterEscape returns l without the leading bytes that may be the end of an escape such as \t or \u001f. Lenient
// parsers accept control characters, and print them in this way.
func afterEscape(l textsearch.Literal) textsearch.Literal {
	n := 0
	for n < min(len(l.Text), len("u001")) && l.MayBe(n, "u01") {
		n++
	}
	if n < len(l.Text) && l.MayBe(n, "0123456789abcdefABCDEFnrt") {
		n++
	}
	return l.Slice(n, len(l.Text))
}

// mayInvent reports whether l may be a part of a number or keyword that the record writes in another way.
func (p spelling) mayInvent(l textsearch.Literal) bool {
	if !p.json {
		return false
	}
	isNumber := l.Count("0123456789+-.eE") == len(l.Text) && strings.Count(l.Text, ".") < 2
	keyword, _ := textsearch.NewSet([]textsearch.Literal{l}).Index([]byte("true,false,null,-Infinity,NaN"), 0)
	return p.numbers && isNumber || keyword >= 0
}

// escapesOf returns literals of which a record has one if it spells l in another way.
func (p spelling) escapesOf(l textsearch.Literal) (escapes []textsearch.Literal) {
	for i := range len(p.escapes) {
		escapes = append(escapes, textsearch.Exact(p.escapes[i:i+1]))
	}
	for i := 1; i < len(l.Text) && p.quote != ""; i++ {
		escapes = append(escapes, l.Slice(i-1, i).Join(textsearch.Exact(p.quote)).Join(l.Slice(i, i+1)))
	}
	if !p.json {
		return union(nil, escapes)
	}
	code := `\u`
	if l.IsASCII() && !p.cased && l.Count("?") == 0 { // Java prints half a surrogate pair as ?
		code = `\u00`
	}
	escapes = append(escapes, textsearch.Exact(code))
	for c := ' '; c <= '~'; c++ { // lenient parsers drop a backslash before any character
		if l.Count(string(c)) > 0 && !strings.ContainsRune("bfnrtu", c) {
			escapes = append(escapes, textsearch.Exact(`\`+string(c)))
		}
	}
	if !l.IsASCII() {
		escapes = append(escapes, textsearch.Literal{Text: "\\\x80", Ignore: "\x00\x7f"})
	}
	return union(nil, escapes)
}

func (t *Table) foreignFor(l textsearch.Literal, p spelling) Foreign {
	switch c := t.files.Charset; {
	case p.cased, !c.IsUTF8() && !c.IsUTF16(): // the lower case of the Kelvin sign is k
		return AnyForeign
	case !l.IsASCII() && (t.files.Guess || p.json):
		return InvalidForeign
	}
	return NeverForeign
}

// HasKeys reports whether records name their values, so that any record may have one for which there is no column.
func (t *Table) HasKeys() bool {
	return t.Format.ByName || property.RegexFurther.Get(t.spec.props) != ""
}
