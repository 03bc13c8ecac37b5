package warehousetest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

func TestJobsDoNotListEachEarlierPartition(t *testing.T) {
	const table = "create table if not exists t (a int) partitioned by (day int, hour int)"
	for _, c := range []struct {
		name, create, write string
		most                int
	}{
		{"location", table + " location 's3://b/d/t'", "insert into", 50},
		{"default folder", table, "insert into", 60},
		{"overwrite", table, "insert overwrite table", 75},
		{"columnar by default", "set hive.default.fileformat=parquet;" + table, "insert into", 100},
	} {
		t.Run(c.name, func(t *testing.T) {
			bucket := enginetest.StartBucket(t)
			jobAt(t, "s3://b/d").do(c.create + "; insert into t values (1, 0, 0)")
			for _, key := range bucket.Keys() {
				for i := 1; i < 720 && strings.Contains(key, "day=0/hour=0/part"); i++ {
					bucket.Put(strings.Replace(key, "day=0/hour=0", fmt.Sprintf("day=%d/hour=%d", i/24, i%24), 1), bucket.Object(key))
				}
			}
			job, before := jobAt(t, "s3://b/d"), bucket.Requests("")
			job.do(c.create + ";" + c.write + " t partition (day = 30, hour = 0) values (1)")
			if n := bucket.Requests("") - before; n > c.most {
				t.Errorf("%d requests, want at most %d", n, c.most)
			}
			job.has("(select sum(a) a from t) s", "721")
		})
	}
}

func TestEarlierPartitionsKeepTheirFormats(t *testing.T) {
	const create = "create table if not exists t (a int) partitioned by (k int);"
	const columnar = "set hive.default.fileformat=parquet;"
	shared := t.TempDir()
	jobAt(t, shared).do(create + "insert into t select 1, k from (select explode(sequence(10, 22)) k) s")
	jobAt(t, shared).do(columnar + create + "insert into t select 1, k from (select explode(sequence(23, 49)) k) s")
	jobAt(t, shared).do(create + "insert into t values (1, 50)") // a lone text partition among columnar ones
	jobAt(t, shared).do(columnar + create + "insert into t select 1, k from (select explode(sequence(51, 98)) k) s")
	job := jobAt(t, shared)
	job.do(columnar + create + "select 1")
	job.has("(select sum(a) a from t) s", "89")
}

// The nested table has the same name, so the stamps of its files do not tell it from a partition.
func TestJobLeavesATableInAPartitionFolder(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		create := "create table if not exists t (a int) partitioned by (k int) location '" + shared + "/t';"
		processIn(t, t.TempDir()).do(create + "insert into t values (1, 1)")
		inner := processIn(t, t.TempDir())
		inner.do("create table t location '" + shared + "/t/k=2' as select 5 a")
		job := processIn(t, t.TempDir())
		job.do(create + "insert into t values (3, 3)")
		job.has("t where k = 2", "")
		job.do("delete from t; drop table t")
		job.vacuum()
		inner.has("t", "5")
	})
}

func TestDeleteListsInProportion(t *testing.T) {
	const projected = "tblproperties ('projection.enabled'='true', 'projection.day.type'='integer', " +
		"'projection.day.range'='1,300', 'projection.hour.type'='integer', 'projection.hour.range'='0,11')"
	for _, c := range []struct{ properties, setup string }{{"", "msck repair table t;"}, {projected, ""}} {
		bucket := enginetest.StartBucket(t)
		for i := range 300 * 12 {
			bucket.Put(fmt.Sprintf("t/day=%d/hour=%d/a", 1+i/12, i%12), []byte("1\n"))
		}
		p := processIn(t, t.TempDir())
		p.do("create external table t (a int) partitioned by (day int, hour int) location 's3://b/t' " + c.properties +
			";" + c.setup + forced)
		for _, d := range []struct{ where, stray string }{
			{"day = 1", "day=1/hour=20/a"},
			{"day = 250 and hour = 20", "day=250/hour=20/a"},
			{"day = 400", "day=400/hour=1/a"},
			{"day < 1", "day=0/b"},
			{"day * 100 + hour = 50001", "day=500/hour=1/a"},
			{"hour = 30", "day=299/hour=30/a"},
			{"concat_ws('-', cast(day as string), cast(hour as string)) = '600-1'", "day=600/hour=1/a"},
			{"day in (select 2)", "day=2/hour=20/a"},
		} {
			bucket.Put("t/"+d.stray, []byte("1\n"))
			before := bucket.Requests("GET /b?") + bucket.Requests("GET /b/?")
			p.tells("delete from t where "+d.where, "such as s3://b/t/"+d.stray)
			if n := bucket.Requests("GET /b?") + bucket.Requests("GET /b/?") - before; n == 0 || n > 70 {
				t.Errorf("%s: %d listings", d.where, n)
			}
		}
	}
}
