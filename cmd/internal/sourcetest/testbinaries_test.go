package sourcetest

import (
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
)

// This file keeps the build of the tests short.

// testPackage describes the test files of one folder.
type testPackage struct {
	hasInternal bool     // a test file belongs to the package itself, and not to NAME_test
	imports     []string // our packages that any test file imports
}

func testPackages(t *testing.T) map[string]testPackage {
	all := map[string]testPackage{}
	err := walkGoFiles(func(root fs.FS, file string) error {
		if !strings.HasSuffix(file, "_test.go") {
			return nil
		}
		text, err := fs.ReadFile(root, file)
		if err != nil {
			return err
		}
		syntax, err := parser.ParseFile(token.NewFileSet(), file, text, parser.ImportsOnly)
		if err != nil {
			return err
		}
		tests := all[path.Dir(file)]
		tests.hasInternal = tests.hasInternal || !strings.HasSuffix(syntax.Name.Name, "_test")
		for _, imp := range syntax.Imports {
			if folder, ok := strings.CutPrefix(strings.Trim(imp.Path.Value, `"`), module); ok {
				tests.imports = append(tests.imports, folder)
			}
		}
		all[path.Dir(file)] = tests
		return nil
	})
	if err != nil || len(all) < 100 {
		t.Fatalf("%d packages have tests: %v", len(all), err)
	}
	return all
}

// linked returns the given packages and all that they import, directly or not.
func linked(graph map[string][]string, packages ...string) []string {
	found := map[string]bool{}
	var visit func(packages []string)
	visit = func(packages []string) {
		for _, p := range packages {
			if !found[p] {
				found[p] = true
				visit(graph[p])
			}
		}
	}
	visit(packages)
	return slices.Sorted(maps.Keys(found))
}

// TestNoPackageIsCompiledAgain: internal tests change their package, so Go compiles each package again that imports it
// and that its external tests need.
func TestNoPackageIsCompiledAgain(t *testing.T) {
	graph, _ := importGraph(t)
	for pkg, tests := range testPackages(t) {
		if !tests.hasInternal {
			continue
		}
		for _, other := range linked(graph, tests.imports...) {
			if slices.Contains(graph[other], pkg) {
				t.Errorf("%s has internal tests, and tests that need %s, which imports it: move the latter to another "+
					"package, such as cluster/instance/querytest", pkg, other)
			}
		}
	}
}

// TestFewBinariesLinkTheEngine: linking the whole engine takes seconds. The packages that it consists of test it in the
// packages below cluster/instance.
func TestFewBinariesLinkTheEngine(t *testing.T) {
	const engine = "cluster/instance"
	exceptions := []string{"cluster/logsearch", "cmd/internal/shell"} // front ends that run their SQL in internal tests
	graph, _ := importGraph(t)
	for pkg, tests := range testPackages(t) {
		isAllowed := within(pkg, engine) || slices.Contains(linked(graph, pkg), engine) || slices.Contains(exceptions, pkg)
		if !isAllowed && slices.Contains(linked(graph, tests.imports...), engine) {
			t.Errorf("the tests of %s link the whole engine: move those that need it to cluster/instance/querytest", pkg)
		}
	}
}
