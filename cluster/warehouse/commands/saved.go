package commands

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// SavedHandler is the name of the storage handler that saves the rows of a scheduled run in a file.
const SavedHandler = "saved"

// Scheduled holds the settings and callbacks for a statement that is executed as a run of a scheduled query.
type Scheduled struct {
	Key   string // see schedule.Execution
	Saved string // file that stores rows for a spreadsheet until they are delivered; further spreadsheets add .1, .2 and so on
	Again bool   // the run repeats its period on purpose
	// Check is called before the rows take effect. An error fails the run.
	Check func() error
	// Verdict points to what Check finds out. It is saved with the rows, for an attempt that only delivers them.
	Verdict any
	// Caveats returns what the readers of a workbook are told, given the warnings of the statement.
	Caveats func(warning.List) warning.List
	// Delivered is called when spreadsheets have their rows, before Commit. An error fails the attempt.
	Delivered func([]Sheet) error
	// Commit returns a change that is committed together with the rows. receipts say what that commit moves to the trash.
	Commit func(receipts warning.List) catalog.Change

	repeated bool // a table has the rows already, so they have passed Check
}

// Empty reports whether a scheduled run has found no rows. Rows alone does not tell, because it is also 0 after work on
// whole files, partitions or definitions.
func (s *Statement) Empty() bool { return s.onlyRows && s.Rows == 0 }

// WritesQuery reports whether st stores the rows of a query.
func WritesQuery(st ast.Statement) bool {
	switch st := st.(type) {
	case *ast.Insert, *ast.MultiInsert, *ast.Unload:
		return true
	case *ast.CreateTable:
		return st.As != nil && !st.NoData
	}
	return false
}

// Sheet is a spreadsheet to which a run has added rows.
type Sheet struct {
	Table *catalog.Table
	Saved string // the file with the new rows
	// Replaced means that these are all its rows, unless it is Outdated: it has then kept those of a later run.
	Replaced, Outdated bool
	// ReadNew calls each with the batches of the new rows.
	ReadNew func(each func(arrow.Record)) error
	// SeesAll says whether the user may read all rows and columns of Table.
	SeesAll bool
	// MayReadFile reports whether the user may read the whole file at a path.
	MayReadFile func(path string) bool
	// Settings are the session's settings, which stores need.
	Settings map[string]string
}

// saved describes the rows that a scheduled run has computed for one target and stored in a file.
type saved struct {
	path string
	rows int64
	new  bool // this attempt has written them, to path.new
	scan *logical.Scan
	to   *target // the spreadsheet that gets them; nil for the result of a query
}

// SaveRows saves the rows of a scheduled SELECT to a file, and returns a plan that reads them back. Timestamps with a time zone are saved as text,
// because storage handlers only receive and write timestamps without a time zone.
func (s *Statement) SaveRows(ctx context.Context, plan logical.Node) (logical.Node, error) {
	s.saved, s.onlyRows = nil, true
	fields := plan.Fields()
	asText, err := castColumns(plan, func(i int) arrow.DataType {
		switch fields[i].T.(type) {
		case *datatype.TimestampTZType, *datatype.TimestampLTZType:
			return datatype.String
		}
		return fields[i].T
	})
	if err != nil {
		return nil, err
	}
	if err := s.save(ctx, asText, logical.TableOf(asText, "answer"), nil); err != nil {
		return nil, err
	}
	rows, err := castColumns(s.saved[0].scan, func(i int) arrow.DataType { return fields[i].T })
	if err != nil {
		return nil, err
	}
	return rows, s.deliver(ctx)
}

// castColumns returns a projection of plan that casts each column to the type that typeOf returns for it.
func castColumns(plan logical.Node, typeOf func(column int) arrow.DataType) (logical.Node, error) {
	p := &logical.Project{Input: plan}
	for i, f := range plan.Fields() {
		e, err := expr.NewCast(f.Column(diag.Span{}), typeOf(i), diag.Span{})
		if err != nil {
			return nil, err
		}
		p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, logical.Field{ID: castIDs + uint32(i), Name: f.Name, T: typeOf(i)})
	}
	return p, nil
}

// save runs plan and writes its rows to a file, unless an earlier attempt of the scheduled run has already done so. If delivery to a spreadsheet takes
// several attempts, every attempt therefore sends the same rows.
func (s *Statement) save(ctx context.Context, plan logical.Node, t *catalog.Table, to *target) error {
	one := saved{path: s.Scheduled.Saved, to: to}
	if n := len(s.saved); n > 0 {
		one.path += "." + strconv.Itoa(n)
	}
	kept := t.Clone()
	kept.Handler, kept.Location = SavedHandler, ""
	if _, err := os.Stat(one.path); errors.Is(err, fs.ErrNotExist) {
		kept.Props = map[string]string{"path": one.path + ".new"}
		before := s.Rows
		if _, err := s.runWrite(ctx, s.writeNode(plan, target{table: kept})); err != nil {
			return err
		}
		one.new, one.rows = true, s.Rows-before
		if to.replacesRegion() {
			s.NoteLackOfFiles(ctx, plan)
		}
	}
	kept.Props = map[string]string{"path": one.path}
	one.scan = logical.ScanOf(kept)
	s.saved = append(s.saved, one)
	return nil
}

// deliver runs the scheduled query's check once for the rows of all targets, and then sends the saved rows to their spreadsheets.
func (s *Statement) deliver(ctx context.Context) error {
	all := s.saved
	err := s.check(all)
	s.saved = nil
	if err != nil {
		return err
	}
	for _, one := range slices.Backward(all) { // the first file says that all are complete
		if !one.new {
			continue
		}
		if err := os.Rename(one.path+".new", one.path); err != nil {
			return diag.Errorf(diag.Config, "the rows of the report could not be saved: %w", err)
		}
		s.Rows -= one.rows // they are counted when they arrive
	}
	var sheets []Sheet
	for _, one := range all {
		if one.to == nil {
			continue
		}
		if _, err := s.runWrite(ctx, s.writeNode(one.scan, *one.to)); err != nil {
			return err
		}
		sheets = append(sheets, s.sheetOf(ctx, one))
	}
	return s.Scheduled.Delivered(sheets)
}

// check runs the check of the scheduled query, unless an earlier attempt has. It removes saved rows that fail it.
func (s *Statement) check(all []saved) error {
	if len(all) > 0 && !all[0].new {
		return s.restoreWarnings()
	}
	var err error
	if !s.Scheduled.repeated {
		err = s.Scheduled.Check()
	}
	if err == nil && len(all) > 0 {
		err = s.saveWarnings()
	}
	if err != nil {
		for _, one := range all {
			err = errors.Join(err, os.RemoveAll(one.path+".new"))
		}
	}
	return err
}

func (s *Statement) sheetOf(ctx context.Context, one saved) Sheet {
	env := s.env.Bind
	unlimited := env.Rights == nil || env.Rights.Admin()
	replaced := one.to.replacesRegion()
	return Sheet{
		Replaced: replaced, Outdated: replaced && slices.ContainsFunc(s.VisibleWarnings(), sheet.IsOutdatedWarning),
		Table: one.to.table, Saved: one.path, Settings: s.Session.Settings,
		ReadNew:     func(each func(arrow.Record)) error { return s.Execute(ctx, logical.ScanOf(one.scan.Table), each) },
		SeesAll:     env.Rights == nil || env.Rights.SeesAll(one.to.seen),
		MayReadFile: func(path string) bool { return unlimited || env.Place(env.Rights, path) == nil },
	}
}
