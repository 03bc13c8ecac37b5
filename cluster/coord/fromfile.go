package coord

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/commands"
	"github.com/winnowdb/winnow/cluster/sample"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// Limits of files('…') and read_text('…'), which keep their rows in memory.
const (
	mostFiles = 100_000
	mostText  = 64 << 20 // bytes of all files
)

// file resolves a path in FROM. It returns the inferred table of the files, or for files and read_text one row per file.
func (s *statement) file(ctx context.Context, from *ast.Table) (*catalog.Table, *logical.Values, error) {
	location := connectors.ReadPath(from.Path)
	if how := from.Name.Name(); ast.ListsFiles(how) {
		rows, err := s.c.listFiles(ctx, location, how == "read_text")
		return nil, rows, err
	}
	o, err := infer.OptionsOf(from)
	if err != nil {
		return nil, nil, err
	}
	options, err := s.withEscapes(ctx, location, o)
	if err != nil {
		return nil, nil, err
	}
	t, err := s.guesses.Table(ctx, s.c.cfg.Set, location, options, func(found *sample.Table) (*catalog.Table, error) {
		env, err := s.ddlEnv(ctx)
		if err != nil {
			return nil, err
		}
		st, err := found.Create()
		if err != nil {
			return nil, err
		}
		s.warned = append(s.warned, found.Summary(location))
		t, err := env.CreateTable(st, nil)
		var refused *diag.Error
		if errors.As(err, &refused) { // its place is in the inferred definition, which the user does not see
			refused.Span = from.Name.Span()
		}
		return t, err
	})
	return t, nil, err
}

// withEscapes returns o for the files at location. Their text does not show whether backslashes are escapes, but the catalog may know.
func (s *statement) withEscapes(ctx context.Context, location string, o infer.Options) (_ infer.Options, err error) {
	o.Escaped, err = commands.InEscapedTable(ctx, s.conn.source, location)
	return o, err
}

// likeFile adds the columns and the format of the files to CREATE TABLE … LIKE FILE 'path'. The table is external, since the files exist already.
func (s *statement) likeFile(ctx context.Context, st *ast.CreateTable) (*ast.CreateTable, error) {
	location := connectors.ReadPath(st.LikeFile.Path)
	options, err := s.withEscapes(ctx, location, infer.Options{})
	if err != nil {
		return nil, err
	}
	found, err := sample.Infer(ctx, s.c.cfg.Set, location, options)
	if err != nil {
		return nil, diag.Place(err, st.LikeFile.Span())
	}
	if st.LikeFile.Format.Given() && found.What != infer.Parquet().What {
		return nil, diag.At(st.LikeFile.Span(), diag.BadFile, "%s is %s, not Parquet", st.LikeFile.Path, found.What)
	}
	out, err := found.Create()
	if err != nil {
		return nil, err
	}
	out.Pos, out.Name, out.IfNotExists, out.Comment = st.Pos, st.Name, st.IfNotExists, st.Comment
	out.Props = append(out.Props, st.Props...)
	out.Temporary = st.Temporary
	if st.Location != "" {
		out.Location = st.Location
	}
	if st.Format != nil {
		out.Format = st.Format
	}
	if st.Stored != nil {
		out.Stored = st.Stored
	}
	if st.PartitionedBy != nil {
		out.PartitionedBy = st.PartitionedBy
	}
	s.warned = append(s.warned, found.Summary(location))
	return out, nil
}

// listFiles returns a row per file with its path, name, size and time; with text, its path and content.
func (c *Coordinator) listFiles(ctx context.Context, location string, text bool) (*logical.Values, error) {
	location, err := connectors.Absolute(location)
	if err != nil {
		return nil, err
	}
	store, err := c.cfg.Set.Store(location)
	if err != nil {
		return nil, err
	}
	v := &logical.Values{Out: []logical.Field{{Name: "path", T: datatype.String}}}
	if text {
		v.Out = append(v.Out, logical.Field{Name: "content", T: datatype.String})
	} else {
		v.Out = append(v.Out, logical.Field{Name: "name", T: datatype.String}, logical.Field{Name: "size", T: datatype.BigInt},
			logical.Field{Name: "modified", T: datatype.Timestamp})
	}
	folder, matches := connectors.Glob(location)
	read := int64(0)
	for o, err := range store.List(ctx, folder) {
		switch {
		case err != nil:
			return nil, fmt.Errorf("list %s: %w", location, err)
		case strings.HasSuffix(o.Path, "/"), matches != nil && !matches(o.Path):
			continue
		case len(v.Rows) == mostFiles:
			return nil, diag.Errorf(diag.Limit, "%s has more than %d files", location, mostFiles).WithHint("name a folder below it")
		}
		row := []expr.Expr{expr.String(o.Path)}
		if text {
			if read += o.Size; read > mostText {
				return nil, diag.Errorf(diag.Limit, "read_text: the files of %s have more than %d bytes", location, mostText).
					WithHint("select from the path itself reads them as rows")
			}
			content, err := readText(ctx, store, o)
			if err != nil {
				return nil, err
			}
			row = append(row, expr.String(content))
		} else {
			at, err := timestampOf(o.ModTime)
			if err != nil {
				return nil, err
			}
			row = append(row, expr.String(path.Base(o.Path)), expr.BigInt(o.Size), at)
		}
		v.Rows = append(v.Rows, row)
	}
	if len(v.Rows) == 0 {
		return nil, diag.Errorf(diag.NotFound, "there is no file at %s", location)
	}
	return v, nil
}

func timestampOf(t time.Time) (expr.Expr, error) {
	return expr.NewCast(expr.String(t.UTC().Format("2006-01-02 15:04:05.999999999")), datatype.Timestamp, diag.Span{})
}

func readText(ctx context.Context, store connectors.Store, o connectors.Object) (string, error) {
	r, err := store.OpenRange(ctx, o, 0, o.Size)
	if err != nil {
		return "", fmt.Errorf("open %s: %w", o.Path, err)
	}
	defer r.Close()
	b, err := io.ReadAll(r)
	if err != nil {
		return "", fmt.Errorf("read %s: %w", o.Path, err)
	}
	if !utf8.Valid(b) {
		return "", diag.Errorf(diag.BadFile, "%s is not text in UTF-8", o.Path)
	}
	return string(b), nil
}
