package tabletest_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestMisfitAfterRows: a query that has sent rows cannot begin again. It fails, and its hint makes it work.
func TestMisfitAfterRows(t *testing.T) {
	const files, odd = 200, 190 // each gives a row of 1 MiB; the odd one is not sampled
	dir := t.TempDir()
	for i := range files {
		text := "v,s\n12,a\n"
		if i == odd {
			text = "v,s\nA7,a\n"
		}
		enginetest.Write(t, dir, txtar.File{Name: fmt.Sprintf("t/%03d.csv", i), Data: []byte(text)})
	}
	conn := enginetest.Connect(t, dir)
	enginetest.SortedRows(t, conn, "set winnow.split.bytes=9")
	res, err := conn.Query(t.Context(), fmt.Sprintf("select v, repeat(s, 1048576) from '%s/t'", dir))
	if err != nil {
		t.Fatal(err)
	}
	defer res.Close()
	for err == nil {
		rec, next := res.Next(t.Context())
		if err = next; err == nil {
			rec.Release()
		}
	}
	var failed *diag.Error
	if errors.Is(err, io.EOF) || !errors.As(err, &failed) || !strings.Contains(failed.Msg, `"A7"`) {
		t.Fatalf("the query ends with %v", err)
	}
	from := failed.Hint[strings.Index(failed.Hint, "read_csv("):]
	if got := enginetest.SortedRows(t, conn, "select max(v) from "+from); strings.TrimSpace(got) != "A7" {
		t.Errorf("%s gives %q", from, got)
	}
}

// TestWarningsOutliveCaches: neither cached columns nor statistics hide a key or a value that an exact table does not read.
func TestWarningsOutliveCaches(t *testing.T) {
	dir := t.TempDir()
	enginetest.Write(t, dir, txtar.File{Name: "t/a.json", Data: []byte(`{"n":99.5,"o":{"a":1,"late":2}}` + "\n")})
	flags := enginetest.Config(dir)
	flags.Cache = instance.CacheConfig{Dir: dir + "/cache", Bytes: "16MiB"}
	conn := enginetest.ConnectTo(t, enginetest.Open(t, flags, instance.Cluster{}))
	enginetest.SortedRows(t, conn, "create external table t (n int, o struct<a:int>) row format serde 'json' location '"+dir+"/t' tblproperties ('winnow.exact'='true')")
	for sql, want := range map[string]string{"select o, %d from t": "keys", "select count(*) from t where n > %d": "99.5"} {
		for i := range 4 {
			_, sum, err := enginetest.Rows(conn, fmt.Sprintf(sql, i))
			if err != nil || !slices.ContainsFunc(sum.Stats.GetWarnings(), func(text string) bool { return strings.Contains(text, want) }) {
				t.Errorf("%s, run %d: warnings %q, error %v", sql, i, sum.Stats.GetWarnings(), err)
			}
		}
	}
}
