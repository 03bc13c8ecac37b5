package sourcetest

import (
	"go/ast"
	"slices"
	"testing"
)

// maxFiles is the most Go files in a package, its tests included. A reader should be able to take in their names at a glance.
const maxFiles = 40

// large are the packages that may have more, because each does one job with a file for each of many parts: the families of functions, the forms
// of the grammar, and the formats of text.
var large = []string{"exec/funcs", "exec/serde", "planner/parse", "planner/bind"}

// TestPackageSize keeps packages small. One that is full holds more than one job: move one of them to a package of its own.
func TestPackageSize(t *testing.T) {
	files := map[string]int{}
	sources(t, true, func(pkg, _ string, _ *ast.File) { files[pkg]++ })
	for pkg, n := range files {
		if n > maxFiles && !slices.Contains(large, pkg) {
			t.Errorf("%s has %d files, at most %d are allowed", pkg, n, maxFiles)
		}
	}
}
