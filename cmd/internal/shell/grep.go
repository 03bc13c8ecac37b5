package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/spf13/pflag"

	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/logsearch"
	"github.com/winnowdb/winnow/exec/render"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/timezone"
)

// Grep holds the flags of winnow grep and \grep.
type Grep struct {
	search          logsearch.Search
	extended, fixed bool
	patterns        []string
	since, until    string
	around          logsearch.Context
	both            int
	count, silent   bool
	showSQL         bool
	labels          labelFlags
}

// Register adds the flags to fs.
func (g *Grep) Register(fs *pflag.FlagSet) {
	p := &g.search.Pattern
	fs.BoolVarP(&p.IgnoreCase, "ignore-case", "i", false, "ignore case when matching")
	fs.BoolVarP(&p.WholeWords, "word-regexp", "w", false, "match whole words only; word filters can then skip files")
	fs.BoolVarP(&g.extended, "extended-regexp", "E", false, "treat the pattern as an extended regular expression (default: basic)")
	fs.BoolVarP(&g.fixed, "fixed-strings", "F", false, "treat the pattern as a literal string")
	fs.StringArrayVarP(&g.patterns, "regexp", "e", nil, "pattern to search for, instead of the first argument; may be repeated")
	fs.BoolVarP(&p.Invert, "invert-match", "v", false, "select the records that do not match")
	fs.BoolVarP(&g.count, "count", "c", false, "print the number of selected records")
	fs.BoolVarP(&g.silent, "quiet", "q", false, "print no records; the exit code shows whether any matched")
	fs.IntVarP(&g.around.After, "after-context", "A", 0, "also print this many records after each match")
	fs.IntVarP(&g.around.Before, "before-context", "B", 0, "also print this many records before each match")
	fs.IntVarP(&g.both, "context", "C", 0, "also print this many records before and after each match")
	fs.StringVar(&g.since, "since", "", "search only records from this time on: 2024-05-01, '2024-05-01 10:30', 10:30, yesterday, 15m, 2h, 3d")
	fs.StringVar(&g.until, "until", "", "search only records before this time (same formats as --since)")
	fs.StringVar(&g.search.Where, "where", "", "select only records that satisfy this SQL condition")
	fs.BoolVar(&g.showSQL, "sql", false, "print the SQL query instead of running it")
	g.labels.register(fs)
}

// Sources returns the arguments that name tables and paths.
func (g *Grep) Sources(args []string) []string {
	if len(g.patterns) > 0 || len(args) == 0 {
		return args
	}
	return args[1:]
}

// resolve fills in g.search from the remaining flags and the arguments. now is the current time in the session's time zone.
func (g *Grep) resolve(args []string, now time.Time) (err error) {
	p := &g.search.Pattern
	switch {
	case len(g.patterns) == 0 && len(args) == 0:
		return errors.New("grep needs a pattern: grep [flags] PATTERN [TABLE | PATH]…")
	case g.extended && g.fixed:
		return errors.New("-E and -F cannot be combined")
	case min(g.around.Before, g.around.After, g.both) < 0 || max(g.around.Before, g.around.After, g.both) > mostContext:
		return fmt.Errorf("-A, -B and -C need a number from 0 to %d", mostContext)
	case g.extended:
		p.Syntax = logsearch.Extended
	case !g.fixed:
		p.Syntax = logsearch.Basic
	}
	if p.Text = strings.Join(g.patterns, "\n"); len(g.patterns) == 0 {
		p.Text = args[0]
	}
	g.around = logsearch.Context{Before: cmp.Or(g.around.Before, g.both), After: cmp.Or(g.around.After, g.both)}
	if g.search.Since, err = parseMoment(g.since, now); err != nil {
		return fmt.Errorf("--since: %w", err)
	}
	if g.search.Until, err = parseMoment(g.until, now); err != nil {
		return fmt.Errorf("--until: %w", err)
	}
	if g.until != "" && !g.search.Since.Before(g.search.Until) {
		return fmt.Errorf("--since is %s, which is not before --until, %s", g.search.Since.Format(time.DateTime), g.search.Until.Format(time.DateTime))
	}
	_, err = p.Matches()
	return err
}

const mostContext = 1_000_000

