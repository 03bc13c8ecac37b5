package filesource

import (
	"context"
	"errors"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/keyspace"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/exec/slots"
)

// Size describes the files of some partitions.
type Size struct {
	Bytes   int64
	Largest connectors.Object // of those that were listed
}

// AddFiles counts more files.
func (s *Size) AddFiles(files []connectors.Object) {
	for _, o := range files {
		s.add(Size{o.Size, o})
	}
}

func (s *Size) add(more Size) {
	s.Bytes += more.Bytes
	if more.Largest.Size > s.Largest.Size {
		s.Largest = more.Largest
	}
}

// Size returns the size of a few partitions. Beyond listing.KeptFiles it is an estimate, if the store allows one.
func (s *Source) Size(ctx context.Context, locations []string) (total Size, _ error) {
	if err := s.Expect(ctx, locations); err != nil {
		return total, err
	}
	var listed atomic.Int64
	if len(locations) == 1 {
		return s.sizeOf(ctx, locations[0], &listed)
	}
	g, ctx := errgroup.WithContext(ctx)
	if s.Sequential() {
		g.SetLimit(1)
	}
	sizes := make([]Size, len(locations))
	for i, location := range locations {
		g.Go(func() (err error) {
			slots.GrowStack()
			sizes[i], err = s.sizeOf(ctx, location, &listed)
			return err
		})
	}
	err := g.Wait()
	for _, size := range sizes {
		total.add(size)
	}
	return total, err
}

func (s *Source) sizeOf(ctx context.Context, location string, listed *atomic.Int64) (size Size, err error) {
	_, isListed := s.origin.(folders)
	mayEstimate := isListed && !s.Links && s.times == nil && s.paths() == nil
	err = s.List(ctx, location, func(files []connectors.Object) error {
		size.AddFiles(files)
		count := listed.Add(int64(len(files)))
		if count <= listing.KeptFiles || !mayEstimate {
			return nil
		}
		rest, err := s.bytesAfter(ctx, location, files[len(files)-1].Path)
		if errors.Is(err, errors.ErrUnsupported) {
			mayEstimate = false
			return nil
		} else if err != nil {
			return err
		}
		size.Bytes += rest
		return ErrStop
	})
	if errors.Is(err, ErrStop) {
		return size, nil
	}
	return size, err
}

// bytesAfter estimates the size of the files of a partition that sort after path.
func (s *Source) bytesAfter(ctx context.Context, location, path string) (int64, error) {
	w, err := s.partition(location)
	if err != nil {
		return 0, err
	}
	store, ok := w.names.store.(connectors.Pager)
	if !ok {
		return 0, errors.ErrUnsupported
	}
	return keyspace.Estimate(ctx, store, connectors.WithSlash(w.top), path, func(o connectors.Object) int64 {
		if !w.named(o) {
			return 0
		}
		return o.Size
	})
}
