// Package enginetest opens engines for tests, and runs statements on them. Its own tests are those of whole
// engines that belong to no narrower subject.
package enginetest

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/exec/values/datatype"
	_ "github.com/winnowdb/winnow/proto/scaletest" // for its setting of the garbage collector
)

// Config returns the configuration of an engine whose warehouse is in dir.
func Config(dir string) instance.Config {
	return instance.Config{Warehouse: filepath.Join(dir, "warehouse"), Memory: "64MiB", TimeZone: "UTC", Slots: 2}
}

// Open returns an engine for a test. It caches results over files that Write has only just written. Its cache is in a
// temporary folder, unless f specifies one.
func Open(t testing.TB, f instance.Config, cl instance.Cluster) *instance.Engine {
	t.Helper()
	if f.Cache.DefaultDir == "" {
		f.Cache.DefaultDir = filepath.Join(t.TempDir(), "cache")
	}
	e, err := instance.Open(f, "test", cl)
	if err != nil {
		t.Fatal(err)
	}
	e.Set.Stores[""].(*local.Store).Tick = 0
	t.Cleanup(e.Coord.Trash().Background.Stop)
	return e
}

// Connect returns a connection to a new engine with its warehouse in dir. The given commands are allowed in TRANSFORM. The connection is closed at the
// end of the test.
func Connect(t testing.TB, dir string, commands ...string) *coord.Conn {
	t.Helper()
	f := Config(dir)
	f.AllowTransform = commands
	return ConnectTo(t, Open(t, f, instance.Cluster{}))
}

// ConnectTo returns a connection to e, which is closed at the end of the test.
func ConnectTo(t testing.TB, e *instance.Engine) *coord.Conn {
	t.Helper()
	conn := e.Connect()
	t.Cleanup(func() {
		if err := instance.Close(conn); err != nil {
			t.Error(err)
		}
	})
	return conn
}

// RunDue runs the reports of e that are due, and checks how many runs succeed.
func RunDue(t testing.TB, e *instance.Engine, want int) {
	t.Helper()
	e.Reports.Log = slog.New(slog.DiscardHandler)
	if done, failed, err := e.Reports.RunDue(t.Context()); done != want || failed != 0 || err != nil {
		t.Fatalf("%d runs done, %d failed, want %d: %v", done, failed, want, err)
	}
}

// Write writes a file below dir. It backdates the file so that query results over it can be cached.
func Write(t testing.TB, dir string, f txtar.File) {
	t.Helper()
	name := filepath.Join(dir, filepath.FromSlash(f.Name))
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, f.Data, 0o644); err != nil {
		t.Fatal(err)
	}
	at := time.Now().Add(-time.Minute)
	if err := os.Chtimes(name, at, at); err != nil {
		t.Fatal(err)
	}
}

// Rows runs a statement and returns its rows and its metrics. The rows are formatted one per line, with " | " between the values.
func Rows(conn *coord.Conn, sql string) (string, coord.Summary, error) {
	res, err := conn.Query(context.Background(), strings.TrimSpace(sql))
	if err != nil {
		return "", coord.Summary{}, err
	}
	defer res.Close()
	rows, err := ReadRows(res)
	if err != nil {
		return "", coord.Summary{}, err
	}
	return rows, res.Summary(), res.Close()
}

// ReadRows returns the rows of res, formatted as by Rows.
func ReadRows(res *coord.Result) (string, error) {
	var b strings.Builder
	for {
		rec, err := res.Next(context.Background())
		if errors.Is(err, io.EOF) {
			return b.String(), nil
		}
		if err != nil {
			return "", err
		}
		for i := range int(rec.NumRows()) {
			for j, c := range rec.Columns() {
				if j > 0 {
					b.WriteString(" | ")
				}
				if c.IsNull(i) {
					b.WriteString("NULL")
				} else {
					b.WriteString(datatype.Text(c, i))
				}
			}
			b.WriteByte('\n')
		}
		rec.Release()
	}
}

// SortedRows runs a statement and returns its formatted rows in lexical order. An error fails the test.
func SortedRows(t testing.TB, conn *coord.Conn, sql string) string {
	t.Helper()
	rows, _, err := Rows(conn, sql)
	if err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	return Sort(rows)
}

// Sort sorts the lines of text lexically.
func Sort(text string) string {
	lines := strings.SplitAfter(text, "\n")
	slices.Sort(lines)
	return strings.Join(lines, "")
}

// StartBucket starts a test S3 server and sets the environment so that the test's engines reach s3://b on it.
func StartBucket(t *testing.T) *s3test.Server {
	t.Helper()
	bucket := s3test.New()
	t.Cleanup(bucket.Close)
	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL": bucket.URL, "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_REGION": "us-east-1",
		"AWS_EC2_METADATA_DISABLED": "true",
		"AWS_CA_BUNDLE":             "", // each client would parse the caller's certificates
	} {
		t.Setenv(name, value)
	}
	return bucket
}
