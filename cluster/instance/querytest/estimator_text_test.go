package querytest

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"net/http"
	"path"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/settings"
)

const (
	logRows    = 12_000
	routeRows  = 2000
	logColumns = "(id int, host string, path string, method string, status int) "
	csv        = " row format delimited fields terminated by ','"
	csvLine    = "%d,web%d,/item%d/x,GET,200\n"
	jsonLine   = `{"id":%d,"host":"web%d","path":"/item%d/x","method":"GET","status":200,"h":{"a":1,"b":"x"}}` + "\n"

	byRoute = "select count(*) from requests join routes on path = prefix where "
	usual   = "method = 'GET' and status = 200"
	peers   = `select count(*) from traces t join requests a on a.id = t.id join requests b on b.host = a.host
		where t.ms > 5000 and a.status = 200 and b.status = 200`
)

// estimateRig is a session with the tables routes and traces in a bucket.
type estimateRig struct {
	*testing.T
	bucket *s3test.Server
	engine *instance.Engine
	conn   *coord.Conn
}

func newEstimateRig(t *testing.T, cluster instance.Cluster) *estimateRig {
	r := &estimateRig{T: t, bucket: enginetest.StartBucket(t)}
	r.engine = enginetest.Open(t, enginetest.Config(t.TempDir()), cluster)
	r.conn = r.engine.Coord.Connect("ann")
	r.put("routes/a", routeRows, func(i int) string { return fmt.Sprintf("/item%d/x,%d\n", i, i%5) })
	r.put("traces/a", logRows, func(i int) string { return fmt.Sprintf("%d,%d\n", i, 9000/(1+i%4001)) })
	r.run("create external table routes (prefix string, team int)" + csv + " location 's3://b/routes'")
	r.run("create external table traces (id int, ms int)" + csv + " location 's3://b/traces'")
	r.run("set winnow.cache=false")
	return r
}

func (r *estimateRig) put(key string, rows int, line func(int) string) {
	var text []byte
	for i := range rows {
		text = append(text, line(i)...)
	}
	switch path.Ext(key) {
	case ".gz", ".unnamed":
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		if _, err := w.Write(text); errors.Join(err, w.Close()) != nil {
			r.Fatal("cannot compress", key)
		}
		text = packed.Bytes()
	case ".zst":
		w, err := zstd.NewWriter(nil)
		if err != nil {
			r.Fatal(err)
		}
		text = w.EncodeAll(text, nil)
	}
	r.bucket.Put(key, text)
}

func (r *estimateRig) putLog(file, line string, rows int) {
	r.put("log/"+file, rows, func(i int) string { return fmt.Sprintf(line, i, i%10, i*7919%3000) })
}

// createLog creates requests, as a view of a path if there is no definition.
func (r *estimateRig) createLog(file, line, definition string) {
	r.putLog(file, line, logRows)
	if definition == "" {
		r.run("create view requests as select * from 's3://b/log'")
	} else {
		r.run("create external table requests " + definition + " location 's3://b/log'")
	}
}

func (r *estimateRig) run(sql string) (string, coord.Summary) {
	r.Helper()
	rows, summary, err := enginetest.Rows(r.conn, sql)
	if err != nil {
		r.Fatalf("%s: %v", sql, err)
	}
	return rows, summary
}

// atMost checks the number of rows that each operator with the given name returns.
func (r *estimateRig) atMost(most int, operator, sql string) {
	r.Helper()
	plan, _ := r.run("explain analyze " + sql)
	found := regexp.MustCompile(operator+`.*\(rows (\d+)`).FindAllStringSubmatch(plan, -1)
	ok := len(found) > 0
	for _, match := range found {
		rows, err := strconv.Atoi(match[1])
		ok = ok && err == nil && rows <= most
	}
	if !ok {
		r.Errorf("%s\nwant at most %d rows from each %s:\n%s", sql, most, operator, plan)
	}
}

// gets returns the number of requests for the files of the log that a statement makes.
func (r *estimateRig) gets(sql string) int {
	before := r.bucket.Requests("GET /b/log/")
	r.run(sql)
	return r.bucket.Requests("GET /b/log/") - before
}

