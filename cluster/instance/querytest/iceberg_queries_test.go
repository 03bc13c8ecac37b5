package querytest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/catalog/glue/gluetest"
	"github.com/winnowdb/winnow/catalog/iceberg/icebergtest"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// lake has the table default.t in Glue, with its files in S3 and the ids 1, 2 and 11.
type lake struct {
	*icebergtest.Writer
	t      *testing.T
	bucket *s3test.Server
	glue   *gluetest.Server
	maker  *coord.Conn // writes data files
	conn   *coord.Conn
}

func newLake(t *testing.T) *lake {
	l := &lake{t: t, bucket: enginetest.StartBucket(t), glue: gluetest.Start(t), maker: enginetest.Connect(t, t.TempDir())}
	l.Writer = &icebergtest.Writer{T: t, Root: "s3://b/t", Put: func(path string, data []byte) {
		l.bucket.Put(strings.TrimPrefix(path, "s3://b/"), data)
	}}
	l.Commit(l.row("t/data", 1), l.row("t/data", 2))
	l.publish(l.Commit(l.row("t/data", 11)))
	l.conn = enginetest.ConnectTo(t, l.open(instance.Cluster{}, false))
	return l
}

func (l *lake) open(cluster instance.Cluster, onlyGlue bool) *instance.Engine {
	cfg := enginetest.Config(l.t.TempDir())
	cfg.Metastore, cfg.MetastoreOnly = l.glue.URI(), onlyGlue
	return enginetest.Open(l.t, cfg, cluster)
}

// row writes a data file with one row.
func (l *lake) row(folder string, id int64) icebergtest.File {
	name := fmt.Sprint("n", id)
	f := l.file(folder+"/"+name, fmt.Sprintf("%dL id, '%s' name", id, name))
	f.Tens, f.From, f.To = id/10*10, name, name
	return f
}

// file writes a Parquet file with one row of these columns.
func (l *lake) file(key, columns string) icebergtest.File {
	dir := l.t.TempDir()
	enginetest.SortedRows(l.t, l.maker, fmt.Sprintf("insert overwrite directory '%s' stored as parquet select %s", dir, columns))
	written, err := filepath.Glob(dir + "/[^._]*")
	l.Check(err)
	data, err := os.ReadFile(written[0])
	l.Check(err)
	f := icebergtest.File{Path: "s3://b/" + key, Size: len(data), Rows: 1}
	l.Put(f.Path, data)
	return f
}

func (l *lake) publish(metadata string) {
	l.glue.AddTable(&hmspb.Table{
		DbName: "default", TableName: "t", TableType: "EXTERNAL_TABLE",
		Parameters: map[string]string{"table_type": "ICEBERG", "metadata_location": metadata, "previous_metadata_location": metadata},
		Sd: &hmspb.StorageDescriptor{
			Location: &l.Root, SerdeInfo: &hmspb.SerDeInfo{}, Cols: []*hmspb.FieldSchema{{Name: "stale", Type: "int"}},
		},
	})
}

func (l *lake) returns(sql, want string) coord.Summary {
	l.t.Helper()
	rows, summary, err := enginetest.Rows(l.conn, sql)
	if got := strings.Join(strings.Fields(enginetest.Sort(rows)), " "); got != want || err != nil {
		l.t.Errorf("%s: %q, %v; want %q", sql, got, err, want)
	}
	return summary
}

// says checks for a text in the rows or in the error.
func (l *lake) says(sql, want string) {
	l.t.Helper()
	if rows, _, err := enginetest.Rows(l.conn, sql); !strings.Contains(fmt.Sprint(rows, err), want) {
		l.t.Errorf("%s: %q, %v; want %q", sql, rows, err, want)
	}
}

func TestColumnsThatTheCatalogLacksAreListed(t *testing.T) {
	l := newLake(t)
	for name, metadata := range map[string]string{"bare": l.Commit(l.row("t/data", 20)), "lost": "s3://b/u/metadata/v1.metadata.json"} {
		l.glue.AddTable(&hmspb.Table{
			DbName: "default", TableName: name, Sd: &hmspb.StorageDescriptor{SerdeInfo: &hmspb.SerDeInfo{}},
			Parameters: map[string]string{"table_type": "ICEBERG", "metadata_location": metadata},
		})
	}
	summary := l.returns("select table_name from information_schema.columns where column_name = 'id'", "bare")
	if got := fmt.Sprint(summary.Stats.WarningList()); !strings.Contains(got, "lost are not listed") || strings.Contains(got, "bare") {
		t.Errorf("warnings: %s", got)
	}
}

