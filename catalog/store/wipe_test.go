package store

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors/sys"
)

func TestWipeFreePages(t *testing.T) {
	s, err := Open(t.TempDir(), sys.Host(""))
	if err != nil {
		t.Fatal(err)
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	hasSecret := func() bool {
		file, err := os.ReadFile(s.path)
		check(err)
		return bytes.Contains(file, []byte("secret"))
	}
	check(s.WipeFreePages()) // there is no file yet
	kept := strings.Repeat("kept ", 5000)
	check(s.SaveQuery(t.Context(), "ann", SavedQuery{Name: "a", SQL: kept}, false))
	check(s.SaveQuery(t.Context(), "ann", SavedQuery{Name: "b", SQL: strings.Repeat("secret ", 5000)}, false))
	check(s.DeleteSavedQuery(t.Context(), "ann", "b"))
	if !hasSecret() {
		t.Fatal("no free page has the deleted text")
	}
	check(s.WipeFreePages())
	if hasSecret() {
		t.Error("the file still has the deleted text")
	}
	check(s.SaveQuery(t.Context(), "ann", SavedQuery{Name: "c", SQL: kept}, false))
	left, err := s.SavedQueries("ann")
	if err != nil || len(left) != 2 || left[0].SQL != kept || left[1].SQL != kept {
		t.Errorf("%d queries are left: %v", len(left), err)
	}
}
