package rotation

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
)

// Twin describes a file whose bytes are all in another one.
type Twin struct {
	Of    string // the path of that file
	Whole bool   // it has all bytes of that file
	Blank bool   // it has none
}

const (
	comparedAtOnce = 8       // logs
	sampledLogs    = 4       // see SomeTwins
	sampledBytes   = 1 << 20 // a sample does not depend on how a longer file ends
)

// Twins returns the twins among files, by their paths. files are sorted by path, and are all going to be read.
func Twins(ctx context.Context, store connectors.Store, files []connectors.Object) (map[string]Twin, error) {
	return prover{store, math.MaxInt64}.twins(ctx, groupsOf(files))
}

// SomeTwins is like Twins, at a bounded cost: it finds the short twins among the newest files.
func SomeTwins(ctx context.Context, store connectors.Store, files []connectors.Object) (map[string]Twin, error) {
	groups := groupsOf(files)
	newest := func(g group) connectors.Object { return slices.MaxFunc(slices.Concat(g.forms, g.rotated), byTime) }
	slices.SortStableFunc(groups, func(a, b group) int { return byTime(newest(b), newest(a)) })
	return prover{store, sampledBytes}.twins(ctx, groups[:min(len(groups), sampledLogs)])
}

// Decided returns how many of the sorted files have no twin or original among the paths that sort after next.
func Decided(files []connectors.Object, next string) int {
	const infixed = 32 // rotations such as app.1.log, which sort before their log
	origin := Of(next).Origin
	for i, o := range files {
		if o.Path == next || extends(next, stem(o.Path)) && extends(next, textfile.UncompressedName(o.Path)) {
			return i
		}
		if i >= len(files)-infixed && origin >= next && Of(o.Path).Origin == origin {
			return i
		}
	}
	return len(files)
}

// group is the files that are compared for one name.
type group struct {
	forms   []connectors.Object // have the name, plain or compressed; a plain one comes first
	rotated []connectors.Object // had it before
}

func groupsOf(files []connectors.Object) (groups []group) {
	if !anyRelated(files, func(o connectors.Object) string { return o.Path }) {
		return nil
	}
	index := make(map[string]int, len(files))
	for _, o := range files {
		name := textfile.UncompressedName(o.Path)
		if _, known := index[name]; !known {
			index[name] = len(groups)
			groups = append(groups, group{})
		}
		groups[index[name]].forms = append(groups[index[name]].forms, o)
	}
	for i, g := range groups {
		if origin, exists := index[Of(g.forms[0].Path).Origin]; exists && origin != i {
			groups[origin].rotated = append(groups[origin].rotated, g.forms...)
		}
	}
	return slices.DeleteFunc(groups, func(g group) bool { return len(g.forms)+len(g.rotated) < 2 })
}

func byTime(a, b connectors.Object) int { return cmp.Or(a.ModTime.Compare(b.ModTime), byName(a, b)) }

// byName sorts rotations from the oldest to the newest.
func byName(a, b connectors.Object) int {
	return cmp.Or(Of(b.Path).Number-Of(a.Path).Number, strings.Compare(a.Path, b.Path))
}

// prover compares files up to limit bytes.
type prover struct {
	store connectors.Store
	limit int64
}

func (p prover) twins(ctx context.Context, groups []group) (map[string]Twin, error) {
	if len(groups) == 0 {
		return nil, nil
	}
	all := map[string]Twin{}
	isTwin := func(o connectors.Object) bool { return all[o.Path].Of != "" }
	for _, step := range []func(context.Context, group, map[string]Twin) error{p.amongForms, p.amongRotated} {
		found := make([]map[string]Twin, len(groups))
		tasks, ctx := errgroup.WithContext(ctx)
		tasks.SetLimit(comparedAtOnce)
		for i, g := range groups {
			found[i] = map[string]Twin{}
			rest := group{slices.DeleteFunc(g.forms, isTwin), slices.DeleteFunc(g.rotated, isTwin)}
			tasks.Go(func() error { return step(ctx, rest, found[i]) })
		}
		if err := tasks.Wait(); err != nil {
			return nil, err
		}
		for _, some := range found {
			maps.Copy(all, some)
		}
	}
	return all, nil
}

// amongForms finds the twins that differ only in their compression.
func (p prover) amongForms(ctx context.Context, g group, found map[string]Twin) error {
	for i, a := range g.forms {
		for _, b := range g.forms[:i] {
			if found[a.Path].Of != "" || found[b.Path].Of != "" {
				continue
			}
			switch is, err := p.compare(ctx, a, b); {
			case err != nil:
				return err
			case is == equal, is == shorter, is == blank:
				found[a.Path] = Twin{Of: b.Path, Whole: is == equal, Blank: is == blank}
			case is == longer:
				found[b.Path] = Twin{Of: a.Path, Blank: b.Size == 0}
			}
		}
	}
	return nil
}

// amongRotated finds the copies of a log that has not been truncated since. These are its newest rotations, so the
// search ends at the first one that is no copy. Names and times can each mislead about which are the newest.
func (p prover) amongRotated(ctx context.Context, g group, found map[string]Twin) error {
	log := g.forms[0]
	for _, byAge := range []func(a, b connectors.Object) int{byName, byTime} {
		rest := slices.DeleteFunc(slices.Clone(g.rotated), func(o connectors.Object) bool { return o.Size == 0 })
		for len(rest) > 0 && log.Size > 0 {
			newest := slices.MaxFunc(rest, byAge)
			arePlain := !textfile.HasCompressedName(newest.Path) && !textfile.HasCompressedName(log.Path)
			if arePlain && newest.Size > log.Size {
				break
			}
			is, err := p.compare(ctx, newest, log)
			if err != nil {
				return err
			}
			if is != equal && is != shorter { // without a byte, nothing shows that a damaged file was a copy
				break
			}
			found[newest.Path] = Twin{Of: log.Path, Whole: is == equal}
			rest = slices.DeleteFunc(rest, func(o connectors.Object) bool { return o.Path == newest.Path })
		}
	}
	return nil
}

func (p prover) compare(ctx context.Context, a, b connectors.Object) (outcome, error) {
	u := usedIn(ctx)
	for _, o := range []connectors.Object{a, b} {
		if o.IsArchived() {
			return undecided, nil
		}
		if u.scope != nil && u.scope.Selects != nil {
			if selected, err := u.scope.Selects(o.Path); !selected {
				return undecided, err
			}
		}
	}
	return u.recall(a, b, func() (outcome, error) { return compare(ctx, p.store, a, b, p.limit) })
}
