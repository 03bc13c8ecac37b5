package coord_test

import (
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestDescribe(t *testing.T) {
	read := &winnowpb.Stats{Files: 2, BytesRead: 10, BytesDecoded: 2e9, RowsRead: 7, BadValues: 1, SpilledBytes: 5}
	for _, c := range []struct {
		s    coord.Summary
		want string
	}{
		{coord.Summary{Rows: 1, Elapsed: 2 * time.Millisecond, Stats: &winnowpb.Stats{}}, "1 row, 2ms"},
		{
			coord.Summary{Rows: 3, Scans: 1, PartitionsKept: 2, PartitionsTotal: -1, Elapsed: time.Second, Stats: read},
			"3 rows, partitions 2/?, files 2, bytes 10 (2000000000 decoded), rows read 7, corrupt rows 0, bad values 1, spilled bytes 5, 1s, 2.00 GB/s",
		},
		{
			coord.Summary{Rows: 1, Scans: 1, PartitionsKept: 9, PartitionsTotal: 9, Elapsed: time.Second, Stats: &winnowpb.Stats{BytesSkipped: 80, FilesReused: 2, BytesReused: 30}},
			"1 row, partitions 9/9, files 0, bytes 0 (0 decoded), rows read 0, corrupt rows 0, bad values 0, files skipped 0 (80 bytes), files reused 2 (30 bytes), 1s, 0.00 GB/s",
		},
		{
			coord.Summary{Rows: 0, Scans: 1, PartitionsKept: 2, PartitionsTotal: 9, Elapsed: time.Second, Cached: true, Stats: &winnowpb.Stats{BadRows: 4}},
			"0 rows, from the result cache, partitions 2/9, corrupt rows 4, bad values 0, 1s",
		},
	} {
		if got := coord.Describe(c.s); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
