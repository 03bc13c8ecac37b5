package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/backup"
	"github.com/winnowdb/winnow/connectors/sheet/gsheets/sheetstest"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// The sources from which lostDisks recovers.
const (
	currentCopy = "current copy"
	laggingCopy = "copy whose store was down"
	oldCopy     = "earlier version of the copy"
	oldBackup   = "backup"
)

const (
	copyFolder    = sharedBucket + "/copy"
	copyKey       = "copy/" + visibility.CatalogCopy
	lossesPerSeed = 2 // so that a successor is succeeded too
	longestLife   = 250
)

// reportTargets are the tables to which a report adds one row every hour, with the rest of their definitions.
var reportTargets = []struct{ name, kind, rest string }{
	{"managed", "table", "(n int) partitioned by (at string)"},
	{"plain", "external table", "(n int, at string) location 's3://b/plain'"},
	{"book", "external table", "(n int, at string) stored by 'xlsx' location 's3://b/out/book.xlsx'"},
	{"commas", "external table", "(n int, at string) stored by 'csv' location 's3://b/out/commas.csv'"},
	{"page", "external table", "(n int, at string) stored by 'html' location 's3://b/out/page.html'"},
	{"google", "external table", fmt.Sprintf("(n int, at string) stored by 'gsheet' tblproperties ('%s'='id', '%s'='Reports')",
		property.SpreadsheetID.Key, property.Worksheet.Key)},
}

// lostDisks loses the disk of a coordinator at a random request, while it writes tables in S3 and runs reports. After
// the recovery, every acknowledged row must be there once, reports must go on, and the old coordinator is fenced off.
func lostDisks(out *fence, dir string, first, seeds uint64) (r result) {
	r.Counts = map[string]int{}
	sources := []string{currentCopy, laggingCopy, oldCopy, oldBackup}
	for seed := first; seed < first+seeds; seed++ {
		l := &losses{
			out: out, dir: filepath.Join(dir, fmt.Sprint(seed)), rnd: rand.New(rand.NewPCG(seed, 0)), r: &r,
			source: sources[seed%uint64(len(sources))], bucket: s3test.New(), sheets: sheetstest.New("Reports"),
			rows: map[string][]string{"d.events": nil},
		}
		err := l.run(context.Background())
		if errors.Is(err, errWrongState) {
			r.Wrong++
		} else if err != nil {
			r.Failed++
		}
		if err != nil {
			r.say("seed %d, %s, machine %d: %v", seed, l.source, len(l.booted), err)
		}
		l.close()
	}
	return r
}

var errWrongState = errors.New("wrong")

// losses is one seed of lostDisks.
type losses struct {
	out         *fence
	dir, source string
	rnd         *rand.Rand
	r           *result
	bucket      *s3test.Server
	sheets      *sheetstest.Server
	booted      []*mortal
	hour        atomic.Int64

	written int
	rows    map[string][]string // acknowledged, by table
	unsure  tableWrite          // it was running at the loss
}

// tableWrite is a statement, and the sorted rows of its table after it.
type tableWrite struct {
	sql, table string
	rows       []string
}

func hourOf(n int64) time.Time { return time.Date(2027, 3, 1, int(n), 0, 0, 0, time.UTC) }

func (l *losses) now() time.Time { return hourOf(l.hour.Load()).Add(time.Minute) }

func (l *losses) close() {
	for _, c := range l.booted {
		c.close()
	}
	l.bucket.Close()
	l.sheets.Close()
}

func (l *losses) run(ctx context.Context) error {
	c, err := l.boot()
	if err != nil {
		return err
	}
	if err := l.define(ctx, c); err != nil {
		return err
	}
	for range lossesPerSeed {
		old := c
		if c, err = l.replace(ctx, old); err != nil {
			return err
		}
		l.hour.Add(1)
		if err := l.checkFenced(ctx, old); err != nil {
			return err
		}
		if err := errors.Join(l.checkWrites(ctx, c), l.checkReports(ctx, c)); err != nil {
			return err
		}
		l.r.Runs++
		l.r.Counts[l.source]++
	}
	if err := c.vacuum(ctx); err != nil {
		return err
	}
	return errors.Join(l.checkWrites(ctx, c), l.checkReports(ctx, c))
}

func (l *losses) define(ctx context.Context, c *mortal) error {
	if l.source != oldBackup {
		if err := c.mirror.Start(ctx, copyFolder); err != nil {
			return err
		}
	}
	const hourly = "create scheduled query %s cron '0 * * * *' as insert %s table d.%[1]s select 1, '${run.time}'"
	sql := []string{
		"create database d location 's3://b/d'", "create table d.events (n int) partitioned by (k int)",
		"create external table d.latest (n int, at string) location 's3://b/latest'", fmt.Sprintf(hourly, "latest", "overwrite"),
	}
	for _, t := range reportTargets {
		sql = append(sql, fmt.Sprintf("create %s d.%s %s", t.kind, t.name, t.rest), fmt.Sprintf(hourly, t.name, "into"))
	}
	return c.do(strings.Join(sql, ";"))
}

