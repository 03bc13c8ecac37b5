package warehousetest

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/settings"
)

// A copy whose upload is under way when the statement starts again must not arrive after the clean-up.
func TestDeleteAwaitsItsUploads(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	p, other := pairAt(t, "s3://b/t", false)
	bucket.Put("t/p=1/a", []byte("1\n2\n"))
	bucket.Put("t/p=2/a", []byte("6\n"))
	var searched, held, changed atomic.Bool
	inFlight, ended, landed := make(chan bool), make(chan bool), make(chan bool)
	bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == "GET" && r.URL.Path == "/b/t/p=2/a" && searched.Swap(true) && !changed.Swap(true) {
			select {
			case <-inFlight:
			case <-time.After(5 * time.Second):
			}
			bucket.Put("t/p=2/a", []byte("7\n"))
		}
		if r.Method != "PUT" || !strings.Contains(r.URL.Path, "/a-merged-") || held.Swap(true) {
			return false
		}
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		close(inFlight)
		select {
		case <-ended:
		case <-time.After(time.Second): // a slow server
		}
		bucket.Answer(w, r.WithContext(context.Background()))
		close(landed)
		return true
	})
	p.do(deleteEven)
	close(ended)
	<-landed
	if own, seen, stored := p.numbers(), other.numbers(), other.lines("s3://b/t"); own != "1 7" || seen != own || stored != own {
		t.Errorf("the table has %q, in another warehouse %q, and the folder %q", own, seen, stored)
	}
}

func TestDeleteWarnsOfSecondUpload(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	p, _ := pairAt(t, "s3://b/t", false)
	bucket.Put("t/p=1/a", []byte("1\n2\n"))
	var uploaded atomic.Bool
	bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		if isTombstone := strings.Contains(r.URL.Path, "/.winnow-replaced-"); isTombstone && !uploaded.Swap(true) {
			bucket.Put("t/p=1/a", []byte("1\n2\n3\n"))
		}
		return false
	})
	if got := p.warns(deleteEven); !strings.Contains(got, "s3://b/t/p=1/a was uploaded again") {
		t.Errorf("the warnings are %q", got)
	}
}

func TestDeleteKeepsKMSKeys(t *testing.T) {
	const keyHeader = "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id"
	bucket, p := enginetest.StartBucket(t), processIn(t, t.TempDir())
	for _, key := range []string{"first", "second"} {
		ctx := settings.NewContext(t.Context(), map[string]string{
			settings.Encryption.Key: "SSE-KMS", settings.EncryptionKey.Key: key,
		})
		p.check(p.Set.Put(ctx, "s3://b/t/"+key, strings.NewReader(key+"\nsecret\n")))
	}
	p.do("create external table t (a string) location 's3://b/t'; " + finishedFiles + "; delete from t where a = 'secret'")
	var got []string
	for row := range strings.FieldsSeq(enginetest.SortedRows(t, p.conn, "select concat(substr(`$path`, 8), ':', a) from t")) {
		file, key, _ := strings.Cut(row, ":")
		got = append(got, key+"="+bucket.Header(file, keyHeader))
	}
	if want := "first=first second=second"; strings.Join(got, " ") != want {
		t.Errorf("the rows and keys of the files are %q, want %q", got, want)
	}
}
