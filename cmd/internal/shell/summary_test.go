package shell

import (
	"io"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestSummary(t *testing.T) {
	type stats = winnowpb.Stats
	for want, sum := range map[string]coord.Summary{
		"1 row in 1 ms":                 {Rows: 1, Stats: &stats{}},
		"0 rows in 1 ms, no files read": {Scans: 1, Stats: &stats{}},
		"1,200 rows in 2.5 s, read 2.8 MB from 9 files": {
			Rows: 1200, Elapsed: 2500 * time.Millisecond, Scans: 1, PartitionsKept: 9, PartitionsTotal: -1,
			Stats: &stats{Files: 9, BytesRead: 2764994},
		},
		"0 rows in 1 min 5 s, 3 files skipped, 2 of 9 partitions": {
			Elapsed: 65 * time.Second, Scans: 1, PartitionsKept: 2, PartitionsTotal: 9, Stats: &stats{FilesSkipped: 3},
		},
		"0 rows in 1 ms, from the result cache, 1 bad value": {Cached: true, Stats: &stats{BytesRead: 5, BadValues: 1}},
		"0 rows in 1 ms, from trino as q1, read 5 B":         {Engine: "trino", EngineID: "q1", Stats: &stats{BytesRead: 5}},
		"0 rows in 1 ms, read 6 B":                           {Stats: &stats{BytesRead: 6}, Requests: meter.Usage{meter.Sample: {Requests: 2, Bytes: 12}}},
		"0 rows in 1 ms, read 6 B, 900 B read besides the scan": {
			Stats: &stats{BytesRead: 6}, Requests: meter.Usage{meter.Sample: {Requests: 150, Bytes: 900}},
		},
	} {
		if got := briefSummary(sum); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := SummaryFor(io.Discard, sum); got != coord.Describe(sum) {
			t.Errorf("a script gets %q", got)
		}
	}
}
