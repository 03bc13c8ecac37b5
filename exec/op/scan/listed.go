package scan

import (
	"context"
	"errors"
	"io/fs"
	"math"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// isListed reports whether a scan reads a table whose metadata lists its files.
func isListed(spec *winnowpb.Scan) bool { return len(spec.FieldIds) > 0 }

// schemaByID returns the needed columns of such a table.
func (p *columnarScan) schemaByID() (*columnar.Schema, error) {
	if len(p.spec.FieldIds) != len(p.spec.DataColumns) {
		return nil, diag.Errorf(diag.Internal, "plan: not every column of %s has one field ID", p.spec.Table)
	}
	s := &columnar.Schema{Columns: p.want, Mapping: p.spec.NameMapping}
	for _, c := range p.columns.need.Columns {
		s.IDs = append(s.IDs, p.spec.FieldIds[c])
	}
	return s, nil
}

// openListed opens a listed file, checks it against the metadata, and gives it the columns of schema.
func (p *columnarScan) openListed(
	ctx context.Context, src columnar.Source, rng *winnowpb.FileRange, schema *columnar.Schema,
) (columnar.File, error) {
	if rng.Listed == nil {
		return nil, diag.Errorf(diag.Internal, "plan: %s is not from the metadata of %s", rng.Path, p.spec.Table)
	}
	kind := serde.Columnar(rng.Listed.Format)
	if kind == nil {
		return nil, columnar.Unsupported(rng.Path, "files of the format %s cannot be read", rng.Listed.Format)
	}
	f, err := p.footer(ctx, kind, src, rng)
	if err != nil {
		return nil, err
	}
	if starts := groupStarts(f); starts == nil || starts[len(starts)-1] != rng.Listed.Rows {
		return nil, columnar.Damaged(rng.Path, "it does not have the %d rows that the table's metadata states", rng.Listed.Rows)
	}
	return listedView(f, rng, schema)
}

// listedView gives the file of rng the columns of schema.
func listedView(f columnar.File, rng *winnowpb.FileRange, schema *columnar.Schema) (columnar.File, error) {
	constants := map[int32]arrow.Array{}
	for _, c := range rng.Listed.Constants {
		e, err := expr.FromProto(c.Value)
		if err != nil {
			return nil, err
		}
		literal, ok := e.(*expr.Literal)
		if !ok {
			return nil, diag.Errorf(diag.Internal, "plan: the value of field %d in %s is no literal", c.Id, rng.Path)
		}
		constants[c.Id] = literal.Value
	}
	return schema.View(rng.Path, f, constants)
}

// groupStarts returns the position of the first row of each row group, and then the number of rows. It returns nil if
// the sizes of the groups are impossible.
func groupStarts(f columnar.File) []int64 {
	starts := []int64{0}
	for g := range f.Groups(0, math.MaxInt64) {
		end := starts[g] + f.GroupRows(g)
		if end < starts[g] {
			return nil
		}
		starts = append(starts, end)
	}
	return starts
}

// listedError returns the error for a listed file that cannot be read. Such a file is never skipped: the rest would
// not be a state that the table ever had.
func (p *columnarScan) listedError(rng *winnowpb.FileRange, err error) error {
	const repair = "restore the file, or repair the table with the engine that writes it"
	known, isKnown := errors.AsType[*diag.Error](err)
	switch {
	case isKnown && known.Kind == diag.BadFile:
		return diag.Errorf(diag.BadFile, "%s", known.Msg).WithHint(repair)
	case errors.Is(err, fs.ErrNotExist): // with this code, the statement starts again from the current snapshot
		return diag.Errorf(diag.Changed, "%s is missing, but the metadata of %s lists it", rng.Path, p.spec.Table).
			WithHint("if the snapshot has just expired, run the statement again; otherwise %s", repair)
	case errors.Is(err, connectors.ErrChanged):
		return diag.Errorf(diag.Changed, "%s is not the file of %d bytes that the metadata of %s lists",
			rng.Path, rng.Size, p.spec.Table).WithHint(repair)
	}
	return located(rng, err)
}
