package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/logsearch"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/output/render"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// logTables is the set of tables that grep or tail reads. The files at a path are read through temporary tables, which the close method drops.
type logTables struct {
	inferred *logsearch.Table // the table that infer has just created and opened, for openMade; or nil

	shell       *Shell
	tables      []*logsearch.Table
	temporary   []*logsearch.Table // the tables that were created for a path
	made        []string           // names of the temporary tables
	noData      []string           // names of those whose files may not be text
	follows     bool               // the tables are followed
	needsFormat bool               // columns are needed, so plain lines of text are not enough
	lines       bool               // a path is read as lines of text, without inferring its formats
	hurries     bool               // brief samples may be used
	brief       []sample.Named     // the tables that come from one
	searches    bool               // for grep: every line of a path is a record, unless needsFormat is set
	needsBlanks bool               // a blank line can be in the output
	needsBreaks bool               // the lines of a JSON document must not be joined
	keepsCR     bool               // with lines: a CR before a newline is text
	allFiles    bool               // also those of a folder that hold no data
	awaits      bool               // a path may appear later

	goesOn       bool // after a path that does not exist
	skipsFolders bool
	exclude      []string              // patterns of the folders below a path that are not listed
	hidden       *logsearch.FileFilter // selects the hidden files of folders that are wanted; nil: none
	hasHidden    bool                  // some tables are for those

	arguments []argument
	missing   []string     // the arguments at which a search has found nothing
	closed    warning.List // the places that could not be opened
	stdinName string

	strict  bool
	refusal error        // of the first warning that strict mode does not accept
	shown   warning.List // by queries
	undo    []string     // statements that restore the settings
}

// table returns the table with the given name.
func (src *logTables) table(name string) *logsearch.Table {
	return src.tables[slices.IndexFunc(src.tables, func(t *logsearch.Table) bool { return t.Name == name })]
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
		if err == nil {
			continue
		}
		isUnknown := diag.KindOf(err) == diag.Unknown
		mayBeMissing := src.awaits || src.goesOn && (qualified || len(args) > 1)
		_, missing := os.Stat(arg)
		isPath := missing == nil && diag.KindOf(err) != diag.Denied || isUnknown && mayBeMissing
		switch {
		case isPath && src.shell.opts.Stores != nil:
			paths = append(paths, arg)
		case isUnknown && qualified:
			return notFound(arg)
		default:
			return err
		}
	}
	if err := src.addPaths(ctx, paths); err != nil {
		return err
	}
	if areDistinct := len(args) == 1 || len(args) == len(src.namedFiles()); areDistinct && !src.hasHidden {
		return nil
	}
	return src.omitRepeatedFiles(ctx)
}

func notFound(arg string) error {
	return diag.Errorf(diag.NotFound, "%s is neither a table nor a file", arg)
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
	src.warn(warning.NotSearched.Newf("%s is skipped: %v", name, why).OnTable(name))
}

// addPaths adds a temporary table for each kind of file found at the given paths.
func (src *logTables) addPaths(ctx context.Context, paths []string) error {
	if src.skipsFolders {
		paths = slices.DeleteFunc(paths, src.isFolder)
	}
	if src.goesOn {
		src.missing = slices.DeleteFunc(slices.Clone(paths), func(p string) bool { return !src.isMissing(p) })
		paths = slices.DeleteFunc(paths, func(p string) bool { return slices.Contains(src.missing, p) })
	}
	if err := src.noteArguments(paths); err != nil || len(paths) == 0 {
		return err
	}
	kinds, err := src.kinds(ctx, src.distinct(paths))
	if err != nil {
		return err
	}
	taken, err := logsearch.Tables(ctx, src.shell.opts.Client)
	if err != nil {
		return err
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
		t, err := src.openMade(ctx, kind.Name)
		if err != nil {
			return err
		}
		src.tables, src.temporary = append(src.tables, t), append(src.temporary, t)
	}
	if len(src.tables) == 0 {
		return errors.Join(unknown...)
	}
	for _, err := range unknown {
		if isClosed(err) && src.searches { // it is in src.closed
			continue
		}
		code := warning.NotSearched
		if isEmpty := diag.KindOf(err) == diag.NotFound; isEmpty && src.searches {
			code = warning.NoEffect
		}
		src.warn(code.Newf("a path is skipped, because %v", err))
	}
	return nil
}

