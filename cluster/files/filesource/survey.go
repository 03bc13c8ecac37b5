package filesource

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings"
)

// The limits of a survey.
const (
	wholeTree    = 2000 // files of a tree that is listed completely
	surveyDepth  = 24   // levels
	surveyWidth  = 48   // branches that are listed at each level
	likeDates    = 3    // of these, branches that differ only in their dates: the first, the middle and the last
	likeOthers   = 16   // or in other numbers, such as accounts, which may hold different things
	branchListed = 10_000
	branchFiles  = 200 // files that are kept of one listing

	besideArchived = 8 // further files that are kept of a shape with archived ones, because they can be read
)

// Survey returns files that show what a tree holds, sorted by path. These are all its data files if complete is true.
// Otherwise they come from both ends and the middle of each differently named part of the tree, at a cost that does
// not grow with the age of an archive. Archived objects are among them (see ToSample); if it meets nothing else, it
// lists the tree until it finds files that can be read. With sel.Closed, the closed places that it meets come last.
func Survey(ctx context.Context, set *connectors.Set, sel Selection) (files []connectors.Object, complete bool, err error) {
	sel.everyName = true          // a link must not hide the folder that its file is in
	var empty []connectors.Object // they too are compressed by rotation
	var closed []connectors.Object
	err = Each(ctx, set, sel, func(o connectors.Object) error {
		if o.IsClosed() {
			if mayHaveRows := o.Size > 0 || o.Access == connectors.Unlisted; mayHaveRows && len(closed) < wholeTree {
				closed = append(closed, o)
			}
			return nil
		}
		if o.Size == 0 && len(empty) < wholeTree {
			empty = append(empty, o)
		}
		if !isData(o) {
			return nil
		}
		if len(files) == wholeTree {
			return ErrStop
		}
		files = append(files, o)
		return nil
	})
	complete = err == nil
	if errors.Is(err, ErrStop) {
		files, err = surveyLevels(ctx, set, sel, thin(files))
		if err == nil && lacksReadable(files) {
			files, err = appendReadable(ctx, set, sel, files)
		}
	}
	files = sortedOnce(files, func(o connectors.Object) string { return o.Path })
	if err == nil {
		err = markUnfinished(ctx, set, sel.Location, files, empty)
	}
	return append(files, closed...), complete, err
}

func isData(o connectors.Object) bool {
	return o.Size > 0 && !o.IsClosed() && !o.Archive.LeftOut(settings.ReadAll) && !strings.HasSuffix(o.Path, "/")
}

// lacksReadable reports whether files are all archived, apart from lone ones such as a README.
func lacksReadable(files []connectors.Object) bool {
	byPath := func(o connectors.Object) string { return o.Path }
	for _, group := range ByShape(sortedOnce(slices.Clone(files), byPath), byPath) {
		if len(group) > 1 && len(withoutArchived(group)) > 0 {
			return false
		}
	}
	return slices.ContainsFunc(files, connectors.Object.IsArchived)
}

// appendReadable appends the first files of the tree that are not archived.
func appendReadable(
	ctx context.Context, set *connectors.Set, sel Selection, files []connectors.Object,
) ([]connectors.Object, error) {
	enough := len(files) + branchFiles
	err := Each(ctx, set, sel, func(o connectors.Object) error {
		if isData(o) && !o.IsArchived() {
			files = append(files, o)
		}
		if len(files) == enough {
			return ErrStop
		}
		return nil
	})
	if errors.Is(err, ErrStop) {
		return files, nil
	}
	return files, err
}

