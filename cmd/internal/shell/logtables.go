package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/follow"
	"github.com/winnowdb/winnow/cluster/logsearch"
	"github.com/winnowdb/winnow/cluster/sample"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// logTables is the set of tables that grep or tail reads. The files at a path are read through temporary tables, which the close method drops.
type logTables struct {
	shell       *Shell
	tables      []*logsearch.Table
	temporary   []*logsearch.Table // the tables that were created for a path
	made        []string           // names of the temporary tables
	follows     bool               // the tables are followed
	needsFormat bool               // columns are needed, so plain lines of text are not enough
	lines       bool               // a path is read as lines of text, without inferring its formats
	hurries     bool               // brief samples may be used
	brief       []sample.Named     // the tables that come from one
}

// add adds the tables named in args, or all tables of the current database if args is empty. An argument that is not the name of a table is treated as a
// path.
func (src *logTables) add(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return src.addDatabase(ctx)
	}
	var paths []string
	for _, arg := range args {
		if arg == "-" {
			arg = connectors.Stdin
		}
		database, name, qualified := strings.Cut(arg, ".")
		if !qualified {
			database, name = "", arg
		}
		if strings.ContainsAny(arg, "/*?{") || qualified && database == "" || name == "" {
			paths = append(paths, expand(arg))
			continue
		}
		err := src.open(ctx, database, name)
		if _, missing := os.Stat(arg); err != nil && missing == nil && src.shell.opts.Stores != nil && diag.KindOf(err) != diag.Denied {
			paths = append(paths, arg)
		} else if d, ok := errors.AsType[*diag.Error](err); ok && d.Kind == diag.Unknown && qualified {
			return diag.Errorf(diag.NotFound, "%s is neither a table nor a file", arg)
		} else if err != nil {
			return err
		}
	}
	return src.addPaths(ctx, paths)
}

func (src *logTables) open(ctx context.Context, database, name string) error {
	t, err := logsearch.Open(ctx, src.shell.opts.Client, database, name)
	if err == nil && !slices.ContainsFunc(src.tables, func(known *logsearch.Table) bool { return known.From == t.From }) {
		src.tables = append(src.tables, t)
	}
	return err
}

// addDatabase adds the tables of the current database. Views are left out, because they repeat the records of tables.
func (src *logTables) addDatabase(ctx context.Context) error {
	names, err := logsearch.Tables(ctx, src.shell.opts.Client)
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := src.open(ctx, "", name); diag.KindOf(err) == diag.Denied {
			src.leaveOut(name, err)
		} else if err != nil {
			return err
		}
	}
	if src.tables = slices.DeleteFunc(src.tables, func(t *logsearch.Table) bool { return t.View }); len(src.tables) == 0 {
		return diag.Errorf(diag.NotFound, "the database %s has no tables", src.shell.opts.Client.State().Database).WithHint("specify a table or a path")
	}
	return nil
}

func (src *logTables) leaveOut(name string, why error) {
	if d, ok := errors.AsType[*diag.Error](why); ok {
		why = errors.New(d.Msg)
	}
	src.shell.warning(fmt.Sprintf("%s is skipped: %v", name, why))
}

// addPaths adds a temporary table for each kind of file found at the given paths.
func (src *logTables) addPaths(ctx context.Context, paths []string) error {
	if len(paths) == 0 {
		return nil
	}
	paths = src.distinct(paths)
	kinds, notes := sample.Unsorted(paths), []string(nil)
	taken, err := logsearch.Tables(ctx, src.shell.opts.Client)
	if stores := src.shell.opts.Stores; err == nil && stores != nil && !src.lines {
		kinds, notes, err = sample.Tables(ctx, stores, paths)
	}
	if err != nil {
		return err
	}
	for _, note := range notes {
		src.shell.warning(note)
	}
	var unknown []error                         // why kinds have no format
	for _, kind := range sample.Former(kinds) { // the names label the output, which scripts read
		for slices.Contains(taken, kind.Name) {
			kind.Name += "_files"
		}
		taken = append(taken, kind.Name)
		if err := src.create(ctx, kind); errors.Is(err, errNoFormat) {
			unknown = append(unknown, err)
			continue
		} else if err != nil {
			return err
		}
		src.made = append(src.made, kind.Name)
		if err := src.open(ctx, "", kind.Name); err != nil {
			return err
		}
		src.temporary = append(src.temporary, src.tables[len(src.tables)-1])
	}
	if len(src.tables) == 0 {
		return errors.Join(unknown...)
	}
	for _, err := range unknown {
		src.shell.warning("a path is skipped, because " + err.Error())
	}
	return nil
}

// distinct returns the given paths, omitting those that are already covered by another one, so that no record is read twice.
func (src *logTables) distinct(paths []string) (kept []string) {
	given, seen := map[string]bool{}, map[string]bool{}
	for _, p := range paths {
		given[path.Clean(p)] = true
	}
	for _, p := range paths {
		clean := path.Clean(p)
		included := seen[clean] || src.follows && follow.Origin(clean) != clean && given[follow.Origin(clean)]
		for at := clean; !included && at != path.Dir(at) && !connectors.Hidden(path.Base(at)); at = path.Dir(at) {
			included = given[path.Dir(at)]
		}
		if seen[clean] = true; !included {
			kept = append(kept, p)
		}
	}
	return kept
}

var errNoFormat = errors.New("the format of the files is not known")

