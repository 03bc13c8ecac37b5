package main

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/scheduler"
	"github.com/winnowdb/winnow/cluster/scheduler/saved"
	"github.com/winnowdb/winnow/cluster/warehouse/backup"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet/gsheets"
	"github.com/winnowdb/winnow/connectors/sheet/textsheet"
	"github.com/winnowdb/winnow/connectors/sheet/xlsx"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/connectors/sys"
)

// mortal is a coordinator of lostDisks. It reaches S3 and Google Sheets through proxies of its own, so that from one
// request on, nothing that it does has an effect outside its disk.
type mortal struct {
	*world
	machine *sys.Machine
	mirror  *backup.Mirror
	reports *scheduler.Runner
	proxies []*httptest.Server

	mu       sync.Mutex
	left     int  // it dies with this many more requests that change something; 0: never
	arrives  bool // the last of them has its effect, and only the response is lost
	dead     bool
	copyDown bool // the store of the catalog copy refuses its requests
}

// boot starts a coordinator with a new disk.
func (l *losses) boot() (_ *mortal, err error) {
	dir := filepath.Join(l.dir, strconv.Itoa(len(l.booted)))
	c := &mortal{machine: l.out.machine(dir)}
	l.booted = append(l.booted, c)
	m := c.machine
	m.Now = l.now
	stores := order{S3: c.proxy(l.bucket)}.stores(m)
	if c.world, err = newWorld(l.out, dir, settings{memory: 64 << 20, machine: m, stores: stores}); err != nil {
		return nil, err
	}
	c.set.Handlers = map[string]connectors.Handler{
		"xlsx": xlsx.New(c.set, m), "csv": textsheet.CSV(c.set, m), "html": textsheet.HTML(c.set, m),
		"gsheet": gsheets.New(gsheets.Config{Endpoint: c.proxy(l.sheets)}, m), "saved": saved.Handler{Fault: m.Fault},
	}
	c.mirror = backup.NewMirror(c.store, c.set, m)
	c.reports = &scheduler.Runner{
		Schedules: c.store, Coord: c.coord, Now: m.Now, Folder: dir + "/saved", Log: slog.New(slog.DiscardHandler),
	}
	return c, nil
}

// proxy returns the URL under which c reaches a service.
func (c *mortal) proxy(service http.Handler) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if r.Method != http.MethodGet && c.left > 0 {
			c.left--
			c.dead = c.left == 0
			if c.dead && c.arrives {
				service.ServeHTTP(httptest.NewRecorder(), r)
			}
		}
		if c.dead || c.copyDown && strings.Contains(r.URL.RequestURI(), visibility.CatalogCopy) {
			s3test.Fail(w, http.StatusForbidden, "AccessDenied") // it is not retried
			return
		}
		service.ServeHTTP(w, r)
	}))
	c.proxies = append(c.proxies, server)
	return server.URL
}

// doom lets c live for a number of changing requests, or for good if that is 0.
func (c *mortal) doom(requests int, arrives, copyDown bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.left, c.arrives, c.copyDown, c.dead = requests, arrives, copyDown, false
}

func (c *mortal) alive() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.dead
}

func (c *mortal) close() {
	for _, p := range c.proxies {
		p.Close()
	}
	if c.world != nil {
		c.store.Close()
	}
}
