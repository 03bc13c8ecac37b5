package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow/flight"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	front "github.com/winnowdb/winnow/cluster/server/flightsql"
)

// The limits that slowClients checks.
const (
	maxBytesPerClient = 16 << 20        // bytes
	slowWithin        = 5 * time.Second // a client is seen to be slow
	silenceTimeout    = 3 * time.Second // of the server, in place of minutes
	goneWithin        = 5 * time.Second // a lost client's statement is gone
	busy              = 2               // times as long on a machine that does other work beside
)

// manyRows is the query of the slow clients. It returns far more rows than the connection and the statement can buffer.
const manyRows = "select a.id, b.id, b.s from t a cross join t b"

// fates are the ways in which the slow clients behave after their first batch.
var fates = []struct {
	name  string
	asks  bool // it only submits the query, and never fetches a row
	stays bool // it was only slow, and reads on
	end   func(*client)
}{
	{name: "slow", stays: true, end: func(*client) {}},
	{name: "closes the result", end: func(c *client) { c.cancel() }},
	{name: "is reset", end: func(c *client) { c.link.reset() }},
	{name: "is silent", end: func(c *client) { c.link.silent.Store(true) }},
	{name: "never fetches", asks: true, end: func(*client) {}},
}

// slowClients tests clients that request many rows but read only one batch. It starts one such client per seed. Meanwhile other clients must still get
// results, and the server may buffer only a little data for each slow client. The queries of clients that disconnect must stop, and clients that stay
// connected must get their next rows.
func slowClients(out *fence, dir string, first, seeds uint64) result {
	st := newStage(out, dir)
	if st.want == nil {
		return st.r
	}
	before := runtime.NumGoroutine()
	if err := st.serveSlow(first, seeds); err != nil {
		st.r.Failed++
		st.r.say("%v", err)
	}
	if n := settle(before + slack); n > before+slack {
		st.r.Hung++
		st.r.say("%d goroutines at the start, %d at the end", before, n)
	}
	return st.r
}

func (st *stage) serveSlow(first, seeds uint64) error {
	w, err := newWorld(st.out, st.dir, settings{workers: 2, splitSize: 4 << 10})
	if err != nil {
		return err
	}
	defer w.close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	w.coord.Requests.SilenceTimeout = silenceTimeout
	w.serve(front.NewServer(w.coord, "torture", nil), l)
	before := liveHeap()
	var clients []*client
	defer func() {
		for _, c := range clients {
			c.close()
		}
	}()
	reading := int64(0)
	for seed := first; seed < first+seeds; seed++ {
		c, err := newClient(l.Addr().String(), rand.New(rand.NewPCG(seed, 27)).IntN(len(fates)))
		if err != nil {
			return fmt.Errorf("seed %d: %w", seed, err)
		}
		clients = append(clients, c)
		if c.rows != nil {
			reading++
		}
	}
	for begun := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		kept := (liveHeap() - before) / max(1, reading)
		if kept <= maxBytesPerClient {
			break
		}
		if time.Since(begun) > busy*slowWithin {
			st.r.Failed++
			st.r.say("%d MiB are held for each client", kept>>20)
			break
		}
	}
	for i, q := range knownQueries {
		begun := time.Now()
		got, err := w.ask(context.Background(), q.sql)
		st.judge(i, got, err, first, never)
		st.r.took = append(st.r.took, time.Since(begun))
	}
	st.partWays(w, clients)
	return nil
}

// partWays disconnects the clients whose fate is to leave, and lets the other clients resume reading.
func (st *stage) partWays(w *world, clients []*client) {
	stay := 0
	for _, c := range clients {
		if fates[c.fate].stays {
			stay++
		}
		fates[c.fate].end(c)
	}
	for begun := time.Now(); len(w.coord.Tracker.Running()) > stay; time.Sleep(10 * time.Millisecond) {
		if time.Since(begun) > busy*goneWithin {
			st.r.Hung++
			st.r.say("%d statements of clients that are gone go on", len(w.coord.Tracker.Running())-stay)
			break
		}
	}
	for i, c := range clients {
		st.r.Runs++
		if fates[c.fate].stays && !c.rows.Next() {
			st.r.Failed++
			st.r.say("client %d: %s: %v", i, fates[c.fate].name, c.rows.Err())
		}
	}
}

// liveHeap runs a garbage collection and returns the number of heap bytes still in use.
func liveHeap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// client is a Flight SQL client that connects through a proxy, so that the test can break its connection.
type client struct {
	fate   int
	link   *link
	sql    *flightsql.Client
	rows   *flight.Reader // nil: never fetched
	cancel context.CancelFunc
}

func newClient(server string, fate int) (_ *client, err error) {
	c := &client{fate: fate}
	if c.link, err = newLink(server); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	c.cancel = cancel
	defer func() {
		if err != nil {
			c.close()
		}
	}()
	if c.sql, err = flightsql.NewClient(c.link.Addr().String(), nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials())); err != nil {
		return nil, err
	}
	asked, err := c.sql.Execute(ctx, manyRows)
	if err != nil || fates[fate].asks {
		return c, err
	}
	if c.rows, err = c.sql.DoGet(ctx, asked.Endpoint[0].Ticket); err != nil {
		return nil, err
	}
	if !c.rows.Next() {
		return nil, errors.Join(errors.New("no rows"), c.rows.Err())
	}
	return c, nil
}

func (c *client) close() {
	c.cancel()
	if c.rows != nil {
		c.rows.Release()
	}
	if c.sql != nil {
		c.sql.Close() // the link may be broken
	}
	c.link.reset()
}

// link is a proxy between one client's connections and the server.
type link struct {
	net.Listener
	silent atomic.Bool // what comes is swallowed, as by a network that is gone
	mu     sync.Mutex
	conns  []net.Conn
}

func newLink(server string) (*link, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	k := &link{Listener: l}
	go func() {
		for {
			near, err := l.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", server)
			if err != nil {
				near.Close()
				continue
			}
			k.mu.Lock()
			k.conns = append(k.conns, near, far)
			k.mu.Unlock()
			go k.hand(near, far)
			go k.hand(far, near)
		}
	}()
	return k, nil
}

// hand copies data from one connection to the other until one ends, and then closes both.
func (k *link) hand(to, from net.Conn) {
	defer to.Close()
	defer from.Close()
	io.Copy(writerFunc(func(b []byte) (int, error) {
		if k.silent.Load() {
			return len(b), nil
		}
		return to.Write(b)
	}), from)
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

// reset resets all connections, as if the client process had died, and stops accepting new ones.
func (k *link) reset() {
	k.Close()
	k.mu.Lock()
	defer k.mu.Unlock()
	breakOff(k.conns)
}
