package dialect_test

import (
	"os"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/funcs"
)

const decisionsFile = "../../testdata/athena/functions.tsv"

func readDecisions(t *testing.T) map[string]string {
	text, err := os.ReadFile(decisionsFile)
	if err != nil {
		t.Fatal(err)
	}
	decisions := map[string]string{}
	for line := range strings.Lines(string(text)) {
		if line[0] == '#' {
			continue
		}
		name, decision, _ := strings.Cut(strings.TrimSpace(line), "\t")
		if decisions[name] != "" {
			t.Errorf("%s has two decisions", name)
		}
		decisions[name] = decision
	}
	return decisions
}

func hasAthenaDefinition(name string) bool {
	name = dialect.Athena.Functions + name
	return funcs.FindScalar(name) != nil || funcs.FindAggregate(name) != nil ||
		funcs.FindWindow(name) != nil || funcs.FindTable(name) != nil
}

// TestEveryFunctionHasDecision keeps a function from getting Hive's meaning in Athena's dialect by default.
func TestEveryFunctionHasDecision(t *testing.T) {
	decisions := readDecisions(t)
	names := map[string]bool{}
	for doc := range funcs.Docs() {
		for _, name := range append([]string{doc.Name}, doc.Aliases...) {
			names[name] = true
		}
	}
	for name := range names {
		switch decision, defined := decisions[name], hasAthenaDefinition(name); decision {
		case "same", "hive", "binder", "own":
			if defined != (decision == "own") {
				t.Errorf("%q is declared as %s; has a definition for Athena: %t", name, decision, defined)
			}
		default:
			t.Errorf("%q needs a decision in %s: compare it with Trino", name, decisionsFile)
		}
	}
	for name := range decisions {
		if !names[name] {
			t.Errorf("%q has a decision, but is no function", name)
		}
	}
}
