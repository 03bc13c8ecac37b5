package scan

import (
	"context"
	"io"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// footerKey is the key of a file's footer in Env.Shared: all ranges of the file share the footer.
type footerKey struct{ path, etag string }

// footer reads the footer of a file, usually once for all its ranges.
func (p *columnarScan) footer(
	ctx context.Context, kind *columnar.Format, src columnar.Source, rng *winnowpb.FileRange,
) (columnar.File, error) {
	src = countedSource{src, p.env.Counters}
	if rng.Length == rng.Size {
		return kind.Open(rng.Path, src, rng.Size, p.memory)
	}
	f, err := p.share(ctx, footerKey{rng.Path, rng.Etag}, func() (sized, error) {
		return kind.Open(rng.Path, src, rng.Size, p.memory)
	})
	if err != nil {
		return nil, err
	}
	return f.(columnar.File), nil
}

// countedSource reports the bytes of a footer, which can be most of what a scan of a narrow column reads.
type countedSource struct {
	columnar.Source
	counters *op.Counters
}

// OpenRange implements columnar.Source.
func (s countedSource) OpenRange(off, n int64) (io.ReadCloser, error) {
	s.counters.Add(&winnowpb.Stats{BytesRead: n})
	return s.Source.OpenRange(off, n)
}
