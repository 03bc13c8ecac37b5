package diskcache

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors"
)

func text(o connectors.Object) string { return strings.Repeat(o.ETag+".", int(o.Size))[:o.Size] }

// read reads o by the cache, else from where it is, and reports whether it was here.
func read(t *testing.T, c *Cache, o connectors.Object) (here bool) {
	t.Helper()
	r := c.Open(o, 0, o.Size)
	if here = r != nil; !here {
		r = c.Tee(o, 0, o.Size, io.NopCloser(strings.NewReader(text(o))))
	}
	defer r.Close()
	if got, err := io.ReadAll(r); err != nil || string(got) != text(o) {
		t.Errorf("%s: %d bytes, %v", o.ETag, len(got), err)
	}
	return here
}

func object(i int) connectors.Object {
	return connectors.Object{Path: "s3://b/a", Size: 4000, ETag: fmt.Sprint("v", i)}
}

// TestCopies keeps versions apart, and the last that were used.
func TestCopies(t *testing.T) {
	now := time.Now()
	dir := t.TempDir()
	c, err := New(dir, 20*diskBlock, func() time.Time { return now })
	if err != nil {
		t.Fatal(err)
	}
	for i := range 100 {
		now = now.Add(time.Minute)
		if read(t, c, object(i)) {
			t.Errorf("version %d was never read", i)
		}
		now = now.Add(time.Minute)
		if !read(t, c, object(i)) || i > 0 && !read(t, c, object(0)) {
			t.Errorf("after version %d: what was just used is gone", i)
		}
	}
	files, err := filepath.Glob(dir + "/*.part")
	if err != nil || len(files) < 10 || len(files) > 20 {
		t.Errorf("%d files, %v", len(files), err)
	}
	for range 2 {
		if read(t, c, connectors.Object{Path: "s3://b/a", Size: 10}) {
			t.Error("an object without a version was cached")
		}
	}
	for edition := range uint32(2) {
		now = now.Add(time.Minute)
		o := connectors.Object{Path: "s3://b/a", Size: 10, Edition: 1 + edition}
		if first, second := read(t, c, o), read(t, c, o); first || !second {
			t.Errorf("edition %d: cached before: %v, and after: %v", o.Edition, first, second)
		}
	}
}

// TestDamagedCopies meets files of the cache that are not as they were written.
func TestDamagedCopies(t *testing.T) {
	dir := t.TempDir()
	c, err := New(dir, 1<<20, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	o := object(1)
	read(t, c, o)
	name := c.path(objectName(o, 0, o.Size))
	whole, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, whole[:500], 0o600); err != nil {
		t.Fatal(err)
	}
	if read(t, c, o) {
		t.Error("half a file was taken for all")
	}
	other := bytes.Replace(whole, []byte("v1"), []byte("v2"), 1)
	if err := os.WriteFile(name, other, 0o600); err != nil {
		t.Fatal(err)
	}
	if read(t, c, o) {
		t.Error("a file with another byte was used")
	}
	read(t, c, object(3))
	if err := os.Rename(c.path(objectName(object(3), 0, o.Size)), name); err != nil {
		t.Fatal(err)
	}
	if read(t, c, o) {
		t.Error("the copy of another object was used")
	}
	r := c.Open(o, 0, o.Size)
	if err := os.WriteFile(name, other, 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(r); !errors.Is(err, connectors.ErrChanged) || len(got) == int(o.Size) {
		t.Errorf("damage after Open: %d bytes, %v", len(got), err)
	}
	r.Close()
	if read(t, c, o) {
		t.Error("a damaged file stayed")
	}
	// Given up half way: nothing is left.
	r = c.Tee(object(2), 0, o.Size, io.NopCloser(strings.NewReader(text(object(2)))))
	if _, err := io.ReadFull(r, make([]byte, 10)); err != nil {
		t.Fatal(err)
	}
	r.Close()
	if files, err := filepath.Glob(dir + "/*/*"); len(files) != 0 || err != nil {
		t.Errorf("%q, %v", files, err)
	}
}

// TestCopiesTogether has several caches, as of several processes, in one folder.
func TestCopiesTogether(t *testing.T) {
	dir := t.TempDir()
	var wg sync.WaitGroup
	for range 4 {
		c, err := New(dir, 10*diskBlock, time.Now)
		if err != nil {
			t.Fatal(err)
		}
		wg.Go(func() {
			for i := range 100 {
				read(t, c, object(i*7%31))
			}
		})
	}
	wg.Wait()
	files, err := filepath.Glob(dir + "/*.part")
	if err != nil || len(files) > 9 {
		t.Errorf("%d files, %v", len(files), err)
	}
}

// TestConstantETag: on servers that never change an ETag, the time tells the versions apart.
func TestConstantETag(t *testing.T) {
	old := connectors.Object{Path: "s3://b/a", Size: 1, ETag: "0", ModTime: time.Unix(1, 0)}
	replaced := old
	replaced.ModTime = time.Unix(2, 0)
	if objectName(old, 0, 1) == objectName(replaced, 0, 1) {
		t.Error("two versions share a cached copy")
	}
}
