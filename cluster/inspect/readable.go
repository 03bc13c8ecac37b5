package inspect

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/parquet"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/diag"
)

// Readable returns an error of kind BAD_FILE or UNSUPPORTED if queries of t would fail on the file o, or find none of their columns in it. It
// calls warn if text seems to be made for another definition.
func (t Table) Readable(ctx context.Context, o connectors.Object, warn func(string)) error {
	if o.Size == 0 { // queries skip it
		return nil
	}
	if serde.IsParquet(t.Format.Reader()) {
		return t.readableParquet(ctx, o)
	}
	return t.open(ctx, o, func(spec serde.Spec, table *serde.Table, raw io.Reader) error {
		in, err := table.OpenInput(o.Path, raw, warn)
		if err != nil {
			return err
		}
		defer in.Close()
		if how := spec.Props["on_bad_file"]; in.Compression == "" || how == "salvage" || how == "skip" {
			return nil
		}
		_, err = io.Copy(io.Discard, in) // only its end shows that a compressed file is complete
		if damaged := new(*textfile.DamagedError); errors.As(err, damaged) {
			return diag.Errorf(diag.BadFile, "%s: %w", o.Path, *damaged)
		}
		return err
	})
}

func (t Table) readableParquet(ctx context.Context, o connectors.Object) error {
	store, err := t.Set.Store(o.Path)
	if err != nil {
		return err
	}
	src := parquet.Object(ctx, store, o)
	f, err := parquet.Open(o.Path, src, o.Size)
	if err != nil {
		return err
	}
	columns := serde.ParquetColumns(Spec(t.Table).Columns)
	wanted := func(have arrow.Field) bool {
		return slices.ContainsFunc(columns, func(c parquet.Column) bool { return c.Name == have.Name })
	}
	if !slices.ContainsFunc(f.Columns(), wanted) {
		return diag.Errorf(diag.BadFile, "%s has none of the table's columns, which are matched by name", o.Path)
	}
	r, err := f.NewReader(src, columns, parquet.Options{})
	if err != nil {
		return err
	}
	return r.Close()
}
