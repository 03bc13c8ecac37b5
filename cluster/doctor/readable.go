package doctor

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Readable checks that queries of t can read the file o. It returns an error with code BAD_FILE or UNSUPPORTED if they would fail on the file or find
// none of the table's columns in it. It calls warn if a text file appears to have been written for a different table definition.
func (t Table) Readable(ctx context.Context, o connectors.Object, warn warning.Func) error {
	if o.Size == 0 { // queries skip it
		return nil
	}
	if format := serde.Columnar(t.Format.Reader()); format != nil {
		return t.readableColumns(ctx, format, o, warn)
	}
	return t.open(ctx, o, func(spec serde.Spec, table *serde.Table, raw io.Reader) error {
		in, err := table.OpenInput(o.Path, raw, warn)
		if err != nil {
			return err
		}
		defer in.Close()
		if how := property.OnBadFile.Get(spec.Props); in.Compression == "" || how == "salvage" || how == "skip" {
			return nil
		}
		_, err = io.Copy(io.Discard, in) // only its end shows that a compressed file is complete
		if damaged := new(*textfile.DamagedError); errors.As(err, damaged) {
			return diag.Errorf(diag.BadFile, "%s: %w", o.Path, *damaged)
		}
		return err
	})
}

// HasBackslash reports whether the file o contains a backslash that is not part of a NULL marker. If it does not, the file reads the same with or
// without escape processing.
func (t Table) HasBackslash(ctx context.Context, o connectors.Object) (has bool, err error) {
	_, otherNull := t.Properties()[property.NullFormat.Key]
	err = t.open(ctx, o, func(_ serde.Spec, table *serde.Table, raw io.Reader) error {
		in, err := table.OpenInput(o.Path, raw, warning.Discard)
		if err != nil {
			return err
		}
		defer in.Close()
		separates := func(c byte) bool { return c >= 1 && c <= 8 || c == '\n' || c == '\r' }
		for text, last := bufio.NewReaderSize(in, 1<<16), byte('\n'); !has; {
			chunk, err := text.ReadSlice('\\')
			switch {
			case errors.Is(err, bufio.ErrBufferFull):
				last = chunk[len(chunk)-1]
				continue
			case errors.Is(err, io.EOF):
				return nil
			case err != nil:
				return err
			case len(chunk) > 1:
				last = chunk[len(chunk)-2]
			}
			after, err := text.Peek(2)
			if err != nil && !errors.Is(err, io.EOF) {
				return err
			}
			has = otherNull || !separates(last) || len(after) == 0 || after[0] != 'N' || len(after) == 2 && !separates(after[1])
		}
		return nil
	})
	return has, err
}

// Footer opens the file o of t, which must be columnar.
func (t Table) Footer(ctx context.Context, o connectors.Object) (columnar.File, error) {
	store, err := t.Set.Store(o.Path)
	if err != nil {
		return nil, err
	}
	return serde.Columnar(t.Format.Reader()).OpenObject(ctx, store, o)
}

// ByPosition reports whether t, which must be columnar, ignores the names in f.
func ByPosition(t *catalog.Table, f columnar.File) bool {
	format := serde.Columnar(t.Format.Reader())
	return format.Matching(t.Properties(), catalog.ColumnNames(t.Columns), catalog.ColumnNames(t.Partition)).ByPosition(f)
}

// Misplaced returns a description of a column whose position in the columnar file o differs from its position in t, or "" if there is no such column.
func (t Table) Misplaced(ctx context.Context, o connectors.Object) (string, error) {
	if o.Size == 0 {
		return "", nil
	}
	f, err := t.Footer(ctx, o)
	if err != nil {
		return "", err
	}
	return t.misplaced(f), nil
}

func (t Table) misplaced(f columnar.File) string {
	if f.Nameless() {
		return ""
	}
	have := f.Columns()
	for i, c := range t.Columns[:min(len(t.Columns), len(have))] {
		if have[i].Name != c.Name {
			return fmt.Sprintf("a file has column %s at the position of %s", have[i].Name, c.Name)
		}
	}
	return ""
}

func (t Table) readableColumns(ctx context.Context, format *columnar.Format, o connectors.Object, warn warning.Func) error {
	store, err := t.Set.Store(o.Path)
	if err != nil {
		return err
	}
	src := columnar.Object(ctx, store, o)
	f, err := format.OpenObject(ctx, store, o)
	if err != nil {
		return err
	}
	columns := serde.ColumnarColumns(Spec(t.Table).Columns)
	if ByPosition(t.Table, f) {
		if why := t.misplaced(f); why != "" {
			warn(warning.ExistingFiles.New(t.FullName() + " matches columns by position, and " + why).InFile(o.Path))
		}
		f = f.Named(catalog.ColumnNames(t.Columns))
	}
	wanted := func(have arrow.Field) bool {
		return slices.ContainsFunc(columns, func(c columnar.Column) bool { return c.Name == have.Name })
	}
	if !slices.ContainsFunc(f.Columns(), wanted) {
		return diag.Errorf(diag.BadFile, "%s has none of the table's columns, which are matched by name", o.Path)
	}
	var missing []string
	for _, c := range columns {
		if !slices.ContainsFunc(f.Columns(), func(have arrow.Field) bool { return have.Name == c.Name }) {
			missing = append(missing, c.Name)
		}
	}
	if len(missing) > 0 {
		warn(warning.ExistingFiles.New(o.Path + " has no column " + strings.Join(missing, ", no ") + ": " + t.FullName() +
			" reads NULL there").InFile(o.Path))
	}
	r, err := f.NewReader(src, columns, columnar.Options{Cast: funcs.CastStored})
	if err != nil {
		return err
	}
	return errors.Join(r.CheckTexts(), r.Close())
}
