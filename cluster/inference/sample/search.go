package sample

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/proto/diag"
)

// Limits on the bytes of text that a search of the files reads. nearSearch applies to names that are probably misspelt, and to string values.
const (
	nearSearch int64 = 256 << 20
	farSearch  int64 = 2 << 30
)

const (
	searchedFiles = 100_000
	mostEvidence  = 256 << 10 // bytes of records after which a search ends
	mostFiles     = 8         // files with such records, after which it ends
)

// evidence holds records from a file that its sample did not include. If there are no records, the evidence is the file's header.
type evidence struct {
	path    string
	records []byte
	misfit  bool // a scan could not read the records
}

// needle is the target of a search.
type needle struct {
	text    string
	isName  bool
	isField bool                  // records match if they fill the last column of the table
	literal []byte                // in lower case; each record that matches has it
	matches func(rec []byte) bool // nil: only headers are searched
}

// anyName is a needle that matches every header containing a name that is not yet a column.
var anyName = needle{isName: true}

// nameNeedle returns a needle that matches the header names and keys that would become a column or field called name.
func nameNeedle(name string) needle {
	words := strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	if len(words) == 0 {
		words = []string{name}
	}
	n := needle{text: name, isName: true, literal: []byte(slices.MaxFunc(words, func(a, b string) int { return len(a) - len(b) }))}
	for i, w := range words {
		words[i] = regexp.QuoteMeta(w)
	}
	n.matches = regexp.MustCompile(`(?i)(^|[\s"])[^\pL\pN\s"]*` + strings.Join(words, `[^\pL\pN]+`) + `[^\pL\pN\s"]*("\s*:|=)`).Match
	return n
}

// valueNeedle returns a needle that matches records containing text as a whole word.
func valueNeedle(text string) needle {
	return needle{
		text: "'" + text, literal: bytes.ToLower([]byte(text)),
		matches: regexp.MustCompile(`(^|[^\pL\pN])` + regexp.QuoteMeta(strings.ToValidUTF8(text, "?")) + `($|[^\pL\pN])`).Match,
	}
}

// searcher searches files for a needle, reading them the same way as a table scan.
type searcher struct {
	needle
	table *serde.Table
	left  int64 // bytes that it may still read
	size  int   // of the records in found
	found []evidence
	seen  map[string]bool // names in the headers in found
	lower []byte
}

// search looks for n in the files of t, newest first. The boolean result is false if the search stopped at the byte limit.
func (t *Table) search(ctx context.Context, bound *catalog.Table, n needle, limit int64) (found []evidence, all bool, err error) {
	if n.matches != nil && len(n.literal) == 0 {
		return nil, true, nil
	}
	table, err := openTable(bound)
	if err != nil {
		return nil, false, err
	}
	return t.searchWith(ctx, table, n, limit)
}

func (t *Table) searchWith(ctx context.Context, table *serde.Table, n needle, limit int64) ([]evidence, bool, error) {
	s := searcher{needle: n, table: table, left: limit, seen: map[string]bool{}}
	files, all, err := t.searchable(ctx)
	if err != nil {
		return nil, false, err
	}
	refused := false // an archived object was not restored, so the others are not tried
	for _, o := range files {
		if refused && o.IsArchived() {
			continue
		}
		if s.left <= 0 || s.size >= mostEvidence || len(s.found) >= mostFiles && n.matches != nil {
			return s.found, false, nil
		}
		if err := s.file(ctx, t, o); ctx.Err() != nil {
			return nil, false, context.Cause(ctx)
		} else if o.IsArchived() && diag.KindOf(err) == diag.Denied {
			refused = true
		} else if err != nil && !isDamage(err) {
			return nil, false, err
		}
	}
	return s.found, all && s.left > 0, nil
}

// isDamage reports whether err is about the bytes of a file. A scan reports such errors.
func isDamage(err error) bool {
	return diag.KindOf(err) == diag.BadFile || errors.As(err, new(*textfile.DamagedError))
}

