package op

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestTasksShareLongTypes(t *testing.T) {
	name := "struct<" + strings.Repeat("a", 200) + ":int>"
	shared := NewShared()
	first, second := &Env{Shared: shared}, &Env{Shared: shared}
	schema, err := first.SchemaOf([]*winnowpb.Field{{Name: "s", Type: name}})
	if err != nil {
		t.Fatal(err)
	}
	exprs, err := second.ExprsOf([]*winnowpb.Expr{{Type: name, Kind: &winnowpb.Expr_Column{}}})
	if err != nil {
		t.Fatal(err)
	}
	if exprs[0].Type() != schema.Field(0).Type {
		t.Error("the type was parsed twice")
	}
	if _, err := second.ParseType(name + ">"); err == nil {
		t.Error("a malformed name was accepted")
	}
}
