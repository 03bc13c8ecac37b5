package rotation

import (
	"cmp"
	"context"
	"maps"
	"math"
	"path"
	"slices"
	"strings"
	"time"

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
	n := len(files)
	if next == "" {
		return n
	}
	for i, o := range slices.Backward(files) {
		if precedesRotation(o.Path, next) || precedesLog(o.Path, next, len(files)-i) {
			n, next = i, min(next, o.Path)
		}
	}
	return n
}

// precedesRotation reports whether a later name of file may be next, or sort after it.
func precedesRotation(file, next string) bool {
	if !extends(next, stem(file)) {
		return file == next
	}
	return file == next || extends(next, textfile.UncompressedName(file)) || next == stem(file)+movedSuffix
}

// precedesLog reports whether file may be a new rotation of a log that sorts after it, and not before next. distance is
// the number of files up to next, which is bounded so that the listing of an archive is passed on while it runs.
func precedesLog(file, next string, distance int) bool {
	const (
		dated    = 32   // of names such as app-20240501.log, the newest come last
		numbered = 2000 // app.1.log comes first, and 999 rotations may have two forms each
	)
	hasNumber := func(mark string) bool {
		return strings.Contains(file, mark) && extends(next, file[:strings.LastIndex(file, mark)])
	}
	mayBeNew := distance <= dated || distance <= numbered && (hasNumber(".1.") || hasNumber(".0."))
	if !mayBeNew {
		return false
	}
	origin := Of(file).Origin
	return origin > file && extends(next, stem(origin)) && origin >= textfile.UncompressedName(next)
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
		name := plainName(o.Path)
		if _, known := index[name]; !known {
			index[name] = len(groups)
			groups = append(groups, group{})
		}
		groups[index[name]].forms = append(groups[index[name]].forms, o)
	}
	for _, g := range groups {
		file := g.forms[0].Path
		origin := Of(file).Origin
		if origin == textfile.UncompressedName(file) {
			continue
		}
		for _, name := range []string{origin, origin + movedSuffix} {
			if log, exists := index[name]; exists {
				groups[log].rotated = append(groups[log].rotated, g.forms...)
			}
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

// amongRotated finds the one twin that a log and its newest rotation can have between them. Names and times can each
// mislead about which is the newest.
func (p prover) amongRotated(ctx context.Context, g group, found map[string]Twin) error {
	log := g.forms[0]
	rotated := slices.DeleteFunc(g.rotated, func(o connectors.Object) bool { return o.Size == 0 })
	if log.Size == 0 || len(rotated) == 0 {
		return nil
	}
	for _, byAge := range []func(a, b connectors.Object) int{byName, byTime} {
		newest := slices.MaxFunc(rotated, byAge)
		file, twin, err := p.between(ctx, newest, log)
		if err != nil {
			return err
		}
		if file == "" {
			continue
		}
		older := slices.DeleteFunc(rotated, func(o connectors.Object) bool { return o.Path == newest.Path })
		if len(older) > 0 {
			is, err := p.compare(ctx, slices.MaxFunc(older, byAge), log)
			repeats := is == equal || is == shorter || is == longer // the program writes the same each time
			if repeats || err != nil {
				return err
			}
		}
		found[file] = twin
		return nil
	}
	return nil
}

// between returns the path of the twin among a log and its newest rotation, or "". That is the rotation if it is a
// copy and the log has not been truncated yet. It is the log if that was uploaded before it grew and was rotated.
func (p prover) between(ctx context.Context, newest, log connectors.Object) (string, Twin, error) {
	const together = time.Minute // files are copied or uploaded in any order within such a time
	name, lead := Of(newest.Path), newest.ModTime.Sub(log.ModTime)
	isStale, isRewritten := lead > together, lead < -together
	arePlain := !textfile.HasCompressedName(newest.Path) && !textfile.HasCompressedName(log.Path)
	isTooLong := arePlain && newest.Size > log.Size && !isStale
	if name.Number > 1 || isTooLong {
		return "", Twin{}, nil
	}
	ext := path.Ext(name.Origin)
	isExport := !name.Certain && name.Number == 0 && ext != "" && ext != ".log" // such as stock-2024-05-01.csv
	switch is, err := p.compare(ctx, newest, log); {
	case is == shorter, is == equal && !isRewritten && !isExport:
		return newest.Path, Twin{Of: log.Path, Whole: is == equal}, err
	case is == longer && isStale && !isExport:
		return log.Path, Twin{Of: newest.Path}, err
	default:
		return "", Twin{}, err
	}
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
