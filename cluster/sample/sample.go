// Package sample infers a table from samples of its files. Read Infer first.
package sample

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/parquet"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings"
)

const (
	maxListed = 2000      // files
	maxOpened = 5         // files
	headBytes = 128       // of a file, which tell its format
	maxNotes  = 3         // in a summary
	maxRaw    = 1 << 20   // bytes of a file as stored
	maxText   = 512 << 10 // bytes of its decompressed text
)

// Table is a table whose definition was inferred from its files.
type Table struct {
	*infer.Guess
	Location string
	Name     string // a name for the table, after the folder or file
	Files    []File // those that were sampled
}

// File is a sampled file with the values of its partition.
type File struct {
	connectors.Object
	Values []catalog.Value
}

// Infer infers a table from the files at location, a file, a folder or a pattern.
func Infer(ctx context.Context, set *connectors.Set, location string, o infer.Options) (*Table, error) {
	location, err := connectors.Absolute(location)
	if err != nil {
		return nil, err
	}
	store, err := set.Store(location)
	if err != nil {
		return nil, err
	}
	files, all, err := firstFiles(ctx, store, location)
	if err != nil {
		return nil, err
	}
	if len(files) == 0 && location != connectors.Stdin { // a filter before winnow may have found nothing
		return nil, diag.Errorf(diag.NotFound, "there is no file with data at %s", location)
	}
	head, err := headOf(ctx, store, files)
	if err != nil {
		return nil, err
	}
	if book, err := workbookAmong(ctx, store, files, head); err != nil {
		return nil, err
	} else if book != nil {
		return workbookTable(ctx, set, store, *book, o)
	}
	g, err := guess(ctx, store, files, head, o)
	if err != nil {
		return nil, err
	}
	if !all {
		g.Notes = append(g.Notes, fmt.Sprintf("there are more than %d files: only the first of them were read", maxListed))
	}
	folder, _ := connectors.Glob(location)
	base := strings.TrimSuffix(folder, "/") + "/"
	var below []string
	for _, f := range files {
		if rest, ok := strings.CutPrefix(f.Path, base); ok {
			below = append(below, rest)
		}
	}
	g.Partitions(below)
	if err := g.State(o, location); err != nil {
		return nil, err
	}
	t := &Table{Guess: g, Location: location, Name: TableName(location)}
	for _, o := range spread(files) {
		f := File{Object: o}
		folders := strings.Split(strings.TrimPrefix(o.Path, base), "/")
		for _, folder := range folders[:min(len(folders), len(g.Partition))] {
			_, value, _ := strings.Cut(folder, "=")
			f.Values = append(f.Values, catalog.UnescapeValue(value))
		}
		t.Files = append(t.Files, f)
	}
	return t, nil
}

// Create returns the parsed CREATE TABLE of t.
func (t *Table) Create() (*ast.CreateTable, error) {
	list, err := parse.Parse(dialect.Hive, t.DDL(ast.QuoteName(t.Name), t.Location, false))
	if err != nil {
		return nil, diag.Errorf(diag.Internal, "the table of %s: %w", t.Location, err)
	}
	return list[0].(*ast.CreateTable), nil
}

// Summary returns one line about the inferred table.
func (t *Table) Summary(location string) string {
	names := make([]string, 0, len(t.Columns)+len(t.Partition))
	for _, c := range append(t.Columns[:len(t.Columns):len(t.Columns)], t.Partition...) {
		if len(names) == 12 {
			names = append(names, "…")
			break
		}
		names = append(names, c.Name+" "+c.Type)
	}
	text := fmt.Sprintf("%s is read as %s (%s)", location, t.What, strings.Join(names, ", "))
	notes := slices.Clone(t.Notes)
	for _, c := range t.Columns {
		if c.Tell {
			notes = append(notes, c.Name+" "+c.Note)
		}
	}
	if len(notes) > maxNotes {
		notes = append(notes[:maxNotes], "winnow infer tells more")
	}
	return strings.Join(append([]string{text}, notes...), "; ")
}

// headOf returns the first bytes of the first file, which tell binary formats.
func headOf(ctx context.Context, store connectors.Store, files []connectors.Object) ([]byte, error) {
	if len(files) == 0 {
		return nil, nil
	}
	head := make([]byte, min(files[0].Size, headBytes))
	if _, err := (&objectAt{ctx, store, files[0]}).ReadAt(head, 0); err != nil {
		return nil, fmt.Errorf("read %s: %w", files[0].Path, err)
	}
	return head, nil
}

