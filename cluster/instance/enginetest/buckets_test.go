package enginetest_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
)

const farProfiles = `
[profile keys]
$KEYS
[profile far]
$KEYS
endpoint_url = $FAR
[profile near]
$KEYS
endpoint_url = $NEAR
[profile service]
$KEYS
endpoint_url = $NEAR
services = own
[services own]
s3 =
  endpoint_url = $FAR
[profile password]
$KEYS
endpoint_url = http://me:hush@127.0.0.1:1
[profile empty]
endpoint_url = $FAR
[profile role]
role_arn = arn:aws:iam::1:role/r
[profile process]
credential_process = exit 1
`

// twoServers has the bucket b at the default endpoint, and far.logs at a server with another key and region.
type twoServers struct {
	near, far *s3test.Server
	expand    func(string) string
}

func startTwoServers(t *testing.T) twoServers {
	s := twoServers{near: enginetest.StartBucket(t), far: s3test.New()}
	t.Cleanup(s.far.Close)
	s.far.Bucket = "far.logs"
	s.near.Put("t/a", []byte("1\x01near\n"))
	s.far.Put("t/a", []byte("1\x01far\n"))
	s.near.Before(admitOnly(t, "b", "key", "us-east-1"))
	s.far.Before(admitOnly(t, "far.logs", "farkey", "auto"))
	const keys = "aws_access_key_id = farkey\naws_secret_access_key = farsecret\nregion = auto"
	s.expand = strings.NewReplacer("$KEYS", keys, "$NEAR", s.near.URL, "$FAR", s.far.URL).Replace
	dir := t.TempDir()
	enginetest.Write(t, dir, txtar.File{Name: "config", Data: []byte(s.expand(farProfiles))})
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(dir, "config"))
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(dir, "absent"))
	return s
}

// admitOnly returns a hook that refuses other credentials, and fails the test if a request names another bucket.
func admitOnly(t *testing.T, bucket, key, region string) func(http.ResponseWriter, *http.Request) bool {
	return func(w http.ResponseWriter, r *http.Request) bool {
		for _, path := range []string{r.URL.Path[1:], r.Header.Get("X-Amz-Copy-Source")} {
			if path != "" && !strings.HasPrefix(path+"/", bucket+"/") {
				t.Errorf("the server of %s got %s for %s", bucket, r.Method, path)
			}
		}
		signature := r.Header.Get("Authorization")
		admitted := strings.Contains(signature, "="+key+"/") && strings.Contains(signature, "/"+region+"/")
		if !admitted {
			s3test.Fail(w, http.StatusForbidden, "InvalidAccessKeyId")
		}
		return !admitted
	}
}

func (s twoServers) connect(t *testing.T, entries string) *coord.Conn {
	config := enginetest.Config(t.TempDir())
	config.S3Routes = []string{s.expand(entries)}
	config.Trino.URL = s.near.URL + "/hive" // a request for Trino fails the test
	return enginetest.ConnectTo(t, enginetest.Open(t, config, instance.Cluster{}))
}

func wantRowsOrError(t *testing.T, conn *coord.Conn, sql, want string) {
	t.Helper()
	rows, _, err := enginetest.Rows(conn, sql)
	failedRightly := err != nil && want != "" && strings.Contains(err.Error(), want)
	if succeededRightly := err == nil && rows == want; !succeededRightly && !failedRightly {
		t.Errorf("%s: got %q, %v; want %q", sql, rows, err, want)
	}
	if strings.Contains(fmt.Sprint(err), "hush") {
		t.Errorf("%s shows a secret: %v", sql, err)
	}
}

func TestBucketEntries(t *testing.T) {
	const found = "1\n"
	for _, c := range []struct{ options, variable, want string }{
		{"profile=far", "", found},
		{"profile=far", "AWS_ENDPOINT_URL_S3=$NEAR", found},
		{"profile=far", "AWS_PROFILE=absent", found},
		{"profile=far", "AWS_USE_DUALSTACK_ENDPOINT=true", found},
		{"profile=service", "", found},
		{"profile=near,endpoint=$FAR/", "", found},
		{"profile=keys", "AWS_ENDPOINT_URL=$FAR", found},
		{"endpoint=$FAR", "", "the default credentials at $FAR"},
		{"profile=absent", "", `no AWS profile "absent"`},
		{"profile=empty", "", "has no credentials"},
		{"profile=role", "", "has no credentials"},
		{"profile=process", "", `tried only the profile "process"`},
		{"profile=password", "", "must not contain credentials"},
	} {
		t.Run(c.options+" "+c.variable, func(t *testing.T) {
			s := startTwoServers(t)
			if name, value, ok := strings.Cut(s.expand(c.variable), "="); ok {
				t.Setenv(name, value)
			}
			conn := s.connect(t, "unused,profile=absent;far.logs,"+c.options)
			wantRowsOrError(t, conn, "select count(*) from files('s3a://far.logs/t/*')", s.expand(c.want))
		})
	}
}

const (
	nearTable = "create external table near (n int, s string) location 's3://b/t'"
	farTable  = "create external table far (n int, s string) location 's3://far.logs/t'"
)

func TestBucketsAtTwoServers(t *testing.T) {
	s := startTwoServers(t)
	conn := s.connect(t, "far.logs,profile=far")
	for _, c := range [][2]string{
		{"set fs.s3a.endpoint=$FAR"},
		{"set fs.s3a.bucket.far.logs.endpoint=$NEAR"},
		{nearTable},
		{farTable + " tblproperties ('fs.s3a.endpoint'='$NEAR')"},
		{"select near.s, far.s from near join far using (n)", "near | far\n"},
		{"create table u location 's3://far.logs/u' as select * from far"},
		{"insert overwrite table u select * from near"},
		{"load data inpath 's3://b/t/a' into table u"},
		{"select s from u", "near\nnear\n"},
		{"drop table u"},
		{"set winnow.engine=trino"},
		{"select s from far", "its own endpoint, which trino may not use"},
	} {
		wantRowsOrError(t, conn, s.expand(c[0]), c[1])
	}
	s.far.Before(nil)
	conn = s.connect(t, "b,profile=far")
	wantRowsOrError(t, conn, "select * from 's3://b/t'", `no bucket "b" at `+s.far.URL)
}

func TestBucketsOnWorkers(t *testing.T) {
	far, both := []string{"far.logs,profile=far"}, []string{"far.logs,profile=far", "b,profile=far"}
	const lacks = "the coordinator has --s3-route for bucket far.logs, but a worker does not"
	for _, c := range []struct {
		ofWorker  []string
		sql, want string
	}{
		{far, "select s from far", "far\n"},
		{far, "insert into far select * from near", ""},
		{nil, "select s from near", "near\n"},
		{nil, "select s from far", lacks},
		{nil, "insert into far select * from near", lacks},
		{both, "select s from near", "a worker has --s3-route for bucket b, but the coordinator does not"},
	} {
		t.Run(c.sql, func(t *testing.T) {
			startTwoServers(t)
			conn := (&nodeStore{buckets: far}).connectWithWorker(t, &nodeStore{buckets: c.ofWorker})
			answer(t, conn, nearTable)
			answer(t, conn, farTable)
			wantRowsOrError(t, conn, c.sql, c.want)
		})
	}
}
