package main

import (
	"context"
	"io"
	"iter"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
)

// nameNode simulates the HDFS cluster hdfs://nn. It stores files in a local folder, and offers only the operations that an HDFS store has.
type nameNode struct {
	files *local.Store
	root  string
}

const nameNodeURL = "hdfs://nn"

func newNameNode(root string, m *sys.Machine) nameNode { return nameNode{local.New(m), root} }

func (n nameNode) here(p string) string { return n.root + strings.TrimPrefix(p, nameNodeURL) }

func (n nameNode) there(seq iter.Seq2[connectors.Object, error]) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		for o, err := range seq {
			o.Path = nameNodeURL + strings.TrimPrefix(o.Path, n.root)
			if !yield(o, err) {
				return
			}
		}
	}
}

// List implements connectors.Store.
func (n nameNode) List(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	return n.there(n.files.List(ctx, n.here(prefix)))
}

// ListDir implements connectors.DirLister.
func (n nameNode) ListDir(ctx context.Context, dir string) iter.Seq2[connectors.Object, error] {
	return n.there(n.files.ListDir(ctx, n.here(dir)))
}

// OpenRange implements connectors.Store.
func (n nameNode) OpenRange(ctx context.Context, o connectors.Object, off, length int64) (io.ReadCloser, error) {
	o.Path = n.here(o.Path)
	return n.files.OpenRange(ctx, o, off, length)
}

// Create implements connectors.Store.
func (n nameNode) Create(ctx context.Context, p string) (io.WriteCloser, error) {
	return n.files.Create(ctx, n.here(p))
}

// Move implements connectors.Mover.
func (n nameNode) Move(ctx context.Context, from, to string) error {
	return n.files.Move(ctx, n.here(from), n.here(to))
}

// MoveAll implements connectors.Mover.
func (n nameNode) MoveAll(ctx context.Context, moves []connectors.Rename) (int, error) {
	for i, m := range moves {
		if err := n.Move(ctx, m.From, m.To); err != nil {
			return i, err
		}
	}
	return len(moves), nil
}

// Remove implements connectors.Remover.
func (n nameNode) Remove(ctx context.Context, p string) error { return n.files.Remove(ctx, n.here(p)) }

// MakeDir implements connectors.DirMaker.
func (n nameNode) MakeDir(ctx context.Context, p string) error {
	return n.files.MakeDir(ctx, n.here(p))
}

// RemoveDir implements connectors.DirMaker.
func (n nameNode) RemoveDir(ctx context.Context, p string) error {
	return n.files.RemoveDir(ctx, n.here(p))
}