func TestSamplesOfFormats(t *testing.T) {
	const regex = `row format serde 'org.apache.hadoop.hive.serde2.RegexSerDe'
		with serdeproperties ('input.regex'='([^,]*),([^,]*),([^,]*),([^,]*),(.*)')`
	for _, c := range []struct{ file, line, definition string }{
		{"plain", csvLine, logColumns + csv},
		{"csv.gz", csvLine, logColumns + csv},
		{"csv.zst", csvLine, logColumns + csv},
		{"gzip.unnamed", csvLine, logColumns + csv},
		{"quoted", csvLine, logColumns + "row format serde 'org.apache.hadoop.hive.serde2.OpenCSVSerde'"},
		{"regex.gz", csvLine, logColumns + regex},
		{"json.zst", jsonLine, logColumns + "stored as jsonfile"},
		{"path.json.gz", jsonLine, ""},
		{"path.log", "id=%d host=web%d path=/item%d/x method=GET status=200\n", ""},
	} {
		t.Run(c.file, func(t *testing.T) {
			r := newEstimateRig(t, instance.Cluster{})
			r.createLog(c.file, c.line, c.definition)
			r.atMost(routeRows, "Exchange", byRoute+usual)
			r.atMost(logRows, "Join", peers)
		})
	}
}

// The other table has too many bytes for the sizes alone to keep the log on the left.
func TestConditionsThatMostRowsMeet(t *testing.T) {
	for _, nested := range []struct{ typ, cond string }{
		{"struct<a:int,b:string>", "h.a = 1"}, {"map<string,string>", "h['b'] = 'x'"},
		{"string", "get_json_object(h, '$.b') = 'x'"},
	} {
		r := newEstimateRig(t, instance.Cluster{})
		r.put("routes/a", routeRows, func(i int) string { return fmt.Sprintf("/item%d/x,1,%200d\n", i, i) })
		r.createLog("a", jsonLine, strings.Replace(logColumns, ")", ", h "+nested.typ+")", 1)+"stored as jsonfile")
		for _, cond := range []string{
			nested.cond, usual, "lower(method) = 'get'", "status in (200, 304)", "method <> 'PUT' and status = 200",
			"path like '/item%' and host like 'web%' and method like 'G%'", "instr(requests.`$raw`, 'id') = 3",
			"size(filter(split(path, '/'), p -> p <> method)) = 3",
			"status between 200 and 299",
			"id > 1000", // the start of the file has no such row
		} {
			r.atMost(routeRows, "Exchange", byRoute+cond)
		}
	}
}

func TestConditionsThatFewRowsMeet(t *testing.T) {
	r := newEstimateRig(t, instance.Cluster{})
	r.createLog("a", csvLine, logColumns+csv)
	for _, cond := range []string{"a.id between 0 and 999", "path like '%widget%'"} {
		r.atMost(1000, "Exchange", "select count(*) from requests a join traces t on status = ms where "+cond)
	}
}

func TestEmptyTableIsNotSmallerThanItself(t *testing.T) {
	r := newEstimateRig(t, instance.Cluster{})
	r.run("create table requests " + logColumns)
	r.atMost(0, "Join", byRoute+usual)
}

func TestLongFirstRecords(t *testing.T) {
	r := newEstimateRig(t, instance.Cluster{})
	r.createLog("a", csvLine, logColumns+csv)
	long := "0," + strings.Repeat("x", 5000) + ",/,GET,200\n"
	r.bucket.Put("log/a", []byte(strings.Repeat(long, 4)+strings.Repeat(string(r.bucket.Object("log/a")), 4)))
	r.atMost(routeRows, "Exchange", byRoute+usual)
}

func TestKeysWithFewValues(t *testing.T) {
	r := newEstimateRig(t, instance.Cluster{})
	r.createLog("dt=1/a.gz", csvLine, logColumns+"partitioned by (dt string)"+csv)
	r.atMost(logRows, "Join", strings.Replace(peers, "b.host = a.host", "upper(b.host) = upper(a.host)", 1))
	r.atMost(3*logRows, "Join", strings.Replace(peers, "b.host = a.host", "b.dt = a.dt", 1))
	r.atMost(logRows, "Join", "with r as (select * from requests) "+strings.ReplaceAll(peers, "requests", "r"))
	r.put("log/dt=1/a.gz", logRows, func(i int) string { return fmt.Sprintf(csvLine, i, i/1200, i) }) // sorted by host
	r.atMost(logRows, "Join", peers)
}

func TestEmptyAndArchivedPartitions(t *testing.T) {
	for _, filled := range []int{23, 39} {
		r := newEstimateRig(t, instance.Cluster{})
		r.createLog(fmt.Sprintf("dt=%d/a.gz", filled), csvLine, logColumns+"partitioned by (dt int)"+csv)
		for day := 10; day < 40; day++ {
			r.run(fmt.Sprintf("alter table requests add if not exists partition (dt=%d)", day))
		}
		r.putLog("dt=10/a.gz", csvLine, 2*logRows)
		r.bucket.Archive("log/dt=10/a.gz", "GLACIER", false)
		r.run("set " + settings.Archived.Key + "=" + settings.SkipArchived)
		r.atMost(routeRows, "Exchange", byRoute+usual)
		r.atMost(logRows, "Join", peers)
	}
}

