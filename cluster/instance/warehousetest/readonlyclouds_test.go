package warehousetest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/client/azurename"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// watchedCloud shows one folder as every bucket. It fails the test for requests that a real store would only refuse.
type watchedCloud struct {
	t    *testing.T
	disk connectors.Store
	dir  string
}

func mountClouds(t *testing.T, set *connectors.Set) {
	t.Setenv("AZURE_STORAGE_CONNECTION_STRING", "AccountName=acct")
	c := watchedCloud{t, set.Stores[""], t.TempDir()}
	for name, text := range map[string]string{"t/p=x/f": "1\n", "t/p=y/f": "2\n", "open/s.csv": "a\n3\n"} {
		enginetest.Write(t, c.dir, txtar.File{Name: name, Data: []byte(text)})
	}
	for _, scheme := range append(azurename.Schemes(), "gs", "gcs") {
		set.Stores[scheme] = c
	}
}

func (c watchedCloud) onDisk(path string) string { return c.dir + path[len(connectors.Top(path)):] }

func (c watchedCloud) List(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	return c.inCloud(prefix, c.disk.List(ctx, c.onDisk(prefix)))
}

func (c watchedCloud) ListDir(ctx context.Context, dir string) iter.Seq2[connectors.Object, error] {
	return c.inCloud(dir, c.disk.(connectors.DirLister).ListDir(ctx, c.onDisk(dir)))
}

func (c watchedCloud) inCloud(prefix string, all iter.Seq2[connectors.Object, error]) iter.Seq2[connectors.Object, error] {
	top := connectors.Top(prefix)
	if !strings.Contains(top, "logs") {
		c.t.Errorf("listed %s, which is not in the bucket", prefix)
	}
	return func(yield func(connectors.Object, error) bool) {
		for o, err := range all {
			o.Path = top + strings.TrimPrefix(o.Path, c.dir)
			if !yield(o, err) {
				return
			}
		}
	}
}

func (c watchedCloud) OpenRange(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	o.Path = c.onDisk(o.Path)
	return c.disk.OpenRange(ctx, o, off, n)
}

func (c watchedCloud) Create(_ context.Context, path string) (io.WriteCloser, error) {
	c.t.Errorf("tried to create %s", path)
	return nil, errors.ErrUnsupported
}

func (c watchedCloud) Remove(_ context.Context, path string) error {
	c.t.Errorf("tried to remove %s", path)
	return errors.ErrUnsupported
}

var azureSpellings = []string{
	"az://logs", "AZURE://acct.blob.core.windows.net/logs", "abfss://logs@acct.dfs.core.windows.net",
}

func TestCloudsAreOnlyRead(t *testing.T) {
	for _, bucket := range append([]string{"gcs://logs"}, azureSpellings...) {
		p := processIn(t, t.TempDir())
		mountClouds(t, p.Set)
		in := strings.NewReplacer("$B", bucket, "$D", t.TempDir()).Replace
		p.do(in(`create table t (a int) partitioned by (p string) stored as textfile location '$B/t';
			msck repair table t; analyze table t compute statistics; create database d location '$B';
			create table sheet (a int) stored by 'csv' location '$B/open/s.csv';
			create table near (a int) stored by 'csv' location '$D/s.csv'; insert into near select a from sheet;
			create table m (a int) partitioned by (p string) stored as textfile;
			alter table m add partition (p = 'x') location '$B/t/p=x';
			load data inpath '$B/t/p=y/f' into table m partition (p = 'y'); set winnow.force.overwrite=true`))
		for _, sql := range []string{
			"insert into t values (5, 'z')",
			"insert overwrite table sheet values (5)",
			"insert into m partition (p = 'x') values (5)",
			"insert overwrite table m values (5, 'x'), (6, 'y')",
			"from t insert into near select a insert into t select a, p",
			"from t insert into near select a insert into m partition (p = 'x') select a",
			"create table c location '$B/_winnow-index' as select 1 a",
			"create table d.c as select 1 a",
			"create table d.c stored by 'xlsx' as select 1 a",
			"create or replace table t location '$B/t' as select 1 a",
			"copy (select 1) to '$B/_winnow-index/a.csv'",
			"unload (select 1 a) to '$B/out' with (format = 'json')",
			"insert overwrite directory '$B/out' select 1",
			"load data inpath '$D/s.csv' into table t partition (p = 'x')",
			"load data inpath '$B/t/p=y/f' into table m partition (p = 'x')",
			"truncate table t", "truncate table m", "delete from t", "delete from m where p = 'x'",
			"alter table t concatenate", "alter table m concatenate", "delete from t where a = 1", "delete from m where a = 1",
			"alter table t set tblproperties ('EXTERNAL' = 'FALSE')",
			"alter table m set location '$B/t'",
			"create scheduled query q every hour as insert into sheet select 1",
			"create scheduled query q every hour as copy (select 1) to '$B/a.csv'",
		} {
			p.fails(in(sql), "only reads")
		}
		p.has("near", "3")
		p.has("t", "1 2")
		p.do("alter table m rename to d.m; alter table t rename to d.t")
		p.has("d.m", "1 2")
		p.do(in(`alter table d.t partition (p = 'x') rename to partition (p = 'z');
			alter table d.t drop partition (p = 'y') purge; alter table d.m drop partition (p = 'x');
			create or replace table d.t (a int) location '$B/t' tblproperties ('external.table.purge' = 'true');
			create table d.open (a int); drop table sheet purge; drop database d cascade`))
	}
}

