package sample

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file classifies files into kinds, each of which can be one table. Paths of one shape form a group. A few files of each group are inspected,
// and groups that look alike form a kind.

const (
	mostDivided = 256      // files of a group that is divided by the look of each
	lookedBytes = 16 << 10 // of a file's text
	compression = 8        // the usual ratio
	largeBytes  = 2 << 20  // of text, from which no sample covers most of it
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

// kind is a set of files that appear to have the same format.
type kind struct {
	look
	files    []connectors.Object
	others   []look // of files in other formats, which its table reads too
	mixed    string // describes a file that differs from the others although its name is similar
	empty    bool   // none of the files has text
	hasEmpty bool   // an empty kind has joined it
}

func (k *kind) size() int64 {
	if k.empty {
		return 0
	}
	return textSize(k.files...)
}

// textSize estimates the bytes of text in files.
func textSize(files ...connectors.Object) (n int64) {
	for _, f := range files {
		if textfile.HasCompressedName(f.Path) {
			n += compression * f.Size
		} else {
			n += f.Size
		}
	}
	return n
}

// tree is the files at a location, and their kinds once a sorter has seen them.
type tree struct {
	filesource.Selection
	folder   string            // above the first wildcard, with a slash
	matches  func(string) bool // nil: the location has no wildcards
	files    []connectors.Object
	complete bool // files are all that there are

	shapes map[string]string // by path
	looks  map[string]look   // by path, of some files
	kinds  []*kind           // the largest first
	strays *kind             // the files that are not data
	unread bool              // the sorter could not read some file
}

func (t *tree) isLarge() bool { return textSize(t.files...) >= largeBytes }

func survey(ctx context.Context, set *connectors.Set, sel filesource.Selection) (t *tree, err error) {
	folder, matches := connectors.Glob(sel.Location)
	t = &tree{Selection: sel, folder: strings.TrimSuffix(folder, "/") + "/", matches: matches}
	t.files, t.complete, err = filesource.Survey(ctx, set, sel)
	return t, err
}

// uniform reports whether all files belong to one table.
func (t *tree) uniform() bool { return len(t.kinds) == 1 && len(t.strays.files) == 0 }

// first returns the kind that a query on the location reads. The size of a workbook says little about its data, and
// the digests of a quiet account are larger than its events.
func (t *tree) first() *kind {
	i := slices.IndexFunc(t.kinds, func(k *kind) bool { return k.class != workbookFile && k.class != digests })
	return t.kinds[max(i, 0)]
}

// sorter classifies the files of one folder into kinds.
type sorter struct {
	store    connectors.Store
	options  infer.Options
	most     int               // groups; with more, only the extensions of files count
	few      int               // files of a group that are all looked at
	families bool              // files whose columns have mostly different names are different kinds
	folder   string            // of the tree that it sorts
	shapes   map[string]string // likewise
	glances  bool              // it sees only the first lines of files
}

// sort groups the files of t by format. If no file is data, all files form one kind.
func (s *sorter) sort(ctx context.Context, t *tree) error {
	data := slices.DeleteFunc(slices.Clone(t.files), namedAsNoData)
	t.shapes = shapesOf(t.folder, data, s.most)
	for _, f := range t.files {
		if _, isData := t.shapes[f.Path]; !isData {
			t.shapes[f.Path] = namePattern(t.relative(f))
		}
	}
	s.folder, s.shapes = t.folder, t.shapes
	groups := groupsOf(data, func(p string) string { return t.shapes[p] })
	if len(groups) > s.most {
		groups = groupsOf(data, extension)
	}
	if !t.complete || len(data) > mostDivided {
		s.few = 2
	}
	looks := map[string]look{}
	readable := make([][]connectors.Object, len(groups))
	for i, g := range groups {
		readable[i] = filesource.ToSample(g)
	}
	if isPlain := len(data) < 2 || t.isLarge() && s.areAlike(ctx, readable, looks); !isPlain {
		clear(looks)
		if err := s.lookAtGroups(ctx, readable, t.complete, looks); err != nil {
			return err
		}
	}
	t.looks = looks
	for _, l := range looks {
		t.unread = t.unread || l.class == ""
	}
	var found []*kind
	for _, g := range groups {
		found = append(found, s.divide(g, looks)...)
	}
	if t.kinds = s.merge(found); len(t.kinds) == 0 {
		t.kinds = []*kind{{files: t.files}}
	}
	kept, oneWorkbook := pathsOf(t.kinds), len(t.kinds) == 1 && len(t.files) > 0 && namedAsWorkbook(t.kinds[0].files[0])
	t.strays = &kind{look: look{class: noData}}
	for _, f := range t.files {
		isLock := oneWorkbook && strings.HasPrefix(path.Base(f.Path), "~$") // it records who has the workbook open
		if !kept[f.Path] && !isLock {
			t.strays.files = append(t.strays.files, f)
		}
	}
	return nil
}

func pathsOf(kinds []*kind) map[string]bool {
	paths := map[string]bool{}
	for _, k := range kinds {
		for _, f := range k.files {
			paths[f.Path] = true
		}
	}
	return paths
}

// groupsOf groups files by a key of their paths.
func groupsOf(files []connectors.Object, key func(path string) string) (groups [][]connectors.Object) {
	index := map[string]int{}
	for _, f := range files {
		k := key(f.Path)
		if _, ok := index[k]; !ok {
			index[k], groups = len(groups), append(groups, nil)
		}
		groups[index[k]] = append(groups[index[k]], f)
	}
	return groups
}

var noDataName = lazyregexp.New(`(?i)^((readme|license|licence|copying|changelog|makefile)(\.(txt|rst))?$|` +
	`~\$|(thumbs\.db|desktop\.ini)$)`)

// noDataExtension is apart from noDataName, since a search at each position of each name is slow.
var noDataExtension = lazyregexp.New(`(?i)^\.(md|png|jpe?g|gif|svg|ico|webp|bmp|tiff?|pdf|docx?|pptx?|html?|css|js|py|ipynb|sh|sql|mp[34])$`)

// probeName matches the files with which services test that they may write to a bucket.
var probeName = lazyregexp.New(`^(ELB\w+LogTestFile|ConfigWritabilityCheckFile|aws-logs-write-test|` +
	`aws-programmatic-access-test-object|ownership-challenge(-\w+)?\.txt)$`)

func namedAsProbe(o connectors.Object) bool { return probeName().MatchString(path.Base(o.Path)) }

func namedAsNoData(o connectors.Object) bool {
	name := path.Base(o.Path)
	return !textfile.HasCompressedName(name) &&
		(noDataName().MatchString(name) || noDataExtension().MatchString(path.Ext(name)) || namedAsProbe(o))
}

// divide turns a group of files into a single kind, or into several kinds if all files have been inspected and their formats differ. Rotated copies of a
// file stay together.
func (s *sorter) divide(group []connectors.Object, looks map[string]look) []*kind {
	whole := s.kindOf(group, looks)
	unseen := slices.ContainsFunc(filesource.ToSample(group), func(o connectors.Object) bool {
		_, seen := looks[o.Path]
		return !seen
	})
	if whole.class == workbookFile {
		return s.kindsOf(groupsOf(group, func(p string) string { return p }), map[string]look{}, whole.look)
	}
	if whole.mixed == "" || unseen {
		return []*kind{whole}
	}
	var kinds []*kind
	for _, files := range groupsOf(group, func(p string) string { return s.shapes[p] }) {
		parts := [][]connectors.Object{files}
		if s.kindOf(files, looks).mixed != "" {
			parts = groupsOf(files, unrotated)
		}
		kinds = append(kinds, s.kindsOf(parts, looks, whole.look)...)
	}
	return kinds
}

// kindsOf returns a kind for each group of files. The last argument is the default format, for groups with no recognizable format.
func (s *sorter) kindsOf(groups [][]connectors.Object, looks map[string]look, usual look) (kinds []*kind) {
	for _, g := range groups {
		k := s.kindOf(g, looks)
		if k.vague() {
			k.look = usual
		}
		kinds = append(kinds, k)
	}
	return kinds
}

// kindOf returns a single kind that holds all the files. Its format is that of the largest file with a recognizable format.
func (s *sorter) kindOf(files []connectors.Object, looks map[string]look) *kind {
	k, shown := &kind{files: slices.Clip(files)}, ""
	k.empty = !slices.ContainsFunc(files, func(o connectors.Object) bool {
		const emptyGzip = 20 // bytes, without the name that its header may have
		l, seen := looks[o.Path]
		mayBeEmpty := !seen && strings.HasSuffix(o.Path, ".gz") && o.Size <= int64(emptyGzip+len(path.Base(o.Path)))
		return !l.isEmpty() && !mayBeEmpty
	})
	bySize := slices.Clone(files)
	slices.SortStableFunc(bySize, func(a, b connectors.Object) int { return cmp.Compare(b.Size, a.Size) })
	for _, f := range bySize {
		l := looks[f.Path]
		switch {
		case l.class == "":
		case k.class == "", k.class == noData, k.vague() && l.class != noData && !l.vague():
			k.look, shown = l, f.Path
		case l.vague() || l.class == noData || k.mixed != "" || l.sharesPrefix(k.look) || l.formats.Overlap(k.formats):
		case l.class != k.class && l.joins(k.look) && s.areOneLog(shown, f.Path):
			k.others = append(k.others, l)
		case l.class != k.class || l.class == infer.DelimitedKind && !s.alike(k.look, l):
			k.mixed = fmt.Sprintf("%s (%s) and %s (%s) differ in format, and no file name pattern separates them", shown, k.what, f.Path, l.what)
		}
	}
	return k
}

// joins reports whether one table can read files with the formats l and other.
func (l look) joins(other look) bool {
	return (l.detects && other.foreign) || (l.foreign && other.detects)
}

var datedPath = lazyregexp.New(`(?:19|20)\d\d(?:\D|/month=)?[01]\d\D?`)

// areOneLog reports whether two paths belong to one table, whatever their formats. Where each kind gets a table, a
// number may be what tells programs apart, so the paths must have a date or be rotations.
func (s *sorter) areOneLog(a, b string) bool {
	inSeries := unrotated(a) == unrotated(b) || datedPath().MatchString(strings.TrimPrefix(a, s.folder))
	return s.shapes[a] == s.shapes[b] && s.options.DetectsFormats() && (inSeries || !s.families)
}

// shareFormat reports whether some files of a and of b look alike.
func (s *sorter) shareFormat(a, b *kind) bool {
	return slices.ContainsFunc(a.looks(), func(l look) bool {
		return slices.ContainsFunc(b.looks(), func(other look) bool { return s.alike(l, other) })
	})
}

func (k *kind) differs() bool { return k.mixed != "" || k.others != nil }

// toSample is like spread, with a file of each format that was seen.
func (k *kind) toSample(files []connectors.Object) []connectors.Object {
	some, seen := spread(files), map[string]bool{}
	mayMissText := k.hasEmpty && k.file.Path != ""
	for _, l := range k.looks() {
		isIt := func(o connectors.Object) bool { return o.Path == l.file.Path }
		if (k.others != nil || mayMissText) && !seen[l.class] && !slices.ContainsFunc(some, isIt) {
			some = append(some, l.file)
		}
		seen[l.class] = true
	}
	return some
}

func (k *kind) looks() []look { return append([]look{k.look}, k.others...) }

// alike reports whether files with the formats a and b can belong to the same table.
func (s *sorter) alike(a, b look) bool {
	if a.sharesPrefix(b) || a.formats.Overlap(b.formats) {
		return true
	}
	if a.class != b.class || a.start != b.start || a.class == workbookFile {
		return false
	}
	if !s.families {
		return true
	}
	shared := 0
	for _, name := range a.columns {
		if slices.Contains(b.columns, name) {
			shared++
		}
	}
	switch {
	case a.class == infer.DelimitedKind, serde.Columnar(a.class) != nil:
		return 2*shared > max(len(a.columns), len(b.columns))
	case a.class == infer.JSONKind: // records need not have all keys
		return 2*shared >= min(len(a.columns), len(b.columns))
	}
	return true
}

// merge combines kinds with compatible formats, drops kinds that are not data, and sorts the rest by size. Files with no recognizable format join a kind
// with the same extension, if that extension indicates a format. Unreadable files join the largest kind, so that queries on its table report them.
func (s *sorter) merge(found []*kind) (kinds []*kind) {
	bySize := func(a, b *kind) int { return cmp.Compare(b.size(), a.size()) }
	slices.SortStableFunc(found, bySize)
	for _, vague := range []bool{false, true} {
		for _, k := range found {
			if k.vague() != vague || k.class == noData {
				continue
			}
			ext := extension(k.files[0].Path)
			i := slices.IndexFunc(kinds, func(known *kind) bool {
				if vague && (k.class == "" || !s.families && ext != ".log" && ext != ".txt" && ext != "") && extension(known.files[0].Path) == ext {
					return known.class != workbookFile
				}
				return s.shareFormat(known, k)
			})
			if k.empty && !s.families {
				i = slices.IndexFunc(kinds, func(known *kind) bool { return known.text.Text != nil || known.empty })
			}
			if i < 0 && k.class == "" {
				i = slices.IndexFunc(kinds, func(known *kind) bool { return known.class != workbookFile })
			}
			if i < 0 {
				kinds = append(kinds, k)
			} else {
				kinds[i].files, kinds[i].mixed = append(kinds[i].files, k.files...), cmp.Or(kinds[i].mixed, k.mixed)
				kinds[i].hasEmpty = kinds[i].hasEmpty || k.empty
				if k.others != nil {
					kinds[i].others = append(kinds[i].others, k.looks()...)
				}
			}
		}
	}
	for _, k := range kinds {
		slices.SortFunc(k.files, func(a, b connectors.Object) int { return strings.Compare(a.Path, b.Path) })
	}
	slices.SortStableFunc(kinds, bySize)
	return kinds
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

// firstKind returns what a single table over t reads, and the listed files of it. The notes say what is left out.
func (t *tree) firstKind() (sel filesource.Selection, files []connectors.Object, notes []warning.Warning) {
	first := t.first()
	if first.mixed != "" {
		notes = append(notes, warning.MixedFormats.New("unsure: "+first.mixed))
	}
	if t.uniform() {
		return t.Selection, t.files, notes
	}
	if first.class == workbookFile && len(t.kinds) > 1 {
		return t.Selection, t.files, nil // no table has several, and none of them comes first
	}
	sel, ok := t.selection(first)
	if !ok {
		return t.Selection, t.files, []warning.Warning{warning.MixedFormats.New("unsure: there are " + inseparable)}
	}
	var left []string
	for _, k := range t.kinds {
		if k != first && len(left) < maxNamed {
			pattern := cmp.Or(oneOf(t.patterns(k)), t.relative(k.files[0]))
			left = append(left, fmt.Sprintf("'%s%s' (%s)", t.folder, pattern, k.what))
		}
	}
	if more := len(t.kinds) - 1 - maxNamed; more > 0 {
		left = append(left, fmt.Sprintf("%d more kinds, for which winnow PATH creates tables", more))
	}
	if len(t.strays.files) > 0 {
		left = append(left, someNames(t.strays.files)+" (no data)")
	}
	note := "files of other kinds are left out: " + strings.Join(left, ", ")
	if sel.Location != t.Location {
		note = fmt.Sprintf("only '%s' is read, and %s", sel.Location, note)
	}
	code := warning.OtherKinds
	mayBeDamaged := func(o connectors.Object) bool { return !namedAsNoData(o) }
	if len(t.kinds) == 1 && !slices.ContainsFunc(t.strays.files, mayBeDamaged) { // images and documents have no rows
		code = warning.Inferred
	}
	return sel, first.files, append(notes, code.New(note))
}

const inseparable = "several kinds of files, and no file name pattern separates them"

// maxNamed is the maximum number of files or kinds that a message names.
const maxNamed = 5

// shortList joins the first maxNamed items for a message, with an ellipsis for the others.
func shortList(items []string) string {
	if len(items) > maxNamed {
		return strings.Join(items[:maxNamed], ", ") + ", …"
	}
	return strings.Join(items, ", ")
}

func someNames(files []connectors.Object) string {
	var names []string
	for _, f := range files[:min(len(files), maxNamed)] {
		names = append(names, path.Base(f.Path))
	}
	if len(files) > maxNamed {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), len(files)-maxNamed)
	}
	return strings.Join(slices.Compact(names), ", ")
}
