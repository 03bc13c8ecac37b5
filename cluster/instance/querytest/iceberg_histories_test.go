package querytest

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog/iceberg/icebergtest"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/scaletest"
)

var histories = flag.String("histories", "testdata/iceberg", "a folder that testdata/iceberg/Histories.java has written")

// TestHistories compares with the reader of Apache Iceberg's Java library. The caches stay on across the commits.
func TestHistories(t *testing.T) {
	archives, err := filepath.Glob(*histories + "/*.tar.gz")
	if len(archives) == 0 {
		t.Fatalf("no histories: %v", err)
	}
	for i, archive := range archives {
		t.Run(filepath.Base(archive), func(t *testing.T) {
			if i > 0 {
				scaletest.Sample(t)
			}
			l := &lake{Writer: &icebergtest.Writer{T: t}, t: t, bucket: enginetest.StartBucket(t)}
			l.conn = enginetest.Connect(t, t.TempDir())
			l.returns("set winnow.strict="+[]string{"true", "false", "false"}[i%3], "")
			l.returns("set winnow.split.bytes="+[]string{"2000", "1000000"}[i%2], "")
			states := l.replay(archive)
			l.returns("create temporary table v1 using iceberg location 's3://b/t/metadata/v1.metadata.json'", "")
			l.compare("v1", states[0])
		})
	}
}

// replay stores the objects of an archive, and checks and returns each state.
func (l *lake) replay(archive string) (states []string) {
	f, err := os.Open(archive)
	l.Check(err)
	defer f.Close()
	plain, err := gzip.NewReader(f)
	l.Check(err)
	for r := tar.NewReader(plain); ; {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return states
		}
		l.Check(err)
		data, err := io.ReadAll(r)
		l.Check(err)
		if !strings.HasSuffix(header.Name, ".tsv") {
			l.bucket.Put(header.Name, data)
			continue
		}
		l.t.Log(header.Name)
		l.compare("'s3://b/t'", string(data))
		states = append(states, string(data))
	}
}

// compare checks all rows of a table, and the queries that have shortcuts.
func (l *lake) compare(table, state string) {
	var lines [][]string
	for line := range strings.Lines(state) {
		lines = append(lines, strings.Split(strings.TrimSuffix(line, "\n"), "\t"))
	}
	names, types, rows := lines[0], lines[1], lines[2:]
	expect := func(columns, rest string, want ...[]string) {
		var text strings.Builder
		for _, row := range want {
			text.WriteString(strings.Join(row, " | ") + "\n")
		}
		sql := fmt.Sprintf("select %s from %s %s", columns, table, rest)
		if got, _, err := enginetest.Rows(l.conn, sql); !strings.EqualFold(got, text.String()) || err != nil {
			l.t.Fatalf("%s: %v\n%v\ngot\n%swant\n%s", sql, err, types, got, &text)
		}
	}
	all := "cast(" + strings.Join(names, " as string), cast(") + " as string)"
	expect(all, "t order by t.n", rows...)
	expect("count(*)", "", []string{fmt.Sprint(len(rows))})
	if len(rows) == 0 {
		return
	}
	expect("min(n), max(n), count(n)", "", []string{rows[0][0], rows[len(rows)-1][0], fmt.Sprint(len(rows))})
	expect(all, "t order by t.n desc limit 1", rows[len(rows)-1])
	for i, name := range names {
		value := rows[i*len(rows)/len(names)][i]
		condition := fmt.Sprintf("= cast('%s' as %s)", value, types[i])
		if value == "NULL" {
			condition = "is null"
		}
		isZero := func(v string) bool { return v == "0.0" || v == "-0.0" }
		matches := slices.DeleteFunc(slices.Clone(rows), func(row []string) bool {
			equal := row[i] == value || isZero(row[i]) && isZero(value)
			return !equal
		})
		expect("count(*), min(n)", "where "+name+" "+condition, []string{fmt.Sprint(len(matches)), matches[0][0]})
	}
}
