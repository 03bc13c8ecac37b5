package history

import "github.com/winnowdb/winnow/proto/winnowpb"

// Avoided counts the files that a statement did not have to read, and their bytes as stored.
type Avoided struct {
	FilesSkipped int64 `json:"files_skipped,omitempty"` // they cannot have a matching row
	BytesSkipped int64 `json:"bytes_skipped,omitempty"`
	FilesCached  int64 `json:"files_cached,omitempty"` // their columns came from the column cache
	BytesCached  int64 `json:"bytes_cached,omitempty"`
	FilesReused  int64 `json:"files_reused,omitempty"` // the outputs of their tasks came from the fragment cache
	BytesReused  int64 `json:"bytes_reused,omitempty"`
}

// AvoidedOf extracts the Avoided counters from st.
func AvoidedOf(st *winnowpb.Stats) Avoided {
	return Avoided{st.FilesSkipped, st.BytesSkipped, st.FilesCached, st.BytesCached, st.FilesReused, st.BytesReused}
}

// AvoidedFor counts the files that were not read for one reason.
type AvoidedFor struct {
	Reason       string // skipped, cached or reused
	Files, Bytes int64
}

// ByReason returns the counters for each reason, including those that are zero.
func (u Avoided) ByReason() []AvoidedFor {
	return []AvoidedFor{{"skipped", u.FilesSkipped, u.BytesSkipped}, {"cached", u.FilesCached, u.BytesCached}, {"reused", u.FilesReused, u.BytesReused}}
}
