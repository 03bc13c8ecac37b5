package objectstore

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/scaletest"
)

func hashOf(v any) string { return fmt.Sprintf("%x", md5.Sum(fmt.Append(nil, v))) }

func minute(i int) time.Time { return time.Date(2023, 12, 29, 0, i, 0, 0, time.UTC) }

var keyShapes = map[string]func(i int) string{
	"counter":  func(i int) string { return fmt.Sprintf("%s-%08d.gz", strings.Repeat("long", 30), i) },
	"unpadded": func(i int) string { return fmt.Sprint(i, ".csv") },
	"hash":     func(i int) string { return hashOf(i) },
	"date":     func(i int) string { return minute(i).Format("E1.2006-01-02-15.") + hashOf(i) },
	"folders":  func(i int) string { return minute(i).Format("2006/01/02/15/04") },
	"accounts": func(i int) string { return fmt.Sprint(i%7, minute(i).Format("/trail/01/02/15/"), hashOf(i)) },
	"days":     func(i int) string { return minute(i).Format("2006/01/02/") + hashOf(i) },
	"hosts":    func(i int) string { return fmt.Sprint("web", i%5, minute(i/5).Format("_20060102T1504")) },
	"unicode":  func(i int) string { return fmt.Sprintf("é +%c%c", '日'+i/50, '😀'+i%50) },
	"skew":     func(i int) string { return strings.Repeat("z", i%7*(i%3)) + hashOf(i) },
	"mixed":    func(i int) string { return fmt.Sprintf("%05d%s", i/4, []string{"a", "b/1", "b/2", "c"}[i%4]) },
}

// keyServer is a Protocol that lists keys in the given order, and does nothing else.
type keyServer struct {
	Protocol
	keys     []string
	pageSize int
	seek     func(after string) int // returns the index at which a listing begins, or -1 to refuse it
	requests atomic.Int64
}

func (s *keyServer) ListPage(_ context.Context, r PageRequest) (page Page, _ error) {
	s.requests.Add(1)
	i, err := strconv.Atoi(r.Token)
	if err != nil && r.After != "" {
		i = s.seek(r.After)
	}
	if i < 0 {
		return page, errors.New("invalid argument")
	}
	skipOthers := func() {
		for i < len(s.keys) && !strings.HasPrefix(s.keys[i], r.Prefix) {
			i++
		}
	}
	for n := 0; n < s.pageSize; n++ {
		if skipOthers(); i >= len(s.keys) {
			break
		}
		name, _, isDeep := strings.Cut(s.keys[i][len(r.Prefix):], "/")
		name = r.Prefix + name
		if !isDeep || r.Delimiter == "" {
			page.Objects = append(page.Objects, connectors.Object{Path: s.keys[i], Size: 1})
			i++
			continue
		}
		page.Folders = append(page.Folders, name+"/")
		for i < len(s.keys) && strings.HasPrefix(s.keys[i], name+"/") {
			i++
		}
	}
	skipOthers()
	page.More, page.Token = i < len(s.keys), strconv.Itoa(i)
	return page, nil
}

func (*keyServer) Explain(err error, _ string) error { return err }

// list returns the keys in the order of their pages, and how many came from ranges that were requested ahead.
func (s *keyServer) list(t *testing.T, delimiter string, sequential bool) (keys []string, ahead int) {
	const base = "s3://b/"
	bucket := NewReader("s3", Config{}, sys.Host(""), nil).NewBucket("b", "the server", Unpromised, s)
	p := bucket.pages(listing{base: base, delimiter: delimiter})
	defer p.close()
	p.failed, p.sequential = sequential, 12*s.pageSize
	for {
		isAhead := len(p.ranges) > 0 && p.ranges[0].from <= p.last
		page, more, err := p.next(t.Context())
		if err != nil || len(p.ranges) > mostRanges {
			t.Fatal(len(p.ranges), err)
		}
		for _, o := range page {
			keys = append(keys, strings.TrimPrefix(o.Path, base))
		}
		if isAhead {
			ahead += len(page)
		}
		if !more {
			return keys, ahead
		}
	}
}

func keysOf(shape func(int) string, from, n int) (keys []string) {
	for i := range n {
		keys = append(keys, shape(from+i))
	}
	slices.Sort(keys)
	return keys
}

func TestLongListingIsParallel(t *testing.T) {
	const pages = 200
	for name, shape := range keyShapes {
		keys := keysOf(shape, 0, pages*convincing)
		server := &keyServer{keys: keys, pageSize: convincing}
		server.seek = func(after string) int { return sort.SearchStrings(keys, after+"\x00") }
		got, ahead := server.list(t, "", false)
		requests := server.requests.Load()
		t.Logf("%s: %d requests, %d%% ahead", name, requests, 100*ahead/len(keys))
		if !slices.Equal(got, keys) || requests > 2*pages || ahead < len(keys)/4 {
			t.Errorf("%s: got %d of %d keys", name, len(got), len(keys))
		}
	}
}

// TestListingOrdersOfRanges compares parallel with sequential listings, on servers with all kinds of start-after.
func TestListingOrdersOfRanges(t *testing.T) {
	for seed := range scaletest.Count(t, uint64(2)) {
		for name, shape := range keyShapes {
			rnd := rand.New(rand.NewPCG(seed, uint64(hashOf(name)[0])<<8|uint64(name[0])))
			pageSize := convincing + rnd.IntN(9)
			keys := keysOf(shape, rnd.IntN(9000), 900+rnd.IntN(2500))
			if rnd.IntN(5) == 0 {
				slices.Reverse(keys[len(keys)-rnd.IntN(900):])
			}
			offset := []int{0, 0, 0, -1, 1, 200, -len(keys)}[rnd.IntN(7)]
			refuses, delimiter := rnd.IntN(8) == 0, []string{"", "/"}[rnd.IntN(2)]
			server := &keyServer{keys: keys, pageSize: pageSize}
			server.seek = func(after string) int {
				if refuses {
					return -1
				}
				return max(0, sort.SearchStrings(keys, after+"\x00")+offset)
			}
			want, _ := server.list(t, delimiter, true)
			got, _ := server.list(t, delimiter, false)
			if !slices.IsSorted(keys) { // the callers sort such pages
				slices.Sort(got)
				slices.Sort(want)
			}
			if !slices.Equal(got, want) {
				t.Errorf("seed %d, %s: got %d keys, want %d", seed, name, len(got), len(want))
			}
		}
	}
}
