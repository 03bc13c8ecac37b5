package dispatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sort"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/cache/resultcache"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// pagedStore lists sorted objects, and counts its pages.
type pagedStore struct {
	connectors.Store
	objects []connectors.Object
	pages   atomic.Int64
}

func (s *pagedStore) ListPages(_ context.Context, prefix, after string) iter.Seq2[connectors.Page, error] {
	behind := func(p string) int {
		return sort.Search(len(s.objects), func(i int) bool { return s.objects[i].Path > p })
	}
	return func(yield func(connectors.Page, error) bool) {
		for at, end := behind(max(prefix, after)), behind(prefix+"~"); ; at += 1000 {
			s.pages.Add(1)
			page := connectors.Page{Objects: slices.Clone(s.objects[at:min(at+1000, end)]), Last: at+1000 >= end}
			if !yield(page, nil) || page.Last {
				return
			}
		}
	}
}

func (s *pagedStore) ListNames(ctx context.Context, prefix, after string) iter.Seq2[connectors.NamePage, error] {
	return func(yield func(connectors.NamePage, error) bool) {
		s.ListPages(ctx, prefix, after)(func(page connectors.Page, err error) bool {
			return yield(connectors.NamePage{Objects: page.Objects, Seekable: !page.Last}, err)
		})
	}
}

func (s *pagedStore) List(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		byPath := func(o connectors.Object, p string) int { return strings.Compare(o.Path, p) }
		if i, isFile := slices.BinarySearchFunc(s.objects, prefix, byPath); isFile && !yield(s.objects[i], nil) {
			return
		}
		for page := range s.ListPages(ctx, connectors.WithSlash(prefix), "") {
			for _, o := range page.Objects {
				if !yield(o, nil) {
					return
				}
			}
		}
	}
}

func (s *pagedStore) ListDir(ctx context.Context, dir string) iter.Seq2[connectors.Object, error] {
	return s.List(ctx, dir)
}

func pagedTable(partitions, files int, pattern string) (*pagedStore, *winnowpb.ScanSource) {
	store, src := &pagedStore{}, &winnowpb.ScanSource{Table: "t"}
	for p := range partitions {
		name := fmt.Sprintf("p=%05d", p)
		src.Partitions = append(src.Partitions, &winnowpb.PartitionDir{Name: name, Location: "s3://b/t/" + name + pattern})
		for i := range files {
			path := fmt.Sprintf("s3://b/t/%s/f%05x", name, i)
			store.objects = append(store.objects, connectors.Object{Path: path, Size: 1, ModTime: time.Unix(1, 0)})
		}
	}
	return store, src
}

// feedAll returns the paths that a feed sends. It first calls stalled, when the feed can go no further without tasks.
func feedAll(t *testing.T, store *pagedStore, src *winnowpb.ScanSource, stalled func()) ([]string, *feed) {
	paths, f, err := tryFeed(t, store, src, stalled)
	if err != nil {
		t.Fatal(err)
	}
	return paths, f
}

func tryFeed(t *testing.T, store *pagedStore, src *winnowpb.ScanSource, stalled func()) (paths []string, _ *feed, _ error) {
	set := listing.Once(t.Context(), visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"s3": store}}))
	view, err := visibility.NewView(t.Context(), set, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	q := &Query{cfg: Config{Set: set, Splits: splits.DefaultConfig}, pinned: newVersions(&winnowpb.Plan{})}
	q.cfg.Splits.Visible = &visibility.Filter{View: view}
	if strings.HasSuffix(src.Partitions[0].Location, src.Partitions[0].Name) {
		q.cfg.Splits.Requests = map[uint32]filesource.Request{0: {Table: &catalog.Table{Location: "s3://b/t"}}}
	}
	scan := &winnowpb.Scan{ForJob: true} // only the listing gets the warnings, since q is not running
	f := &feed{q: q, src: src, scan: scan, skip: &skipping.Scan{}, listing: &splits.Listing{}}
	out, ended := make(chan *winnowpb.Split), make(chan error)
	go func() { ended <- f.run(t.Context(), out) }()
	synctest.Wait()
	stalled()
	for split := range out {
		for _, file := range split.Files {
			paths = append(paths, file.Path)
		}
	}
	return paths, f, <-ended
}

