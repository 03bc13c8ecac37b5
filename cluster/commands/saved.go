package commands

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// SavedHandler is the handler of tables that keep the rows of a scheduled run in a file.
const SavedHandler = "saved"

// Scheduled describes a run of a scheduled query to its statement.
type Scheduled struct {
	Saved string // file that keeps rows for a spreadsheet until they have arrived there
	// Check is called before the rows take effect. An error ends the run.
	Check func() error
	// Commit is a change that is committed together with the rows.
	Commit catalog.Change
}

// SaveRows runs plan and saves its rows to a file, unless an earlier attempt has done so, and returns a plan that reads the file. If a spreadsheet
// needs several attempts, all of them send the same rows.
func (s *Statement) SaveRows(ctx context.Context, plan logical.Node, t *catalog.Table) (logical.Node, error) {
	kept := t.Clone()
	kept.Handler, kept.Location = SavedHandler, ""
	path := filepath.FromSlash(s.Scheduled.Saved)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		kept.Props = map[string]string{"path": s.Scheduled.Saved + ".new"}
		if _, err := s.runWrite(ctx, s.writeNode(plan, target{table: kept})); err != nil {
			return nil, err
		}
		if err := s.Scheduled.Check(); err != nil {
			return nil, errors.Join(err, os.Remove(path+".new"))
		}
		if err := os.Rename(path+".new", path); err != nil {
			return nil, diag.Errorf(diag.Config, "the rows of the report could not be kept: %w", err)
		}
	}
	s.checked, s.Rows = true, 0 // they are counted when they arrive
	kept.Props = map[string]string{"path": s.Scheduled.Saved}
	scan := &logical.Scan{Table: kept, ID: 1}
	for i, c := range kept.Columns {
		scan.Columns = append(scan.Columns, logical.ScanColumn{Field: logical.Field{ID: uint32(i + 1), Name: c.Name, T: c.Type}, Index: i})
	}
	return scan, nil
}
