package exec

import (
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestLargeUnionBuildsOnlyBranchesWithRows(t *testing.T) {
	union := &winnowpb.Node{Op: &winnowpb.Node_Union{Union: &winnowpb.Union{}}}
	for id := range uint32(100) {
		scan := &winnowpb.Node{Op: &winnowpb.Node_Scan{Scan: &winnowpb.Scan{ScanId: id}}}
		project := &winnowpb.Node{Op: &winnowpb.Node_Project{Project: &winnowpb.Project{}}}
		union.Inputs = append(union.Inputs, over("n int", project, scan))
	}
	union.Inputs[50].Op = &winnowpb.Node_Aggregate{Aggregate: &winnowpb.Aggregate{}} // has a row without input
	got := neededInputs(&winnowpb.Task{Splits: []*winnowpb.Split{{ScanId: 7}}}, union)
	if !slices.Equal(got, []*winnowpb.Node{union.Inputs[7], union.Inputs[50]}) {
		t.Errorf("got the branches %v", got)
	}
}

func TestWideRowIsSpilledInOneWrite(t *testing.T) {
	row := strings.Repeat("a|", 100) + "b"
	schema, err := op.SchemaOf(fields(strings.Repeat("s string, ", 100) + "s string"))
	if err != nil {
		t.Fatal(err)
	}
	r := newRig(t)
	in := &listed{env: r.open(), schema: schema, rows: []string{row}, size: 1}
	rec, err := in.Next(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer rec.Release()
	file, err := op.NewSpillFile(r.env, schema)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := file.Write(rec); err != nil || r.writes.Load() != 1 {
		t.Errorf("%d writes, error %v", r.writes.Load(), err)
	}
	if got, err := readAll(t.Context(), file); err != nil || !slices.Equal(got, []string{row}) {
		t.Errorf("got %q, error %v", got, err)
	}
}
