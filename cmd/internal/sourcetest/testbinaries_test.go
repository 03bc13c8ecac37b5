package sourcetest

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
)

// This file keeps the build of the tests short.

// testPackage describes the test files of one folder.
type testPackage struct {
	hasInternal bool              // a test file belongs to the package itself, and not to NAME_test
	imports     map[string]string // each of our packages that the tests import, with a file that imports it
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
		tests, ok := all[path.Dir(file)]
		if !ok {
			tests.imports = map[string]string{}
		}
		tests.hasInternal = tests.hasInternal || !strings.HasSuffix(syntax.Name.Name, "_test")
		for _, imp := range syntax.Imports {
			if folder, ok := strings.CutPrefix(strings.Trim(imp.Path.Value, `"`), module); ok {
				tests.imports[folder] = file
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

// linked returns the set of a package and all that it imports, directly or not.
func linked(graph map[string][]string, pkg string) map[string]bool {
	found := map[string]bool{}
	var visit func(pkg string)
	visit = func(pkg string) {
		if found[pkg] {
			return
		}
		found[pkg] = true
		for _, imported := range graph[pkg] {
			visit(imported)
		}
	}
	visit(pkg)
	return found
}

// TestNoPackageIsCompiledAgain: internal tests change their package, so Go compiles each package again that imports it
// and that its external tests need.
func TestNoPackageIsCompiledAgain(t *testing.T) {
	graph, _ := importGraph(t)
	for pkg, tests := range testPackages(t) {
		if !tests.hasInternal {
			continue
		}
		for imported, file := range tests.imports {
			if imported != pkg && linked(graph, imported)[pkg] {
				t.Errorf("%s imports %s, which needs %s, and that has internal tests: move the file to a package that has "+
					"only tests, such as cluster/instance/querytest or exec/funcs/calltest", file, imported, pkg)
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
		if within(pkg, engine) || linked(graph, pkg)[engine] || slices.Contains(exceptions, pkg) {
			continue
		}
		for imported, file := range tests.imports {
			if linked(graph, imported)[engine] {
				t.Errorf("%s imports %s, which links the whole engine: move its tests to cluster/instance/querytest", file, imported)
			}
		}
	}
}
