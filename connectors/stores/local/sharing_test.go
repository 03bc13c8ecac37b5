package local

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors/sys"
)

// TestWritersShareAFolder runs the steps of several writers at once. Each leaves the folder empty and then removes it,
// as writers do with the folder of their markers.
func TestWritersShareAFolder(t *testing.T) {
	const writers, rounds = 4, 25
	s := New(sys.Host(""))
	create := func(ctx context.Context, p string) error {
		w, err := s.Create(ctx, p)
		if err != nil {
			return err
		}
		return w.Close()
	}
	for name, step := range map[string]func(ctx context.Context, shared, own, outside string) error{
		"make a folder": func(ctx context.Context, _, own, _ string) error {
			return s.MakeDir(ctx, own)
		},
		"flush": func(ctx context.Context, shared, own, _ string) error {
			return errors.Join(create(ctx, own), s.Flush(ctx, shared))
		},
		"move in and out": func(ctx context.Context, _, own, outside string) error {
			return errors.Join(create(ctx, outside), s.Move(ctx, outside, own), s.Move(ctx, own, outside),
				s.Remove(ctx, outside))
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, top := t.Context(), filepath.ToSlash(t.TempDir())
			shared := top + "/shared"
			var g errgroup.Group
			for i := range writers {
				own, outside := fmt.Sprint(shared, "/", i), fmt.Sprint(top, "/", i)
				g.Go(func() (err error) {
					for round := 0; round < rounds && err == nil; round++ {
						err = errors.Join(step(ctx, shared, own, outside), s.Remove(ctx, own), s.RemoveDir(ctx, shared))
					}
					return err
				})
			}
			if err := g.Wait(); err != nil {
				t.Error(err)
			}
		})
	}
}

// brokenLink returns a path that is listed in its folder, but cannot be opened.
func brokenLink(t *testing.T) string {
	t.Helper()
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink("gone", link); err != nil {
		t.Skip(err)
	}
	return link
}

func TestFlushSkipsWhatHasVanished(t *testing.T) {
	if err := New(sys.Host("")).Flush(t.Context(), filepath.Dir(brokenLink(t))); err != nil {
		t.Error(err)
	}
}

func TestWriteBelowABrokenLink(t *testing.T) {
	s, link, source := New(sys.Host("")), brokenLink(t), t.TempDir()
	_, created := s.Create(t.Context(), link+"/a/file")
	for name, err := range map[string]error{
		"Create":  created,
		"MakeDir": s.MakeDir(t.Context(), link+"/a"),
		"Move":    s.Move(t.Context(), source, link+"/a/b"),
	} {
		if !strings.Contains(fmt.Sprint(err), link+" is a broken symbolic link") || errors.Is(err, fs.ErrExist) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
