package scantimes

import (
	"slices"
	"testing"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestTimesTravelWithTheirInputs(t *testing.T) {
	nested, err := datatype.Parse("struct<n:int,at:struct<Ts:timestamp>>")
	if err != nil {
		t.Fatal(err)
	}
	var b expr.Builder
	field := b.Call("getfield", b.Call("getfield", &expr.Column{Index: 2, T: nested}, expr.String("at")), expr.String("ts"))
	time := b.Call("coalesce", field, &expr.Column{T: datatype.Timestamp}, field)
	if b.Err != nil {
		t.Fatal(b.Err)
	}
	spec := &winnowpb.Scan{Properties: map[string]string{}}
	if err := Attach(spec, []*winnowpb.Expr{expr.ToPlan(time)}); err != nil {
		t.Fatal(err)
	}
	times, err := Of(spec)
	if err != nil || len(times) != 1 {
		t.Fatal(times, err)
	}
	if got, want := Inputs(times[0]), []Field{{2, []uint32{1, 0}}, {0, nil}}; !slices.EqualFunc(got, want, Field.Equal) {
		t.Errorf("got the inputs %v, want %v", got, want)
	}
}

func TestTableCannotStateTimes(t *testing.T) {
	spec := &winnowpb.Scan{Properties: map[string]string{key: "from a metastore"}}
	if err := Attach(spec, nil); err != nil || Has(spec) {
		t.Errorf("the property remains: %v, %v", spec.Properties, err)
	}
}
