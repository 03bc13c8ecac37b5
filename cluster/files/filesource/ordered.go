package filesource

import (
	"cmp"
	"container/heap"
	"context"
	"iter"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
)

// ByTime yields the files of the table in the order of Filter.Time: by the latest time that their rows can have if
// newest is set, and else by the earliest. Files without a date come first, since their rows can have any time.
//
// It lists a folder only when no file that it knows of can come before those in the folder. This works because the
// times of a file lie within those of its folder. A long search changes to listings in bulk; see listInBulkIfDue.
func (s *Source) ByTime(ctx context.Context, tree *discover.Tree, newest bool) iter.Seq2[logical.File, error] {
	return (&search{Source: s, tree: tree, time: s.Filter.Time, newest: newest}).run(ctx)
}

// Partitions yields the partitions of the table in the order of their folders, and lists those as they are needed.
func (s *Source) Partitions(ctx context.Context, tree *discover.Tree) iter.Seq2[*catalog.PartitionSpec, error] {
	return func(yield func(*catalog.PartitionSpec, error) bool) {
		for f, err := range (&search{Source: s, tree: tree}).run(ctx) {
			if !yield(f.Partition, err) {
				return
			}
		}
	}
}

// search visits the folders of a table, the most promising first.
type search struct {
	*Source
	tree   *discover.Tree
	time   *timecolumn.Column // nil: the search is for partitions, not files
	newest bool
	open   []*place // a heap

	rest   *sizeEstimate // the size of the folders that were open after spareListings listings; nil before that
	inBulk bool          // the remaining folders are listed in bulk
}

// place is a file or partition that a search has found, or a folder that it has yet to list.
type place struct {
	logical.File
	above  *discover.Node // a folder above the partitions, or nil
	walk   *walk          // of the partition, if this is a branch in it
	branch branch
}

func (p *place) isResult() bool { return p.above == nil && p.walk == nil }

func (s *search) run(ctx context.Context) iter.Seq2[logical.File, error] {
	return func(yield func(logical.File, error) bool) {
		err := s.addNodes(ctx, s.tree.Roots)
		for listed := 0; err == nil && len(s.open) > 0; {
			if s.open[0].isResult() {
				if !yield(heap.Pop(s).(*place).File, nil) {
					return
				}
				continue
			}
			var changed bool
			if changed, err = s.listInBulkIfDue(ctx, listed); changed {
				continue
			}
			next := s.take(listed)
			listed += len(next)
			err = s.list(ctx, next)
		}
		if err != nil {
			yield(logical.File{}, err)
		}
	}
}

// take returns the folders to list next. Folders with the same times are all needed. The longer a search has run, the
// more others it lists ahead.
func (s *search) take(listed int) (next []*place) {
	for len(s.open) > 0 && !s.open[0].isResult() && len(next) < listings {
		needed := len(next) == 0 || (s.time != nil && s.open[0].Rows == next[0].Rows)
		if !needed && len(next) > listed/listings {
			break
		}
		next = append(next, heap.Pop(s).(*place))
	}
	return next
}

// list lists folders concurrently, and adds what they hold.
func (s *search) list(ctx context.Context, folders []*place) error {
	nodes, levels := make([][]discover.Node, len(folders)), make([]*level, len(folders))
	var g errgroup.Group
	for i, p := range folders {
		g.Go(func() (err error) {
			if p.above != nil {
				nodes[i], err = s.tree.Children(ctx, *p.above)
			} else {
				levels[i], err = s.listBranch(ctx, p)
			}
			return err
		})
	}
	err := g.Wait()
	for i := 0; i < len(folders) && err == nil; i++ {
		if folders[i].above != nil {
			err = s.addNodes(ctx, nodes[i])
		} else {
			err = s.addLevel(ctx, folders[i], levels[i])
		}
	}
	return err
}

