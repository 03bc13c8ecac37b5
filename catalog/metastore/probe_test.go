package metastore

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/catalog/metastore/metastoretest"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// impatient returns a client that probes soon, and whose breaker stays open for pause.
func impatient(t *testing.T, uris string, pause, probe time.Duration) hive {
	t.Helper()
	m := sys.Host("")
	m.Outside.Pause = pause
	service, err := Hive(HiveConfig{URIs: uris, User: "ann"}, m)
	if err != nil {
		t.Fatal(err)
	}
	h := service.(hive)
	h.lateTime, h.probeTime = time.Millisecond, probe
	return h
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !holds(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("never true:", what)
		}
	}
}

func TestBreakerCountsOnlyCallsWithoutAnswer(t *testing.T) {
	server := metastoretest.Start(t, false)
	server.Deny("closed")
	h := impatient(t, server.URI(), time.Hour, time.Minute)
	for range 6 {
		if _, err := h.Table(t.Context(), "default", "none"); !isNone(err) {
			t.Fatal(err)
		}
	}
	for range 6 {
		if _, err := h.TableNames(t.Context(), "closed"); diag.KindOf(err) != diag.Denied {
			t.Fatal(err)
		}
	}
	server.Down()
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	for range 20 {
		if _, err := h.TableNames(cancelled, "default"); !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
	}
	for i := range 7 {
		_, err := h.TableNames(t.Context(), "default")
		if diag.KindOf(err) != diag.Unavailable || strings.Contains(err.Error(), "are suspended until") != (i >= 5) {
			t.Errorf("call %d: %v", i, err)
		}
	}
	server.Up(t) // it is used long before the end of the pause
	eventually(t, "a call succeeds", func() bool {
		_, err := h.TableNames(t.Context(), "default")
		return err == nil
	})
}

func TestHangingMetastore(t *testing.T) {
	for _, calls := range [][]string{{"set_ugi", "get_all_tables"}, {"get_database", "get_all_tables"}} {
		server := metastoretest.Start(t, false)
		h := impatient(t, server.URI(), time.Hour, time.Minute)
		if _, err := h.Databases(t.Context()); err != nil {
			t.Fatal(err)
		}
		h = hive{&client{
			servers: h.servers, machine: h.machine, service: h.service, slots: h.slots, idle: h.idle,
			dialTime: dialTime, lateTime: time.Millisecond, probeTime: 20 * time.Millisecond, stallTime: stallTime,
		}}
		server.Hold(t, calls...)
		if _, err := h.TableNames(t.Context(), "default"); diag.KindOf(err) != diag.Unavailable || !errors.Is(err, errHangs) {
			t.Fatal(calls, err)
		}
		requests := h.service.Status().Requests
		_, err := h.TableNames(t.Context(), "default")
		if st := h.service.Status(); err == nil || !strings.Contains(err.Error(), "because it hangs") || st.State != "open" || st.Requests != requests {
			t.Errorf("%v: %v, %+v", calls, err, st)
		}
	}
}

// TestSlowAnswer: a call is not given up while its server answers others.
func TestSlowAnswer(t *testing.T) {
	server := metastoretest.Start(t, false)
	h := impatient(t, server.URI(), time.Hour, time.Minute)
	release := server.Hold(t, "get_all_tables")
	ended := make(chan error, 1)
	go func() {
		_, err := h.TableNames(t.Context(), "default")
		ended <- err
	}()
	eventually(t, "the server is probed", func() bool { return server.Calls("get_database") >= 3 })
	if release(); <-ended != nil || server.Calls("get_all_tables") != 1 {
		t.Errorf("the call was given up: %+v", h.service.Status())
	}
}

func TestMetastoreIsUsedAgain(t *testing.T) {
	first, second := metastoretest.Start(t, false), metastoretest.Start(t, false)
	h := impatient(t, first.URI()+","+second.URI(), 10*time.Millisecond, time.Minute)
	first.Down()
	second.Down()
	call := func() bool {
		_, err := h.TableNames(t.Context(), "default")
		return err == nil
	}
	eventually(t, "the breaker opens", func() bool { return !call() && h.service.Status().State != "closed" })
	second.Up(t)
	eventually(t, "a call succeeds", call)
	if st := h.service.Status(); st.State != "closed" {
		t.Errorf("%+v", st)
	}
}

// slowDatabases is a service that returns the next error of answers when it gets one.
type slowDatabases struct {
	Service
	answers chan func() error
}

func (s slowDatabases) Databases(context.Context) ([]*hmspb.Database, error) {
	return []*hmspb.Database{{Name: "d"}}, (<-s.answers)()
}

// TestOthersDoNotWait: after one call has waited in vain, statements get their snapshot while the next one hangs.
func TestOthersDoNotWait(t *testing.T) {
	s, now := newSource(t, "thrift://127.0.0.1:1")
	service := slowDatabases{answers: make(chan func() error, 1)}
	s.service = service
	away := func() bool {
		snap, err := s.Load(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return snap.Database("hive.d") == nil
	}
	service.answers <- func() error {
		now.pass(time.Minute)
		return diag.Errorf(diag.Unavailable, "no answer")
	}
	if !away() {
		t.Fatal("the database is known without an answer")
	}
	if now.pass(time.Minute); !away() {
		t.Fatal("the database is known while the call hangs")
	}
	service.answers <- func() error { return nil }
	eventually(t, "the database is seen", func() bool { return !away() })
}

// TestSilentConnections: a server that accepts connections, and then closes them or says nothing, opens the breaker.
func TestSilentConnections(t *testing.T) {
	for _, closes := range []bool{false, true} {
		h := impatient(t, "thrift://127.0.0.1:1", time.Hour, time.Minute)
		h.dialTime = 10 * time.Millisecond
		h.machine.Dial = func(context.Context, string, string) (net.Conn, error) {
			conn, server := net.Pipe()
			go func() {
				defer server.Close()
				if server.Read(make([]byte, 1000)); !closes {
					io.Copy(io.Discard, server)
				}
			}()
			return conn, nil
		}
		for range 5 {
			if _, err := h.TableNames(t.Context(), "default"); err == nil || !closes && diag.KindOf(err) != diag.Unavailable || strings.Contains(err.Error(), "\n") {
				t.Fatal(err)
			}
		}
		if st := h.service.Status(); st.State != "open" {
			t.Errorf("closes %v: %+v", closes, st)
		}
	}
}