func TestCloudSpellingsShareTheirPrivileges(t *testing.T) {
	policy := &privileges.Policy{Admins: []string{"root"}}
	for _, spellings := range [][]string{{"gs://logs", "GCS://logs"}, azureSpellings} {
		for _, declared := range spellings {
			cluster := instance.Cluster{Rights: func() *privileges.Policy { return policy }, Paths: []string{declared}}
			e := enginetest.Open(t, enginetest.Config(t.TempDir()), cluster)
			defer e.Coord.Disconnect(t.Context())
			mountClouds(t, e.Set)
			root, eve := process{e, t, e.Coord.Connect("root")}, process{e, t, e.Coord.Connect("eve")}
			t.Setenv("AZURE_STORAGE_CONNECTION_STRING", "AccountName=former")
			root.do("create external table t (a int) location '" + declared + "/t'")
			t.Setenv("AZURE_STORAGE_CONNECTION_STRING", "AccountName=acct")
			for _, named := range spellings {
				eve.has("'"+named+"/open/s.csv'", "3")
				for _, path := range []string{"", "/t/p=x/f", "/*/p=x"} {
					eve.fails("select * from '"+named+path+"'", "may not read in full")
				}
				eve.fails("select * from '"+strings.Replace(named, "logs", "logs2", 1)+"/open'", "--allow-path")
			}
			eve.fails("select * from 'az://other.blob.core.windows.net/logs/open'", "--allow-path")
		}
	}
}

func TestSignedLocationIsNotStored(t *testing.T) {
	p := processIn(t, t.TempDir())
	mountClouds(t, p.Set)
	p.do("create external table t (a int) partitioned by (p string) location 'az://logs/t'")
	for _, sql := range []string{
		"create view v as select * from %s",
		"create view v as select in_file('a', %s) b",
		"create database d location %s",
		"create table u (a int) stored by 'csv' location %s",
		"alter table t add partition (p = 'z') location %s",
		"alter table t set tblproperties ('winnow.index' = %s)",
		"alter table t set tblproperties ('storage.location.template' = %s)",
		"create scheduled query q every hour as load data inpath %s into table t",
	} {
		p.fails(fmt.Sprintf(sql, "'az://logs/t?sv=1&sig=hush'"), "AZURE_STORAGE_SAS_TOKEN")
	}
}

func TestOlderWorkerGetsNoCloudFile(t *testing.T) {
	w := &failingWorker{kind: diag.Denied}
	conn, dir := w.connect(t, 12)
	mountClouds(t, w.set)
	enginetest.Write(t, dir, txtar.File{Name: "links/list", Data: []byte("gs://logs/t/p=x/f\n")})
	p := process{t: t, conn: conn}
	p.do(`create external table there (a int) location 'az://logs/t/p=x';
		create external table sheet (a int) stored by 'csv' location 'gs://logs/open/s.csv';
		create external table links (a int) stored as inputformat 'org.apache.hadoop.hive.ql.io.SymlinkTextInputFormat'
			outputformat 'org.apache.hadoop.hive.ql.io.HiveIgnoreKeyTextOutputFormat' location '` + dir + "/links'")
	p.has("there", "1")
	p.has("sheet", "3")
	p.has("links", "1")
	p.has("(select in_file(cast(x as string), 'gs://logs/t/p=x/f') a from t) f", "false")
	p.fails("select x from t", "refused")
}
