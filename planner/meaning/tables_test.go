package meaning_test

import (
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// The answers of queries are tested by TestWordsChangeNoOtherRows in cluster/instance/tabletest.

func sampleTypes() []arrow.DataType {
	amount := &datatype.Mixed{Value: datatype.MixedDecimal, Column: "c", Notation: ",", Blanks: true}
	day := &datatype.Mixed{Value: datatype.Date, Column: "c.day", Notation: "d.M.yyyy", Blanks: true}
	row := datatype.Struct(arrow.Field{Name: "day", Type: day}, arrow.Field{Name: "note", Type: datatype.String})
	return []arrow.DataType{amount, datatype.Array(amount), datatype.Map(datatype.String, amount), row, datatype.Array(row)}
}

func TestTablesKeepMeanings(t *testing.T) {
	for _, want := range sampleTypes() {
		c := catalog.Column{Name: "c", Type: datatype.WithoutMeaning(want)}
		table := &catalog.Table{Columns: []catalog.Column{c}}
		meaning.Declare(table, c, want)
		if !meaning.SameMeanings(meaning.ColumnTypes(table)(c), want) || meaning.SameMeanings(c.Type, want) {
			t.Errorf("%s is stored with %v", datatype.Name(want), table.Props)
		}
	}
}

func TestEraseLeavesNoMeaning(t *testing.T) {
	for _, typ := range sampleTypes() {
		in := logical.Field{ID: 1, T: typ}
		x, err := meaning.NewCast(in.Column(diag.Span{}), meaning.CanonicalType(typ), diag.Span{})
		if err != nil {
			t.Fatal(err)
		}
		plan := &logical.Project{Input: &logical.Values{Out: []logical.Field{in}}, Exprs: []expr.Expr{x},
			Out: []logical.Field{{ID: 2, T: x.Type()}}}
		plain := meaning.Erase([]logical.Node{plan})[0].(*logical.Project)
		remains := datatype.HasMeaning(plain.Out[0].T) || datatype.HasMeaning(plain.Input.Fields()[0].T)
		expr.Walk(plain.Exprs[0], func(part expr.Expr) bool {
			remains = remains || meaning.Has(part)
			return true
		})
		if remains || !datatype.HasMeaning(plan.Out[0].T) {
			t.Errorf("%s: a meaning remains, or the original plan has lost it", datatype.Name(typ))
		}
	}
}