// replace lets a coordinator work until its disk is lost, and returns its successor.
func (l *losses) replace(ctx context.Context, old *mortal) (*mortal, error) {
	source, earlier := copyFolder, l.bucket.Object(copyKey)
	if l.source == oldBackup {
		source = fmt.Sprint(sharedBucket, "/backup", len(l.booted))
		if _, err := backup.Create(ctx, old.set, old.machine, old.store.Warehouse(), source); err != nil {
			return nil, fmt.Errorf("backup: %w", err)
		}
	}
	old.doom(1+l.rnd.IntN(longestLife), l.rnd.IntN(2) == 0, l.source == laggingCopy)
	g, working := errgroup.WithContext(ctx)
	g.Go(func() error { return l.write(old) })
	g.Go(func() error { return l.report(working, old) })
	if err := g.Wait(); err != nil {
		return nil, fmt.Errorf("before the loss: %w", err)
	}
	if l.source == oldCopy {
		l.bucket.Put(copyKey, earlier)
	}
	c, err := l.boot()
	if err != nil {
		return nil, err
	}
	before := l.dataFiles()
	recovered, err := backup.Recover(ctx, c.set, c.machine, source, c.store.Warehouse(), false)
	if err != nil {
		return nil, fmt.Errorf("recover: %w", err)
	}
	l.r.Counts["commits rolled forward"] += recovered.Commits
	l.r.Counts["unfinished writes"] += recovered.Unfinished
	return c, sameLines("the data files after the recovery", l.dataFiles(), before)
}

func (l *losses) dataFiles() []string {
	return slices.DeleteFunc(l.bucket.Keys(), func(key string) bool {
		return catalog.WriteOf(key) == "" || visibility.Hidden(key)
	})
}

// write runs random statements until c dies.
func (l *losses) write(c *mortal) error {
	for {
		w := l.nextWrite()
		err := c.do(w.sql)
		if !c.alive() {
			l.unsure = w
			return nil
		}
		if err != nil {
			return err
		}
		l.rows[w.table] = w.rows
		l.r.Counts["acknowledged writes"]++
	}
}

func (l *losses) nextWrite() tableWrite {
	l.written++
	n, k := l.written, l.rnd.IntN(5)
	row := func(k int) string { return fmt.Sprint(n, "|", k) }
	w := tableWrite{table: "d.events", rows: slices.Clone(l.rows["d.events"])}
	switch kind := l.rnd.IntN(8); {
	case kind == 0 && l.source == currentCopy: // no other source knows later definitions
		w.table, w.rows = fmt.Sprint("d.t", n), []string{row(k)}
		w.sql = fmt.Sprintf("create table %s as select %d n, %d k", w.table, n, k)
	case kind == 1:
		w.sql = "insert overwrite table d.events select * from d.events"
	case kind == 2:
		w.sql = fmt.Sprintf("insert overwrite table d.events partition (k=%d) select %d", k, n)
		w.rows = slices.DeleteFunc(w.rows, func(r string) bool { return strings.HasSuffix(r, fmt.Sprint("|", k)) })
		w.rows = append(w.rows, row(k))
	default:
		w.sql = fmt.Sprintf("insert into d.events values (%d, %d), (%[1]d, %[3]d)", n, k, k+1)
		w.rows = append(w.rows, row(k), row(k+1))
	}
	slices.Sort(w.rows)
	return w
}

// report runs the reports of one hour after another until c dies.
func (l *losses) report(ctx context.Context, c *mortal) error {
	for c.alive() {
		l.hour.Add(1)
		if err := c.runReports(ctx); err != nil && c.alive() {
			return err
		}
	}
	return nil
}

func (c *mortal) runReports(ctx context.Context) error {
	_, failed, err := c.reports.RunDue(ctx)
	if err != nil || failed == 0 {
		return err
	}
	w := *c.world
	w.conn = c.coord.Connect("torture")
	runs, err := w.ask(ctx, "select * from information_schema.scheduled_executions where state = 'FAILED'")
	return errors.Join(fmt.Errorf("runs have failed: %q", runs), err, w.conn.Close(ctx))
}

// checkFenced brings a lost coordinator back.
func (l *losses) checkFenced(ctx context.Context, old *mortal) error {
	old.doom(0, false, false)
	current := l.bucket.Object(copyKey)
	if done, _, err := old.reports.RunDue(ctx); done > 0 || diag.KindOf(err) != diag.Denied {
		return fmt.Errorf("%w: the old coordinator has run %d reports: %v", errWrongState, done, err)
	}
	if err := old.do("insert into d.events values (-1, 0)"); diag.KindOf(err) != diag.Denied {
		return fmt.Errorf("%w: the old coordinator may write: %v", errWrongState, err)
	}
	if !bytes.Equal(current, l.bucket.Object(copyKey)) {
		return fmt.Errorf("%w: the old coordinator has replaced the catalog copy", errWrongState)
	}
	return nil
}

func (l *losses) checkWrites(ctx context.Context, c *mortal) error {
	for table, want := range l.rows {
		got, err := c.ask(ctx, "select * from "+table)
		if err != nil {
			return err
		}
		if table == l.unsure.table && slices.Equal(got, l.unsure.rows) {
			l.rows[table] = got
		} else if err := sameLines(table, got, want); err != nil {
			return fmt.Errorf("%w; lost during %q", err, l.unsure.sql)
		}
	}
	l.unsure = tableWrite{}
	return nil
}

func (l *losses) checkReports(ctx context.Context, c *mortal) error {
	if err := c.runReports(ctx); err != nil {
		return err
	}
	var hours []string
	for n := range l.hour.Load() {
		hours = append(hours, hourOf(n+1).Format(time.DateTime))
	}
	wanted := map[string][]string{"latest": hours[len(hours)-1:]}
	for _, t := range reportTargets {
		wanted[t.name] = hours
	}
	for table, want := range wanted {
		got, err := c.ask(ctx, "select at from d."+table)
		if err := cmp.Or(err, sameLines(table, got, want)); err != nil {
			return err
		}
	}
	return nil
}

func sameLines(what string, got, want []string) error {
	if slices.Equal(got, want) {
		return nil
	}
	return fmt.Errorf("%w: %s: got %q, want %q", errWrongState, what, got, want)
}
