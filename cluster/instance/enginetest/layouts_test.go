package enginetest_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// TestDeliveryLayouts queries the root of buckets that services have filled for 90 days, without DDL or a cache.
func TestDeliveryLayouts(t *testing.T) {
	cases, err := txtar.ParseFile("../../../testdata/deliveries.txtar")
	if err != nil {
		t.Fatal(err)
	}
	layouts := map[string]map[string]string{}
	for _, c := range cases.Files {
		fields := map[string]string{}
		for line := range strings.Lines(string(c.Data)) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
			fields[name] = strings.NewReplacer(`\n`, "\n", `\t`, "\t").Replace(value)
		}
		for name, value := range layouts[fields["like"]] {
			fields[name] = cmp.Or(fields[name], value)
		}
		layouts[c.Name] = fields
		t.Run(c.Name, func(t *testing.T) {
			scaletest.Sample(t)
			checkDelivery(t, fields)
		})
	}
}

func checkDelivery(t *testing.T, fields map[string]string) {
	const hours = 90 * 24
	b := newDeliveries(t)
	for hour := range hours {
		at := deliveryStart.Add(time.Duration(hour) * time.Hour)
		record := func(minute time.Duration) string { return b.expand(fields["record"], at.Add(minute*time.Minute)) }
		records := record(1) + cmp.Or(fields["between"], "\n") + record(58)
		b.put(fields["key"], at, fields["head"]+records+cmp.Or(fields["tail"], "\n"))
		if key, text, ok := strings.Cut(fields["beside"], " "); ok {
			b.put(key, at, b.expand(text, at))
		}
	}
	conn := enginetest.ConnectTo(t, b.engine(t))
	const count = "select count(*) from 's3://b/'"
	const oneHour = " where `$time` >= '2024-02-20 23:00:00' and `$time` < '2024-02-21 00:00:00'"
	if got, _, err := enginetest.Rows(conn, count+oneHour); got != "2\n" {
		t.Errorf("one hour has %q rows, want 2; error: %v", got, err)
	}
	opened, all := 0, len(b.bucket.Keys())
	for range b.opened.Range {
		opened++
	}
	share := 100 * float64(opened) / float64(all)
	t.Logf("one hour opens %d of %d objects (%.1f %%) with %d listings", opened, all, share, b.bucket.Requests("GET"))
	if opened == 0 || share > 5 {
		t.Error("one hour should open some objects, and at most 5 %")
	}
	if got := enginetest.SortedRows(t, conn, count); got != fmt.Sprintln(2*hours) {
		t.Errorf("the bucket has %q rows, want %d", got, 2*hours)
	}
}
