package instance

import (
	"cmp"
	"time"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/proto/diag"
)

// DefaultCacheBytes is the size limit of the disk cache if none is set.
const DefaultCacheBytes = "10GiB"

// CacheConfig configures the caches. With the zero value, results are cached in memory and nothing is cached on the disk.
type CacheConfig struct {
	// Off turns off all caches.
	Off bool
	// NoResults turns off the cache of results in memory, for a process that repeats no query.
	NoResults bool
	// Dir is the folder of the disk cache, which holds statistics of files, columns, outputs of tasks and copies of files read from S3.
	Dir string
	// DefaultDir is used without Dir. It gets no copies of files, takes at most a tenth of the free disk, and is ignored if it cannot be written.
	DefaultDir string
	// Bytes is the size limit of the disk cache. The default is "10GiB".
	Bytes string
}

// Limit returns the value of --cache-bytes.
func (c CacheConfig) Limit() (int64, error) {
	most, err := ParseSize(cmp.Or(c.Bytes, DefaultCacheBytes))
	if err != nil {
		return 0, diag.Errorf(diag.Config, "--cache-bytes: %w", err)
	}
	return most, nil
}

// Open returns the cache on the disk, or nil if there is none.
func (c CacheConfig) Open(now func() time.Time) (*diskcache.Cache, error) {
	if c.Off {
		return nil, nil
	}
	most, err := c.Limit()
	switch {
	case err != nil:
		return nil, err
	case c.Dir != "":
		cache, err := diskcache.New(c.Dir, most, now)
		if err != nil {
			return nil, diag.Errorf(diag.Config, "--cache-dir: %w", err)
		}
		return cache, nil
	case c.DefaultDir != "":
		return diskcache.NewDefault(c.DefaultDir, most, now), nil
	}
	return nil, nil
}
