package funcs

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite testdata/unlisted_scalars.txt")

// TestUnlistedScalars checks the file of the functions that Docs leaves out. Package calltest needs their names to test
// the traits of every function.
func TestUnlistedScalars(t *testing.T) {
	const file = "testdata/unlisted_scalars.txt"
	var lines []string
	for _, family := range scalarFamilies() {
		for _, f := range family.list {
			if family.title == internal {
				lines = append(lines, f.Name+"\n")
			}
		}
	}
	slices.Sort(lines)
	want := strings.Join(lines, "")
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Errorf("%s is out of date (%v): go test ./exec/funcs -run TestUnlistedScalars -update", file, err)
	}
}