// Grep prints the records that match. args contains the pattern, unless a flag supplies it, followed by the tables and paths. A returned error has
// already been shown.
func (s *Shell) Grep(ctx context.Context, g Grep, args []string) (found bool, err error) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	zone, err := timezone.Load(s.opts.Client.State().Zone)
	if err == nil {
		err = g.resolve(args, time.Now().In(zone))
	}
	if err != nil {
		return false, s.fail(err)
	}
	ranged := g.since != "" || g.until != ""
	src := &logTables{shell: s, needsFormat: ranged || g.search.Where != ""}
	// Only this kind of result shows what a brief sample has missed; see errTimeless.
	listsMatches := !g.count && !g.silent && g.around == logsearch.Context{}
	src.hurries = listsMatches && !src.needsFormat && !g.showSQL
	defer func() { err = cmp.Or(err, s.failIf(src.close(ctx))) }()
	if err = src.add(ctx, g.Sources(args)); err != nil {
		return false, s.fail(err)
	}
	if timed := ranged || !g.count && !g.silent; timed {
		if slices.ContainsFunc(src.tables, func(t *logsearch.Table) bool { return t.Time == "" }) {
			if err = src.inferInFull(ctx); err != nil {
				return false, s.fail(err)
			}
		}
		if err = src.deriveTimes(ctx, ranged); err != nil {
			return false, s.fail(err)
		}
	}
	for _, t := range src.tables {
		t.CheckTime(ctx, s.opts.Client, g.search.Where)
	}
	src.keep(ctx, g.search)
	for _, t := range src.tables {
		if t.Time == "" && !g.count && !g.silent && !ranged && len(src.tables) > 1 {
			s.warning(t.Name + " has no column with the time of its records, so they come last")
		}
	}
	r := &grepRun{Grep: g, logTables: src, out: s.newRecordWriter(g.labels, len(src.tables))}
	if s.person != nil && isTerminal(s.opts.Out) {
		r.most = s.most
	}
	if re, err := g.search.Pattern.Matches(); err == nil && !g.search.Pattern.Invert {
		r.out.matches = re.Searcher()
	}
	err = r.run(ctx)
	if diag.KindOf(err) == diag.BadFile && len(src.temporary) > 0 && r.records == 0 && s.failIf(src.salvage(ctx)) == nil {
		_ = r.run(ctx) // like grep, it prints what it can read, and fails with the first error
	}
	if err == nil && r.ran && ranged {
		err = r.warnOfTimeless(ctx)
	}
	if errors.Is(err, syscall.EPIPE) {
		err = nil
	} else if err == nil && r.long > 0 {
		err = s.fail(diag.Errorf(diag.Limit, "%d records were too long to be searched", r.long).WithHint("raise the table property '%s'", property.MaxLine.Key))
	}
	return r.records > 0, err
}

// grepRun holds the state of one grep invocation.
type grepRun struct {
	Grep
	*logTables
	out     *recordWriter
	most    int   // records that are shown; 0: all
	records int64 // selected so far
	long    int64 // records that were too long to be searched
	lines   int   // records that were written or counted as left out
	ran     bool  // a query has run to its end
	pruned  bool  // its time range has taken part in pruning
}

func (r *grepRun) run(ctx context.Context) error {
	switch {
	case r.count || r.silent:
		return r.counts(ctx)
	case r.around != logsearch.Context{}:
		return r.withContext(ctx)
	}
	if err := r.inTimeOrder(ctx); err != errTimeless {
		return err
	}
	if err := r.inferInFull(ctx); err != nil {
		return r.shell.fail(err)
	}
	return r.inTimeOrder(ctx)
}

// errTimeless ends a search silently, before any output. A brief sample may have missed the time of some matches.
var errTimeless = fmt.Errorf("a match has no time: %w", errInterrupted)

func (r *grepRun) inTimeOrder(ctx context.Context) error {
	r.search.TimelessFirst = len(r.brief) > 0
	sql, err := r.search.Records(r.tables)
	return r.query(ctx, sql, err, func(c cells, i int) error {
		if r.records == 0 && r.search.TimelessFirst && c.Column(0).IsNull(i) {
			return errTimeless
		}
		r.records++
		return r.write(c, i, true)
	})
}

// write prints row i of the batch c, which has the columns of Search.Records. It prints nothing once the row limit for terminal output has been reached.
func (r *grepRun) write(c cells, i int, match bool) error {
	if r.lines++; r.isCut(r.lines) {
		return nil
	}
	return r.out.record(c.text(1, i), c.text(2, i), c.text(4, i), match)
}

// isCut reports whether row n of a result, counted from 1, is beyond the shell's display limit.
func (r *grepRun) isCut(n int) bool { return r.most > 0 && n > r.most }

func (r *grepRun) counts(ctx context.Context) error {
	if r.labels.paths && r.count {
		return r.shell.fail(errors.New("-c cannot be combined with -H: it counts per table, not per file"))
	}
	counts := map[string]int64{}
	sql, err := r.search.Counts(r.tables)
	err = r.query(ctx, sql, err, func(c cells, i int) error {
		counts[strings.Clone(c.text(0, i))] = c.number(1, i)
		r.records += c.number(1, i)
		return nil
	})
	if err != nil || r.silent || r.showSQL {
		return err
	}
	r.out.matches = nil
	for _, t := range r.tables {
		if err := r.out.record(t.Name, "", fmt.Sprint(counts[t.Name]), true); err != nil {
			return err
		}
	}
	return r.shell.out.Flush()
}

// unpruned returns the tables of which the search has read the files outside its time range too.
func (r *grepRun) unpruned(ctx context.Context) (tables []*logsearch.Table, err error) {
	for _, t := range r.tables {
		pruned := r.pruned
		if pruned && len(r.tables) > 1 || !r.shell.opts.Client.State().EventTime {
			if pruned, err = t.PrunesByTime(ctx, r.shell.opts.Client); err != nil {
				return nil, err
			}
		}
		if !pruned {
			tables = append(tables, t)
		}
	}
	return tables, nil
}