func TestOnlyALongListingWaits(t *testing.T) {
	for _, c := range []struct {
		partitions, files int
		pattern           string
	}{{90, 900, ""}, {1, 250_000, ""}, {1, 250_000, "/f*"}, {2, 120_000, ""}, {500, 900, ""}, {3000, 90, ""}} {
		synctest.Test(t, func(t *testing.T) {
			store, src := pagedTable(c.partitions, c.files, c.pattern)
			var early int64
			paths, f := feedAll(t, store, src, func() { early = store.pages.Load() })
			pages, isLong := store.pages.Load(), len(paths) > listing.KeptFiles
			t.Logf("%v: %d of %d pages before the first task", c, early, pages)
			if !slices.EqualFunc(paths, store.objects, func(p string, o connectors.Object) bool { return p == o.Path }) {
				t.Errorf("%v: got %d files", c, len(paths))
			}
			if waited := early < pages; waited != isLong || f.listing.Partial() != isLong || f.listing.Files() != len(paths) {
				t.Errorf("%v: waited: %v, partial: %v", c, waited, f.listing.Partial())
			}
		})
	}
}

func TestLongListingSkipsALaterAppend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, src := pagedTable(1, 130_000, "")
		name := catalog.FilePrefix + catalog.NewWrite("other", 1, catalog.WriteBits(1, true)).Name + "-0"
		paths, _ := feedAll(t, store, src, func() {
			last := &store.objects[len(store.objects)-1]
			last.Path, last.ModTime = src.Partitions[0].Location+"/"+name, time.Now().Add(time.Minute)
			time.Sleep(time.Hour)
		})
		if last := paths[len(paths)-1]; strings.HasSuffix(last, name) || len(paths) != len(store.objects)-1 {
			t.Errorf("got %d files up to %s", len(paths), last)
		}
	})
}

func TestLongListingWarnsOfAnAppendAtItsStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, src := pagedTable(1, 130_000, "")
		name := catalog.FilePrefix + catalog.NewWrite("other", 1, catalog.WriteBits(1, true)).Name + "-0"
		_, f := feedAll(t, store, src, func() {
			last := &store.objects[len(store.objects)-1]
			last.Path, last.ModTime = src.Partitions[0].Location+"/"+name, time.Now().Add(time.Second)
			time.Sleep(time.Hour)
		})
		if got := f.listing.Warnings(); len(got) != 1 || got[0].Code != warning.SharedFolder {
			t.Errorf("got %v", got)
		}
	})
}

func TestLongListingSeesAllOrNothingOfARemoval(t *testing.T) {
	const files = 900
	for _, c := range []struct{ first, last int }{{files, files}, {files, 0}, {0, files}} {
		synctest.Test(t, func(t *testing.T) {
			store, src := pagedTable(500, files, "")
			_, _, err := tryFeed(t, store, src, func() { store.objects = store.objects[c.first : len(store.objects)-c.last] })
			if isTorn := c.first == c.last; isTorn && !errors.Is(err, connectors.ErrChanged) || !isTorn && err != nil {
				t.Errorf("%v: got %v", c, err)
			}
		})
	}
}

func TestFreshFileInARunThatDiffers(t *testing.T) {
	plan := &winnowpb.Plan{Stages: []*winnowpb.Stage{{Scans: []*winnowpb.ScanSource{{Table: "t"}, {Table: "t"}}}}}
	var files []*winnowpb.FileRange
	for i := range listing.KeptFiles + 2 {
		files = append(files, &winnowpb.FileRange{Path: fmt.Sprint(i)})
	}
	for lost := range 2 {
		v, warnings := newVersions(plan), 0
		for _, listed := range [][]*winnowpb.FileRange{files, files[:len(files)-lost]} {
			s := v.ofScan("t")
			if err := cmp.Or(s.pin(&winnowpb.Split{Files: listed}), s.end(func(warning.Warning) { warnings++ })); err != nil {
				t.Fatal(err)
			}
		}
		if warnings != lost {
			t.Errorf("%d lost files: %d warnings", lost, warnings)
		}
	}
}

// A replaced file of a long listing fails a second scan and misses the result cache, although it is not remembered.
func TestReplacedFileOfALongListing(t *testing.T) {
	v := newVersions(&winnowpb.Plan{Stages: []*winnowpb.Stage{{Scans: []*winnowpb.ScanSource{{Table: "t"}, {Table: "t"}}}}})
	split := &winnowpb.Split{}
	for i := range listing.KeptFiles + 1000 {
		split.Files = append(split.Files, &winnowpb.FileRange{Path: fmt.Sprint(i)})
	}
	scan := func() (resultcache.Digest, error) {
		l, s := &splits.Listing{}, v.ofScan("t")
		l.Add(split, nil)
		return resultcache.FilesDigest(map[uint32]*splits.Listing{0: l}), cmp.Or(s.pin(split), s.endRun())
	}
	first, _ := scan()
	if same, err := scan(); same != first || err != nil {
		t.Errorf("the same files differ: %v", err)
	}
	split.Files[listing.KeptFiles+500].Etag = "new"
	if other, err := scan(); other == first || diag.KindOf(err) != diag.Changed {
		t.Errorf("the change goes unnoticed: %v", err)
	}
}
