package sourcetest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	_ "github.com/winnowdb/winnow/proto/scaletest" // for its setting of the garbage collector
)

const module = "github.com/winnowdb/winnow/"

// fset has the positions of all parsed files.
var fset = token.NewFileSet()

type source struct {
	file   string // relative to the root of the tree
	syntax *ast.File
}

// walkGoFiles calls each for every Go file of the tree that is not generated, with its path relative to root.
func walkGoFiles(each func(root fs.FS, file string) error) error {
	root := os.DirFS(filepath.Join("..", "..", ".."))
	return fs.WalkDir(root, ".", func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		hidden := strings.HasPrefix(d.Name(), ".") && file != "."
		generated := strings.HasSuffix(file, "pb")
		if d.IsDir() && (hidden || generated || d.Name() == "testdata") {
			return fs.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(file, ".go") {
			return nil
		}
		return each(root, file)
	})
}

// parsed returns every Go file of the product that is not generated. All tests share them.
var parsed = sync.OnceValues(func() (all []source, err error) {
	err = walkGoFiles(func(root fs.FS, file string) error {
		if strings.HasSuffix(file, "_test.go") {
			return nil
		}
		text, err := fs.ReadFile(root, file)
		if err != nil {
			return err
		}
		syntax, err := parser.ParseFile(fset, file, text, parser.ParseComments|parser.SkipObjectResolution)
		all = append(all, source{file, syntax})
		return err
	})
	return all, err
})

// sources hands on each parsed file with its package path.
func sources(t *testing.T, each func(pkg, file string, f *ast.File)) {
	t.Helper()
	all, err := parsed()
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range all {
		each(path.Dir(s.file), s.file, s.syntax)
	}
}