// create creates the temporary table for a group of files. It uses their inferred format if that is suitable, and plain lines otherwise.
func (src *logTables) create(ctx context.Context, kind sample.Named) error {
	if !src.lines || strings.HasSuffix(kind.Location, ".parquet") {
		if made, err := src.infer(ctx, kind); made || err != nil {
			return err
		}
	}
	const create = "create temporary external table %s %s location %s%s"
	format := "(line string) row format serde 'lines'"
	records := ast.Quote(property.LineDelimiter.Key) + "='10'" // only a newline ends a line
	if stores := src.shell.opts.Stores; src.lines && stores != nil {
		if e := sample.Envelope(ctx, stores, kind.Location); e != nil {
			format = "(message string) row format serde 'envelope'"
			records = ast.Quote(property.Envelope.Key) + "=" + ast.Quote(e.Name)
		}
	}
	properties := kind.Properties(ast.Quote(property.Recursive.Key)+"='true'", records)
	_, err := src.shell.do(ctx, fmt.Sprintf(create, ast.QuoteName(kind.Name), format, ast.Quote(kind.Location), properties))
	return err
}

// infer creates a table for a group of files, using their inferred format. The result made is false if the format is unknown, as for empty files, or if
// the table would hide some of the files' text. If the search needs columns (src.needsFormat), the lack of a usable format is an error.
func (src *logTables) infer(ctx context.Context, kind sample.Named) (made bool, err error) {
	create := kind.Statement()
	if src.hurries {
		create = kind.SearchStatement(ctx, src.shell.opts.Stores)
	}
	if create != kind.Statement() {
		src.brief = append(src.brief, kind)
	}
	warnings, err := src.shell.do(ctx, create)
	if k := diag.KindOf(err); (k == diag.NotFound || k == diag.BadFile) && src.needsFormat {
		return false, fmt.Errorf("%w: %w", errNoFormat, err)
	} else if k == diag.NotFound || k == diag.BadFile {
		return false, nil
	} else if err != nil {
		return false, err
	}
	if slices.Contains(warnings, infer.NotUpgraded) {
		src.shell.warning(infer.NotUpgraded)
	}
	var refusal error
	if _, others, mixed := strings.Cut(strings.Join(warnings, "; "), sample.OtherKinds); mixed { // the files of a server are not sorted into kinds
		others, _, _ = strings.Cut(others, "; ")
		if src.needsFormat {
			refusal = diag.Errorf(diag.Unsupported, "%s contains several kinds of files, such as %s", kind.Location, others).WithHint("specify a separate path for each kind")
		} else {
			src.shell.warning(kind.Location + " contains several kinds of files, so it is searched line by line and not in time order; specify a separate path for each kind to avoid that")
		}
	} else if src.needsFormat {
		return true, nil
	} else if t, err := logsearch.Open(ctx, src.shell.opts.Client, "", kind.Name); err != nil || !t.MayHideText() {
		return true, err
	}
	_, err = src.shell.do(ctx, "drop table "+ast.QuoteName(kind.Name))
	return false, cmp.Or(err, refusal)
}

// inferInFull replaces the tables that come from brief samples.
func (src *logTables) inferInFull(ctx context.Context) error {
	kinds := src.brief
	src.hurries, src.brief = false, nil
	for _, kind := range kinds {
		if _, err := src.shell.do(ctx, "drop table "+ast.QuoteName(kind.Name)); err != nil {
			return err
		}
		if err := src.create(ctx, kind); err != nil {
			return err
		}
		full, err := logsearch.Open(ctx, src.shell.opts.Client, "", kind.Name)
		if err != nil {
			return err
		}
		*src.temporary[slices.Index(src.made, kind.Name)] = *full
	}
	return nil
}

// keep removes tables from src if they lack a column required by the search, such as a time column. If that would remove every table, it removes none,
// so that the query reports the error.
func (src *logTables) keep(ctx context.Context, search logsearch.Search) {
	if len(src.tables) < 2 {
		return
	}
	var kept []*logsearch.Table
	var refusals []func()
	for _, t := range src.tables {
		condition, err := search.Condition(t)
		if err == nil && search.Where != "" {
			_, err = src.shell.do(ctx, "select 1 from "+t.From+" where false and "+condition)
		}
		if diag.KindOf(err) == diag.Unknown {
			refusals = append(refusals, func() { src.leaveOut(t.Name, err) })
		} else {
			kept = append(kept, t) // the query reports other errors, with their positions
		}
	}
	if len(kept) > 0 {
		src.tables = kept
		for _, tell := range refusals {
			tell()
		}
	}
}

// salvage configures the temporary tables to read as much as possible from damaged files.
func (src *logTables) salvage(ctx context.Context) error {
	if err := src.inferInFull(ctx); err != nil {
		return err
	}
	for _, t := range src.temporary {
		if _, err := src.shell.do(ctx, fmt.Sprintf("alter table %s set tblproperties ('%s'='salvage')", t.From, property.OnBadFile.Key)); err != nil {
			return err
		}
	}
	return nil
}

// close drops the temporary tables. Their files stay.
func (src *logTables) close(ctx context.Context) (err error) {
	for _, name := range src.made {
		if _, failed := src.shell.do(context.WithoutCancel(ctx), "drop table "+ast.QuoteName(name)); err == nil {
			err = failed
		}
	}
	src.tables, src.temporary, src.made = nil, nil, nil
	return err
}

// do runs an internal statement without showing its output.
func (s *Shell) do(ctx context.Context, sql string) (warnings []string, err error) {
	rows, err := s.opts.Client.Query(ctx, sql)
	if err != nil {
		return nil, err
	}
	for err == nil {
		rec, next := rows.Next(ctx)
		if err = next; err == nil {
			rec.Release()
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return rows.Summary().Stats.GetWarnings(), errors.Join(err, rows.Close())
}
