package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cmd/winnow-torture/life"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// outcome is everything that a user observes from a query. Its strings are quoted, so that arbitrary bytes survive JSON encoding.
type outcome struct {
	Rows     []string
	Error    string
	Kind     diag.Kind
	Findings []string // warnings and counts of bad data, sorted

	Skipped, Cached, Reused int64 // bytes of files
	Kept                    bool  // it came from the result cache
	Partitions              int   // that were read; 0 if the user or an early error does not show it
	PrunedByTime            bool
}

// aboutUnseen lists the advice that depends on which files the cache knows.
var aboutUnseen = []warning.Code{warning.LateRows, warning.TimeColumn, warning.PrunedByPath}

// outcome runs q in a new session and returns what the user observes. If the query fails, its error is recorded in o and not returned as err.
func (w *world) outcome(q life.Query, root string) (o outcome, err error) {
	ctx, cancel := context.WithTimeoutCause(context.Background(), deadline, errHung)
	defer cancel()
	session := *w
	session.conn = w.coord.Connect(q.User)
	defer func() { err = errors.Join(err, session.conn.Close(ctx), context.Cause(ctx)) }()
	for _, setting := range q.Settings {
		if _, err := session.ask(ctx, setting); err != nil {
			return o, fmt.Errorf("%s: %w", setting, err)
		}
	}
	res, failure := session.conn.Query(ctx, strings.ReplaceAll(q.SQL, life.Root, root))
	if failure == nil {
		failure = o.read(ctx, res)
	}
	if failure != nil {
		o.Rows, o.Findings, o.Error, o.Kind = nil, nil, fmt.Sprintf("%q", failure), diag.KindOf(failure)
	}
	if !q.Ordered {
		slices.Sort(o.Rows)
	}
	return o, nil
}

func (o *outcome) read(ctx context.Context, res *coord.Result) error {
	rec, err := res.Next(ctx)
	for ; err == nil; rec, err = res.Next(ctx) {
		for i := range int(rec.NumRows()) {
			// 0.0 and -0.0 are equal, so either can represent a group or be the minimum.
			o.Rows = append(o.Rows, fmt.Sprintf("%q", strings.ReplaceAll(line(rec, i), "-0.0", "0.0")))
		}
		rec.Release()
	}
	if closed := res.Close(); errors.Is(err, io.EOF) {
		err = closed
	}
	summary := res.Summary()
	o.Partitions, o.PrunedByTime = summary.PartitionsKept, summary.PrunedByTime
	s := summary.Stats
	o.Skipped, o.Cached, o.Reused, o.Kept = s.GetBytesSkipped(), s.GetBytesCached(), s.GetBytesReused(), summary.Cached
	o.Findings = []string{fmt.Sprintf("%d bad rows, %d bad values, %d extra fields, %d long lines, %d texts not UTF-8",
		s.GetBadRows(), s.GetBadValues(), s.GetExtraFields(), s.GetLongLines(), s.GetBadUtf8())}
	for _, b := range s.GetBad() {
		o.Findings = append(o.Findings, fmt.Sprintf("%d bad values of %s.%s in %s", b.Count, b.Table, b.Column, b.File))
	}
	for file, n := range s.GetBadTexts() {
		o.Findings = append(o.Findings, fmt.Sprintf("%d texts not UTF-8 in %s", n, file))
	}
	for _, w := range s.WarningList() {
		if !slices.Contains(aboutUnseen, w.Code) {
			o.Findings = append(o.Findings, fmt.Sprintf("%q", w.Text))
		}
	}
	slices.Sort(o.Findings)
	return err
}

// comparable reports whether the warnings and bad-data counts of o must equal those of want, the outcome without a cache. That is the case if both runs
// have read the same data.
func (o outcome) comparable(want outcome, q life.Query) bool {
	return !q.Partial && !o.Kept && o.Skipped == want.Skipped
}

// raced reports whether timing can explain why o and want have different errors. A query with a LIMIT or a join may finish before it reaches bad data,
// and any of several concurrent tasks can be the first to fail.
func (o outcome) raced(want outcome, q life.Query, parallel bool) bool {
	if o.Error == "" || want.Error == "" {
		return q.Partial && (o.failedOnData() || want.failedOnData())
	}
	return (parallel || q.Partial) && o.Error != want.Error && o.failedOnData() && want.failedOnData()
}

// spared reports whether strict mode has failed on a file without a cache, which it may have skipped by its times.
func (o outcome) spared(want outcome, q life.Query) bool {
	return slices.Contains(q.Settings, life.Strict) && want.failedOnData() && (o.Skipped > 0 || o.Kept || o.failedOnData())
}

// overruled reports whether known late rows may have led the query to folders that it skips by their dates without a
// cache. TestArchivesAreExact checks such results against a model.
func (o outcome) overruled(want outcome) bool {
	mayHaveReadMore := o.Partitions > want.Partitions || o.Partitions == 0
	return want.PrunedByTime && mayHaveReadMore && o.Kind != diag.Internal
}

func (o outcome) failedOnData() bool { return o.Kind == diag.BadFile || o.Kind == diag.BadValue }

// differs compares o with want, which is the outcome of the same query without a cache. It returns an error that describes the first difference, or nil.
func (o outcome) differs(want outcome, q life.Query) error {
	var what string
	switch {
	case o.Kind == diag.Internal || want.Kind == diag.Internal:
		what = fmt.Sprintf("an internal error: %s; without a cache %s", o.Error, want.Error)
	case o.Error != want.Error:
		what = fmt.Sprintf("the error is [%s], without a cache [%s]", o.Error, want.Error)
	case !slices.Equal(o.Rows, want.Rows):
		what = "rows differ: " + difference(o.Rows, want.Rows)
	case o.comparable(want, q) && !slices.Equal(o.Findings, want.Findings):
		what = "warnings or counts differ: " + difference(o.Findings, want.Findings)
	case slices.Contains(q.Settings, life.CacheOff) && (o.Cached+o.Reused > 0 || o.Skipped > want.Skipped):
		what = "the cache was used although it is off"
	default:
		return nil
	}
	return fmt.Errorf("%w: %s\n%d bytes skipped, %d cached, %d reused: %s", errWrong, what, o.Skipped, o.Cached, o.Reused, q)
}

// difference describes the first few lines that appear in only one of got and want.
func difference(got, want []string) string {
	only := func(in, other []string) []string {
		in = slices.Clone(in)
		for _, line := range other {
			if i := slices.Index(in, line); i >= 0 {
				in = slices.Delete(in, i, i+1)
			}
		}
		return in[:min(len(in), 4)]
	}
	return fmt.Sprintf("%d with the cache, %d without\n  only with: %v\n  only without: %v", len(got), len(want), only(got, want), only(want, got))
}
