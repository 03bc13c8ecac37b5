package scheduler

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// ReportFile is a file that defines a scheduled query. The file begins with lines of the form "-- key: value", followed by the statement. The key
// "schedule" holds a cron expression or EVERY …, and "description" holds free text for readers. All other keys are properties.
type ReportFile struct {
	Path     string
	Name     string
	When     string
	Disabled bool
	Props    map[string]string
	Text     string // of the whole file
	At       int    // where the statement begins in Text
}

// Statement returns the statement, without the semicolon at its end.
func (f *ReportFile) Statement() string {
	return strings.TrimRight(strings.TrimSpace(f.Text[f.At:]), "; \t\r\n")
}

// ReadFiles reads the scheduled query file at path. If path is a folder, it reads all *.sql files in it in name order.
func ReadFiles(path string) ([]*ReportFile, error) {
	st, err := os.Stat(path)
	if err != nil {
		return nil, diag.Errorf(diag.NotFound, "%w", err)
	}
	paths := []string{path}
	if st.IsDir() {
		if paths, err = filepath.Glob(filepath.Join(path, "*.sql")); err != nil {
			return nil, err
		}
	}
	if len(paths) == 0 {
		return nil, diag.Errorf(diag.NotFound, "no *.sql files found in %s", path)
	}
	var out []*ReportFile
	var errs []error
	for _, p := range paths {
		b, err := os.ReadFile(p)
		if err != nil {
			return nil, diag.Errorf(diag.NotFound, "%w", err)
		}
		f, err := parseFile(p, string(b))
		errs = append(errs, err)
		out = append(out, f)
	}
	return out, errors.Join(errs...)
}

func parseFile(path, text string) (*ReportFile, error) {
	f := &ReportFile{
		Path: path, Name: strings.ToLower(strings.TrimSuffix(filepath.Base(path), ".sql")), Text: text, Props: map[string]string{},
	}
	for f.At = len(text) - len(strings.TrimPrefix(text, "\ufeff")); f.At < len(text); {
		line, _, _ := strings.Cut(text[f.At:], "\n")
		comment, ok := strings.CutPrefix(strings.TrimSpace(line), "--")
		if !ok && strings.TrimSpace(line) != "" {
			break
		}
		f.At = min(len(text), f.At+len(line)+1)
		key, value, ok := strings.Cut(comment, ":")
		key, value = strings.ToLower(strings.TrimSpace(key)), strings.TrimSpace(value)
		switch {
		case !ok || strings.ContainsAny(key, " \t"): // an ordinary comment
		case key == "schedule":
			f.When = value
		case key == "name":
			f.Name = strings.ToLower(value)
		case key == "disabled":
			f.Disabled = strings.EqualFold(value, "true")
		case key != "description":
			f.Props[key] = value
		}
	}
	if f.When == "" {
		return nil, diag.Errorf(diag.Config, "%s does not begin with a line \"-- schedule: …\"", path).WithHint("-- schedule: 30 6 * * *")
	}
	if f.Statement() == "" {
		return nil, diag.Errorf(diag.Config, "%s contains no statement", path)
	}
	return f, nil
}

// create returns the CREATE SCHEDULED QUERY text for f, up to the point where the statement begins.
func (f *ReportFile) create() string {
	when := f.When
	if word := strings.ToLower(strings.Fields(when)[0]); word != "every" && word != "cron" {
		when = "cron " + ast.Quote(when)
	}
	var props []string
	for _, k := range slices.Sorted(maps.Keys(f.Props)) {
		props = append(props, ast.Quote(k)+"="+ast.Quote(f.Props[k]))
	}
	text := "create scheduled query " + ast.QuoteName(f.Name) + " " + when
	if f.Disabled {
		text += " disabled"
	}
	if len(props) > 0 {
		text += " properties (" + strings.Join(props, ", ") + ")"
	}
	return text + " as "
}

