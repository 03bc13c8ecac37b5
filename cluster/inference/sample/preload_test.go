package sample

import (
	"context"
	"fmt"
	"io"
	"iter"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/infer"
)

// slowStore has ten files with the same text. Each read takes a second.
type slowStore struct {
	connectors.Store
	connectors.Expecter
	text, extension string
	requests        atomic.Int32
}

func (s *slowStore) List(_ context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		for i := range 10 {
			o := connectors.Object{Path: fmt.Sprintf("s3://b/logs/part-%d%s", i, s.extension), Size: int64(len(s.text))}
			if strings.HasPrefix(o.Path, prefix) && !yield(o, nil) {
				return
			}
		}
	}
}

func (s *slowStore) OpenRange(_ context.Context, _ connectors.Object, offset, n int64) (io.ReadCloser, error) {
	s.requests.Add(1)
	time.Sleep(time.Second)
	return io.NopCloser(strings.NewReader(s.text[offset:][:n])), nil
}

func TestRemoteSamplesAreRequestedAtOnce(t *testing.T) {
	for _, c := range []struct {
		extension               string
		lines, rounds, requests int
	}{{".json", 400, 1, 15}, {".json", 10, 1, 5}, {"", 400, 2, 17}} {
		synctest.Test(t, func(t *testing.T) {
			var text strings.Builder
			for i := range c.lines {
				fmt.Fprintf(&text, `{"n":%d,"text":"%s"}`+"\n", i, strings.Repeat("x", 1000))
			}
			samplesOf := func(store connectors.Store) []infer.Sample {
				set := visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"s3": store}})
				table, err := Cache{}.inferAs(t.Context(), set, "s3://b/logs", infer.Options{}, quick)
				if err != nil {
					t.Fatal(err)
				}
				return table.samples
			}
			store, start := &slowStore{text: text.String(), extension: c.extension}, time.Now()
			preloaded := samplesOf(store)
			rounds, requests := int(time.Since(start)/time.Second), int(store.requests.Load())
			if rounds != c.rounds || requests != c.requests {
				t.Errorf("%+v: %d rounds with %d requests", c, rounds, requests)
			}
			if notRemote := (struct{ connectors.Store }{store}); !reflect.DeepEqual(preloaded, samplesOf(notRemote)) {
				t.Errorf("%+v: the samples differ", c)
			}
		})
	}
}