func TestEveryStatementSeesTheLastCommit(t *testing.T) {
	l := newLake(t)
	l.returns("create table pasted (x int) location 's3://b/t' tblproperties ('table_type' = 'ICEBERG')", "")
	tables := []string{"hive.default.t", "pasted", "'s3://b/t/'"}
	for _, table := range tables {
		l.returns("select sum(id) from "+table, "14")
		if !l.returns("select sum(id) from "+table, "14").Cached {
			t.Errorf("the result for %s is not cached", table)
		}
	}
	l.publish(l.Commit(l.row("t/data", 20)))
	for _, table := range tables {
		l.returns("select sum(id) from "+table, "34")
	}
	l.Change = icebergtest.Schema("name", "client")
	l.publish(l.Commit(l.row("t/data", 30)))
	for _, table := range tables {
		l.returns("select client from "+table+" where id = 1", "n1")
		l.says("describe "+table, "client")
	}
	l.returns("select location from 's3://b/t/metadata/v1.metadata.json'", "s3://b/t")
	l.returns("select distinct location from 's3://b/*/metadata/*.json'", "s3://b/t")
	l.conn = enginetest.ConnectTo(t, l.open(instance.Cluster{}, true))
	l.returns("select count(*) from t join 's3://b/t' p using (id)", "5")
	l.returns("create temporary table v1 using iceberg location 's3://b/t/metadata/v1.metadata.json'", "")
	l.returns("select name from v1", "n1 n2")
}

func TestShownDefinitionCanBePasted(t *testing.T) {
	l := newLake(t)
	shown, _, err := enginetest.Rows(l.conn, "show create table hive.default.t")
	l.Check(err)
	if strings.Contains(shown, "''") || strings.Contains(shown, "***") {
		t.Errorf("empty or hidden values in %s", shown)
	}
	l.returns("create table pasted "+shown[strings.Index(shown, "("):], "")
	l.returns("select sum(id) from pasted", "14")
}

func TestFileOfAnotherType(t *testing.T) {
	l := newLake(t)
	fields := []icebergtest.Record{{"id": 1, "name": "id", "type": "date"}}
	l.Change = icebergtest.Record{"schemas": []icebergtest.Record{{"schema-id": 0, "fields": fields}}}
	l.publish(l.Commit(l.row("t/data", 20)))
	l.says("select id from hive.default.t", "date in the table: repair the table")
}

func TestHashedFoldersBelongToTheTable(t *testing.T) {
	l := newLake(t)
	l.Put("s3://b/t/data/Ab3_xQ/20240101_000000_00001_abcde-11111111-2222-4333-8444-555555555555.parquet", []byte("PAR1"))
	l.says("select * from 's3://b/t/data/Ab3_xQ'", "folder of an Iceberg table")
	l.says("insert overwrite directory 's3://b/t/data/new' select 1", "folder of an Iceberg table")
}

func TestDropRemovesOnlyTheEntry(t *testing.T) {
	l := newLake(t)
	warned := fmt.Sprint(l.returns("drop table hive.default.t", "").Stats.WarningList())
	if !strings.Contains(warned, "v2.metadata.json") {
		t.Errorf("DROP warns: %s", warned)
	}
	l.returns("show tables in hive.default", "")
	l.returns("select sum(id) from 's3://b/t'", "14")
}

func TestOneSnapshotForEachStatement(t *testing.T) {
	l := newLake(t)
	l.returns("create view v as select * from hive.default.t", "")
	next := l.Commit(l.row("t/data", 20))
	commit := sync.OnceFunc(func() { l.publish(next) })
	l.bucket.Before(func(http.ResponseWriter, *http.Request) bool {
		commit()
		return false
	})
	const sql = "select count(*) from hive.default.t a, v where a.id <= (select max(id) from hive.default.t)"
	l.returns(sql, "9")
	l.returns(sql, "16")
}

