package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/connectors/sys"
)

func TestLevels(t *testing.T) {
	folder, err := filepath.Abs(testdata + "/compat")
	if err != nil {
		t.Fatal(err)
	}
	testCommands(t, "compat/levels.txtar", `
		sql() { winnow sql -q -k --no-header -e "$@"; }
		both() { for level in 0.1 0.2; do
			(export WINNOW_COMPATIBILITY=$level WINNOW_WAREHOUSE=w$level; eval "$1") 2>/dev/null </dev/null; echo "$level: $?"
		done; }
		stored() { tar -xzf "`+folder+`/definitions-$1.tar.gz"; }
		warned() {
			winnow sql -k --no-header "$@" 2>errors
			grep -oE '(view|function) [a-z_.]+ (has no compatibility level|applies an EXCLUDE)|BAD_VALUE' errors || true
		}`)
}

func TestDefinitionsOfLaterLevel(t *testing.T) {
	dir := t.TempDir()
	runScript(t, dir, "create view v as select 1 as n;", false)
	s, err := store.Open(filepath.Join(dir, "warehouse"), sys.Host(""))
	if err != nil {
		t.Fatal(err)
	}
	snap, err := s.Load(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	old := snap.Table("default", "v")
	later := old.Clone()
	later.View.Level = "9.9"
	for sql, change := range map[string]catalog.Change{
		"select * from v": catalog.ReplaceTable{Old: old, New: later},
		"select f()":      catalog.SetMacro{Database: "default", Macro: &catalog.Macro{Name: "f", Body: "1", Level: "9.9"}},
	} {
		if err := s.Apply(t.Context(), nil, change); err != nil {
			t.Fatal(err)
		}
		got := runShell(t, dir, "winnow sql -e '"+sql+"'")
		if !strings.Contains(got, "UNSUPPORTED") || !strings.Contains(got, "level 9.9") {
			t.Errorf("%s: %s", sql, got)
		}
	}
}
