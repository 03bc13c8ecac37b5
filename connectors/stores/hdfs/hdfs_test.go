package hdfs

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

func TestNamenodes(t *testing.T) {
	dir := t.TempDir()
	conf := `<configuration>
<property><name>fs.defaultFS</name><value>hdfs://prod</value></property>
<property><name>dfs.nameservices</name><value>prod,other</value></property>
<property><name>dfs.ha.namenodes.prod</name><value>nn2, nn1</value></property>
<property><name>dfs.namenode.rpc-address.prod.nn1</name><value>one:9000</value></property>
<property><name>dfs.namenode.rpc-address.prod.nn2</name><value>two:9000</value></property>
<property><name>dfs.ha.namenodes.other</name><value>a</value></property>
<property><name>dfs.namenode.rpc-address.other.a</name><value>three:9000</value></property>
</configuration>`
	if err := os.WriteFile(filepath.Join(dir, "hdfs-site.xml"), []byte(conf), 0o666); err != nil {
		t.Fatal(err)
	}
	t.Setenv("HADOOP_CONF_DIR", "")
	t.Setenv("HADOOP_HOME", "")
	for _, c := range []struct {
		dir, location, name, base string
		addresses                 []string
		kind                      diag.Kind
	}{
		{dir, "hdfs://prod/a/b", "/a/b", "hdfs://prod", []string{"two:9000", "one:9000"}, ""},
		{dir, "hdfs:///a", "/a", "hdfs://", []string{"two:9000", "one:9000"}, ""},
		{dir, "hdfs:/a", "/a", "hdfs:", []string{"two:9000", "one:9000"}, ""},
		{dir, "HDFS://other", "/", "HDFS://other", []string{"three:9000"}, ""},
		{dir, "hdfs://host/a//b/", "/a/b", "hdfs://host", []string{"host:8020"}, ""},
		{"", "hdfs://host:1/a%20b", "/a%20b", "hdfs://host:1", []string{"host:1"}, ""},
		{"", "hdfs://[::1]/a", "/a", "hdfs://[::1]", []string{"[::1]:8020"}, ""},
		{"", "hdfs:///a", "", "", nil, diag.Config},
		{"", "hdfs://me:hush@host/a", "", "", nil, diag.Denied},
		{"", "hdfs://host/a/../b", "", "", nil, diag.Denied},
		{"", "s3://host/a", "", "", nil, diag.Denied},
	} {
		s := New(Config{ConfDir: c.dir, User: "me"}, sys.Host(""))
		got, name, base, err := s.locate(c.location)
		if diag.KindOf(err) != c.kind || name != c.name || base != c.base {
			t.Errorf("%s: %q, %q, %v", c.location, name, base, err)
			continue
		}
		if err == nil && !slices.Equal(got.addresses, c.addresses) {
			t.Errorf("%s: %q, want %q", c.location, got.addresses, c.addresses)
		}
		if err != nil && strings.Contains(err.Error(), "hush") {
			t.Errorf("%v", err)
		}
	}
}

func TestUser(t *testing.T) {
	t.Setenv("HADOOP_USER_NAME", "env")
	for _, c := range []struct{ user, want string }{{"", "env"}, {"given", "given"}} {
		at, err := readSite(Config{User: c.user})
		if err != nil || at.user != c.want {
			t.Errorf("%q: %q, %v", c.user, at.user, err)
		}
	}
}

// TestNobodyThere is T11: an unreachable name node is reported within 10 s, with its address.
func TestNobodyThere(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := l.Addr().String()
	l.Close()
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		err := listError(t.Context(), New(Config{}, sys.Host("")), addr)
		if took := time.Since(start); diag.KindOf(err) != diag.Unavailable || !strings.Contains(err.Error(), addr) || took > 10*time.Second {
			t.Errorf("got %v after %v", err, took)
		}
	})
}

// listError returns the error of a listing by the name node at addr.
func listError(ctx context.Context, s *Store, addr string) error {
	for _, err := range s.List(ctx, "hdfs://"+addr+"/x") {
		if err != nil {
			return err
		}
	}
	return nil
}

// TestSilent checks a name node that accepts the connection and sends nothing, one that responds with garbage,
// and one that hangs up.
func TestSilent(t *testing.T) {
	for name, serve := range map[string]func(net.Conn){
		"silent":   func(c net.Conn) { io.Copy(io.Discard, c) },
		"garbage":  func(c net.Conn) { go io.WriteString(c, "HTTP/1.1 400 Bad Request\r\n\r\n"); io.Copy(io.Discard, c) },
		"hangs up": func(c net.Conn) {},
	} {
		synctest.Test(t, func(t *testing.T) {
			const addr, limit = "127.0.0.1:1", 50 * time.Millisecond
			m := sys.Host("")
			m.Dial = func(context.Context, string, string) (net.Conn, error) {
				if err := t.Context().Err(); err != nil { // the library reconnects after the cleanup
					return nil, err
				}
				conn, server := net.Pipe()
				t.Cleanup(func() { conn.Close() })
				go func() {
					defer server.Close()
					serve(server)
				}()
				return conn, nil
			}
			brief := Config{RetryFor: 200 * time.Millisecond, Stall: 200 * time.Millisecond}
			if err := listError(t.Context(), New(brief, m), addr); diag.KindOf(err) != diag.Unavailable {
				t.Errorf("%s: got %v", name, err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			start := time.Now()
			err := listError(ctx, New(Config{}, m), addr)
			if took := time.Since(start); !errors.Is(err, context.DeadlineExceeded) || took != limit {
				t.Errorf("%s: got %v after %v", name, err, took)
			}
		})
	}
}
