package splits

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// sortedStore lists files of 10 bytes, and counts how many it has yielded.
type sortedStore struct {
	connectors.Store
	paths   []string
	yielded atomic.Int64
}

func (s *sortedStore) List(_ context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		for _, p := range s.paths {
			if !strings.HasPrefix(p, strings.TrimSuffix(prefix, "/")+"/") {
				continue
			}
			if s.yielded.Add(1); !yield(connectors.Object{Path: p, Size: 10, ModTime: time.Unix(1000, 0)}, nil) {
				return
			}
		}
	}
}

func storeOf(paths ...[]string) (*sortedStore, *connectors.Set) {
	s := &sortedStore{paths: slices.Sorted(slices.Values(slices.Concat(paths...)))}
	return s, visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"": s}})
}

func numbered(prefix string, n int) (paths []string) {
	for i := range n {
		paths = append(paths, fmt.Sprintf("%s%05d", prefix, i))
	}
	return paths
}

func sourceOf(names ...string) *winnowpb.ScanSource {
	src := &winnowpb.ScanSource{Recursive: true}
	for _, name := range names {
		src.Partitions = append(src.Partitions, &winnowpb.PartitionDir{Name: name, Location: "/t/" + name})
	}
	return src
}

// TestListingEndsEarly stops at the first split, as a query with a limit does.
func TestListingEndsEarly(t *testing.T) {
	for _, src := range []*winnowpb.ScanSource{sourceOf("p=1"), sourceOf("p=1", "p=2")} {
		store, set := storeOf(numbered("/t/p=1/f", 16*manyFiles), numbered("/t/p=2/f", 16*manyFiles))
		src.SampleBytes = 1
		l, err := Collect(t.Context(), set, src, &winnowpb.Scan{Format: "delimited"}, DefaultConfig)
		if err != nil || len(l.Splits) != 1 {
			t.Fatal(len(l.Splits), err)
		}
		if n := store.yielded.Load(); n > 10*manyFiles {
			t.Errorf("%d files of %d partitions were listed for one split", n, len(src.Partitions))
		}
	}
}

// TestPartsMakeTheSameSplits compares the splits of a running listing with those of a complete one, because the caches must find both.
func TestPartsMakeTheSameSplits(t *testing.T) {
	var paths [][]string
	var names []string
	for i, n := range []int{3, manyFiles - 1, manyFiles, manyFiles + 1, 0, 3*manyFiles + 7, 1} {
		names = append(names, fmt.Sprint("p=", i))
		paths = append(paths, numbered(fmt.Sprintf("/t/p=%d/f", i), n))
	}
	_, set := storeOf(paths...)
	src, scan, cfg := sourceOf(names...), &winnowpb.Scan{Format: "delimited"}, DefaultConfig
	cfg.Begun = time.Unix(2000, 0)
	got, err := Collect(t.Context(), set, src, scan, cfg)
	if err != nil {
		t.Fatal(err)
	}
	found, err := Find(t.Context(), set, src, cfg)
	if err != nil {
		t.Fatal(err)
	}
	want, err := found.Pack(src, scan, cfg)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.EqualFunc(got.Splits, want.Splits, func(a, b *winnowpb.Split) bool { return proto.Equal(a, b) }) {
		t.Errorf("the %d splits differ from the %d of the complete listing", len(got.Splits), len(want.Splits))
	}
	if !slices.Equal(pathsOf(got), slices.Concat(paths...)) || len(got.Warnings()) != 1 {
		t.Errorf("%d files, warnings %q", len(pathsOf(got)), got.Warnings())
	}
}

func pathsOf(l *Listing) (paths []string) {
	for _, s := range l.Splits {
		for _, f := range s.Files {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

// TestMarkersHideFilesOfEveryPart has replaced and uncommitted files far before and after their markers.
func TestMarkersHideFilesOfEveryPart(t *testing.T) {
	committed, pending := catalog.NewWrite("tag", 1, 1).Name, catalog.NewWrite("tag", 2, 2).Name
	replacedBy := func(write, folder string, names ...string) (paths []string) {
		var markers []string
		for _, name := range names { // one by one, since the store has no contents for a list
			paths = append(paths, folder+"/"+name)
			file := catalog.File{Name: name, Size: 10, Modified: time.Unix(1000, 0).UnixNano()}
			tombstones, err := visibility.Tombstones(t.Context(), nil, write, catalog.Folder{Path: folder, Files: []catalog.File{file}})
			if err != nil {
				t.Fatal(err)
			}
			markers = append(markers, tombstones[0].Path)
		}
		return append(paths, markers...)
	}
	want := slices.Concat(numbered("/t/p/+a/f", manyFiles), numbered("/t/p/-f", manyFiles), numbered("/t/p/d/$f", manyFiles), numbered("/t/p/f", 2*manyFiles))
	_, set := storeOf(want,
		replacedBy(committed, "/t/p", "-e", "e", "g"), replacedBy(committed, "/t/p/d", "$e", "e"),
		replacedBy(pending, "/t/p", "-f00000", "f02000")[2:],
		[]string{visibility.Pending.Path("/t/p", pending), "/t/p/+a/" + catalog.FilePrefix + pending + "-0", "/t/p/" + catalog.FilePrefix + pending + "-0"})
	l, err := Collect(t.Context(), set, sourceOf("p"), &winnowpb.Scan{Format: "delimited"}, DefaultConfig)
	if err != nil {
		t.Fatal(err)
	}
	if got := pathsOf(l); !slices.Equal(got, want) {
		t.Errorf("%d files instead of %d; these must not count: %q", len(got), len(want),
			slices.DeleteFunc(slices.Clone(got), func(p string) bool { return slices.Contains(want, p) }))
	}
}

// deniedStore refuses every listing.
type deniedStore struct{ connectors.Store }

func (deniedStore) List(_ context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		yield(connectors.Object{}, diag.Errorf(diag.Denied, "open %s: permission denied", prefix))
	}
}

// TestListingErrorBeginsWithKind checks the text that programs get from the machine mode of the shell.
func TestListingErrorBeginsWithKind(t *testing.T) {
	set := visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"": deniedStore{}}})
	_, err := Find(t.Context(), set, sourceOf("p=1"), DefaultConfig)
	if err == nil || err.Error() != "DENIED: open /t/p=1: permission denied" {
		t.Errorf("the error is %v", err)
	}
}
