package writetest

import (
	"context"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
)

// pageFiles is small, so that writes come between the pages of a listing. Hidden objects do not count, because the
// markers of a real folder fit into its first page.
const pageFiles = 2

// put stores an object, whose ETag is its text in quotes.
func (w *World) put(path, text string) {
	w.objects[path] = connectors.Object{Path: path, Size: int64(len(text)), ETag: `"` + text + `"`, ModTime: time.Now()}
}

func textOf(o connectors.Object) string {
	return strings.TrimSuffix(strings.TrimPrefix(o.ETag, `"`), `"`)
}

func (w *World) hasVersion(o connectors.Object) bool { return w.objects[o.Path].ETag == o.ETag }

// below returns the sorted objects with that path, or in that folder.
func (w *World) below(prefix string) (found []connectors.Object) {
	folder := strings.TrimSuffix(prefix, "/") + "/"
	for _, path := range slices.Sorted(maps.Keys(w.objects)) {
		if path == prefix || strings.HasPrefix(path, folder) {
			found = append(found, w.objects[path])
		}
	}
	return found
}

func (w *World) page(prefix, after string) connectors.Page {
	var objects []connectors.Object
	files := 0
	for _, o := range w.below(prefix) {
		isPlainFolder := strings.HasSuffix(o.Path, "/") && !strings.HasSuffix(o.Path, string(visibility.Void)+"/")
		if o.Path <= after || isPlainFolder {
			continue
		}
		if files == pageFiles {
			return connectors.Page{Objects: objects}
		}
		if !visibility.Hidden(o.Path) {
			files++
		}
		objects = append(objects, o)
	}
	return connectors.Page{Objects: objects, Last: true}
}

// listing yields the pages that next returns for the last path so far.
func listing(next func(after string) (connectors.Page, error)) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		for after, last := "", false; !last; {
			page, err := next(after)
			if err != nil {
				yield(connectors.Object{}, err)
				return
			}
			for _, o := range page.Objects {
				if !yield(o, nil) {
					return
				}
				after = o.Path
			}
			last = page.Last
		}
	}
}

// List implements connectors.Store.
func (p *Process) List(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	send := p.request
	if isLookup := !strings.HasSuffix(prefix, "/"); isLookup {
		send = p.instantRequest
	}
	return listing(func(after string) (page connectors.Page, err error) {
		err = send(ctx, "list "+prefix+" "+after, func() error {
			page = p.world.page(prefix, after)
			return nil
		})
		return page, err
	})
}

// ListDir implements connectors.DirLister.
func (p *Process) ListDir(ctx context.Context, dir string) iter.Seq2[connectors.Object, error] {
	dir = strings.TrimSuffix(dir, "/") + "/"
	return listing(func(string) (connectors.Page, error) {
		var children []connectors.Object
		err := p.instantRequest(ctx, "list "+dir, func() error {
			for _, o := range p.world.below(dir) {
				if name, _, inFolder := strings.Cut(o.Path[len(dir):], "/"); inFolder {
					children = append(children, connectors.Object{Path: dir + name + "/"})
				} else if name != "" {
					children = append(children, o)
				}
			}
			return nil
		})
		return connectors.Page{Objects: slices.Compact(children), Last: true}, err
	})
}

// OpenRange implements connectors.Store.
func (p *Process) OpenRange(ctx context.Context, o connectors.Object, off, n int64) (r io.ReadCloser, err error) {
	err = p.request(ctx, "get "+o.Path, func() error {
		if !p.world.hasVersion(o) {
			return fmt.Errorf("%s: %w", o.Path, connectors.ErrChanged)
		}
		r = io.NopCloser(strings.NewReader(textOf(o)[off : off+n]))
		return nil
	})
	return r, err
}

// upload collects the text of an object, and sends it when it is closed.
type upload struct {
	strings.Builder
	send func(text string) error
}

// Close implements io.Closer.
func (u *upload) Close() error { return u.send(u.String()) }

// Abort implements connectors.Aborter.
func (u *upload) Abort() error { return nil }

func (p *Process) uploadIf(ctx context.Context, path string, condition func() bool) *upload {
	send := p.request
	if _, hasDeadline := ctx.Deadline(); hasDeadline && strings.HasSuffix(path, string(visibility.Lease)) {
		send = p.heartbeat
	}
	return &upload{send: func(text string) error {
		return send(ctx, "put "+path, func() error {
			if condition != nil && !condition() {
				return connectors.Overtaken(path)
			}
			p.world.put(path, text)
			return nil
		})
	}}
}

// Create implements connectors.Store.
func (p *Process) Create(ctx context.Context, path string) (io.WriteCloser, error) {
	return p.uploadIf(ctx, path, nil), nil
}

// Swap implements connectors.Swapper.
func (p *Process) Swap(ctx context.Context, path string, old *connectors.Object) (io.WriteCloser, error) {
	if old == nil {
		old = &connectors.Object{Path: path}
	}
	return p.uploadIf(ctx, path, func() bool { return p.world.hasVersion(*old) }), nil
}

// PutFolder creates the key of an empty folder.
func (p *Process) PutFolder(ctx context.Context, path string) error {
	return p.uploadIf(ctx, path+"/", nil).Close()
}

// Remove implements connectors.Remover.
func (p *Process) Remove(ctx context.Context, path string) error {
	return p.request(ctx, "delete "+path, func() error {
		for _, o := range p.world.below(path) {
			delete(p.world.objects, o.Path)
		}
		return nil
	})
}

// CopyVersions copies the objects that have not changed, and returns them.
func (p *Process) CopyVersions(ctx context.Context, from []connectors.Object, to []string) ([]connectors.Object, error) {
	var copied []connectors.Object
	err := p.request(ctx, fmt.Sprint("copy to ", to), func() error {
		for i, o := range from {
			if p.world.hasVersion(o) {
				p.world.put(to[i], textOf(o))
				copied = append(copied, o)
			}
		}
		return nil
	})
	return copied, err
}

// RemoveVersions deletes objects one by one. It need not compare versions, since no test rewrites a data file.
func (p *Process) RemoveVersions(ctx context.Context, objects []connectors.Object) error {
	for _, o := range objects {
		if err := p.Remove(ctx, o.Path); err != nil {
			return err
		}
	}
	return nil
}
