package bind

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// DeletesRows reports whether the condition of a DELETE from t needs more than the partition columns. It is then bound
// with DeleteRows, which also reports a name that the table lacks altogether.
func DeletesRows(env *Env, st *ast.Delete, t *catalog.Table) bool {
	if st.Where == nil {
		return false
	}
	quiet := *env
	quiet.Warn = nil
	noPartitions := array.NewRecord(arrow.NewSchema(nil, nil), nil, 0)
	_, err := Delete(&quiet, st, t, noPartitions)
	return diag.KindOf(err) == diag.Unknown
}

// partitionIndex is the column of Delete that numbers the partitions.
const partitionIndex = "$index"

// checkStarOfDelete fails if a star, as in hash(*), stands for the table of Delete, which lacks the data columns.
func (b *binder) checkStarOfDelete(star *ast.Star, cols []starColumn) error {
	if b.deletesPartitions && slices.ContainsFunc(cols, func(c starColumn) bool { return c.name == partitionIndex }) {
		return diag.At(star.Span(), diag.Unknown, "a star needs the data columns")
	}
	return nil
}

// PartitionTerms returns a DELETE for each term of the condition of st that needs only the partition columns.
func PartitionTerms(env *Env, st *ast.Delete, t *catalog.Table) (terms []*ast.Delete) {
	for _, term := range splitAnd(st.Where, nil) {
		alone := *st
		if alone.Where = term; !DeletesRows(env, &alone, t) {
			terms = append(terms, &alone)
		}
	}
	return terms
}

// Delete binds the condition of a DELETE from t. keys has one row for each partition of t, with the typed values of the
// partition columns. The plan returns, as bigint, the indexes of the rows of keys that satisfy the condition. It reads
// no file of t unless a subquery does.
func Delete(env *Env, st *ast.Delete, t *catalog.Table, keys arrow.Record) (logical.Node, error) {
	partitions := &logical.Values{Out: []logical.Field{{Name: partitionIndex, T: datatype.BigInt}}}
	typeOf := meaning.ColumnTypes(t)
	for _, c := range t.Partition {
		partitions.Out = append(partitions.Out, logical.Field{Name: c.Name, T: typeOf(c)})
	}
	for i := range keys.NumRows() {
		row := []expr.Expr{expr.BigInt(i)}
		for _, column := range keys.Columns() {
			row = append(row, &expr.Literal{Value: array.NewSlice(column, i, i+1)})
		}
		partitions.Rows = append(partitions.Rows, row)
	}
	b := newBinder(env)
	defer b.memory.Close()
	b.noteTime(st)
	b.meanings, b.deletesPartitions = true, true
	source := b.virtual(partitions, cmp.Or(st.Alias.Name, t.Name))
	for i := range source.cols {
		source.cols[i].db = t.DatabaseThere()
	}
	return b.deleted(st, source, []ast.SelectItem{{Expr: columnName(partitionIndex)}})
}

// DeleteRows binds the condition of a DELETE of single rows. The plan returns the version of the file and the
// position of each row that goes.
func DeleteRows(env *Env, st *ast.Delete) (logical.Node, error) {
	b := newBinder(env)
	defer b.memory.Close()
	b.noteTime(st)
	b.exact = true
	source, err := b.table(&ast.Table{Pos: st.Table.Pos, Name: st.Table, Alias: st.Alias}, fromCtx{})
	if err != nil {
		return nil, err
	}
	scan, isScan := source.node.(*logical.Scan)
	if !isScan { // the check of privileges has refused a row filter and a mask
		return nil, diag.Errorf(diag.Internal, "DELETE from %T", source.node)
	}
	scan.ForDelete = true
	if !serde.HasRecords(scan.Table.Format.Reader()) { // as in a query, its rows have no offsets
		isOffset := func(c column) bool {
			return slices.ContainsFunc(scan.Columns, func(own logical.ScanColumn) bool {
				return own.Field.ID == c.ID && own.Source == logical.BlockOffset
			})
		}
		source.cols = slices.DeleteFunc(source.cols, isOffset)
	}
	var items []ast.SelectItem
	add := func(name string, t arrow.DataType, from logical.ColumnSource) {
		f := b.field(scan.Alias, name, t)
		f.Hidden = true
		scan.Columns = append(scan.Columns, logical.ScanColumn{Field: f, Source: from})
		source.cols = append(source.cols, column{Field: f})
		items = append(items, ast.SelectItem{Expr: columnName(name)})
	}
	add("$deleted_file", datatype.String, logical.FileVersion)
	add("$deleted_position", datatype.BigInt, logical.BlockOffset)
	return b.deleted(st, source, items)
}

func columnName(name string) *ast.Name { return &ast.Name{Parts: []ast.Ident{{Name: name}}} }

// deleted returns the plan that selects items from the rows of source that meet the condition of st.
func (b *binder) deleted(st *ast.Delete, source relation, items []ast.SelectItem) (logical.Node, error) {
	query := &ast.Query{Body: &ast.Select{Pos: st.Pos, Items: items, Where: st.Where}}
	n, err := b.query(query, queryCtx{top: true, source: &source})
	if err == nil {
		n, err = b.finish(n)
	}
	if err != nil {
		return nil, err
	}
	for at := n; len(at.Inputs()) > 0; at = at.Inputs()[0] {
		if f, ok := at.(*logical.Filter); ok && slices.ContainsFunc(f.Conds, expr.IsVolatile) {
			return nil, diag.At(st.Where.Span(), diag.Unsupported, "the condition of DELETE gives other rows each time").
				WithHint("to remove a share of the rows, choose them by a column, as in pmod(hash(id), 10) = 0")
		}
	}
	return n, nil
}