// kinds returns the tables to create for paths.
func (src *logTables) kinds(ctx context.Context, paths []string) ([]sample.Named, error) {
	stores := src.shell.opts.Stores
	if stores == nil || src.lines && !src.searches {
		return sample.Unsorted(paths), nil
	}
	kinds, notes, skipped, err := sample.Searched(ctx, stores, paths, src.exclude, src.allFiles)
	if found, ok := errors.AsType[*tableformat.Found](err); ok && found.Format.MayBeText() && !src.needsFormat {
		src.lines = true
		return sample.Unsorted(paths), nil
	}
	for _, note := range notes {
		src.warn(warning.SearchOrder.New(note))
	}
	for _, w := range skipped {
		src.warn(w)
	}
	if err != nil || src.hidden == nil {
		return kinds, err
	}
	hidden, err := src.hiddenKinds(ctx, paths)
	src.hasHidden = len(hidden) > 0
	return append(kinds, hidden...), err
}

// openMade opens the temporary table of a path.
func (src *logTables) openMade(ctx context.Context, name string) (t *logsearch.Table, err error) {
	c := src.shell.opts.Client
	t, src.inferred = src.inferred, nil
	if t == nil || t.Name != name {
		t, err = logsearch.Open(ctx, c, "", name)
	}
	if onServer := src.shell.opts.Stores == nil; err == nil && onServer && t.Excluded() != "" {
		src.warn(warning.NotSearched.New("skipped, because they are not data files: " + t.Excluded()))
	}
	state := c.State()
	// A server of version 0.1.0 would warn of each header, without a code by which sift could drop it.
	isOld := !state.EventTime || !state.Level.Has(compat.GrepEveryLine)
	if err == nil && src.searches && !src.needsFormat && !isOld {
		err = t.ShowEveryLine(ctx, c, src.needsBlanks)
	}
	return t, err
}

var errNoFormat = errors.New("the format of the files is not known")

// create creates the temporary table for a group of files. It uses their inferred format if that is suitable, and plain lines otherwise.
func (src *logTables) create(ctx context.Context, kind sample.Named) error {
	stores := src.shell.opts.Stores
	asLines := src.lines || kind.NoData
	if mayLoseBreaks := !asLines && src.needsBreaks; mayLoseBreaks && stores != nil {
		asLines = kind.IsIndentedJSON(ctx, stores)
	}
	peeks := src.lines && !src.searches && stores != nil
	if peeks && sample.IsColumnar(ctx, stores, kind.Location) {
		asLines = false
	}
	if !asLines || serde.ColumnarOfPath(kind.Location) != nil {
		if made, err := src.infer(ctx, kind); made || err != nil {
			return err
		}
	}
	const create = "create temporary external table %s %s location %s%s"
	format := "(line string) row format serde 'lines'"
	records := ast.Quote(property.LineDelimiter.Key) + "='10'" // only a newline ends a line
	if src.keepsCR {
		records = ast.Quote(property.RecordDelimiter.Key) + "='10'"
	}
	if src.searches {
		records += ", " + ast.Quote(property.Detect.Key) + "=" + ast.Quote(property.DetectEncoding)
	}
	if kind.NoData {
		src.noData = append(src.noData, kind.Name)
		records += ", " + ast.Quote(property.OnBadFile.Key) + "='salvage'"
	}
	if src.awaits && src.isMissing(kind.Location) { // a pattern need not match a file yet
		src.warn(warning.Following.Newf("%s does not exist yet", kind.Location))
		folder, name := path.Split(kind.Location)
		kind.Location = folder + "{" + name + "," + name + "}"
	}
	if peeks {
		if e := sample.Envelope(ctx, stores, kind.Location, src.follows); e != nil {
			format = "(message string) row format serde 'envelope'"
			records = ast.Quote(property.Envelope.Key) + "=" + ast.Quote(e.Name)
			if e.HasBatches() {
				records += fmt.Sprintf(", %s='%d'", ast.Quote(property.MaxLine.Key), envelope.MaxBatch)
			}
		}
	}
	properties := kind.Properties(ast.Quote(property.Recursive.Key)+"='true'", records)
	_, err := src.shell.do(ctx, fmt.Sprintf(create, ast.QuoteName(kind.Name), format, ast.Quote(kind.Location), properties))
	return err
}

