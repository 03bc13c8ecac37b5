// Package objectstore lists and reads the buckets of S3, Google Cloud Storage and Azure. A store supplies the single
// requests of its Protocol, and this package does the rest.
//
// Each bucket has one retry loop and one limit for concurrent requests (retry.go, package prefetch). Readers continue
// after the last good byte of the listed version (read.go). Long listings run in parallel (ranges.go, outline.go) and
// skip unwanted folders (skip.go), as far as the order of the server allows (order.go).
// Simultaneous queries share pages (shared.go).
//
// Read Protocol first, then Reader.
package objectstore

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/connectors/client/breaker"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/stores/prefetch"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// Protocol has the requests to one bucket. Its errors have the forms that awsclient.Classify knows, and the paths of
// the objects that it returns are keys.
type Protocol interface {
	// ListPage requests a page of a listing, through Bucket.Do.
	ListPage(ctx context.Context, r PageRequest) (Page, error)
	// Head requests the metadata of an object, through Bucket.Do. It returns the zero Object if there is none.
	Head(ctx context.Context, key string) (connectors.Object, error)
	// Get makes one attempt to request the bytes first to last of o.
	Get(ctx context.Context, key string, o connectors.Object, first, last int64) (*http.Response, error)
	// HasVersion reports whether a response to Get, for an object of the given size, has the bytes of o.
	HasVersion(o connectors.Object, response http.Header, size int64) bool
	// NewCall returns the state that the attempts of one request share.
	NewCall() Call
	// Explain converts the last error of a request, which may be nil, into a user-facing error that mentions path.
	Explain(err error, path string) error
}

// PageRequest selects a page of a listing.
type PageRequest struct {
	Prefix    string
	After     string // the key after which the listing begins; empty for its start
	Delimiter string // "/" for one level, or empty for all
	Token     string // Page.Token of the previous page
}

// Page is a response to a PageRequest. It can be empty in the middle of a listing.
type Page struct {
	Objects []connectors.Object
	Folders []string // keys that end with the delimiter
	More    bool
	Token   string
}

// Config has the options that all object stores share.
type Config struct {
	RetryFor time.Duration     // how long one request is retried; 0 is 2 minutes
	Stall    time.Duration     // the idle timeout of a response; 0 is 20 s
	Cache    *diskcache.Cache  // caches what is read; may be nil
	Defaults map[string]string // the settings that apply unless the session of a request overrides them
}

const (
	defaultRetryFor = 2 * time.Minute
	defaultStall    = 20 * time.Second
	refusedFor      = 5 * time.Second
)

// Locator returns the bucket of a path, and the key, which is the end of the path. It sends no request.
type Locator func(path string) (b *Bucket, key string, err error)

// Reader is the reading half of a connectors.Store. It is also a DirLister, NameLister, Pager and Expecter. For the
// kind "s3", its fault points are "s3.get" and "s3.body".
type Reader struct {
	Config

	kind                string
	getPoint, bodyPoint string
	machine             *sys.Machine
	locator             Locator
	queue               *prefetch.Queue
}

// NewReader returns a Reader of the buckets that locator finds. kind names the service in metrics and fault points.
func NewReader(kind string, cfg Config, m *sys.Machine, locator Locator) *Reader {
	cfg.RetryFor = cmp.Or(cfg.RetryFor, defaultRetryFor)
	cfg.Stall = cmp.Or(cfg.Stall, defaultStall)
	s := &Reader{Config: cfg, kind: kind, getPoint: kind + ".get", bodyPoint: kind + ".body", machine: m, locator: locator}
	s.queue = prefetch.New(s.openPart)
	return s
}

// Bucket holds the limits of one bucket, and what its listings have shown.
type Bucket struct {
	protocol Protocol
	server   string
	order    Order
	s        *Reader
	limit    *prefetch.Limit
	retry    *awsclient.Retrier
	service  *breaker.Service

	sorts      atomic.Bool // a listing has shown many keys in byte order
	disordered atomic.Bool // a listing has shown keys in another order

	longListings atomic.Int32 // the listings that request ranges ahead
}

// NewBucket returns a Bucket, which the Locator keeps. name appears in metrics, and server in errors.
func (s *Reader) NewBucket(name, server string, order Order, p Protocol) *Bucket {
	return &Bucket{
		protocol: p, server: server, order: order, s: s,
		limit:   prefetch.NewLimit(s.machine.Now),
		retry:   awsclient.NewRetrier(s.RetryFor, refusedFor, s.machine),
		service: s.machine.Outside.Of(s.kind, name),
	}
}

// Settings returns those of the session in ctx, if there is one, over the defaults of the process.
func (s *Reader) Settings(ctx context.Context) map[string]string {
	return settings.Over(s.Defaults, settings.FromContext(ctx))
}

// IsBucketName reports whether name is a valid bucket name. It also accepts capitals and underscores, which old buckets
// can have.
func IsBucketName(name string) bool {
	for i := range len(name) {
		switch c := name[i]; {
		case c >= '0' && c <= '9', c|0x20 >= 'a' && c|0x20 <= 'z':
		case i == 0 || c != '.' && c != '_' && c != '-':
			return false
		}
	}
	return len(name) > 0 && len(name) <= 255 && !strings.Contains(name, "..")
}

// Base returns the part of a path before its key, such as "s3://bucket/".
func Base(path, key string) string { return connectors.WithSlash(path[:len(path)-len(key)]) }

// CheckObject returns an error unless the key of path can name an object.
func CheckObject(path, key string) error {
	if key == "" || strings.HasSuffix(key, "/") {
		return diag.Errorf(diag.NotFound, "expected an object, but %q is a folder name", path)
	}
	return nil
}

func (s *Reader) locate(path string) (b *Bucket, key, base string, err error) {
	b, key, err = s.locator(path)
	return b, key, Base(path, key), err
}

// object returns the bucket and key of path, which must name an object.
func (s *Reader) object(path string) (*Bucket, string, error) {
	b, key, err := s.locator(path)
	if err == nil {
		err = CheckObject(path, key)
	}
	return b, key, err
}