func TestPruning(t *testing.T) {
	l := newLake(t)
	for cond, want := range map[string]string{
		"true":                   "snapshot 2 manifests 2/2 files 3/3",
		"id >= 10":               "manifests 1/2 files 1/3",
		"id is null":             "manifests 0/2 files 0/3",
		"name = 'n2'":            "manifests 2/2 files 1/3",
		"name = 'n2' or id = 11": "manifests 2/2 files 2/3",
	} {
		l.says("explain select * from hive.default.t where "+cond, want)
	}
	l.bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		looksUpData := r.Method == http.MethodHead && strings.Contains(r.URL.Path, "/data/")
		lists := r.URL.Query().Has("prefix") && !strings.HasPrefix(r.URL.Query().Get("prefix"), "t/metadata/")
		if looksUpData || lists || strings.HasSuffix(r.URL.Path, "m1.avro") {
			t.Errorf("needless request: %s %s", r.Method, r.URL)
		}
		return false
	})
	l.returns("select name from hive.default.t where id > 9", "n11")
	l.returns("select count(*) from hive.default.t where id > 99", "0")
	l.returns("set winnow.require.partition.filter=true", "")
	l.says("select * from hive.default.t where name = 'n1'", "without a filter on its partition columns")
	l.returns("select name from hive.default.t where id = 11", "n11")
}

func TestSnapshotExpires(t *testing.T) {
	l := newLake(t)
	l.List = l.List[1:]
	next := l.Commit(l.row("t/data", 3))
	lose := func(then func()) {
		l.bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
			lost := strings.HasSuffix(r.URL.Path, "/n2")
			if lost {
				then()
				s3test.Fail(w, http.StatusNotFound, "NoSuchKey")
			}
			return lost
		})
	}
	lose(func() {})
	l.says("select sum(id) from hive.default.t", "s3://b/t/data/n2 is missing")
	found, err := l.conn.Browser().Doctor(t.Context(), "hive.default.t")
	if err != nil || !strings.Contains(fmt.Sprint(found), "s3://b/t/data/n2") {
		t.Errorf("doctor: %v, %v", found, err)
	}
	lose(sync.OnceFunc(func() { l.publish(next) }))
	l.returns("select count(*), min(id) from hive.default.t", "2 | 3")
}

func TestMetastoreOutage(t *testing.T) {
	l := newLake(t)
	const sql = "select sum(id) from hive.default.t"
	l.returns(sql, "14")
	l.publish(l.Commit(l.row("t/data", 20)))
	l.returns(sql, "34")
	l.glue.Down()
	if warned := fmt.Sprint(l.returns(sql, "34").Stats.WarningList()); !strings.Contains(warned, "does not respond") {
		t.Errorf("warnings: %s", warned)
	}
}

func TestOtherStatements(t *testing.T) {
	l := newLake(t)
	l.returns("use hive.default", "")
	l.returns("select count(*), count(modified) from `t$files`", "3 | 0")
	for sql, want := range map[string]string{
		"select * from t for version as of 1":          "time travel",
		"select * from t timestamp as of '2024-05-01'": "time travel",
		"select * from `t$snapshots`":                  "$snapshots is not supported",
		"show partitions t":                            "not supported for an Iceberg table",
		"tail 1 select * from t":                       "TAIL cannot follow the Iceberg table",
		"show create table t":                          "`name` string",
	} {
		l.says(sql, want)
	}
	l.Change = icebergtest.Record{"format-version": 4}
	l.publish(l.Commit(l.row("t/data", 3)))
	l.says("select * from t", "format version 4")
	l.says("describe t", "stale")
}

func TestTimestampsShowMicroseconds(t *testing.T) {
	l := newLake(t)
	fields := []icebergtest.Record{{"id": 1, "name": "id", "type": "long"}, {"id": 3, "name": "seen", "type": "timestamptz"}}
	l.Change = icebergtest.Record{"schemas": []icebergtest.Record{{"schema-id": 0, "fields": fields}}}
	l.publish(l.Commit(l.row("t/data", 3)))
	l.returns("set winnow.dialect=athena", "")
	l.returns("select typeof(max(seen)) from hive.default.t", "timestamp(6) with time zone")
}

