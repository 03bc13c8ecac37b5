package gsheets

import (
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// A run with a connectors.SpanID records that ID, merged with the adjacent ones, only with its last chunk. The entries
// of the earlier chunks have a checksum of the rows, chunkMark and the ID.
const chunkMark = "+"

// nameChunk sets the name of a chunk that is not the last one.
func (a *appender) nameChunk(sum uint32) {
	a.name = a.run.ID
	if connectors.IsSpanID(a.run.ID) {
		a.name = fmt.Sprintf("%08x%s%s", sum, chunkMark, a.run.ID)
	}
}

// checkChunk returns an error if an earlier attempt has added the current chunk with other rows. That can happen if
// the saved rows of the run were lost with their disk.
func (a *appender) checkChunk(name string) error {
	if name == a.name {
		return nil
	}
	return diag.Errorf(diag.Exists, "%s has a part of the rows of this run, but the query now returns other rows or another order", a.where()).
		WithHint("delete those rows, and repeat the run with winnow report backfill --again")
}

// runOf returns the ID of the run in the name of a chunk.
func runOf(name string) string {
	if _, id, _ := strings.Cut(name, chunkMark); connectors.IsSpanID(id) {
		return id
	}
	return name
}

// spansIn returns the spans whose rows are complete.
func spansIn(entries []*developerMetadata) (spans []string) {
	for _, e := range entries {
		if name, _, _ := cutLast(e.Value); connectors.IsSpanID(name) {
			spans = append(spans, name)
		}
	}
	return spans
}

// superseded reports whether another entry covers the run of the named chunk.
func superseded(name string, spans []string) bool {
	return slices.ContainsFunc(spans, func(span string) bool {
		return span != name && connectors.Run{ID: span}.Includes(runOf(name))
	})
}