// infer creates a table for a group of files, using their inferred format. The result made is false if the format is unknown, as for empty files, or if
// the table would hide some of the files' text. If the search needs columns (src.needsFormat), the lack of a usable format is an error.
func (src *logTables) infer(ctx context.Context, kind sample.Named) (made bool, err error) {
	create := kind.FixedStatement()
	if src.hurries {
		create = kind.SearchStatement(ctx, src.shell.opts.Stores)
	}
	if create != kind.FixedStatement() {
		src.brief = append(src.brief, kind)
	}
	warnings, err := src.shell.do(ctx, create)
	excludesFolders := kind.Exclude != "" && kind.Exclude == strings.Join(src.exclude, ",")
	if excludesFolders && src.needsFormat && diag.KindOf(err) == diag.NotFound {
		kind.Exclude = "" // their files show the columns, and the conditions of the search reject their records
		return src.infer(ctx, kind)
	}
	src.noteClosed(warnings)
	if isClosed(err) && src.needsFormat {
		src.closed.AddNew(warning.Closed(kind.Location))
	}
	k := diag.KindOf(err)
	if unknown := k == diag.NotFound || k == diag.BadFile || isClosed(err); unknown && src.needsFormat {
		return false, fmt.Errorf("%w: %w", errNoFormat, err)
	} else if unknown {
		return false, nil
	} else if err != nil {
		return false, err
	}
	var refusal error
	if slices.ContainsFunc(warnings, leavesOutKinds) { // the files of a server are not sorted into kinds
		const hint = "specify a separate path for each kind"
		if src.needsFormat {
			refusal = diag.Errorf(diag.Unsupported, "%s contains several kinds of files", kind.Location).WithHint(hint)
		} else {
			src.warn(warning.SearchOrder.Newf("%s contains several kinds of files, so it is searched line by line and not in "+
				"time order; %s to avoid that", kind.Location, hint))
		}
	} else if src.needsFormat {
		return true, nil
	} else if t, err := logsearch.Open(ctx, src.shell.opts.Client, "", kind.Name); err != nil || !t.MayHideText() {
		src.inferred = t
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
		full, err := src.openMade(ctx, kind.Name)
		if err != nil {
			return err
		}
		t := src.table(kind.Name)
		full.Omitted = t.Omitted
		*t = *full
	}
	return nil
}

// keep removes tables from src if they lack a column required by the search, such as a time column. If that would remove every table, it removes none,
// so that the query reports the error.
func (src *logTables) keep(ctx context.Context, search logsearch.Search) {
	if len(src.tables) < 2 {
		return
	}
	search.Pattern = logsearch.Pattern{} // it needs no column, and may be too long for a statement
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

// close drops the temporary tables, whose files stay, and restores the settings.
func (src *logTables) close(ctx context.Context) (err error) {
	for _, name := range src.made {
		src.undo = append(src.undo, "drop table "+ast.QuoteName(name))
	}
	for _, sql := range src.undo {
		_, failed := src.shell.do(context.WithoutCancel(ctx), sql)
		err = cmp.Or(err, failed)
	}
	src.tables, src.temporary, src.made, src.brief, src.undo = nil, nil, nil, nil, nil
	return err
}

// do runs an internal statement without showing its output.
func (s *Shell) do(ctx context.Context, sql string) (warning.List, error) {
	return s.doEach(ctx, sql, func(cells, int) {})
}

// doEach is like do, and calls each for every row.
func (s *Shell) doEach(ctx context.Context, sql string, each func(c cells, i int)) (warning.List, error) {
	rows, err := s.opts.Client.Query(ctx, sql)
	if err != nil {
		return nil, err
	}
	for rec, err := range render.Batches(ctx, rows.Next) {
		if err != nil {
			return nil, errors.Join(err, rows.Close())
		}
		for i := range int(rec.NumRows()) {
			each(cells{rec}, i)
		}
	}
	return rows.Summary().Stats.WarningList(), rows.Close()
}
