package sourcetest

import (
	"go/ast"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

// layers are the folders in the order of imports: a package imports its own folder and those before it.
var layers = []string{"proto", "connectors", "exec", "catalog", "planner", "cluster", "cmd"}

// groups are the folders of cluster, likewise in the order of imports.
var groups = []string{
	"wire", "history", "files", "cache", "node", "inference", "doctor", "offload", "warehouse", "statement",
	"client", "logsearch", "scheduler", "instance", "engine", "server",
}

// groupRank returns the position in groups of the folder that has package p of cluster, or -1.
func groupRank(p string) int {
	return slices.IndexFunc(groups, func(g string) bool { return within(p, "cluster/"+g) })
}

// banned are the imports that are refused although they follow the order of the layers, with their exceptions.
var banned = []struct {
	from, to string
	except   []string
}{
	{"cluster/node/worker", "planner", nil},
	{"cluster/node/worker", "catalog", nil},
	{"exec", "connectors", []string{
		"connectors", "connectors/sheet", "connectors/stores/diskcache", "connectors/stores/protection", "connectors/sys",
	}},
	{"planner", "connectors", nil},
	// Types, dates, the list of formats, and the bounds and constants that manifests have.
	{"catalog", "exec", []string{"exec/values/datatype", "exec/text/javatime", "exec/format/serde", "exec/prune/zonemap", "exec/expr"}},
	// Operators build on what they have in common; sorting is the one family that others use.
	{"exec/values/hashtable", "exec/op", nil},
	{"exec/op", "exec/op", []string{"exec/op", "exec/op/sorting", "exec/op/window/rowpattern"}},
	{"exec/op/sorting", "exec/op", []string{"exec/op"}},
}

// serverLibraries are the packages below cluster/server that all servers may use.
var serverLibraries = []string{"cluster/server/auth", "cluster/server/metadata"}

// serverOf returns the folder below cluster/server to which package p belongs, or "".
func serverOf(p string) string {
	rest, ok := strings.CutPrefix(p, "cluster/server/")
	if !ok {
		return ""
	}
	name, _, _ := strings.Cut(rest, "/")
	return name
}

// breaks says why package from may not import package to, or "".
func breaks(from, to string) string {
	rank := func(p string) int {
		for i, l := range layers {
			if p == l || strings.HasPrefix(p, l+"/") {
				return i
			}
		}
		return -1
	}
	if within(from, "connectors") && to == "exec/values/datatype" { // the names of types
		return ""
	}
	if rank(to) > rank(from) {
		return "imports a layer above it"
	}
	if within(from, "cluster") && within(to, "cluster") {
		if groupRank(from) < 0 || groupRank(to) < 0 {
			return "each folder of cluster needs a place in groups"
		}
		if groupRank(to) > groupRank(from) {
			return "imports a folder of cluster above it"
		}
	}
	if serverOf(from) != "" && within(to, "cluster/server") && !slices.Contains(serverLibraries, to) && serverOf(to) != serverOf(from) {
		return "a server may not import another server or the node"
	}
	for _, b := range banned {
		if !within(from, b.from) || !within(to, b.to) {
			continue
		}
		allowed := false
		for _, e := range b.except {
			allowed = allowed || to == e
		}
		if !allowed {
			return b.from + " may not import " + b.to
		}
	}
	return ""
}

func within(p, folder string) bool { return p == folder || strings.HasPrefix(p, folder+"/") }

// importGraph returns the imports of each package, without those of its tests. Our own packages are named by their folders.
func importGraph(t *testing.T) (ours, others map[string][]string) {
	ours, others = map[string][]string{}, map[string][]string{}
	sources(t, func(pkg, _ string, f *ast.File) {
		for _, imp := range f.Imports {
			path, graph := strings.Trim(imp.Path.Value, `"`), others
			if folder, ok := strings.CutPrefix(path, module); ok {
				path, graph = folder, ours
			}
			if !slices.Contains(graph[pkg], path) {
				graph[pkg] = append(graph[pkg], path)
			}
		}
	})
	if len(ours) < 100 {
		t.Fatalf("only %d packages were found", len(ours))
	}
	return ours, others
}

// listedImports reads imports.txt.
func listedImports(t *testing.T) map[string][]string {
	text, err := os.ReadFile("imports.txt")
	if err != nil {
		t.Fatal(err)
	}
	listed := map[string][]string{}
	for line := range strings.Lines(string(text)) {
		if pkg, names, ok := strings.Cut(line, ":"); ok && !strings.HasPrefix(line, "#") {
			for name := range strings.FieldsSeq(names) {
				listed[pkg] = append(listed[pkg], path.Join(layerOf(pkg), name))
			}
		}
	}
	return listed
}

func layerOf(pkg string) string {
	layer, _, _ := strings.Cut(pkg, "/")
	return layer
}

// TestImports checks what each package may import.
func TestImports(t *testing.T) {
	ours, others := importGraph(t)
	listed := listedImports(t)
	for pkg, imports := range ours {
		for _, to := range imports {
			if why := breaks(pkg, to); why != "" {
				t.Errorf("%s imports %s: %s", pkg, to, why)
			} else if layerOf(to) == layerOf(pkg) && !slices.Contains(listed[pkg], to) {
				t.Errorf("%s imports %s, which imports.txt does not allow: add it there if it belongs to the package's job", pkg, to)
			}
		}
	}
	for pkg, imports := range listed {
		for _, to := range imports {
			if !slices.Contains(ours[pkg], to) {
				t.Errorf("%s does not import %s: remove it from imports.txt", pkg, to)
			}
		}
	}

	const mostOfCoord = 27
	if n := len(ours["cluster/statement/coord"]); n == 0 || n > mostOfCoord {
		t.Errorf("cluster/statement/coord imports %d of our packages, and the limit is %d: move a job to a package of its own", n, mostOfCoord)
	}

	// Flags and signals belong to the process, which can be somebody else's program.
	for pkg, imports := range others {
		for _, to := range []string{"flag", "os/signal", "github.com/spf13/pflag", "github.com/spf13/cobra"} {
			readsTestFlags := pkg == "proto/scaletest" && to == "flag"
			if layerOf(pkg) != "cmd" && !readsTestFlags && slices.Contains(imports, to) {
				t.Errorf("%s imports %s, which only packages below cmd may", pkg, to)
			}
		}
	}
}

// TestImportRules checks that the rules can fail.
func TestImportRules(t *testing.T) {
	for _, c := range []struct {
		from, to string
		bad      bool
	}{
		{"exec/op", "planner/bind", true},
		{"cluster/node/worker", "planner", true},
		{"exec/op", "connectors/stores/local", true},
		{"exec/op", "connectors/sys", false},
		{"catalog/store", "exec/funcs", true},
		{"catalog/store", "exec/values/datatype", false},
		{"cluster/statement/coord", "planner/bind", false},
		{"cluster/files/splits", "cluster/warehouse/trash", true},
		{"cluster/warehouse/trash", "cluster/files/splits", false},
		{"cluster/server", "cluster/unlisted", true},
		{"cluster/server/web", "cmd/internal/shell", true},
		{"cluster/server/hiveserver2", "cluster/server/flightsql", true},
		{"cluster/server/trino", "cluster/server", true},
		{"cluster/server/trino", "cluster/server/auth", false},
		{"cluster/server", "cluster/server/trino", false},
	} {
		if got := breaks(c.from, c.to); (got != "") != c.bad {
			t.Errorf("%s → %s: %q", c.from, c.to, got)
		}
	}
}