// surveyLevels appends files from some branches of each level.
func surveyLevels(
	ctx context.Context, set *connectors.Set, sel Selection, files []connectors.Object,
) ([]connectors.Object, error) {
	store, err := set.Store(sel.Location)
	if err != nil {
		return nil, err
	}
	n := names{store: store, selector: connectors.NewSelector(sel.Location, sel.Exclude...), most: branchListed}
	n = n.withClosed()
	unwanted := func(o connectors.Object) bool {
		return !isData(o) || connectors.Hidden(path.Base(o.Path)) || !n.selector.Match(o.Path)
	}
	branches := []branch{{prefix: n.selector.Folder + "/"}}
	for depth := 0; depth < surveyDepth && len(branches) > 0; depth++ {
		levels := make([]level, len(branches))
		g, ctx := errgroup.WithContext(ctx)
		g.SetLimit(listings)
		for i, b := range branches {
			g.Go(func() (err error) {
				levels[i], _, err = n.list(ctx, b)
				levels[i].files = thin(slices.DeleteFunc(levels[i].files, unwanted))
				return err
			})
		}
		if err := g.Wait(); err != nil {
			return nil, err
		}
		var below []branch
		for _, l := range levels {
			files = append(files, l.files...)
			below = append(below, l.branches...)
		}
		branches = someBranches(slices.DeleteFunc(below, func(b branch) bool {
			return connectors.Hidden(path.Base(b.prefix)) || !n.selector.MayHold(b.folder())
		}))
	}
	return files, guardAt(set, n.selector.Folder).Watch(n.selector.Folder).Check(ctx, files)
}

var datePart = lazyregexp.New(`^(\w+=)?\d{1,4}$`)

// someBranches chooses the branches of a level that a survey lists.
func someBranches(all []branch) (chosen []branch) {
	groups := Spread(ByShape(all, func(b branch) string { return b.prefix }), surveyWidth)
	for _, group := range groups {
		last := group[len(group)-1]
		name := path.Base(last.prefix)
		switch n := surveyWidth / len(groups); {
		case last.example != "": // listing these takes many pages, and finding them has shown files of the others
			chosen = append(chosen, last)
		case datePart().MatchString(name) || layout.FindStamp(name).Ends != nil:
			chosen = append(chosen, Spread(group, min(n, likeDates))...)
		default:
			chosen = append(chosen, Spread(group, min(n, likeOthers))...)
		}
	}
	return chosen
}

// thin returns some files of each shape, and the one that was changed last.
func thin(files []connectors.Object) (kept []connectors.Object) {
	if len(files) <= branchFiles {
		return files
	}
	for _, group := range Spread(ByShape(files, func(o connectors.Object) string { return o.Path }), branchFiles) {
		kept = append(kept, Spread(group, 1+branchFiles*len(group)/len(files))...)
		if slices.ContainsFunc(group, connectors.Object.IsArchived) {
			kept = append(kept, Spread(withoutArchived(group), besideArchived)...)
		}
	}
	return append(kept, slices.MaxFunc(files, func(a, b connectors.Object) int {
		return cmp.Or(a.ModTime.Compare(b.ModTime), cmp.Compare(a.Path, b.Path))
	}))
}

// ByShape groups items whose paths differ only in regions and in words with digits.
func ByShape[T any](items []T, pathOf func(T) string) (groups [][]T) {
	index := map[string]int{}
	lastFolder, folderShape := "", shapeOf("") // neighbours mostly share their folder
	for _, item := range items {
		folder, name := path.Split(pathOf(item))
		if folder != lastFolder {
			lastFolder, folderShape = folder, shapeOf(folder)
		}
		shape := folderShape + shapeOf(name)
		if _, ok := index[shape]; !ok {
			index[shape] = len(groups)
			groups = append(groups, nil)
		}
		groups[index[shape]] = append(groups[index[shape]], item)
	}
	return groups
}

func shapeOf(path string) string {
	isSeparator := func(r rune) bool { return r == '-' || r == '_' || r == '.' || r == '=' }
	isDigit := func(r rune) bool { return r >= '0' && r <= '9' }
	var shape strings.Builder
	shape.Grow(len(path) + 1)
	for name := range strings.SplitSeq(path, "/") {
		shape.WriteByte('/')
		if layout.IsRegion(name) {
			continue
		}
		for word := range strings.FieldsFuncSeq(name, isSeparator) {
			if !strings.ContainsFunc(word, isDigit) {
				shape.WriteString(word)
			}
		}
	}
	return shape.String()
}

// Spread returns at most n evenly spaced items. They include the last one and, if n is at least 2, the first.
func Spread[T any](items []T, n int) []T {
	if len(items) <= n {
		return items
	}
	out := make([]T, n)
	for i := range n - 1 {
		out[i] = items[i*(len(items)-1)/(n-1)]
	}
	out[n-1] = items[len(items)-1]
	return out
}
