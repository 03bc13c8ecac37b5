package sourcetest

import (
	"slices"
	"strings"
	"testing"
)

// The function library changes often, and all that depends on it is then compiled again.
func TestIndependentOfFunctions(t *testing.T) {
	independent := []string{"catalog", "connectors", "exec/format", "exec/output", "exec/text", "planner/parse"}
	const exception = "catalog/iceberg" // it puts constants into plans
	imports, _ := importGraph(t)
	chains := map[string][]string{"exec/funcs": {"exec/funcs"}}
	for queue := []string{"exec/funcs"}; len(queue) > 0; queue = queue[1:] {
		for pkg, list := range imports {
			if chains[pkg] == nil && slices.Contains(list, queue[0]) {
				chains[pkg] = append([]string{pkg}, chains[queue[0]]...)
				queue = append(queue, pkg)
			}
		}
	}
	if chains[exception] == nil {
		t.Errorf("%s needs no exception", exception)
	}
	for pkg, chain := range chains {
		if pkg != exception && slices.ContainsFunc(independent, func(folder string) bool { return within(pkg, folder) }) {
			t.Errorf("%s depends on the functions: %s", pkg, strings.Join(chain, " → "))
		}
	}
}