func (s *search) listBranch(ctx context.Context, p *place) (*level, error) {
	narrows, err := p.walk.narrows(ctx, p.branch)
	if err != nil {
		return nil, err
	}
	if narrows || s.time.DatedBelow(p.branch.prefix) {
		if l, err := p.walk.oneLevel(ctx, p.branch); l != nil || err != nil {
			return l, err
		}
	}
	l := &level{}
	return l, p.walk.everything(ctx, p.branch, func(files []connectors.Object) error {
		l.files = append(l.files, files...)
		return nil
	})
}

func (s *search) addNodes(ctx context.Context, nodes []discover.Node) error {
	nodes, err := s.tree.Prune(ctx, nodes)
	if err != nil {
		return err
	}
	places := make([]*place, len(nodes))
	for i := range nodes {
		if places[i], err = s.placeOf(&nodes[i]); err != nil {
			return err
		}
	}
	return s.add(ctx, places)
}

func (s *search) placeOf(n *discover.Node) (p *place, err error) {
	p = &place{}
	p.Path, p.Partition = n.Location+"/", &n.PartitionSpec
	if !n.Partition {
		p.above = n
	}
	if s.time == nil {
		return p, nil
	}
	p.Rows = s.time.RowsAt(n.Values, p.Path, len(p.Path))
	for i, part := range n.Projected {
		rows := s.time.RowsAt(part.Values, part.Location, len(part.Location))
		if i > 0 {
			rows = rows.Union(p.Rows)
		}
		p.Rows = rows
	}
	if n.Partition {
		p.walk, err = s.partition(n.Location)
		p.walk.found, p.branch = n.Folder, p.walk.root()
	}
	return p, err
}

func (s *search) addLevel(ctx context.Context, in *place, l *level) error {
	files, err := in.walk.sieve(ctx, l.files)
	if err != nil {
		return err
	}
	in.walk.tell()
	for _, o := range files {
		rows := s.time.RowsAt(in.Partition.Values, o.Path, len(o.Path))
		heap.Push(s, &place{File: logical.File{Object: o, Partition: in.Partition, Rows: rows}})
	}
	var below []*place
	for _, b := range l.branches {
		p := &place{File: in.File, walk: in.walk, branch: b}
		path, n := b.dated()
		p.Path, p.Rows = b.prefix, s.time.RowsAt(in.Partition.Values, path, n)
		heap.Push(s, p)
		below = append(below, p)
	}
	if s.inBulk {
		return s.gather(ctx, below)
	}
	return nil
}

// add adds the places whose times are wanted.
func (s *search) add(ctx context.Context, places []*place) error {
	var keep []bool
	if s.time != nil && s.Filter.Times != nil && len(places) > 0 {
		rows := make([]timecolumn.Range, len(places))
		for i, p := range places {
			rows[i] = p.Rows
		}
		var err error
		if keep, err = s.Filter.Times(ctx, rows); err != nil {
			return err
		}
	}
	for i, p := range places {
		if keep == nil || keep[i] {
			heap.Push(s, p)
		}
	}
	return nil
}

// Less implements heap.Interface, as do the methods after it.
func (s *search) Less(i, j int) bool {
	a, b := s.open[i], s.open[j]
	switch {
	case a.Rows.Known() != b.Rows.Known():
		return b.Rows.Known()
	case s.newest:
		return cmp.Or(b.Rows.To.Compare(a.Rows.To), strings.Compare(b.Path, a.Path)) < 0
	}
	return cmp.Or(a.Rows.From.Compare(b.Rows.From), strings.Compare(a.Path, b.Path)) < 0
}

func (s *search) Len() int      { return len(s.open) }
func (s *search) Swap(i, j int) { s.open[i], s.open[j] = s.open[j], s.open[i] }
func (s *search) Push(p any)    { s.open = append(s.open, p.(*place)) }

func (s *search) Pop() any {
	last := s.open[len(s.open)-1]
	s.open = s.open[:len(s.open)-1]
	return last
}
