package profile

import (
	"fmt"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// AvoidedFiles formats the counts of files that were skipped or served from a cache. It omits counts that are zero.
func AvoidedFiles(st *winnowpb.Stats) string {
	out := ""
	for _, u := range history.AvoidedOf(st).ByReason() {
		if u.Files > 0 || u.Bytes > 0 { // a part of a large file counts only by its bytes
			out += fmt.Sprintf(", files %s %d (%d bytes)", u.Reason, u.Files, u.Bytes)
		}
	}
	return out
}

// RareCounters formats the counters of rare events, such as overlong lines or spilling. It omits counters that are zero.
func RareCounters(st *winnowpb.Stats) string {
	out := ""
	for _, c := range []struct {
		what string
		n    int64
	}{
		{"extra fields", st.ExtraFields}, {"long lines", st.LongLines}, {"bad UTF-8", st.BadUtf8}, {"spilled bytes", st.SpilledBytes},
	} {
		if c.n > 0 {
			out += fmt.Sprintf(", %s %d", c.what, c.n)
		}
	}
	return out
}
