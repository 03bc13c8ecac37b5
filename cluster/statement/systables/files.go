package systables

import (
	"context"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/statement/pathtables"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// partitionsTable returns the rows of "t$partitions", as in Trino and Athena: one row per partition and one column per partition key.
func (r Reader) partitionsTable(ctx context.Context, t *catalog.Table) (*logical.Values, error) {
	if !t.IsPartitioned() {
		return nil, diag.Errorf(diag.Unknown, "cannot list partitions: %s is not partitioned", t.FullName())
	}
	rec, _, err := r.Source.Partitions(catalog.ForNames(ctx), t, nil)
	if err != nil {
		return nil, err
	}
	defer rec.Release()
	if err := pathtables.Reserve(ctx, int(rec.NumRows())*len(t.Partition), 0); err != nil {
		return nil, err
	}
	v := &logical.Values{}
	for _, c := range t.Partition {
		v.Out = append(v.Out, logical.Field{Name: c.Name, T: c.Type})
	}
	for _, p := range catalog.Specs(t, rec) {
		row := make([]expr.Expr, len(p.Values))
		for i, key := range p.Values {
			text := expr.String(key.Text)
			if key.Null {
				text = expr.Null(datatype.String)
			}
			if row[i], err = expr.NewCast(text, t.Partition[i].Type, diag.Span{}); err != nil {
				return nil, err
			}
		}
		v.Rows = append(v.Rows, row)
	}
	return v, nil
}

// filesTable returns the rows of "t$files": one for each data file.
func (r Reader) filesTable(ctx context.Context, t *catalog.Table) (*logical.Values, error) {
	files, err := r.Host.Inspect(t).Files(ctx)
	if err != nil {
		return nil, err
	}
	v := &logical.Values{Out: []logical.Field{{Name: "path", T: datatype.String}, {Name: "partition_name", T: datatype.String},
		{Name: "size", T: datatype.BigInt}, {Name: "modified", T: datatype.Timestamp}}}
	if err := pathtables.Reserve(ctx, len(files)*len(v.Out), 0); err != nil {
		return nil, err
	}
	for _, f := range files {
		at, err := pathtables.Timestamp(f.ModTime)
		if err != nil {
			return nil, err
		}
		if f.Listed != nil {
			at = expr.Null(datatype.Timestamp)
		}
		v.Rows = append(v.Rows, []expr.Expr{expr.String(f.Path), expr.String(f.Partition), expr.BigInt(f.Size), at})
	}
	return v, nil
}

// errorsTable returns a scan of "t$errors", which has a row for each record or value that does not fit the table.
func (r Reader) errorsTable(ctx context.Context, t *catalog.Table) (logical.Node, error) {
	files := r.Host.Inspect(t)
	handler, err := files.Set.Handler(doctor.ErrorsHandler)
	if err != nil {
		return nil, err
	}
	return logical.ScanOf(handler.(*doctor.ErrorTables).Of(ctx, files)), nil
}
