package coord

import (
	"cmp"
	"fmt"
	"time"

	"github.com/winnowdb/winnow/cluster/statement/profile"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Summary holds the metrics of a statement. Servers send it as JSON to clients of other versions, so its keys must not change.
type Summary struct {
	Rows             int64
	Elapsed          time.Duration
	PartitionsKept   int
	PartitionsTotal  int  // -1: not known
	PrunedByTime     bool `json:",omitempty"` // a condition on the time of rows took part in choosing the files
	Scans            int
	Stats            *winnowpb.Stats
	Requests         meter.Usage `json:",omitempty"` // to stores, also those that Stats leaves out
	Changed          int64       // rows written
	Outcome          string      // what a statement without rows has found or done, in words; "": nothing to report
	Cached           bool        `json:"Kept"` // the rows come from the result cache
	Engine, EngineID string      // the other engine that has run the query, and its ID of the query; "": none
	started, stopped time.Time
}

// Describe returns the metrics of a statement in one line. The line has the requests only if the statement has read
// more than its scans, since the other counters would then understate its cost.
func Describe(s Summary) string {
	st, took := s.Stats, s.Elapsed.Round(time.Millisecond)
	rows := "1 row"
	if s.Rows != 1 {
		rows = fmt.Sprintf("%d rows", s.Rows)
	}
	if s.Engine != "" {
		return fmt.Sprintf("%s, from %s as %s, rows read %d, bytes %d, %s", rows, s.Engine, cmp.Or(s.EngineID, "no query"), st.RowsRead, st.BytesRead, took)
	}
	if s.Scans == 0 && st.Files == 0 && profile.AvoidedFiles(st) == "" {
		return fmt.Sprintf("%s, %s", rows, took)
	}
	total := fmt.Sprint(s.PartitionsTotal)
	if s.PartitionsTotal < 0 {
		total = "?"
	}
	damage := fmt.Sprintf("corrupt rows %d, bad values %d%s", st.BadRows, st.BadValues, profile.RareCounters(st))
	requests := ""
	if s.Requests.BesidesScan().Requests > 0 {
		requests = ", " + s.Requests.String()
	}
	if s.Cached {
		return fmt.Sprintf("%s, from the result cache, partitions %d/%s, %s, %s",
			rows, s.PartitionsKept, total, damage+requests, took)
	}
	rate := 0.0
	if sec := s.Elapsed.Seconds(); sec > 0 {
		rate = float64(st.BytesDecoded) / 1e9 / sec
	}
	return fmt.Sprintf("%s, partitions %d/%s, files %d, bytes %d (%d decoded), rows read %d, %s%s, %s, %.2f GB/s",
		rows, s.PartitionsKept, total, st.Files, st.BytesRead, st.BytesDecoded, st.RowsRead,
		damage, profile.AvoidedFiles(st)+requests, took, rate)
}
