package commands

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strconv"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// SavedHandler is the handler of tables that keep the rows of a scheduled run in a file.
const SavedHandler = "saved"

// Scheduled describes a run of a scheduled query to its statement.
type Scheduled struct {
	Saved string // file that keeps rows for a spreadsheet until they have arrived there; further spreadsheets add .1, .2 and so on
	// Check is called before the rows take effect. An error ends the run.
	Check func() error
	// Delivered is called when spreadsheets have their rows, before Commit.
	Delivered func()
	// Commit is a change that is committed together with the rows.
	Commit catalog.Change
}

// saved are the rows that a run has computed for one target.
type saved struct {
	path string
	rows int64
	new  bool // this attempt has written them, to path.new
	scan *logical.Scan
	to   *target // the spreadsheet that gets them; nil for the result of a query
}

// SaveRows saves the rows of a scheduled SELECT and returns a plan that reads them.
func (s *Statement) SaveRows(ctx context.Context, plan logical.Node, t *catalog.Table) (logical.Node, error) {
	s.saved = nil
	if err := s.save(ctx, plan, t, nil); err != nil {
		return nil, err
	}
	scan := s.saved[0].scan
	return scan, s.deliver(ctx)
}

// save runs plan and writes its rows to a file, unless an earlier attempt has done so. If a spreadsheet needs several attempts, all of them send
// the same rows.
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
	}
	kept.Props = map[string]string{"path": one.path}
	one.scan = &logical.Scan{Table: kept, ID: 1}
	for i, c := range kept.Columns {
		one.scan.Columns = append(one.scan.Columns, logical.ScanColumn{Field: logical.Field{ID: uint32(i + 1), Name: c.Name, T: c.Type}, Index: i})
	}
	s.saved = append(s.saved, one)
	return nil
}

// deliver checks the rows of all targets of a run together, and then sends the saved ones to their spreadsheets.
func (s *Statement) deliver(ctx context.Context) error {
	all := s.saved
	s.saved = nil
	if len(all) == 0 || all[0].new { // else an earlier attempt has checked them
		if err := s.Scheduled.Check(); err != nil {
			for _, one := range all {
				err = errors.Join(err, os.RemoveAll(one.path+".new"))
			}
			return err
		}
	}
	for _, one := range slices.Backward(all) { // the first file says that all are complete
		if !one.new {
			continue
		}
		if err := os.Rename(one.path+".new", one.path); err != nil {
			return diag.Errorf(diag.Config, "the rows of the report could not be kept: %w", err)
		}
		s.Rows -= one.rows // they are counted when they arrive
	}
	for _, one := range all {
		if one.to == nil {
			continue
		}
		if _, err := s.runWrite(ctx, s.writeNode(one.scan, *one.to)); err != nil {
			return err
		}
	}
	s.Scheduled.Delivered()
	return nil
}
