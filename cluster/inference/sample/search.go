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
	"github.com/winnowdb/winnow/connectors/stores/prefetch"
	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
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
	// fewFiles is how many files a search reads for a key if the query stops early, or after a match if it may be repeated.
	fewFiles = 32
)

// evidence holds records from a file that its sample did not include. If there are no records, the evidence is the file's header.
type evidence struct {
	Path    string
	Records []byte
	Misfit  bool // a scan could not read the records
}

// needle is the target of a search.
type needle struct {
	text    string
	isName  bool
	isKey   bool                  // the name is a key of JSON text, for which the search only finds a type
	isField bool                  // records match if they fill the last column of the table
	literal []byte                // in lower case; each record that matches has it
	matches func(rec []byte) bool // nil: only headers are searched

	addsKeys bool // the statement fails without the name, so the keys of objects may get columns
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

// search looks for n in the files of t, newest first. The boolean result is false if it has left out some of them.
func (t *Table) search(ctx context.Context, bound *catalog.Table, n needle, in searchScope) (found []evidence, all bool, err error) {
	if n.matches != nil && len(n.literal) == 0 {
		return nil, true, nil
	}
	table, err := openTable(bound)
	if err != nil {
		return nil, false, err
	}
	return t.searchWith(ctx, table, n, in)
}

func (t *Table) searchWith(ctx context.Context, table *serde.Table, n needle, in searchScope) ([]evidence, bool, error) {
	s := searcher{needle: n, table: table, left: in.limit, seen: map[string]bool{}}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := s.expect(ctx, t, in.files); err != nil {
		return nil, false, err
	}
	refused := false // an archived object was not restored, so the others are not tried
	afterMatch := 0
	for _, o := range in.files {
		if refused && o.IsArchived() {
			continue
		}
		if s.left <= 0 || s.size >= mostEvidence || len(s.found) >= mostFiles && n.matches != nil {
			return s.found, false, nil
		}
		if in.isFirst && len(s.found) > 0 {
			if afterMatch++; afterMatch > fewFiles {
				return s.found, false, nil
			}
		}
		if err := s.file(ctx, t, o); ctx.Err() != nil {
			return nil, false, context.Cause(ctx)
		} else if o.IsArchived() && diag.KindOf(err) == diag.Denied {
			refused = true
		} else if err != nil && !isDamage(err) {
			return nil, false, err
		}
	}
	return s.found, in.isComplete && s.left > 0, nil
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
		if mayOpen(o) {
			files = append(files, o)
		}
		return nil
	})
	slices.SortFunc(files, newestFirst)
	if errors.Is(err, filesource.ErrStop) {
		return files, false, nil
	}
	return files, true, err
}

func mayOpen(o connectors.Object) bool {
	return o.Size > 0 && (!o.IsArchived() || o.Archive == connectors.Tried)
}

func newestFirst(a, b connectors.Object) int {
	return cmp.Or(b.ModTime.Compare(a.ModTime), cmp.Compare(b.Path, a.Path))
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

func (s *searcher) readsOnlyHeaders() bool {
	readsRecords := s.matches != nil || s.isField
	isInHeader := s.isName && !s.addsKeys && s.table.HasForms()
	return !readsRecords || isInHeader
}

// firstBytes returns the size of the first request for a file. That for records is the same as a scan's.
func (s *searcher) firstBytes() int64 {
	if s.readsOnlyHeaders() {
		return headStep
	}
	return prefetch.PartSize
}

// expect has a remote store request the files in parallel, until ctx ends. It begins with few, as a match may be near.
func (s *searcher) expect(ctx context.Context, t *Table, files []connectors.Object) error {
	store, err := t.set.Store(t.Location)
	if remote, ok := store.(connectors.Expecter); ok {
		var ranges []connectors.Range
		for _, o := range files {
			if !o.IsArchived() {
				ranges = append(ranges, connectors.Range{Object: o, Len: min(o.Size, s.firstBytes())})
			}
		}
		remote.Expect(meter.For(ctx, meter.Sample), ranges, true)
	}
	return err
}

// hasInString reports whether the samples have a key within a JSON string. Inference does not look into those.
func (t *Table) hasInString(key string) bool {
	has := regexp.MustCompile(`(?i)\\"` + regexp.QuoteMeta(strings.ToValidUTF8(key, "?")) + `\\+"\s*:`).Match
	return slices.ContainsFunc(t.samples, func(s infer.Sample) bool { return has(s.Text) || slices.ContainsFunc(s.More, has) })
}

func (s *searcher) file(ctx context.Context, t *Table, o connectors.Object) error {
	in, done, err := t.openInput(ctx, s.table, o, s.firstBytes())
	if err != nil {
		return err
	}
	defer done()
	if s.readsOnlyHeaders() || s.table.HasForms() && s.isName {
		s.header(o.Path, in.Unknown)
	}
	if s.readsOnlyHeaders() {
		s.left -= csvform.HeadBytes
		return nil
	}
	r, e := s.table.NewReader(), evidence{Path: o.Path}
	r.Reset(in, textfile.Range{End: math.MaxInt64, Header: s.table.Header})
	for err == nil && s.left > 0 && s.size+len(e.Records) < mostEvidence && ctx.Err() == nil {
		var c textfile.Chunk
		if c, err = r.Next(); err != nil {
			break
		}
		s.left -= int64(len(c.Data))
		switch {
		case c.Long:
		case s.isField:
			e.Records, err = s.appendWithField(e.Records, c.Data)
		default:
			e.Records = s.appendMatches(e.Records, c.Data)
		}
	}
	if len(e.Records) > 0 {
		s.found, s.size = append(s.found, e), s.size+len(e.Records)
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
		s.found = append(s.found, evidence{Path: path})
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
