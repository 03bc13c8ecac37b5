package commands

import (
	"context"

	"github.com/winnowdb/winnow/cluster/sample"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/diag"
)

// likeFile returns a copy of a CREATE TABLE … LIKE FILE 'path' statement with the columns and the format inferred from the files. The table is external,
// since the files already exist.
func (s *Statement) likeFile(ctx context.Context, st *ast.CreateTable) (*ast.CreateTable, error) {
	location := connectors.ReadPath(st.LikeFile.Path)
	escaped, err := InEscapedTable(ctx, s.Source, location)
	if err != nil {
		return nil, err
	}
	found, err := sample.Infer(ctx, s.Set, location, infer.Options{Escaped: escaped})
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
	s.Warn(found.Summary(location))
	return out, nil
}
