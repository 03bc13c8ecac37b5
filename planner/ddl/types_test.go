package ddl_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/scaletest"
)

var namePieces = append(strings.Fields("a b _ 0 1e5 - . / : , < > ( ) ` ' \" \\ ; -- /* $ ? @ é 日 uniontype< comment _utf8"),
	" ", "\t", "\n", "\x01", "\u00a0", " with time zone")

var keywords = slices.Sorted(slices.Values(append(ast.ReservedWords(), datatype.Keywords()...)))

func randomName(r *rand.Rand) (name string) {
	if r.IntN(4) == 0 {
		return keywords[r.IntN(len(keywords))]
	}
	for range 1 + r.IntN(3) {
		name += namePieces[r.IntN(len(namePieces))]
	}
	return name
}

func randomType(r *rand.Rand, depth int) arrow.DataType {
	if depth == 0 {
		scalars := []arrow.DataType{datatype.Int, datatype.String, datatype.Decimal(10, 2), datatype.Timestamp}
		return scalars[r.IntN(len(scalars))]
	}
	switch r.IntN(4) {
	case 0:
		return datatype.Array(randomType(r, depth-1))
	case 1:
		return datatype.Map(datatype.String, randomType(r, depth-1))
	}
	fields := make([]arrow.Field, 1+r.IntN(3))
	for i := range fields {
		fields[i] = arrow.Field{Name: randomName(r), Type: randomType(r, r.IntN(depth))}
	}
	return datatype.Struct(fields...)
}

// TestTypesRoundTrip: whatever its fields are called, a type comes back from each form in which it is written.
func TestTypesRoundTrip(t *testing.T) {
	for seed := range scaletest.Count(t, uint64(1000)) {
		want := randomType(rand.New(rand.NewPCG(seed, 0)), 3)
		check := func(form string, got arrow.DataType, err error) {
			if err != nil || !arrow.TypeEqual(got, want) {
				t.Fatalf("seed %d: %q gives %v, %v; want %v", seed, form, got, err, want)
			}
		}
		got, err := datatype.ParseStored(datatype.Name(want))
		check("the catalog", got, err)
		got, err = ddl.Type(ast.TypeOf(want))
		check("the syntax tree", got, err)
		for _, d := range []dialect.Dialect{dialect.Hive, dialect.Athena} {
			for _, text := range []string{ast.TypeSQL(want), ast.TypeOf(want).String()} {
				st, err := parse.One(d, "create external table t (c "+text+")")
				if err == nil {
					got, err = ddl.Type(st.(*ast.CreateTable).Columns[0].Type)
				}
				check(d.Name+": "+text, got, err)
			}
		}
		if datatype.HasUnion(want) || datatype.IsZoned(want) {
			t.Fatalf("seed %d: a name in %v is taken for a type", seed, want)
		}
	}
}

func TestOrdinaryTypesAreWrittenAsDescribed(t *testing.T) {
	for _, name := range []string{
		"struct<user:varchar(3),timestamp:timestamp with local time zone,_a1:decimal(10,2)>",
		"map<string,array<uniontype<int,interval_day_time>>>",
	} {
		typ, err := datatype.Parse(name)
		if err != nil {
			t.Fatal(err)
		}
		if got := ast.TypeSQL(typ); got != name {
			t.Errorf("got %s, want %s", got, name)
		}
	}
}