// warnOfTimeless warns about matches that the time range excluded because their timestamps cannot be parsed.
func (r *grepRun) warnOfTimeless(ctx context.Context) error {
	s := r.shell
	tables, err := r.unpruned(ctx)
	if len(tables) == 0 {
		return s.failIf(err)
	}
	sql, err := r.search.Timeless(tables)
	if err != nil {
		return s.fail(err)
	}
	var warnings []string
	quiet := s.opts.Quiet
	s.opts.Quiet = true // the search has shown the warnings of these files
	err = s.eachRow(ctx, sql, func(c cells, i int) error {
		if n := c.number(1, i); n > 0 {
			warnings = append(warnings, fmt.Sprintf("%d matching records of %s have no readable time, so --since and --until exclude them", n, c.text(0, i)))
		}
		return nil
	}, func(coord.Summary) error { return nil })
	s.opts.Quiet = quiet
	for _, text := range warnings {
		s.warning(text)
	}
	return err
}

func (r *grepRun) withContext(ctx context.Context) error {
	var places []logsearch.Place
	expected := int64(0)
	sql, err := r.search.Places(r.tables, r.around)
	err = r.query(ctx, sql, err, func(c cells, i int) error {
		text := func(column int) string { return strings.Clone(c.text(column, i)) }
		places = append(places, logsearch.Place{Source: text(0), Path: text(1), Partition: text(2), Block: c.number(3, i)})
		expected += c.number(4, i)
		return nil
	})
	if err != nil || len(places) == 0 {
		return err
	}
	var source, path string
	var run int64
	sql, err = r.search.Around(r.tables, places, r.around)
	err = r.query(ctx, sql, err, func(c cells, i int) error {
		if c.text(1, i) != source || c.text(2, i) != path || c.number(6, i) != run {
			source, path, run = strings.Clone(c.text(1, i)), strings.Clone(c.text(2, i)), c.number(6, i)
			if r.lines > 0 && !r.isCut(r.lines+1) {
				r.out.gap()
			}
		}
		match := c.Column(5).(*array.Boolean).Value(i)
		if match {
			r.records++
		}
		return r.write(c, i, match)
	})
	if err == nil && r.records < expected {
		return r.shell.fail(diag.Errorf(diag.Changed, "files have changed during the search, so %d matches are missing", expected-r.records).WithHint("search again"))
	}
	return err
}

// query runs sql and calls the callback for every result row. The argument unwritten is the error, if any, from generating sql. If it is not nil, query
// reports it and runs nothing.
func (r *grepRun) query(ctx context.Context, sql string, unwritten error, each func(c cells, i int) error) error {
	s := r.shell
	if unwritten != nil {
		return s.fail(unwritten)
	}
	if r.showSQL {
		r.records = 1
		fmt.Fprintln(s.out, sql+";")
		return s.out.Flush()
	}
	if !s.agreed(ctx, sql) {
		return nil
	}
	return s.eachRow(ctx, sql, each, func(sum coord.Summary) error {
		r.ran, r.pruned = true, r.pruned || sum.PrunedByTime
		r.long = max(r.long, sum.Stats.GetLongLines())
		if r.isCut(r.lines) {
			fmt.Fprint(s.out, render.TruncationNote(r.lines, r.most))
		}
		return nil
	})
}

// grep implements \grep.
func (s *Shell) grep(ctx context.Context, line string) error {
	var g Grep
	fs := pflag.NewFlagSet(`\grep`, pflag.ContinueOnError)
	fs.SetOutput(io.Discard)
	g.Register(fs)
	args, err := splitArguments(line)
	if err == nil {
		err = fs.Parse(args)
	}
	if err != nil {
		return s.fail(err)
	}
	if len(args) == 0 || fs.Changed("help") {
		fmt.Fprint(s.opts.Err, "\\grep [flags] PATTERN [TABLE | PATH]…   (default: all tables of the database)\n"+fs.FlagUsages())
		return nil
	}
	_, err = s.Grep(ctx, g, fs.Args())
	return err
}

// splitArguments splits a line at spaces outside single and double quotes. A backslash is an ordinary character, because patterns need it.
func splitArguments(line string) (args []string, err error) {
	for line = strings.TrimSpace(line); line != ""; line = strings.TrimSpace(line) {
		var arg strings.Builder
		for line != "" && line[0] != ' ' && line[0] != '\t' {
			part, rest, closed := line[:1], line[1:], true
			if part == "'" || part == `"` {
				part, rest, closed = strings.Cut(rest, part)
			}
			if !closed {
				return nil, fmt.Errorf("the quote in %s is not closed", line)
			}
			arg.WriteString(part)
			line = rest
		}
		args = append(args, arg.String())
	}
	return args, nil
}
