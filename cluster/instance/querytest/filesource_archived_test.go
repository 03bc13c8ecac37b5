package querytest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

func TestSamplesAvoidArchivedObjects(t *testing.T) {
	for name, c := range map[string]struct {
		layout          string
		files, from, to int // the files in this range can be read
		parquet         bool
		setting         string
	}{
		"half":           {layout: plain, files: 60, from: 30, to: 60},
		"all but one":    {layout: hive, files: 60, from: 37, to: 38},
		"explicit":       {layout: flat, files: 60, from: 58, to: 60, setting: "read_all"},
		"parquet":        {layout: "2006/01/02/15.parquet", files: 60, from: 50, to: 60, parquet: true},
		"large":          {layout: flat, files: 2200, from: 2198, to: 2200},
		"between probes": {layout: plain, files: 2200, from: 2050, to: 2052},
	} {
		t.Run(name, func(t *testing.T) {
			tr := newTree(t, true)
			data := event(start)
			if c.parquet {
				tr.run("copy (select timestamp '2024-03-01 00:30:00' as ts) to 's3://b/one.parquet'")
				data = string(tr.bucket.Object("one.parquet"))
			}
			if c.setting != "" {
				tr.run("set fs.s3a.glacier.read.restored.objects=" + c.setting)
			}
			nameOf := func(i int) string { return start.Add(time.Duration(i) * time.Hour).Format(c.layout) }
			for i := range c.files {
				tr.put(nameOf(i), data)
				tr.bucket.Archive("logs/"+nameOf(i), "GLACIER", false)
			}
			tr.fails("create temporary table t like file 'ROOT'", "is archived")
			for i := c.from; i < c.to; i++ {
				tr.put(nameOf(i), data)
			}
			before := tr.bucket.Requests("GET /b/logs/" + nameOf(0))
			_, warnings := tr.run("create temporary table t like file 'ROOT'")
			for _, from := range []string{"t", "'ROOT'"} {
				sql := fmt.Sprintf("select ts from %s where `$path` = 'ROOT/%s'", from, nameOf(c.from))
				warnings += tr.want(sql, start.Format(time.DateTime))
			}
			tr.warns(warnings, "archived", false)
			if tr.bucket.Requests("GET /b/logs/"+nameOf(0)) > before {
				t.Error("the oldest object was opened")
			}
			tr.fails("select absent from 'ROOT'", "absent")
			tr.fails("select count(ts) from 'ROOT'", "is archived")
		})
	}
}

func TestFollowingLeavesArchivedObjectsClosed(t *testing.T) {
	tr := newTree(t, true)
	last := tr.putHours(plain, 3, 0)
	tr.bucket.Archive("logs/"+start.Format(plain), "DEEP_ARCHIVE", false)
	tr.run("create temporary table t like file 'ROOT'")
	res, err := tr.conn.Query(t.Context(), "tail 1 follow select ts from t")
	if err != nil {
		t.Fatal(err)
	}
	defer res.Close()
	rec, err := res.Next(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	rec.Release()
	tr.want("tail 1 select ts from t", last.Format(time.DateTime))
	if n := tr.bucket.Requests("GET /b/logs/" + start.Format(plain)); n > 0 {
		t.Errorf("the archived object was opened %d times", n)
	}
}

func (tr *tree) fails(sql, text string) {
	tr.Helper()
	_, _, err := enginetest.Rows(tr.conn, strings.ReplaceAll(sql, "ROOT", tr.root))
	if err == nil || !strings.Contains(err.Error(), text) {
		tr.Errorf("%s: got the error %v, want %q", sql, err, text)
	}
}