// searchable returns the files of t that may be readable, up to searchedFiles and newest first, and reports whether
// these are all.
func (t *Table) searchable(ctx context.Context) (files []connectors.Object, all bool, err error) {
	err = filesource.Each(ctx, t.set, t.Selection, func(o connectors.Object) error {
		if len(files) == searchedFiles {
			return filesource.ErrStop
		}
		if mayOpen := !o.IsArchived() || o.Archive == connectors.Tried; o.Size > 0 && mayOpen {
			files = append(files, o)
		}
		return nil
	})
	slices.SortFunc(files, func(a, b connectors.Object) int {
		return cmp.Or(b.ModTime.Compare(a.ModTime), cmp.Compare(b.Path, a.Path))
	})
	if errors.Is(err, filesource.ErrStop) {
		return files, false, nil
	}
	return files, true, err
}

func openTable(t *catalog.Table) (*serde.Table, error) {
	format, err := serde.Lookup(t.Format.Reader())
	if err != nil {
		return nil, err
	}
	spec := serde.Spec{Props: t.Properties()}
	for _, c := range t.Columns {
		spec.Columns = append(spec.Columns, serde.Column{Name: c.Name, Type: c.Type})
	}
	return format.Open(spec)
}

func (s *searcher) file(ctx context.Context, t *Table, o connectors.Object) error {
	in, done, err := t.openInput(ctx, s.table, o)
	if err != nil {
		return err
	}
	defer done()
	if readsRecords := s.matches != nil || s.isField; !readsRecords || (s.isName && s.table.HasForms()) {
		s.left -= csvform.HeadBytes
		s.header(o.Path, in.Unknown)
		return nil
	}
	r, e := s.table.NewReader(), evidence{path: o.Path}
	r.Reset(in, textfile.Range{End: math.MaxInt64, Header: s.table.Header})
	for err == nil && s.left > 0 && s.size+len(e.records) < mostEvidence && ctx.Err() == nil {
		var c textfile.Chunk
		if c, err = r.Next(); err != nil {
			break
		}
		s.left -= int64(len(c.Data))
		switch {
		case c.Long:
		case s.isField:
			e.records, err = s.appendWithField(e.records, c.Data)
		default:
			e.records = s.appendMatches(e.records, c.Data)
		}
	}
	if len(e.records) > 0 {
		s.found, s.size = append(s.found, e), s.size+len(e.records)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// header checks the header of the file at path. The second argument lists the names in the header that are not columns yet. The file is recorded as
// evidence if one of those names matches the search and has not been seen in another file.
func (s *searcher) header(path string, unknown []string) {
	if slices.ContainsFunc(unknown, func(name string) bool {
		return !s.seen[name] && (s.text == "" || !s.table.MatchesByName() || csvform.Name(name) == csvform.Name(s.text))
	}) {
		s.found = append(s.found, evidence{path: path})
		for _, name := range unknown {
			s.seen[name] = true
		}
	}
}

// appendMatches appends the records of a chunk that contain the needle.
func (s *searcher) appendMatches(dst, chunk []byte) []byte {
	if !s.hasLiteral(chunk) {
		return dst
	}
	for len(chunk) > 0 {
		rec, n := s.table.Framing.Next(chunk, true)
		if chunk = chunk[n:]; s.hasLiteral(rec) && s.matches(rec) {
			dst = append(append(dst, rec...), '\n')
		}
	}
	return dst
}

func (s *searcher) hasLiteral(b []byte) bool {
	if slices.ContainsFunc(s.literal, func(c byte) bool { return c >= 0x80 }) {
		return bytes.Contains(bytes.ToLower(b), s.literal)
	}
	s.lower = append(s.lower[:0], b...)
	textsearch.Lower(s.lower)
	for rest := s.lower; ; {
		at := bytes.Index(rest, s.literal)
		if at < 0 {
			return false
		}
		if end := at + len(s.literal); end == len(rest) || rest[end] < 'a' || rest[end] > 'z' {
			return true
		}
		rest = rest[at+1:] // the start of a longer word is no match, and the pattern is slow
	}
}
