package enginetest_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
)

// writeStoredGzip writes text as gzip without compression, which is quick, and counts as eight times the work.
func writeStoredGzip(t *testing.T, dir, name, text string) {
	t.Helper()
	var b bytes.Buffer
	z, err := gzip.NewWriterLevel(&b, gzip.NoCompression)
	if err == nil {
		_, err = z.Write([]byte(text))
	}
	if err != nil || z.Close() != nil {
		t.Fatal("cannot compress", err)
	}
	enginetest.Write(t, dir, txtar.File{Name: name, Data: b.Bytes()})
}

func answer(t *testing.T, conn *coord.Conn, sql string) (string, coord.Summary) {
	t.Helper()
	rows, summary, err := enginetest.Rows(conn, sql)
	if err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	return rows, summary
}

// TestSlotsChangeOnlyTheTasks reads one folder with one cache and different numbers of slots.
func TestSlotsChangeOnlyTheTasks(t *testing.T) {
	const files = 32
	dir := t.TempDir()
	for i := range files {
		writeStoredGzip(t, dir, fmt.Sprintf("g/%02d.gz", i), strings.Repeat(fmt.Sprintf("%d,%2000s\n", i, ""), 100))
	}
	for _, order := range [][]int{{16, 1, 3}, {1, 16, 2}} {
		cache := t.TempDir()
		var firstRows string
		for round, slots := range order {
			cfg := enginetest.Config(t.TempDir())
			cfg.Slots, cfg.Cache.DefaultDir = slots, cache
			conn := enginetest.ConnectTo(t, enginetest.Open(t, cfg, instance.Cluster{}))
			answer(t, conn, "create external table g (a int, b string) row format delimited fields terminated by ',' "+
				"location '"+dir+"/g'")
			sum, summed := answer(t, conn, "select sum(a) from g")
			if sum != "49600\n" || round > 0 && summed.Stats.FilesReused != files {
				t.Errorf("%v, %d slots: sum %s, %d files reused", order, slots, sum, summed.Stats.FilesReused)
			}
			rows, listed := answer(t, conn, "select a from g")
			tasks, _ := answer(t, conn, "select max(n) >= 4 from (select count(*) n from sys.tasks group by query_id) t")
			if listed.Stats.FilesCached != files || slots == 16 && tasks != "true\n" {
				t.Errorf("%v, %d slots: %d files cached, many tasks: %s", order, slots, listed.Stats.FilesCached, tasks)
			}
			random, _ := answer(t, conn, "select a, rand(1) from g")
			if round == 0 {
				firstRows = rows + random
			} else if rows+random != firstRows {
				t.Errorf("%v: %d slots change the rows or their order", order, slots)
			}
		}
	}
}

// largeFormats are tables with the columns id, k, s and pad, and the formats of their records.
var largeFormats = map[string]struct{ stored, record string }{
	"delimited": {"row format delimited fields terminated by ','", "%d,%s,%s,%s\n"},
	"csv":       {"row format serde 'org.apache.hadoop.hive.serde2.OpenCSVSerde'", "%d,%s,\"%s\",\"%s\"\"\"\n"},
	"json":      {"stored as jsonfile", `{"id":%d,"k":"%s","s":"%s","pad":"%s\n"}` + "\n"},
	"logfmt":    {"row format serde 'logfmt'", "id=%d k=%s s=%s pad=\"%s\"\n"},
	"entries": {
		`row format serde 'org.apache.hadoop.hive.serde2.RegexSerDe' with serdeproperties ` +
			`('input.regex'='(?s)([0-9]+) ([^ ]*) ([^ ]*) (.*)', 'record.start'='[0-9]+ ')`,
		"%d %s %s \n\t%s\n",
	},
}

// TestLargeFileEqualsSmallFiles compares one file, which idle cores and shortlists help to read, with the same
// records in files that are too small for either.
func TestLargeFileEqualsSmallFiles(t *testing.T) {
	for name, format := range largeFormats {
		t.Run(name, func(t *testing.T) {
			dir, r := t.TempDir(), rand.New(rand.NewPCG(1, 2))
			records := make([]string, 14000)
			for i := range records {
				k, s := fmt.Sprint(r.IntN(500)), fmt.Sprint("word", r.IntN(50))
				if r.IntN(1000) == 0 {
					k, s = "bad", "caf\xe9"
				}
				if records[i] = fmt.Sprintf(format.record, i, k, s, strings.Repeat("x", 500)); r.IntN(3000) == 0 {
					records[i] += "{torn\n"
				}
			}
			writeStoredGzip(t, dir, "large/a.gz", strings.Join(records, ""))
			for i, part := range slices.Collect(slices.Chunk(records, 56)) {
				enginetest.Write(t, dir, txtar.File{Name: fmt.Sprintf("small/%03d", i), Data: []byte(strings.Join(part, ""))})
			}
			conn := enginetest.Connect(t, dir)
			for _, table := range []string{"large", "small"} {
				answer(t, conn, fmt.Sprintf("create external table %s (id int, k int, s string, pad string) %s location '%s/%[1]s'",
					table, format.stored, dir))
			}
			for _, sql := range []string{
				"select * from %s order by id desc nulls last limit 30",
				"select * from %s order by k, id desc limit 70",
				"select * from %s order by s desc nulls first, id limit 9",
				"select id, k, s from %s where k > 250",
				"select id, k, s from %s", // from the column cache
			} {
				got, large := answer(t, conn, fmt.Sprintf(sql, "large"))
				want, small := answer(t, conn, fmt.Sprintf(sql, "small"))
				if got != want || got == "" {
					t.Errorf("%s: %.80q, want %.80q", sql, got, want)
				}
				l, s := large.Stats, small.Stats
				if readsAll := strings.HasSuffix(sql, "%s"); readsAll && (l.BadRows != s.BadRows || l.BadValues != s.BadValues) {
					t.Errorf("%d bad rows and %d bad values, want %d and %d", l.BadRows, l.BadValues, s.BadRows, s.BadValues)
				}
			}
		})
	}
}
