package main

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestRepeatedTaskWritesOnce loses a task after it has written its file to S3. The file arrives again after the commit.
func TestRepeatedTaskWritesOnce(t *testing.T) {
	server, out := s3test.New(), &fence{}
	defer server.Close()
	server.Put("t/a", []byte("1\n2\n"))
	var lose atomic.Bool
	late := map[string][]byte{}
	w, err := newWorld(out, t.TempDir(), settings{workers: 2, stores: storesOf(out, server, true), fault: func(_ int, point string) error {
		if point == "task.commit" && lose.Swap(false) {
			for _, key := range server.Keys() {
				if strings.HasSuffix(key, "-0-00000") { // of a first attempt
					late[key] = server.Object(key)
				}
			}
			return diag.Errorf(diag.Lost, "made by the test")
		}
		return nil
	}})
	if err == nil {
		defer w.close()
		err = w.do("create external table t (n int) location 's3://b/t'; create external table w (n int) location 's3://b/w'")
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, write := range []string{"insert into w", "insert overwrite table w"} {
		lose.Store(true)
		written := w.do(write + " select n from t")
		lost := !lose.Load() && len(late) > 0
		for key, data := range late {
			server.Put(key, data)
		}
		rows, err := w.ask(t.Context(), "select n from w")
		if err = cmp.Or(written, err); err != nil || !lost || !slices.Equal(rows, []string{"1", "2"}) {
			t.Errorf("%s: %v, %v; a task was lost: %v", write, rows, err, lost)
		}
	}
}
