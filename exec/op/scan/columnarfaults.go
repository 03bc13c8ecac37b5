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
	var readable []columnar.Column
	for i, declared := range p.spec.DataColumns {
		t, err := p.env.ParseType(declared.Type)
		if err != nil {
			return err
		}
		c := columnar.Column{Name: p.names[i], Type: t}
		switch at := slices.Index(names, c.Name); {
		case at < 0 && hasUnknown:
			r.faults.add(warning.MissingColumn, declared.Name)
		case at < 0:
		case p.spec.Guessed && hides(t, r.file.Stored(at), nil):
			r.faults.add(warning.LossyCast, declared.Name)
		case !canRead(r, c): // the query that needs the column reports why
			r.faults.add(warning.BadValues, declared.Name)
		default:
			readable = append(readable, c)
		}
	}
	err := p.checkValues(r, readable)
	if diag.KindOf(err) == diag.BadFile {
		r.faults.add(warning.DamagedFile, "")
		return nil
	}
	return err
}

func canRead(r *columnarRange, c columnar.Column) bool {
	rows, err := r.file.NewReader(r.src, []columnar.Column{c}, columnar.Options{Cast: funcs.CastStored})
	return err == nil && rows.Close() == nil
}

// checkValues decodes all values of the columns, since nothing else shows whether they are damaged.
func (p *columnarScan) checkValues(r *columnarRange, columns []columnar.Column) (err error) {
	note := func(w warning.Warning) error {
		name := "" // the fault concerns all columns, unless it names one
		if at := slices.Index(p.names, w.Column); at >= 0 {
			name = p.spec.DataColumns[at].Name
		}
		r.faults.add(w.Code, name)
		return nil
	}
	opts := columnar.Options{
		Cast: funcs.CastStored, Rows: scanBatchRows, Bytes: largeBatch, Piece: farPiece, Mem: p.env.Mem, Memory: p.memory,
		Planned: r.src.IsRemote(), Unfit: note,
	}
	rows, err := r.file.NewReader(r.src, columns, opts)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	for _, g := range r.groups {
		if err := p.decodeGroup(r, g, rows, columns, opts); err != nil {
			return err
		}
	}
	for _, w := range rows.Changed() {
		err = errors.Join(err, note(w))
	}
	return err
}

// decodeGroup decodes the values of a row group, and drops them.
func (p *columnarScan) decodeGroup(
	r *columnarRange, group int, rows columnar.Reader, columns []columnar.Column, opts columnar.Options,
) error {
	if opts.Planned {
		sections, err := r.file.Sections(r.src, []int{group}, columns, opts)
		if err != nil {
			return err
		}
		plan := r.src.Plan(sections, nil, false)
		defer plan.Close()
		plan.Request()
	}
	if err := rows.Begin(group); err != nil {
		return err
	}
	for n := rows.Next(); n > 0; n = rows.Next() {
		for i := range columns {
			values, err := rows.Values(i, p.firstRows(n))
			if errors.Is(err, columnar.ErrTooLong) { // the rows come again in smaller batches
				break
			} else if err != nil {
				return err
			}
			values.Release()
		}
	}
	return nil
}
