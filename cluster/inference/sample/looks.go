package sample

import (
	"bytes"
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file judges the formats of files by their first bytes.

const (
	lookedBytes = 16 << 10 // of a file's text
	atOnce      = 8        // files
)

// Classes of non-text files. The classes of text files come from infer.Guess.Kind, and that of a columnar file is its format.
const (
	noData       = "no data"
	workbookFile = "workbook"
)

// digests is the class of the checksum files that CloudTrail writes beside its events.
const digests = "CloudTrail's digests"

// look describes the format of a file, as judged from its first bytes.
type look struct {
	file connectors.Object
	text infer.Sample // its start, if it is text
	err  error        // why the file cannot be read

	class   string // "": nothing, because the file cannot be read
	what    string
	start   string // record.start of a log of messages
	columns []string
	formats infer.LineFormats
	// detects says that its table would also read files of other formats, and foreign that such a table would read it.
	detects, foreign bool
	prefix           string // the envelope at the start of its lines, if their further format is irrelevant
}

func (l look) sharesPrefix(other look) bool { return l.prefix != "" && l.prefix == other.prefix }

// vague reports whether the file's format is inconclusive. Such a file could be a damaged or nearly empty file of any format.
func (l look) vague() bool { return l.class == "" || l.class == infer.LinesKind }

// isEmpty reports whether the file has no text, like a compressed copy of an empty log.
func (l look) isEmpty() bool { return l.text.Whole && len(bytes.TrimSpace(l.text.Text)) == 0 }

// joins reports whether one table can read files with the formats l and other.
func (l look) joins(other look) bool {
	return (l.detects && other.foreign) || (l.foreign && other.detects)
}

// areAlike reports whether the first lines of the files show one clear format. It is much faster than a full look.
func (s sorter) areAlike(ctx context.Context, groups [][]connectors.Object, looks map[string]look) bool {
	s.glances = true
	if s.lookAtGroups(ctx, groups, false, looks) != nil {
		return false // the full look reports it
	}
	first := looks[groups[0][0].Path]
	for _, l := range looks {
		if l.vague() || l.class == noData || !s.alike(first, l) {
			return false
		}
	}
	return true
}

// lookAtGroups detects file formats and stores them in looks. It inspects every file of a small group, but only the first and last file of a larger one.
// If those two differ, it inspects the files between them too, provided that the groups are complete.
func (s *sorter) lookAtGroups(
	ctx context.Context, groups [][]connectors.Object, complete bool, looks map[string]look,
) error {
	var files []connectors.Object
	for _, g := range groups {
		if len(g) > s.few {
			g = []connectors.Object{g[0], g[len(g)-1]}
		}
		files = append(files, g...)
	}
	if err := s.lookAtAll(ctx, files, looks); err != nil || !complete {
		return err
	}
	files = nil
	for _, g := range groups {
		if len(g) > s.few && len(g) <= mostDivided && s.kindOf(g, looks).differs() {
			files = append(files, g[1:len(g)-1]...)
		}
	}
	return s.lookAtAll(ctx, files, looks)
}

// lookAtAll detects the format of each file and stores it in byPath.
func (s *sorter) lookAtAll(ctx context.Context, files []connectors.Object, byPath map[string]look) error {
	looks := make([]look, len(files))
	var all errgroup.Group
	all.SetLimit(atOnce)
	for i, f := range files {
		all.Go(func() error {
			looks[i] = s.lookAt(ctx, f)
			if isPassing(looks[i].err) {
				return looks[i].err
			}
			return ctx.Err()
		})
	}
	err := all.Wait()
	for i, f := range files {
		looks[i].file = f
		byPath[f.Path] = looks[i]
	}
	return err
}

// lookAt detects the format of a file. It returns no class for an unreadable file. Such a file stays in a table, so that queries on the table
// report the error.
func (s *sorter) lookAt(ctx context.Context, o connectors.Object) look {
	if namedAsWorkbook(o) || strings.EqualFold(path.Ext(o.Path), ".xls") {
		return look{class: workbookFile, what: "a workbook"}
	}
	preload(s.store, o, extent{start: lookedBytes})
	head, err := headOf(ctx, s.store, []connectors.Object{o})
	if err != nil {
		return look{err: err}
	}
	if format := serde.Recognize(head); format != nil {
		g, _, err := guessColumnar(ctx, format, s.store, []connectors.Object{o}, quick)
		if err != nil {
			return look{err: err}
		}
		return lookOf(g, format.Name)
	}
	start, err := sampleFile(ctx, s.store, o, s.options.Encoding, extent{start: lookedBytes})
	switch {
	case diag.KindOf(err) == diag.BadFile && slices.Contains(head, 0) && !textfile.HasCompressedName(o.Path) && !errors.As(err, new(*textfile.DamagedError)):
		return look{class: noData}
	case err != nil:
		return look{err: err}
	}
	if s.glances {
		start = infer.Glance(start)
		if header, _, _ := strings.Cut(string(start.Text), "\n"); csvform.HintsOf(o.Path).Tabular {
			return look{class: infer.DelimitedKind, start: header, columns: []string{header}} // like equal headers
		}
	}
	stored := s.options
	stored.Plain = !s.glances // files in the same envelope are one kind, whatever their payloads
	g := infer.Infer([]infer.Sample{start}, stored)
	if s.glances && !g.IsRegular() {
		return look{}
	}
	onlyContent := len(g.Columns) == 1 && g.Columns[0].Name == "content"
	if onlyContent && path.Base(o.Path) == "test.txt.gz" { // Cloudflare's test of the bucket
		return look{class: noData}
	}
	l := lookOf(g, g.Kind())
	l.text = start
	if !l.foreign && !s.glances && !csvform.HintsOf(o.Path).Tabular { // it may have two formats
		events := infer.Infer([]infer.Sample{start}, s.options)
		l.detects, l.foreign = events.CanDetectFormats(), events.NamesFields() || infer.AreEntries(start)
		if events.ReadsObjects() { // how the plain form cuts them depends on the keys of each file
			l.class, l.what, l.columns = events.Kind(), events.What, columnNames(events)
		}
	}
	l.prefix = infer.PrefixOf(start)
	if l.prefix != "" && s.families { // a table decodes one format of payloads, so web servers get their own
		g = infer.WholeLines(start, stored)
		return lookOf(g, g.Kind())
	}
	isTable := l.class == infer.DelimitedKind && len(l.columns) > 1
	if mayMix := l.prefix == "" && l.class != infer.JSONKind && !isTable; mayMix && !s.glances {
		stored.Plain = false
		l.formats = infer.Infer([]infer.Sample{start}, stored).LineFormats()
	}
	return l
}

func lookOf(g *infer.Guess, class string) look {
	l := look{class: class, what: g.What, columns: columnNames(g), detects: g.CanDetectFormats(), foreign: g.NamesFields()}
	if i := slices.IndexFunc(g.Table, func(p infer.Prop) bool { return p.Key == property.RecordStart.Key }); i >= 0 {
		l.start = g.Table[i].Value
	}
	if slices.Contains(l.columns, "digeststarttime") {
		l = look{class: digests, what: digests}
	}
	return l
}
