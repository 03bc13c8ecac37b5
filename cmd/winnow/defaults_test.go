package main

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/server"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
)

func TestDefaultsOnCommandLine(t *testing.T) {
	testCommands(t, "defaults.txtar", `
		show() { keys=$1; shift; winnow sql -q --no-header "$@" -e "reset; $(printf 'set %s;' $keys)"; }`)
}

func TestBucketsOnCommandLine(t *testing.T) {
	testCommands(t, "buckets.txtar", `export AWS_CONFIG_FILE=config AWS_SHARED_CREDENTIALS_FILE=keys
		export AWS_ENDPOINT_URL=http://127.0.0.1:1 AWS_EC2_METADATA_DISABLED=true`)
}

const kmsKeyHeader = "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id"

// demandingBucket fails the test at a request that does not pay, or that creates an object without encryption.
func demandingBucket(t *testing.T) *s3test.Server {
	bucket := enginetest.StartBucket(t)
	bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
		creates := r.Method == "PUT" && !r.URL.Query().Has("uploadId") || r.URL.Query().Has("uploads")
		isPlain := creates && r.Header.Get("X-Amz-Server-Side-Encryption") == ""
		if r.Header.Get("X-Amz-Request-Payer") == "requester" && !isPlain {
			return false
		}
		t.Errorf("%s %s lacks a header", r.Method, r.URL)
		s3test.Fail(w, http.StatusForbidden, "AccessDenied")
		return true
	})
	return bucket
}

func wantKMSKey(t *testing.T, bucket *s3test.Server, prefix, want string) {
	t.Helper()
	names := slices.DeleteFunc(bucket.Keys(), func(name string) bool { return !strings.HasPrefix(name, prefix) })
	if len(names) == 0 {
		t.Errorf("nothing is below %s", prefix)
	}
	for _, name := range names {
		if got := bucket.Header(name, kmsKeyHeader); got != want {
			t.Errorf("%s has the key %q, want %q", name, got, want)
		}
	}
}

func TestDefaultsInEveryCommand(t *testing.T) {
	bucket := demandingBucket(t)
	bucket.Put("logs/a.csv", []byte("n,word\n1,error\n"))
	got := runShell(t, t.TempDir(), `set -e
		export WINNOW_SET='fs.s3a.requester.pays.enabled=true; fs.s3a.encryption.algorithm=SSE-KMS; fs.s3a.encryption.key=old'
		winnow sql --index s3://b/index -e "create table t location 's3://b/t' as select 1 n;
			insert overwrite table t select 2; analyze table t compute statistics for columns;
			create external table book (n int) stored by 'xlsx' location 's3://b/book.xlsx'; insert into book select 1;
			copy (select repeat('x', 1000) from (select explode(sequence(1, 20000))) q) to 's3://b/large.csv';
			create scheduled query follows every day as insert overwrite directory 's3://b/follows' select 1;
			set fs.s3a.encryption.key=own;
			create scheduled query keeps every day as insert overwrite directory 's3://b/keeps' select 1;
			reset; set fs.s3a.encryption.algorithm=AES256; copy t to 's3://b/aes.csv'"
		winnow hive -e 'insert overwrite table t select 3'
		for name in follows keeps; do winnow report run $name --set fs.s3a.encryption.key=new; done
		for command in infer 'grep error' tail 'sql --files'; do winnow $command s3://b/logs; done
		winnow doctor t
		winnow export ddl --for trino t
		winnow vacuum --yes
		winnow backup s3://b/backup
		winnow restore s3://b/backup --warehouse copy
		winnow restore s3://b/backup --warehouse heir --take-over
		echo finished`)
	if begun, _ := bucket.Uploads(); begun == 0 || !strings.HasSuffix(got, "finished\n") {
		t.Fatalf("%d multipart uploads\n%s", begun, got)
	}
	for prefix, key := range map[string]string{
		"t/": "old", "index/": "old", "book": "old", "large": "old", "backup/": "old",
		"follows/part": "new", "keeps/part": "own", "aes": "",
	} {
		wantKMSKey(t, bucket, prefix, key)
	}
}

func TestDefaultsOfServer(t *testing.T) {
	bucket, dir := demandingBucket(t), t.TempDir()
	cfg := server.Loopback(enginetest.Config(dir))
	cfg.Listen.Hive, cfg.CatalogCopy = "127.0.0.1:0", "s3://b/catalog"
	cfg.Athena = server.Athena{API: true, Output: "s3://b/results"}
	cfg.Engine.Settings = map[string]string{
		"Winnow.Max.Partitions": "7", "fs.s3a.requester.pays.enabled": "true",
		"fs.s3a.bucket.b.server-side-encryption-algorithm": "SSE-KMS", "fs.s3a.bucket.b.encryption.key": "usual",
	}
	node := startNode(t, cfg)
	const key = "winnow.max.partitions"
	const show = "select value from sys.settings where name = '" + key + "'"
	for _, w := range waysInto(node) {
		for script, want := range map[string]string{
			"": "[7]", "set " + key + "=0;": "[0]", "set " + key + "=0;reset " + key + ";": "[7]", "set " + key + "=0;reset;": "[7]",
		} {
			var got seen
			err := w.run(t.Context(), nil, strings.Split(script+show, ";"), &got)
			if err != nil || !strings.HasSuffix(got.String(), want) {
				t.Errorf("%s: %s got %s, %v, want %s", w.name, script, &got, err, want)
			}
		}
	}
	remote := "WINNOW_SET=" + key + "=8 winnow sql -q --no-header -s " + node.Addresses().Flight + ` -e "` + show + `"`
	if got := runShell(t, dir, remote); got != "8\n" {
		t.Errorf("the client's default gives %q", got)
	}

	athena := athenaClient{address: node.Addresses().HTTP}
	for want, encryption := range map[string]object{
		"usual": nil, "": {"EncryptionOption": "SSE_S3"}, "own": {"EncryptionOption": "SSE_KMS", "KmsKey": "own"},
	} {
		execution, err := athena.start(t.Context(), object{
			"QueryString":         "select 1",
			"ResultConfiguration": object{"EncryptionConfiguration": encryption},
		})
		if err == nil {
			err = athena.finish(t.Context(), execution).err
		}
		if err != nil {
			t.Fatal(err)
		}
		wantKMSKey(t, bucket, "results/"+execution["QueryExecutionId"].(string), want)
	}
	http.DefaultClient.CloseIdleConnections()
	node.Drain()
	wantKMSKey(t, bucket, "catalog/", "usual")
}

func TestAbsentConfigWithServer(t *testing.T) {
	dir := t.TempDir()
	node := startNode(t, server.Loopback(enginetest.Config(dir)))
	got := runShell(t, dir, "export WINNOW_SERVER="+node.Addresses().Flight+`
		winnow sql -q -e 'create table t as select 7 n'
		WINNOW_CONFIG=no.yaml winnow sql -q -k --no-header --hivevar name=t --set most=1 \
			-e 'drop table ${name}; with a as (select n from ${name}) select * from a limit ${most}' 2>errors
		grep -c 'writes are refused' errors`)
	if got != "7\n1\n" {
		t.Errorf("got %q, want the row and one refusal", got)
	}
}