func TestRulesAndAllowedPaths(t *testing.T) {
	l := newLake(t)
	rules, err := privileges.ParseRules([]byte(`{"tables": [{"table": "t", "privileges": ["SELECT"], "filter": "id > 1",
		"columns": [{"name": "name", "mask": "'x'"}]}]}`))
	l.Check(err)
	policy := &privileges.Policy{Rules: rules}
	var cluster instance.Cluster
	cluster.Rights, cluster.Paths = func() *privileges.Policy { return policy }, []string{"s3://b/open", "s3://b/t"}
	l.conn = enginetest.ConnectTo(t, l.open(cluster, true))
	l.publish(l.Commit(l.row("open", 3)))
	l.returns("select * from t", "11 | x 2 | x 3 | x")
	l.returns("select id from t where name = 'n2'", "")
	l.returns("show columns in t", "id name")
	for _, table := range []string{"`t$files`", "'s3://b/t'", "'s3://b/t/metadata/v1.metadata.json'"} {
		l.says("select * from "+table, "DENIED")
	}

	other := *l.Writer
	other.Root, other.List = "s3://b/open/other", nil
	other.Commit(l.row("t/data", 1))
	l.says("select * from 's3://b/open/other'", "names a file that you may not read")
	for _, folder := range []string{"closed", "t/../closed", "t2"} {
		l.List = nil
		l.publish(l.Commit(l.row(folder, 4)))
		l.says("select * from t", "names a file that you may not read")
	}

	l.List, l.Change = nil, icebergtest.Schema("name", "client")
	l.publish(l.Commit(l.row("t/data", 5)))
	l.says("select * from t", "has been renamed")
}

func TestManifestsAreCached(t *testing.T) {
	l := newLake(t)
	var requests atomic.Int64
	l.bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, ".avro") {
			requests.Add(1)
		}
		return false
	})
	cache := filepath.Join(t.TempDir(), "cache")
	inNewProcess := func(setup, sum string, want int64) {
		t.Helper()
		cfg := enginetest.Config(t.TempDir())
		cfg.Cache.DefaultDir = cache
		l.conn = enginetest.ConnectTo(t, enginetest.Open(t, cfg, instance.Cluster{}))
		l.returns("create table t (x int) location 's3://b/t' tblproperties ('table_type' = 'ICEBERG'"+setup+")", "")
		requests.Store(0)
		if l.returns("select sum(id) from t", sum); requests.Load() != want {
			t.Errorf("%d requests for the sum %s, want %d", requests.Load(), sum, want)
		}
	}
	inNewProcess("", "14", 3)
	inNewProcess(", 'winnow.cache' = 'false'", "14", 3)
	inNewProcess("", "14", 0)
	if _, err := l.conn.Browser().Doctor(t.Context(), "t"); err != nil || requests.Swap(0) < 3 {
		t.Errorf("doctor has not read the stored manifests: %v", err)
	}
	l.returns("set winnow.cache=false", "")
	if l.returns("select sum(id) from t", "14"); requests.Load() != 3 {
		t.Errorf("%d requests without caches", requests.Load())
	}
	l.Commit(l.row("t/data", 20))
	inNewProcess("", "34", 2)

	l.Last, l.List, l.Change = 0, nil, icebergtest.Record{"table-uuid": "second"} // with the same names and sizes
	l.Commit(l.row("t/data", 3), l.row("t/data", 4))
	l.Commit(l.row("t/data", 12))
	l.Commit(l.row("t/data", 21))
	inNewProcess("", "40", 4)
}

func TestDataAndDeleteFilesTakeOneRequest(t *testing.T) {
	l := newLake(t)
	deletes := l.file("t/data/deletes", "'s3://b/t/data/n1' file_path, 0L pos")
	deletes.Content = 1
	l.publish(l.Commit(deletes))
	var requests, bytes atomic.Int64
	l.bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		if key, isData := strings.CutPrefix(r.URL.Path, "/b/t/data/"); isData {
			requests.Add(1)
			bytes.Add(int64(len(l.bucket.Object("t/data/" + key))))
		}
		return false
	})
	reported := l.returns("select min(id), max(id), count(id) from hive.default.t", "2 | 11 | 2").Stats.GetBytesRead()
	if requests.Load() != 4 || reported != bytes.Load() {
		t.Errorf("%d requests for %d bytes, of which %d are reported", requests.Load(), bytes.Load(), reported)
	}
}
