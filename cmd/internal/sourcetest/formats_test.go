package sourcetest

import (
	"go/ast"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A place that asks for a format by name is one that the next format is forgotten in.
func TestFewFilesNameAFormat(t *testing.T) {
	const most = 10
	names := map[string]*regexp.Regexp{
		"exec/format/parquet": regexp.MustCompile(`(?i)parquet`),
		"exec/format/orc":     regexp.MustCompile(`[^a-zA-Z]orc|Orc|[^A-Z]ORC`), // not "force"
		"catalog/iceberg":     regexp.MustCompile(`(?i)iceberg`),
	}
	naming := map[string][]string{}
	sources(t, func(pkg, file string, _ *ast.File) {
		if pkg == "docs" { // it names help topics
			return
		}
		if pkg == "catalog/iceberg/icebergtest" { // its metadata must name a format of data files
			return
		}
		text, err := os.ReadFile(filepath.Join("..", "..", "..", file))
		if err != nil {
			t.Fatal(err)
		}
		for home, name := range names {
			if !strings.HasPrefix(file, home+"/") && name.Match(text) {
				naming[home] = append(naming[home], file)
			}
		}
	})
	for home := range names {
		if files := naming[home]; len(files) == 0 || len(files) > most {
			t.Errorf("%d files outside %s name its format, want 1 to %d; ask for a capability instead:\n%s",
				len(files), home, most, strings.Join(files, "\n"))
		}
	}
}