func guess(ctx context.Context, store connectors.Store, files []connectors.Object, head []byte, o infer.Options) (*infer.Guess, error) {
	if bytes.HasPrefix(head, []byte(parquet.Magic)) {
		return guessParquet(ctx, store, files)
	}
	samples, refused := sampleFiles(ctx, store, files)
	if len(samples) == 0 && refused != nil {
		return nil, refused
	}
	g := infer.Infer(samples, o)
	if refused != nil {
		g.Notes = append(g.Notes, "unsure: not all files can be read: "+refused.Error())
	}
	return g, nil
}

// firstFiles returns the first files that are neither empty nor hidden. all reports whether there are no more.
func firstFiles(ctx context.Context, store connectors.Store, location string) (files []connectors.Object, all bool, err error) {
	folder, matches := connectors.Glob(location)
	base := len(strings.TrimSuffix(folder, "/"))
	for o, err := range store.List(ctx, folder) {
		if err != nil {
			return nil, false, fmt.Errorf("list %s: %w", location, err)
		}
		hidden := false
		for _, part := range strings.Split(o.Path[min(base, len(o.Path)):], "/") {
			hidden = hidden || connectors.Hidden(part)
		}
		if hidden || matches != nil && !matches(o.Path) || o.Size == 0 || o.Archive.LeftOut(settings.ReadAll) || strings.HasSuffix(o.Path, "/") {
			continue
		}
		if len(files) == maxListed {
			return files, false, nil
		}
		files = append(files, o)
	}
	return files, true, nil
}

// sampleFiles reads the start of some of the files, evenly chosen. refused is the error of a file that could not be read.
func sampleFiles(ctx context.Context, store connectors.Store, files []connectors.Object) (samples []infer.Sample, refused error) {
	for _, o := range spread(files) {
		s, err := sampleFile(ctx, store, o)
		if err != nil {
			refused = err
			continue
		}
		samples = append(samples, s)
	}
	return samples, refused
}

// spread returns the files that are opened: the first, the last and some between.
func spread(files []connectors.Object) []connectors.Object {
	n := min(maxOpened, len(files))
	out := make([]connectors.Object, n)
	for i := range out {
		out[i] = files[i*(len(files)-1)/max(1, n-1)]
	}
	return out
}

func sampleFile(ctx context.Context, store connectors.Store, o connectors.Object) (infer.Sample, error) {
	s := infer.Sample{Path: o.Path}
	size := min(o.Size, maxRaw)
	r, err := store.OpenRange(ctx, o, 0, size)
	if err != nil {
		return s, fmt.Errorf("open %s: %w", o.Path, err)
	}
	raw, err := io.ReadAll(r)
	if err = errors.Join(err, r.Close()); err != nil {
		return s, fmt.Errorf("read %s: %w", o.Path, err)
	}
	f, err := serde.Lookup("lines")
	if err != nil {
		return s, err
	}
	t, err := f.Open(serde.Spec{Columns: []serde.Column{{Name: "line", Type: datatype.String}}})
	if err != nil {
		return s, err
	}
	in, err := t.OpenInput(o.Path, bytes.NewReader(raw), func(string) {})
	if err != nil {
		return s, err
	}
	defer in.Close()
	// Only the start of a compressed file is read, so its end is an error after the text that is needed here.
	s.Text, err = io.ReadAll(io.LimitReader(in, maxText))
	if err != nil && len(s.Text) == 0 {
		return s, fmt.Errorf("read %s: %w", o.Path, err)
	}
	if bytes.IndexByte(s.Text, 0) >= 0 && !utf8.Valid(s.Text) {
		return s, diag.Errorf(diag.BadFile, "%s is not text", o.Path)
	}
	s.Whole = err == nil && len(s.Text) < maxText && size == o.Size
	return s, nil
}

var notInName = lazyregexp.New(`[^a-z0-9]+`)

// TableName returns a table name for a path: logs for s3://archive/logs/ and logs/**/*.gz, access for /var/log/access.log.1.gz.
func TableName(location string) string {
	location, _ = connectors.Glob(location)
	name, _, _ := strings.Cut(path.Base(strings.TrimSuffix(location, "/")), ".")
	name = strings.Trim(notInName().ReplaceAllString(strings.ToLower(name), "_"), "_")
	if name == "" || name[0] <= '9' {
		name = "t" + name
	}
	return name
}
