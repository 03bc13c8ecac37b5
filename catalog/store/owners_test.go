package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors/sys"
)

func openAt(t *testing.T, warehouse string) *Store {
	t.Helper()
	s, err := Open(warehouse, sys.Host(""))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func tableAt(name string, kind catalog.Kind, location string) catalog.CreateTable {
	t := events("")
	t.Name, t.Kind, t.Location, t.Partition = name, kind, location, t.Partition[:1]
	return catalog.CreateTable{Table: t}
}

func partitionAt(table, year, location string) catalog.AddPartitions {
	return catalog.AddPartitions{Database: "default", Name: table, Partitions: []catalog.PartitionSpec{{Values: []catalog.Value{{Text: year}}, Location: location}}}
}

// wantOwners compares the tables that answer a question, written as in a, a/year=1 and dropped a.
func wantOwners(t *testing.T, s *Store, q catalog.Question, want string) {
	t.Helper()
	owners, err := s.Owners(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, o := range owners {
		switch {
		case o.Kind == catalog.OfDropped:
			names = append(names, "dropped "+o.Table.Name)
		case o.Table != nil:
			names = append(names, strings.TrimSuffix(o.Table.Name+"/"+o.Table.PartitionName(o.Values), "/"))
		}
	}
	slices.Sort(names)
	if got := strings.Join(names, ", "); got != want {
		t.Errorf("the owners of %s are %q, want %q", q.Locations, got, want)
	}
}

// TestOwners asks a catalog, a copy at another place, and the same catalog without its index.
func TestOwners(t *testing.T) {
	dir := t.TempDir()
	s := openAt(t, dir+"/wh")
	for _, c := range []catalog.Change{
		tableAt("a", catalog.Managed, dir+"/wh/a"), tableAt("ab", catalog.External, "s3a://Bucket/ab/"), tableAt("gone", catalog.Managed, dir+"/wh/gone"),
		partitionAt("a", "1", dir+"/wh/a/year=1"), partitionAt("a", "2", "s3://bucket/a"), partitionAt("a", "3", dir+"/wh/a/three"),
		partitionAt("a", "4", dir+"/four"), partitionAt("gone", "5", dir+"/five"),
		catalog.DropPartitions{Database: "default", Name: "a", Values: [][]catalog.Value{{{Text: "4"}}}},
		catalog.DropTable{Database: "default", Name: "gone"},
	} {
		apply(t, s, c)
	}
	ask := func(s *Store) {
		t.Helper()
		for location, want := range map[string]string{
			s.warehouse + "/a/year=1/file": "a, a/year=1", s.warehouse + "/a/year=2": "a", "file://" + s.warehouse + "/x/../a/three/": "a, a/year=3",
			"s3://bucket/a": "a/year=2", "s3://bucket": "a/year=2, ab", "s3://bucket/ab/*.gz": "ab", "s3://bucket/abc": "",
			dir + "/four": "", dir + "/five": "", s.warehouse + "/gone": "dropped gone",
		} {
			wantOwners(t, s, catalog.At(location), want)
		}
	}
	ask(s)
	wantOwners(t, s, catalog.At(dir), "a, a/year=3, dropped gone")
	wantOwners(t, s, catalog.Question{Of: tableOf(t, s, "a")}, "a, a/year=2, a/year=3")

	if err := os.CopyFS(dir+"/copy", os.DirFS(dir+"/wh")); err != nil {
		t.Fatal(err)
	}
	copied := openAt(t, dir+"/copy")
	ask(copied)
	wantOwners(t, copied, catalog.At(dir+"/wh"), "")

	err := copied.with(false, func(db *bbolt.DB) error {
		return db.Update(func(tx *bbolt.Tx) error {
			return errors.Join(tx.DeleteBucket(ownersBucket), tx.DeleteBucket(foldersBucket), tx.Bucket(metaBucket).Put(formatKey, []byte{secondFormat}))
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	older := openAt(t, dir+"/copy")
	ask(older)
	apply(t, older, catalog.CreateDatabase{Database: &catalog.Database{Name: "d"}})
	ask(older)
}

func TestOwnersFollowChanges(t *testing.T) {
	dir := t.TempDir()
	s := openAt(t, dir+"/wh")
	apply(t, s, tableAt("a", catalog.Managed, dir+"/one"))
	apply(t, s, partitionAt("a", "1", dir+"/one/year=1"))
	old := tableOf(t, s, "a")
	next := old.Clone()
	next.Location = dir + "/two"
	apply(t, s, catalog.ReplaceTable{Old: old, New: next})
	old = tableOf(t, s, "a")
	next = old.Clone()
	next.Name = "b"
	apply(t, s, catalog.ReplaceTable{Old: old, New: next})
	wantOwners(t, s, catalog.At(dir+"/one"), "b/year=1")

	apply(t, s, catalog.DropTable{Database: "default", Name: "b"})
	wantOwners(t, s, catalog.At(dir), "dropped b")
	dropped, err := s.Discarded(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	apply(t, s, catalog.Undrop{Of: dropped[0], Table: dropped[0].Table})
	wantOwners(t, s, catalog.At(dir), "b, b/year=1")

	apply(t, s, catalog.DropTable{Database: "default", Name: "b"})
	apply(t, s, tableAt("c", catalog.External, dir+"/two"))
	wantOwners(t, s, catalog.At(dir), "c")
}

func TestOwnersBehindSymbolicLinks(t *testing.T) {
	dir := t.TempDir()
	link := func(name, target string) {
		t.Helper()
		if err := errors.Join(os.MkdirAll(filepath.Join(dir, target), 0o777), os.RemoveAll(filepath.Join(dir, name))); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Skip("no symbolic links here")
		}
	}
	link("current", "v1")
	link("other", "v1")
	link("wh", "disk")
	s := openAt(t, dir+"/wh")
	apply(t, s, tableAt("a", catalog.External, dir+"/current/a"))
	apply(t, s, tableAt("m", catalog.Managed, dir+"/wh/m"))
	wantOwners(t, s, catalog.At(dir+"/v1"), "a")
	wantOwners(t, s, catalog.At(dir+"/other/a/file"), "a")
	wantOwners(t, s, catalog.At(dir+"/disk/m"), "m")

	link("current", "v2")
	wantOwners(t, s, catalog.At(dir+"/v1"), "")
	wantOwners(t, s, catalog.At(dir+"/current/a"), "a")
	wantOwners(t, s, catalog.Question{Locations: []string{dir + "/v2"}, Depth: catalog.Exhaustive}, "a")
}

// TestFolderTakenBeforeCommit has two statements that both found a folder vacant.
func TestFolderTakenBeforeCommit(t *testing.T) {
	dir := t.TempDir()
	folder, errTaken := dir+"/t", errors.New("taken")
	vacant := catalog.CheckOwners{Locations: []string{folder}, Check: func(owners []catalog.Owner) error {
		if catalog.Vacant(owners, new(catalog.Resolver).Folder(folder)) {
			return nil
		}
		return errTaken
	}}
	for i, want := range []error{nil, errTaken} {
		if err := openAt(t, dir).Apply(t.Context(), nil, vacant, tableAt(fmt.Sprint("t", i), catalog.Managed, folder)); !errors.Is(err, want) {
			t.Errorf("commit %d: %v, want %v", i, err, want)
		}
	}
	wantOwners(t, openAt(t, dir), catalog.At(folder), "t0")
}
