package sample

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file classifies files into kinds, each of which can be one table. Paths of one shape form a group. A few files
// of each group are inspected (see looks.go), and groups that look alike form a kind.

// mostDivided is the number of files up to which a group is divided by the look of each.
const mostDivided = 256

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
	var bySize []connectors.Object
	for _, f := range files {
		if looks[f.Path].class != "" {
			bySize = append(bySize, f)
		}
	}
	slices.SortStableFunc(bySize, func(a, b connectors.Object) int { return cmp.Compare(b.Size, a.Size) })
	for _, f := range bySize {
		l := looks[f.Path]
		switch {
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
