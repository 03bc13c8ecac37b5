package enginetest_test

import (
	"fmt"
	"math/rand/v2"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/warning"
)

// TestKindsInRandomTrees mixes kinds of files. A query on the root reads all files but those that its warning names,
// and each table of winnow PATH reads one kind, also from accounts, regions and years that arrive later.
func TestKindsInRandomTrees(t *testing.T) {
	for seed := range scaletest.Count(t, uint64(10)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { checkKinds(t, rand.New(rand.NewPCG(seed, 3))) })
	}
}

func checkKinds(t *testing.T, rnd *rand.Rand) {
	pick := func(list ...string) string { return list[rnd.IntN(len(list))] }
	layout := pick("AWSLogs/ACCOUNT/KIND/REGION/", "KIND/", "ACCOUNT/", "REGION/KIND/", "web-<hex>/", "") +
		pick("<2006/01/02>/", "<20060102>/", "day=<2006-01-02>/", "")
	name := pick("ACCOUNT_KIND_REGION_<20060102T1504>Z_<id>.log.gz", "KIND-<2006-01-02-15>-<uuid>", "<unix>.KIND.log")
	if strings.Contains(layout, "KIND") {
		name = pick(name, "<2006010215>_0.gz", "<2006-01-02-15>-<id>")
	}
	records := map[string]string{
		"access":     `192.0.2.1 - - [<02/Jan/2006:15:04:05> +0000] "GET / HTTP/1.1" 200 5 "-" "curl/8"`,
		"app":        `<2006-01-02 15:04:05>,100 INFO started`,
		"app-events": `{"time":"<iso>","n":1}`,
	}
	kinds := []string{"access", "app", "app-events"}[rnd.IntN(3):]
	b, files := newDeliveries(t), map[string][]string{}
	deliver := func(account, region string, from time.Time) {
		for _, kind := range kinds {
			key := strings.NewReplacer("ACCOUNT", account, "REGION", region, "KIND", kind).Replace(layout + name)
			for i := range 2 + rnd.IntN(40) {
				at := from.Add(time.Duration(i) * 5 * time.Hour)
				files[kind] = append(files[kind], b.put(key, at, b.expand(records[kind], at)+"\n"))
			}
		}
	}
	deliver("111122223333", "eu-west-1", deliveryStart)
	if stray := pick("", "README.md", "111122223333/ELBAccessLogTestFile", "docs/a, b.png"); stray != "" {
		b.put(stray, deliveryStart, "Logging is on")
	}
	t.Log(layout+name, kinds)
	e := b.engine(t)
	conn := enginetest.ConnectTo(t, e)
	const paths = "select distinct `$path` from "
	rows, summary, err := enginetest.Rows(conn, paths+"'s3://b/'")
	if err != nil {
		t.Fatal(err)
	}
	_, leftOut, _ := strings.Cut(strings.Join(summary.Stats.GetWarnings(), "\n"), "left out: ")
	leftOut, _, _ = strings.Cut(leftOut, "\n")
	var named []*connectors.Selector
	for _, quoted := range regexp.MustCompile(`'(s3:[^']+)' \(`).FindAllStringSubmatch(leftOut, -1) {
		named = append(named, connectors.NewSelector(quoted[1]))
	}
	for line := range strings.Lines(enginetest.SortedRows(t, conn, "select path from files('s3://b/')")) {
		p := strings.TrimSuffix(line, "\n")
		names := func(s *connectors.Selector) bool { return connectors.Below(p, s.Folder) && s.Match(p) }
		told := strings.Contains(leftOut, path.Base(p)) || slices.ContainsFunc(named, names)
		if read := strings.Contains(rows, line); read == told {
			t.Fatalf("%s is read: %t, and the warning leaves out %s", p, read, leftOut)
		}
	}

	tables, _, err := sample.Tables(t.Context(), visibility.Unguarded(e.Set), []string{"s3://b/"}, warning.Discard)
	if err != nil || len(tables) != len(kinds) {
		t.Fatalf("tables: %v, %v", tables, err)
	}
	for _, table := range tables {
		enginetest.SortedRows(t, conn, table.Statement())
	}
	deliver("444455556666", "ap-southeast-2", deliveryStart.AddDate(1, 3, 0))
	for _, table := range tables {
		got := strings.Fields(enginetest.SortedRows(t, conn, paths+table.Name))
		kind := strings.ReplaceAll(table.Name, "_", "-")
		if len(kinds) == 1 {
			kind = kinds[0]
		}
		if slices.Sort(files[kind]); !slices.Equal(got, files[kind]) {
			t.Errorf("%s (%s) reads %d files, want %d", table.Name, table.Files(), len(got), len(files[kind]))
		}
	}
}
