package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unicode"

	"github.com/spf13/pflag"

	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/logsearch"
	"github.com/winnowdb/winnow/exec/render"
)

// Tail holds the flags of winnow tail.
type Tail struct {
	follow bool
	lines  string
	where  string
	labels labelFlags
}

// Register adds the flags to fs.
func (t *Tail) Register(fs *pflag.FlagSet) {
	fs.BoolVarP(&t.follow, "follow", "f", false, "keep printing new records from growing, rotated and new files, until Ctrl-C")
	fs.StringVarP(&t.lines, "lines", "n", "10", "number of most recent records to print first for each table; with -f, all is also accepted")
	fs.StringVar(&t.where, "where", "", "select only records that satisfy this SQL condition")
	t.labels.register(fs)
}

// Check returns an error if the flags or the arguments are invalid.
func (t *Tail) Check(args []string) error {
	_, err := strconv.ParseUint(t.lines, 10, 31)
	switch {
	case len(args) == 0:
		return errors.New("tail needs a table or a path")
	case t.follow && slices.Contains(args, "-"):
		return errors.New("standard input cannot be followed")
	case err != nil && (t.lines != "all" || !t.follow):
		return fmt.Errorf("-n expects a number, or all with -f, not %q", t.lines)
	}
	return nil
}

// Tail prints the last records of the tables and paths in args. With -f it then prints new records as they arrive. A returned error has already been
// shown to the user.
func (s *Shell) Tail(ctx context.Context, t Tail, args []string) (err error) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	src := &logTables{shell: s, follows: t.follow, lines: t.where == "", needsFormat: t.where != ""}
	defer func() { err = cmp.Or(err, s.failIf(src.close(ctx))) }()
	for err = src.add(ctx, args); t.follow && errors.Is(err, errNoFormat); err = src.add(ctx, args) {
		if t.lines != "all" {
			s.warning("waiting for the first records, to infer their format")
		}
		t.lines = "all"
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			return errInterrupted
		}
		if err = src.close(ctx); err != nil {
			break
		}
	}
	if err != nil {
		return s.fail(err)
	}
	search := logsearch.Search{Where: t.where}
	src.keep(ctx, search)
	sql, err := search.Unsorted(src.tables)
	if err != nil {
		return s.fail(err)
	}
	if sql = "\n" + sql; t.follow {
		sql = " follow" + sql
		s.opts.Progress = "never"
		defer s.watchWarnings(ctx)()
	}
	out := s.newRecordWriter(t.labels, len(src.tables))
	err = s.eachRow(ctx, "tail "+t.lines+sql, func(c cells, i int) error { return out.record(c.text(0, i), c.text(1, i), c.text(2, i), true) }, func(coord.Summary) error { return nil })
	if errors.Is(err, syscall.EPIPE) {
		return nil
	}
	return err
}

// watchWarnings shows the warnings of the running statement as they arrive, each kind once, until the returned function is called.
func (s *Shell) watchWarnings(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		shown := map[string]bool{}
		for {
			select {
			case <-time.After(time.Second):
			case <-ctx.Done():
				return
			}
			p, ok := s.opts.Client.Progress(ctx)
			if !ok || p.Stats == nil {
				continue
			}
			for _, text := range render.Warnings(p.Stats) {
				kind, _, _ := strings.Cut(text, `"`) // examples and counts differ
				kind = strings.Join(strings.FieldsFunc(kind, unicode.IsDigit), "")
				if kind, _, _ = strings.Cut(kind, " (and "); !shown[kind] {
					shown[kind] = true
					s.warning(text)
				}
			}
		}
	}()
	return func() {
		cancel()
		<-done
	}
}
