package sample

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/infer"
)

// This file takes the further sample of a stored table, which gets no columns later.

const (
	wideBytes  = 8 << 20 // of text, in all
	wideFiles  = 256     // each costs a request
	smallFiles = 1024    // an archive with at most so many files and wideBytes is read whole
)

// extendByFiles adds what the starts of many files show to the definition of t, or what all of a small archive does.
func (t *Table) extendByFiles(ctx context.Context, files []connectors.Object) (err error) {
	first := t.Guess
	files = filesource.ToSample(files)
	if t.footers != nil {
		if err := t.addFooters(ctx, evenly(files, wideFiles)); err != nil {
			return err
		}
		return t.setGuess(t.footers.guess())
	}
	size := textSize(files...)
	isSmall := size <= wideBytes && len(files) <= smallFiles
	files = slices.DeleteFunc(slices.Clone(files), func(o connectors.Object) bool {
		at := t.sampleOf(o.Path)
		return at >= 0 && (t.samples[at].Whole || !isSmall)
	})
	if len(files) == 0 {
		return nil
	}
	share := func(o connectors.Object) int64 { // doubled, as the size of compressed text is an estimate
		return 2 * wideBytes * textSize(o) / max(size, 1)
	}
	if !isSmall {
		files = evenly(files, wideFiles)
		share = func(connectors.Object) int64 { return min(wideBytes/int64(len(files)), thorough.each.start) }
	}
	if err := t.sampleStarts(ctx, files, share); err != nil {
		return err
	}
	if err := t.setGuess(infer.Infer(t.samples, t.options).AllowFractions()); err != nil {
		return err
	}
	t.Guess, err = first.Extended(t.Guess, false)
	return err
}

// evenly returns up to most files, at equal distances.
func evenly(files []connectors.Object, most int) []connectors.Object {
	some := make([]connectors.Object, min(most, len(files)))
	for i := range some {
		some[i] = files[i*len(files)/len(some)]
	}
	return some
}

// sampleOf returns the index of the sample of a file, or -1.
func (t *Table) sampleOf(path string) int {
	return slices.IndexFunc(t.samples, func(s infer.Sample) bool { return s.Path == path })
}

// sampleStarts adds the first bytes of files to the samples. Only a whole file replaces its earlier sample.
func (t *Table) sampleStarts(ctx context.Context, files []connectors.Object, size func(connectors.Object) int64) error {
	starts, errs := make([]infer.Sample, len(files)), make([]error, len(files))
	all, ctx := errgroup.WithContext(ctx)
	all.SetLimit(atOnce)
	for i, o := range files {
		all.Go(func() error {
			starts[i], errs[i] = sampleFile(ctx, t.store, o, t.options.Encoding, extent{start: size(o)})
			if isPassing(errs[i]) {
				return errs[i]
			}
			return ctx.Err()
		})
	}
	if err := all.Wait(); err != nil {
		return err
	}
	for i, s := range starts {
		switch at := t.sampleOf(s.Path); {
		case errs[i] != nil: // a scan reports the cause
			t.unread = true
		case at < 0:
			t.samples = append(t.samples, s)
		case s.Whole:
			t.samples[at] = s
		}
	}
	return nil
}
