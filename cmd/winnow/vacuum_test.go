package main

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
)

// TestVacuumAfterFasterClock empties a trash that was filled by a machine whose clock is ahead.
func TestVacuumAfterFasterClock(t *testing.T) {
	dir := t.TempDir()
	e := enginetest.Open(t, enginetest.Config(dir), instance.Cluster{})
	e.Machine.Now = func() time.Time { return time.Now().Add(time.Hour) }
	conn := enginetest.ConnectTo(t, e)
	enginetest.SortedRows(t, conn, "create table t as select 1 a")
	enginetest.SortedRows(t, conn, "drop table t")
	for _, c := range []struct{ flags, want string }{
		{"--older-than 1s", "nothing in the trash is older than 1s"},
		{"", "deleted 1, 2 bytes"},
	} {
		if got := runShell(t, dir, "winnow vacuum --yes "+c.flags); !strings.Contains(got, c.want) {
			t.Errorf("vacuum %s: got %q, want %q", c.flags, got, c.want)
		}
	}
}

// restrict refuses the requests that name a key or a prefix which allows rejects.
func restrict(t *testing.T, bucket *s3test.Server, allows func(method, key string) bool) {
	bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
		named := struct {
			Keys []string `xml:"Object>Key"`
		}{}
		if r.URL.Query().Has("delete") {
			var body bytes.Buffer
			if err := xml.NewDecoder(io.TeeReader(r.Body, &body)).Decode(&named); err != nil {
				t.Error(err)
			}
			r.Body = io.NopCloser(&body)
		} else {
			named.Keys = []string{cmp.Or(r.URL.Query().Get("prefix"), strings.TrimPrefix(r.URL.Path, "/b/"))}
		}
		refused := slices.ContainsFunc(named.Keys, func(key string) bool { return !allows(r.Method, key) })
		if refused {
			s3test.Fail(w, http.StatusForbidden, "AccessDenied")
		}
		return refused
	})
}

// TestVacuumUnderPolicy has the permissions that docs/storage.md lists, and for one run fewer.
func TestVacuumUnderPolicy(t *testing.T) {
	bucket, dir := enginetest.StartBucket(t), t.TempDir()
	prefixes := regexp.MustCompile(`^logs/(\.winnow-trash/)?(closed|locked|free)/`)
	manual := func(_, key string) bool { return prefixes.MatchString(key) }
	restrict(t, bucket, manual)
	if got := runShell(t, dir, `for t in closed locked free; do
		winnow sql -q -e "create table $t location 's3://b/logs/$t' as select 1 a;
			insert overwrite table $t select 2; drop table $t"; done`); got != "" {
		t.Fatal(got)
	}
	restrict(t, bucket, func(method, key string) bool {
		isLocked := method == "POST" && strings.Contains(key, "locked")
		return manual(method, key) && !isLocked && !strings.Contains(key, "closed")
	})
	got := runShell(t, dir, "winnow vacuum --yes || echo failed")
	for _, want := range []string{"closed is not deleted", "locked is not deleted", "deleted 2, 4 bytes\nfailed\n"} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
	restrict(t, bucket, manual)
	got = runShell(t, dir, "winnow vacuum --yes || echo failed")
	if left := bucket.Keys(); len(left) > 0 || !strings.HasSuffix(got, "deleted 4, 8 bytes\n") {
		t.Errorf("%q are left after\n%s", left, got)
	}
}
