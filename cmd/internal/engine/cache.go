package engine

import (
	"cmp"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/pflag"

	"github.com/winnowdb/winnow/connectors/cache"
	"github.com/winnowdb/winnow/proto/diag"
)

const defaultCacheBytes = "10GiB"

// CacheFlags say whether there is a cache, where it is and how large it may be. With the zero value there is none on the disk.
type CacheFlags struct {
	On    string // true or false; "": true
	Dir   string // chosen by the user; only this folder also gets copies of remote objects
	Bytes string // "": the default
	// DefaultDir is used without Dir; "": none. RegisterPlace sets it to the user's cache folder.
	DefaultDir string
}

// RegisterPlace adds the flags for the folder and its size to fs.
func (f *CacheFlags) RegisterPlace(fs *pflag.FlagSet) {
	if dir, err := os.UserCacheDir(); err == nil && filepath.IsAbs(dir) {
		f.DefaultDir = filepath.Join(dir, "winnow")
	}
	fs.StringVar(&f.Dir, "cache-dir", os.Getenv("WINNOW_CACHE_DIR"),
		"folder of the cache, which then also keeps copies of files read from S3 (default: winnow in the user's cache folder)")
	fs.StringVar(&f.Bytes, "cache-bytes", Env("WINNOW_CACHE_BYTES", defaultCacheBytes),
		"largest size of the cache; without --cache-dir, also at most a tenth of the free disk")
}

func (f *CacheFlags) register(fs *pflag.FlagSet) {
	f.RegisterPlace(fs)
	f.On = cmp.Or(os.Getenv("WINNOW_CACHE"), "true")
	flag := fs.VarPF((*switchText)(&f.On), "cache", "", "keep statistics of files, columns and results for later queries; --cache=false: keep nothing")
	flag.NoOptDefVal = "true"
}

// switchText is a flag that is true or false. It is text, because a wrong value in the environment is reported only when the flag is used.
type switchText string

func (s *switchText) String() string { return string(*s) }
func (s *switchText) Type() string   { return "bool" }
func (s *switchText) Set(v string) error {
	_, err := strconv.ParseBool(v)
	if err == nil {
		*s = switchText(v)
	}
	return err
}

// enabled reports whether anything is cached, on the disk or in memory.
func (f *CacheFlags) enabled() (bool, error) {
	on, err := strconv.ParseBool(cmp.Or(f.On, "true"))
	if err != nil {
		return false, diag.Errorf(diag.Config, "WINNOW_CACHE must be true or false, not %q", f.On)
	}
	return on, nil
}

// Limit returns the value of --cache-bytes.
func (f *CacheFlags) Limit() (int64, error) {
	most, err := ParseSize(cmp.Or(f.Bytes, defaultCacheBytes))
	if err != nil {
		return 0, diag.Errorf(diag.Config, "--cache-bytes: %w", err)
	}
	return most, nil
}

// Open returns the cache on the disk, or nil if there is none.
func (f *CacheFlags) Open(now func() time.Time) (*cache.Cache, error) {
	if on, err := f.enabled(); !on {
		return nil, err
	}
	most, err := f.Limit()
	switch {
	case err != nil:
		return nil, err
	case f.Dir != "":
		c, err := cache.New(f.Dir, most, now)
		if err != nil {
			return nil, diag.Errorf(diag.Config, "--cache-dir: %w", err)
		}
		return c, nil
	case f.DefaultDir != "":
		return cache.NewDefault(f.DefaultDir, most, now), nil
	}
	return nil, nil
}
