package textfile

import (
	"io"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zlib"
	"github.com/klauspost/compress/zstd"

	"github.com/winnowdb/winnow/proto/diag"
)

// Extension returns the file name extension for files written with the given compression: gzip, zstd or deflate, specified by name or by Hadoop class.
// It returns "" for no compression, and an error with code UNSUPPORTED for any other codec.
func Extension(compression string) (string, error) {
	name := strings.ToLower(compression)
	if class, ok := strings.CutPrefix(name, "org.apache.hadoop.io.compress."); ok {
		name = strings.TrimSuffix(class, "codec")
	}
	switch name {
	case "", "none", "uncompressed":
		return "", nil
	case "gzip", "gz":
		return ".gz", nil
	case "zstd", "zst", "zstandard":
		return ".zst", nil
	case "deflate", "default":
		return ".deflate", nil
	}
	return "", diag.Errorf(diag.Unsupported, "files cannot be written with the compression codec %q", compression).
		WithHint("supported: gzip, zstd, deflate, none")
}

// Compress returns a writer that compresses its input and writes it to w. It accepts the same compression names as Extension. Closing the writer does
// not close w.
func Compress(w io.Writer, compression string) (io.WriteCloser, error) {
	ext, err := Extension(compression)
	if err != nil {
		return nil, err
	}
	switch ext {
	case ".gz":
		return gzip.NewWriter(w), nil
	case ".zst":
		// Use a single goroutine, because the task is the unit of parallelism.
		return zstd.NewWriter(w, zstd.WithEncoderConcurrency(1))
	case ".deflate":
		return zlib.NewWriter(w), nil
	}
	return uncompressed{w}, nil
}

// uncompressed writes to a writer that it does not close.
type uncompressed struct{ io.Writer }

// Close implements io.Closer.
func (uncompressed) Close() error { return nil }
