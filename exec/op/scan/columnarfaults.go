package scan

import (
	"errors"
	"slices"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// listFaults finds the faults of a columnar range whose row groups have not been begun; see FaultsColumn.
func (p *columnarScan) listFaults(r *columnarRange) error {
	names := r.file.Names()
	hasUnknown := len(p.undeclared(r.file.Names())) > 0
	if p.spec.Guessed && hasUnknown { // as in checkFooter
		r.faults.add(warning.UnknownColumns, allColumns)
	}
	for i, declared := range p.spec.DataColumns {
		t, err := p.env.ParseType(declared.Type)
		switch at := slices.Index(names, p.names[i]); {
		case err != nil:
		case at < 0 && hasUnknown:
			r.faults.add(warning.MissingColumn, declared.Name)
		case at >= 0 && p.spec.Guessed && hides(t, r.file.Stored(at), nil):
			r.faults.add(warning.LossyCast, declared.Name)
		case at >= 0:
			err = p.checkColumn(r, columnar.Column{Name: p.names[i], Type: t}, declared.Name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkColumn adds the faults of a column that the file has. Only its values show whether it is damaged.
func (p *columnarScan) checkColumn(r *columnarRange, c columnar.Column, name string) (err error) {
	rows, err := r.file.NewReader(r.src, []columnar.Column{c}, columnar.Options{
		Cast: funcs.CastStored, Rows: scanBatchRows, Bytes: largeBatch, Piece: farPiece, Mem: p.env.Mem, Memory: p.memory,
		Unfit: func(w warning.Warning) error {
			r.faults.add(w.Code, name)
			return nil
		},
	})
	if err != nil { // the query that needs the column reports it
		r.faults.add(warning.BadValues, name)
		return nil
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	if err := p.readThrough(rows, r.groups); diag.KindOf(err) == diag.BadFile {
		r.faults.add(warning.DamagedFile, name)
	} else if err != nil {
		return err
	}
	for _, w := range rows.Changed() {
		r.faults.add(w.Code, name)
	}
	return nil
}

// readThrough decodes all values of the only column of rows.
func (p *columnarScan) readThrough(rows columnar.Reader, groups []int) error {
	for _, g := range groups {
		if err := rows.Begin(g); err != nil {
			return err
		}
		for n := rows.Next(); n > 0; n = rows.Next() {
			if values, err := rows.Values(0, p.firstRows(n)); err == nil {
				values.Release()
			} else if !errors.Is(err, columnar.ErrTooLong) { // after which the rows come again in smaller batches
				return err
			}
		}
	}
	return nil
}
