package scan

import (
	"sync"

	"github.com/winnowdb/winnow/exec/columnar"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// footerKey is the key of a file's footer in Env.Shared: all ranges of the file share the footer.
type footerKey struct{ path, etag string }

// footersKey is the key of the sharedFooters in Env.Shared.
type footersKey struct{}

// sharedFooters lists the footers in Env.Shared, oldest first, so that a query of many files does not keep them all.
type sharedFooters struct {
	mu    sync.Mutex
	list  []sharedFooter
	bytes int64
}

type sharedFooter struct {
	key   footerKey
	bytes int64
}

// footer reads the footer of a file, usually once for all its ranges.
func (p *columnarScan) footer(src columnar.Source, rng *winnowpb.FileRange) (columnar.File, error) {
	if p.env.Shared == nil || rng.Length == rng.Size {
		return p.kind.Open(rng.Path, src, rng.Size, p.memory)
	}
	footers, err := p.env.Shared.Do(p.env.Slot, footersKey{}, func() (any, error) { return new(sharedFooters), nil })
	if err != nil {
		return nil, err
	}
	key := footerKey{rng.Path, rng.Etag}
	f, err := p.env.Shared.Do(p.env.Slot, key, func() (any, error) {
		f, err := p.kind.Open(rng.Path, src, rng.Size, p.memory)
		if err == nil {
			footers.(*sharedFooters).add(p.env, sharedFooter{key, f.Memory()})
		}
		return f, err
	})
	if err != nil {
		return nil, err
	}
	return f.(columnar.File), nil
}

// add notes a footer, and forgets older ones until they have the size of a few batches.
func (s *sharedFooters) add(env *op.Env, f sharedFooter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.bytes > 4*op.BatchBytes(env.Budget) {
		env.Shared.Forget(s.list[0].key)
		s.bytes -= s.list[0].bytes
		s.list = s.list[1:]
	}
	s.list = append(s.list, f)
	s.bytes += f.bytes
}
