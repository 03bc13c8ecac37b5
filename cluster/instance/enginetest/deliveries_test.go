package enginetest_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/s3"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
)

var deliveryStart = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)

// deliveries is a bucket that is filled from templates, and notes which objects are opened. It is listed over HTTP,
// but read directly, which is much faster.
type deliveries struct {
	*s3.Store
	bucket *s3test.Server
	rnd    *rand.Rand
	gzip   *gzip.Writer
	opened sync.Map
}

func newDeliveries(t *testing.T) *deliveries {
	z, err := gzip.NewWriterLevel(nil, gzip.NoCompression)
	if err != nil {
		t.Fatal(err)
	}
	return &deliveries{bucket: enginetest.StartBucket(t), rnd: rand.New(rand.NewPCG(1, 2)), gzip: z}
}

func (d *deliveries) engine(t *testing.T) *instance.Engine {
	e := enginetest.Open(t, enginetest.Config(t.TempDir()), instance.Cluster{})
	d.Store = e.Set.Stores["s3"].(*s3.Store)
	e.Set.Stores["s3"] = d
	return e
}

func (d *deliveries) Expect(_ context.Context, ranges []connectors.Range, _ bool) {
	for _, r := range ranges {
		d.opened.Store(r.Path, true)
	}
}

func (d *deliveries) OpenRange(_ context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	d.opened.Store(o.Path, true)
	return io.NopCloser(bytes.NewReader(d.bucket.Object(strings.TrimPrefix(o.Path, "s3://b/"))[off : off+n])), nil
}

// put stores text under the expanded key, and returns its path.
func (d *deliveries) put(key string, at time.Time, text string) string {
	key, data := d.expand(key, at), []byte(text)
	if strings.HasSuffix(key, ".gz") {
		var packed bytes.Buffer // which cannot fail
		d.gzip.Reset(&packed)
		d.gzip.Write(data)
		d.gzip.Close()
		data = packed.Bytes()
	}
	d.bucket.Put(key, data)
	return "s3://b/" + key
}

// expand replaces each <field> of template.
func (d *deliveries) expand(template string, at time.Time) string {
	before, rest, found := strings.Cut(template, "<")
	if !found {
		return template
	}
	field, rest, _ := strings.Cut(rest, ">")
	return before + d.value(field, at) + d.expand(rest, at)
}

// value returns random text or a time. Other fields than these are Go's time layouts, and + adds an hour.
func (d *deliveries) value(field string, at time.Time) string {
	const hex, lower = "0123456789abcdef", "0123456789abcdefghijklmnopqrstuvwxyz"
	random := func(form, alphabet string) string {
		return strings.Map(func(r rune) rune {
			if r == 'x' {
				return rune(alphabet[d.rnd.IntN(len(alphabet))])
			}
			return r
		}, form)
	}
	switch field {
	case "id":
		return random("xxxxxxxx", lower+strings.ToUpper(lower[10:]))
	case "lower":
		return random("xxxxxxxx", lower)
	case "hex":
		return random("xxxxxxxx", hex)
	case "HEX":
		return random("xxxxxxxx", strings.ToUpper(hex))
	case "uuid":
		return random("xxxxxxxx-xxxx-4xxx-xxxx-xxxxxxxxxxxx", hex)
	case "unix":
		return fmt.Sprint(at.Unix())
	case "iso":
		return at.Format(time.RFC3339)
	}
	if rest, later := strings.CutPrefix(field, "+"); later {
		return d.value(rest, at.Add(time.Hour))
	}
	return at.Format(field)
}
