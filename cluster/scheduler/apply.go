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
	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// ReportFile is a scheduled query in a file. The file begins with lines "-- key: value"; the statement follows. The key schedule has a cron expression
// or EVERY …, description is a string for readers, and the others are properties.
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

// ReadFiles reads a file, or the *.sql files of a folder by name.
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

// create returns f as CREATE SCHEDULED QUERY.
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

// Apply creates or changes scheduled queries so that they match files, and returns a line for each change. Scheduled queries without a file stay.
// With dry it changes nothing.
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
		made, err := conn.ScheduleDDL().Define(ctx, head+f.Statement())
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

// replace stores q instead of the query of the same name, with the history of that query.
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

// explain converts the position of an error from the statement to the file. head is the number of bytes before the statement.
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

// IsFile reports whether name is that of a file.
func IsFile(name string) bool {
	st, err := os.Stat(name)
	return err == nil && !st.IsDir() || errors.Is(err, fs.ErrPermission)
}