// Apply creates or alters scheduled queries so that they match files, and returns one line of text for each change and warning. Scheduled queries that have no file
// are left alone. If dry is true, it changes nothing.
func (r *Runner) Apply(ctx context.Context, conn *coord.Conn, files []*ReportFile, dry bool) ([]string, error) {
	have := map[string]*schedule.Query{}
	err := r.Schedules.Schedules(ctx, func(s schedule.State) error {
		all, err := s.Queries()
		for _, q := range all {
			have[q.Name] = q
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	var lines []string
	var errs []error
	for _, f := range files {
		head := f.create()
		warn := func(w warning.Warning) { lines = append(lines, f.Name+": warning: "+w.Text) }
		made, err := conn.ScheduleDDL().WarningTo(warn).Define(ctx, head+f.Statement())
		if err != nil {
			errs = append(errs, f.explain(err, len(head)))
			continue
		}
		old := have[f.Name]
		if change := difference(old, made); change != "" {
			lines = append(lines, f.Name+": "+change)
			if !dry {
				errs = append(errs, r.replace(ctx, made))
			}
		}
	}
	return lines, errors.Join(errs...)
}

// replace stores q in place of the scheduled query of the same name, and preserves that query's history.
func (r *Runner) replace(ctx context.Context, q *schedule.Query) error {
	return r.Schedules.ChangeSchedules(ctx, func(s schedule.State) error {
		if err := schedule.Order(s, q); err != nil {
			return err
		}
		old, err := schedule.Find(s, q.Name)
		if diag.KindOf(err) == diag.Unknown {
			return s.PutQuery(q)
		}
		if err != nil {
			return err
		}
		if old.When != q.When || old.Zone != q.Zone {
			if err := old.Change(q.When, q.Zone, r.Now()); err != nil {
				return err
			}
		}
		if old.Disabled != q.Disabled {
			if err := schedule.SetDisabled(s, old, q.Disabled, r.Now()); err != nil {
				return err
			}
		}
		old.Statement, old.Props, old.Database, old.Settings = q.Statement, q.Props, q.Database, q.Settings
		old.Verbatim = q.Verbatim
		return s.PutQuery(old)
	})
}

// difference describes the changes from old to q, or returns "" if there are none.
func difference(old, q *schedule.Query) string {
	if old == nil {
		return "new, " + q.When + " " + q.Zone
	}
	var changes []string
	for what, differ := range map[string]bool{
		"schedule (" + old.When + " → " + q.When + ")": old.When != q.When || old.Zone != q.Zone,
		"statement":  old.Statement != q.Statement,
		"properties": !maps.Equal(old.Props, q.Props),
		"enabled":    old.Disabled && !q.Disabled,
		"disabled":   q.Disabled && !old.Disabled,
	} {
		if differ {
			changes = append(changes, what)
		}
	}
	slices.Sort(changes)
	return strings.Join(changes, ", ")
}

// explain translates the position in err from the generated CREATE SCHEDULED QUERY text to the file. The argument head is the number of bytes that
// precede the file's statement in the generated text.
func (f *ReportFile) explain(err error, head int) error {
	var d *diag.Error
	if !errors.As(err, &d) {
		return err
	}
	start := f.At + len(f.Text[f.At:]) - len(strings.TrimLeft(f.Text[f.At:], " \t\r\n"))
	e := *d
	if d.Span.Start < head {
		e.Span = diag.Span{}
	} else {
		e.Span = diag.Span{Start: d.Span.Start - head + start, End: d.Span.End - head + start}
	}
	return &FileError{Path: f.Path, Text: f.Text, Err: &e}
}

// FileError is an error in the file of a scheduled query.
type FileError struct {
	Path, Text string
	Err        *diag.Error
}

func (e *FileError) Error() string { return e.Path + ":" + e.Err.Render(e.Text) }

// Unwrap returns the error without its file.
func (e *FileError) Unwrap() error { return e.Err }

// IsFile reports whether name is the path of a file. It also returns true if permission to check the path is denied.
func IsFile(name string) bool {
	st, err := os.Stat(name)
	return err == nil && !st.IsDir() || errors.Is(err, fs.ErrPermission)
}
