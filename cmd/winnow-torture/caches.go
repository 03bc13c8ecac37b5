package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cmd/winnow-torture/life"
	"github.com/winnowdb/winnow/connectors"
)

const (
	stepsPerArchive  = 200
	archivesAtOnce   = 3     // each of them often waits for files to settle and for processes
	stepsForAllKinds = 10000 // in so many steps each kind of step must succeed, and the control runs
	stepsPerHit      = 100   // each layer must serve a query this often
	controlArchives  = 8
	mostArchives     = 3 // failing archives that are shortened and printed
	shorteningPeriod = 20 * time.Second
)

// Counters of the queries served by each cache layer.
const (
	hitStatistics = "hit: files skipped by statistics"
	hitFragments  = "hit: fragment cache"
	hitColumns    = "hit: column cache"
)

// archiveTrial is one test run that simulates the lifetime of a log archive.
type archiveTrial struct {
	out   *fence
	dir   string
	seed  uint64
	stale bool // the control: the engine with the cache sees one version of each file for ever
}

// steps returns the setup steps for the trial's seed, followed by the first n random steps.
func (t archiveTrial) steps(n int) []life.Step {
	g, steps := life.New(t.seed)
	for range n {
		steps = append(steps, g.Next())
	}
	return steps
}

// play performs the steps until one fails. It returns the number of successful steps of each kind, and the steps that it performed, including the failed
// one.
func (t archiveTrial) play(steps []life.Step) (counts map[string]int, played []life.Step, err error) {
	s, err := newCacheSite(t)
	for i := 0; err == nil && i < len(steps); i++ {
		played = steps[:i+1]
		err = s.play(steps[i])
	}
	return s.counts, played, errors.Join(err, s.close())
}

// shorten minimizes a failing run by removing steps that are not needed to reproduce the failure. It returns a report with the error and the remaining
// steps as a script.
func (t archiveTrial) shorten(steps []life.Step, err error) string {
	start := time.Now()
	for n := len(steps) / 2; n > 0; n /= 2 {
		for i := len(steps) - 1 - n; i > -n && time.Since(start) < shorteningPeriod; i -= n {
			fewer := slices.Concat(steps[:max(i, 0)], steps[i+n:])
			if _, played, again := t.play(fewer); len(played) == len(fewer) && again != nil && errors.Is(again, errWrong) == errors.Is(err, errWrong) {
				steps, err = fewer, again
			}
		}
	}
	var script strings.Builder
	for _, s := range steps {
		fmt.Fprintln(&script, s)
	}
	return fmt.Sprintf("seed %d, %+v: %v\n%s", t.seed, t.setup(), err, &script)
}

// cacheConsistency tests that caching never changes a result. It performs random steps on log archives and compares the outcome of each query with that
// from an engine without a cache. The argument total is the number of steps over all archives, and first is the seed of the first archive. Later
// archives use consecutive seeds.
func cacheConsistency(out *fence, dir string, first, total uint64) (r result) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // little stays alive, so the collector would run all the time
	r.Counts = map[string]int{}
	var mu sync.Mutex
	var trials errgroup.Group
	trials.SetLimit(archivesAtOnce)
	var failures []func() string
	for done := uint64(0); done < total; done += stepsPerArchive {
		seed, n := first+done/stepsPerArchive, int(min(total-done, stepsPerArchive))
		trials.Go(func() error {
			t, start := archiveTrial{out: out, dir: filepath.Join(dir, fmt.Sprint(seed)), seed: seed}, time.Now()
			steps := t.steps(n)
			counts, played, err := t.play(steps)
			mu.Lock()
			defer mu.Unlock()
			r.Runs += max(0, len(played)-(len(steps)-n))
			r.took = append(r.took, time.Since(start))
			for kind, n := range counts {
				r.Counts[kind] += n
			}
			switch {
			case err == nil:
				return nil
			case errors.Is(err, errWrong):
				r.Wrong++
			default:
				r.Failed++
			}
			if len(failures) < mostArchives {
				failures = append(failures, func() string { return t.shorten(played, err) })
			} else {
				failures = append(failures, func() string { return fmt.Sprintf("seed %d: %v", seed, err) })
			}
			return nil
		})
	}
	trials.Wait()
	for _, describe := range failures {
		r.say("%s", describe())
	}
	delete(r.Counts, "") // the preparations
	need := func(least int, names ...string) {
		for _, name := range names {
			if r.Counts[name] < least {
				r.Failed++
				r.say("the count %q is %d, and must be at least %d", name, r.Counts[name], least)
			}
		}
	}
	need(1+r.Runs/stepsPerHit, hitStatistics, hitFragments, hitColumns)
	if total >= stepsForAllKinds {
		need(r.Runs/4, findingsEqual) // queries that fail in both engines prove little
		need(1, append(life.Kinds(), killedWriting, boundReached)...)
	}
	if r.Wrong+r.Failed == 0 && total >= stepsForAllKinds {
		controlCaches(out, dir, &r)
	}
	return r
}

// controlCaches is the control run: it hides file versions from the engine with the cache, and expects wrong results.
func controlCaches(out *fence, dir string, r *result) {
	hurt := 0
	for seed := range uint64(controlArchives) {
		t := archiveTrial{out: out, dir: filepath.Join(dir, "control"), seed: seed, stale: true}
		// Skip steps that would mask the fault: damage clears stale entries, and other processes see the real versions.
		steps := slices.DeleteFunc(t.steps(10*stepsPerArchive), func(s life.Step) bool {
			return s.Action >= life.FlipBits || s.Queries != nil && s.Action != life.Ask
		})
		if _, _, err := t.play(steps); errors.Is(err, errWrong) {
			hurt++
		} else {
			r.say("with stale versions, seed %d had no wrong answer: %v", seed, err)
		}
	}
	r.control(hurt, controlArchives)
}

// unversioned is a store that hides object versions, so that objects can be told apart only by path and size. It always reads an object's current bytes,
// so all results are correct as long as no cache is used.
type unversioned struct{ connectors.Store }

// List implements connectors.Store.
func (s unversioned) List(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	return withoutVersions(s.Store.List(ctx, prefix))
}

// ListDir implements connectors.DirLister.
func (s unversioned) ListDir(ctx context.Context, dir string) iter.Seq2[connectors.Object, error] {
	return withoutVersions(s.Store.(connectors.DirLister).ListDir(ctx, dir))
}

func withoutVersions(objects iter.Seq2[connectors.Object, error]) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		for o, err := range objects {
			o.ETag, o.ModTime = "always", longAgo()
			if !yield(o, err) {
				return
			}
		}
	}
}

// OpenRange implements connectors.Store.
func (s unversioned) OpenRange(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	o.ETag = ""
	return s.Store.OpenRange(ctx, o, off, n)
}
