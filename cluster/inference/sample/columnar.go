package sample

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// searchedFooters is the number of files, from the newest on, whose footers a correction reads.
const searchedFooters = 10_000

// footers holds what was read of the files of a columnar table.
type footers struct {
	format  *columnar.Format
	schemas []footer // each differs from the others
	read    map[string]bool
	rows    int64
	all     bool // every file was read
	stored  bool // the table is not corrected later
}

// footer is the schema of a file.
type footer struct {
	path     string
	columns  []arrow.Field // as from columnar.StoredColumns
	nameless bool
}

// guessColumnar infers a table from the footers of a sample of files.
func guessColumnar(
	ctx context.Context, format *columnar.Format, store connectors.Store, files []connectors.Object, e effort,
) (*infer.Guess, *footers, error) {
	sampled := spread(files)
	s := &footers{format: format, read: map[string]bool{}, all: len(sampled) == len(files), stored: e == thorough}
	opened, errs := openFooters(ctx, format, store, sampled)
	if err := cmp.Or(errs...); err != nil {
		return nil, nil, err
	}
	for i, f := range opened {
		s.add(sampled[i].Path, f)
	}
	return s.guess(), s, nil
}

// openFooters opens files concurrently.
func openFooters(
	ctx context.Context, format *columnar.Format, store connectors.Store, files []connectors.Object,
) ([]columnar.File, []error) {
	opened, errs := make([]columnar.File, len(files)), make([]error, len(files))
	const requests = 16
	slots.Concurrent(len(files), max(requests, slots.Cores()), func(i int) {
		opened[i], errs[i] = format.OpenObject(meter.For(ctx, meter.Sample), store, files[i])
	})
	return opened, errs
}

func (s *footers) add(path string, f columnar.File) {
	s.read[path] = true
	s.rows += f.Rows()
	columns := columnar.StoredColumns(f)
	isSame := func(old footer) bool { return slices.EqualFunc(old.columns, columns, arrow.Field.Equal) }
	if !slices.ContainsFunc(s.schemas, isSame) {
		s.schemas = append(s.schemas, footer{path, columns, f.Nameless()})
	}
}

// guess returns a table with the union of all columns and fields, each with the widest type found.
func (s *footers) guess() *infer.Guess {
	g := infer.Columnar(s.format)
	g.Records = int(s.rows)
	named := slices.DeleteFunc(slices.Clone(s.schemas), func(f footer) bool { return f.nameless })
	nameless := slices.DeleteFunc(slices.Clone(s.schemas), func(f footer) bool { return !f.nameless })
	var types []arrow.DataType // of the columns of g
	for _, f := range slices.Concat(named, nameless) {
		for i, c := range f.columns {
			if f.nameless && i < len(g.Columns) {
				c.Name = g.Columns[i].Name
			}
			at := slices.IndexFunc(g.Columns, func(known infer.Column) bool { return known.Name == c.Name })
			if at < 0 {
				g.Columns, types = append(g.Columns, infer.Column{Name: c.Name, Sure: 100}), append(types, c.Type)
				continue
			}
			wider := columnar.Widened(types[at], c.Type)
			if g.Columns[at].Note == "" && !columnar.Holds(wider, c.Type) {
				g.Columns[at].Note = fmt.Sprintf("is %s in %s", ast.TypeSQL(columnar.Declared(c.Type)), f.path)
			}
			types[at] = wider
		}
	}
	for i, t := range types {
		g.Columns[i].Type = ast.TypeSQL(columnar.Declared(t))
		if s.stored {
			for _, path := range meaning.VoidPaths(t) {
				g.Columns[i].Mostly = append(g.Columns[i].Mostly, infer.Prop{Key: path, Value: property.AnyType})
			}
		}
	}
	return g
}

// readFooters infers t again from the newest footers, and from that of the file at the path needed, which may be "".
func (t *Table) readFooters(ctx context.Context, in searchScope, needed string) (changed bool, err error) {
	files, all := in.files, in.isComplete
	var wanted []connectors.Object
	for i, o := range slices.Backward(files) {
		if isNear := i < searchedFooters && !o.IsArchived(); isNear || o.Path == needed {
			wanted = append(wanted, o)
		}
	}
	if err := t.addFooters(ctx, wanted); err != nil {
		return false, err
	}
	t.added = append(t.added, evidence{Path: needed})
	t.footers.all = t.footers.all || all && len(files) <= searchedFooters
	before := t.definition()
	err = t.setGuess(t.footers.guess())
	return t.definition() != before, err
}

// addFooters reads the footers of those files that are new to t.
func (t *Table) addFooters(ctx context.Context, files []connectors.Object) error {
	wanted := slices.DeleteFunc(files, func(o connectors.Object) bool { return t.footers.read[o.Path] })
	const atOnce = 64 // a footer can be large
	for some := range slices.Chunk(wanted, atOnce) {
		opened, errs := openFooters(ctx, t.footers.format, t.store, some)
		for i, err := range errs {
			if err == nil {
				t.footers.add(some[i].Path, opened[i])
			} else if kind := diag.KindOf(err); kind != diag.BadFile && kind != diag.Unsupported { // the scan reports these
				return err
			}
		}
	}
	return nil
}