// A sample of the few bytes before the damage would make the log the smaller side, which is read in any case.
func TestDamagedFileGivesNoSample(t *testing.T) {
	r := newEstimateRig(t, instance.Cluster{})
	r.createLog("a.gz", csvLine, logColumns+csv)
	var text bytes.Buffer
	w := gzip.NewWriter(&text)
	fmt.Fprintf(w, csvLine, 0, 0, 0)
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	r.bucket.Put("log/a.gz", append(text.Bytes(), bytes.Repeat([]byte{0xff}, 60_000)...))
	r.atMost(0, "Join", "select count(*) from requests a join traces t on a.id = t.id where ms = -1")
}

func TestSamplesLeaveNoTrace(t *testing.T) {
	r := newEstimateRig(t, instance.Cluster{})
	r.createLog("a", csvLine, logColumns+csv)
	for _, refusals := range []int32{0, 1} {
		var gets atomic.Int32
		r.bucket.Before(func(w http.ResponseWriter, req *http.Request) bool {
			refuses := req.URL.Path == "/b/log/a" && gets.Add(1) <= refusals
			if refuses {
				w.WriteHeader(http.StatusForbidden)
			}
			return refuses
		})
		size := len(r.bucket.Object("log/a")) + len(r.bucket.Object("routes/a"))
		r.run(fmt.Sprint("set winnow.max.scan.bytes=", size))
		rows, summary := r.run(byRoute + usual)
		if s := summary.Stats; rows != "8000\n" || s.Files != 2 || s.BytesRead != int64(size) || len(s.Warnings) > 0 {
			t.Errorf("%d refusals: %q, %v", refusals, rows, s)
		}
		gets.Store(0)
		r.atMost(routeRows, "Exchange", byRoute+usual)
	}
}

func TestWhenFilesAreSampled(t *testing.T) {
	rules, err := privileges.ParseRules([]byte(`{"tables": [{"user": "bob", "table": "requests", "filter": "id < 9"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	policy := &privileges.Policy{Admins: []string{"ann"}, Rules: rules}
	r := newEstimateRig(t, instance.Cluster{Rights: func() *privileges.Policy { return policy }})
	r.createLog("a", csvLine, logColumns+csv)
	r.run("grant select on table requests to user bob")
	r.run("grant select on table routes to user bob")
	for _, c := range []struct {
		user, sql string
		gets      int
	}{
		{"ann", byRoute + usual, 2},
		{"bob", byRoute + usual, 1},
		{"ann", "explain " + peers, 0},
		{"ann", byRoute + "team = 1", 1},
		{"ann", "select count(*) from requests where " + usual, 1},
		{"ann", peers, 3}, // two scans share a sample
	} {
		r.conn = r.engine.Coord.Connect(c.user)
		r.run("set winnow.cache=false")
		if got := r.gets(c.sql); got != c.gets {
			t.Errorf("%+v: %d requests", c, got)
		}
	}
	r.run("set winnow.cache=true")
	r.run(peers)
	if got := r.gets(peers); got != 0 {
		t.Errorf("%d requests with a warm cache", got)
	}
}

func TestSamplesTakeOneRoundTrip(t *testing.T) {
	r := newEstimateRig(t, instance.Cluster{})
	r.createLog("a", csvLine, logColumns+csv)
	var gets atomic.Int32
	both := make(chan struct{})
	r.bucket.Before(func(_ http.ResponseWriter, req *http.Request) bool {
		if path.Base(req.URL.Path) != "a" {
			return false
		}
		switch gets.Add(1) {
		case 1:
			select {
			case <-both:
			case <-req.Context().Done():
				t.Error("the second sample was not requested while the first was open")
			}
		case 2:
			close(both)
		}
		return false
	})
	r.atMost(logRows, "Join", peers)
}

func TestArchivedFileIsNotSampled(t *testing.T) {
	r := newEstimateRig(t, instance.Cluster{})
	r.createLog("dt=4/a", csvLine, logColumns+"partitioned by (dt int)"+csv)
	r.putLog("dt=-1/a", csvLine, 2*logRows)
	r.bucket.Archive("log/dt=-1/a", "GLACIER", false)
	r.run("set " + settings.RulesOff.Key + "=bounds") // the keys then prune the partition only after planning
	all := r.gets(byRoute + "dt = team and " + usual)
	if archived := all - r.bucket.Requests("GET /b/log/dt%3D4"); all != 2 || archived > 0 {
		t.Errorf("%d requests, of which %d are for the archived file", all, archived)
	}
}
