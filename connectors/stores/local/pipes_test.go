package local

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
)

// TestStdin reads standard input twice and by two names, from a copy that has no name and enters no cache.
func TestStdin(t *testing.T) {
	dir, opened := t.TempDir(), 0
	s := New(sys.Host(dir))
	s.Pipes = &Pipes{Stdin: func() (io.Reader, error) {
		opened++
		return strings.NewReader("a,b\n1,2\n"), nil
	}}
	if got := list(t, s, dir+"/"); len(got) != 0 || opened != 0 {
		t.Errorf("listing a folder gave %q, and opened standard input %d times", got, opened)
	}
	for _, path := range []string{connectors.Stdin, "/dev/fd/0"} {
		o, err := connectors.Find(t.Context(), s, path)
		if err != nil {
			t.Fatal(err)
		}
		r, err := s.OpenRange(t.Context(), *o, 4, o.Size-4)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(r); string(got) != "1,2\n" || err != nil {
			t.Errorf("%s: got %q, %v", path, got, err)
		}
		if s.Settled(*o, o.ModTime.Add(time.Hour)) {
			t.Errorf("%s may be cached", path)
		}
	}
	if names, err := os.ReadDir(dir); len(names) != 0 || err != nil || opened != 1 {
		t.Errorf("the spill folder has %v (%v), and standard input was opened %d times", names, err, opened)
	}
}

// TestStdinCancelled ends a statement that waits for standard input. The next one still gets all of it.
func TestStdinCancelled(t *testing.T) {
	r, w := io.Pipe()
	ctx, cancel := context.WithCancel(t.Context())
	s := New(sys.Host(t.TempDir()))
	s.Pipes = &Pipes{Stdin: func() (io.Reader, error) {
		cancel()
		return r, nil
	}}
	if _, err := connectors.Find(ctx, s, connectors.Stdin); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	if _, err := io.WriteString(w, "abc"); errors.Join(err, w.Close()) != nil {
		t.Fatal(err)
	}
	if o, err := connectors.Find(t.Context(), s, connectors.Stdin); err != nil || o.Size != 3 {
		t.Errorf("got %v, %v", o, err)
	}
}
