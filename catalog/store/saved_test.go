package store

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

func TestSavedQueries(t *testing.T) {
	dir := t.TempDir()
	s, err := Open(dir, sys.Host(""))
	if err != nil {
		t.Fatal(err)
	}
	expect := func(user string, want ...string) {
		t.Helper()
		again, err := Open(dir, sys.Host(""))
		if err != nil {
			t.Fatal(err)
		}
		list, err := again.SavedQueries(user)
		var got []string
		for _, q := range list {
			got = append(got, q.Name+"="+q.SQL)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s has %q, want %q: %v", user, got, want, err)
		}
	}
	expect("ann")
	for _, c := range []struct {
		user, name, sql string
		replace         bool
		want            diag.Kind
	}{
		{"ann", "a", "1", false, ""},
		{"Ann", "a", "2", false, diag.Exists},
		{"ann", "a", "3", true, ""},
		{"ann", "../\x00<b>", "4", false, ""},
		{"", "a", "5", false, ""},
		{"ann", " ", "6", false, diag.Config},
		{"ann", strings.Repeat("n", maxSavedNameBytes+1), "7", false, diag.Limit},
		{"ann", "a", strings.Repeat("8", maxSavedBytes+1), true, diag.Limit},
	} {
		err := s.SaveQuery(t.Context(), c.user, SavedQuery{Name: c.name, SQL: c.sql}, c.replace)
		if (err == nil) != (c.want == "") || err != nil && diag.KindOf(err) != c.want {
			t.Errorf("%.20q of %s: %v, want %q", c.name, c.user, err, c.want)
		}
	}
	expect("ann", "../\x00<b>=4", "a=3")
	if err := s.DeleteSavedQuery(t.Context(), "bob", "a"); diag.KindOf(err) != diag.NotFound {
		t.Errorf("bob deletes a query of ann: %v", err)
	}
	if err := s.DeleteSavedQuery(t.Context(), "ann", "a"); err != nil {
		t.Error(err)
	}
	expect("ann", "../\x00<b>=4")
	apply(t, s, catalog.ReplaceUser{Name: "ann", Removed: time.Now()})
	expect("ann")
	expect("", "a=5")

	err = s.changeSaved(t.Context(), "bob", func(b *bbolt.Bucket) (err error) {
		for i := range maxSaved {
			err = errors.Join(err, b.Put([]byte(strconv.Itoa(i)), json.RawMessage("{}")))
		}
		return err
	})
	if err = errors.Join(err, s.SaveQuery(t.Context(), "bob", SavedQuery{Name: "0"}, true)); err != nil {
		t.Errorf("replacing at the limit: %v", err)
	}
	if err := s.SaveQuery(t.Context(), "bob", SavedQuery{Name: "one more"}, true); diag.KindOf(err) != diag.Limit {
		t.Errorf("past the limit: %v", err)
	}
}
