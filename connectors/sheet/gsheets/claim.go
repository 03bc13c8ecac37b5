package gsheets

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
)

// A header is written together with a claim: a metadata entry whose ID derives from the worksheet. Of two writers that
// have found the worksheet empty, the service therefore accepts one, and the other reads the header again. Claims are
// numbered, because they remain when somebody clears the worksheet.

var errHeaderClaimed = diag.Errorf(diag.Conflict, "another statement is writing the header of the worksheet").
	WithHint("nothing was added: run the statement again")

func (a *appender) claimID() int64 {
	return chunkID(fmt.Sprint("header ", a.props.SheetID), 0, a.claim)
}

// createClaim names the claim like an Append without a run ID, so that it expires as soon.
func (a *appender) createClaim() update {
	return a.createMark(a.claimID(), strings.Repeat("0", onceDigits))
}

// skipClaims advances to the first claim that is not among the entries, and reports whether it had to.
func (a *appender) skipClaims(entries []*developerMetadata) bool {
	first := a.claim
	for slices.ContainsFunc(entries, func(e *developerMetadata) bool { return e.ID == a.claimID() }) {
		a.claim++
	}
	return a.claim > first
}

// checkClaim returns errHeaderClaimed if the current chunk has a header whose claim is taken.
func (a *appender) checkClaim(ctx context.Context) error {
	if a.chunk > 0 || !a.newHeader {
		return nil
	}
	entries, err := a.search(ctx, metadataLookup{ID: a.claimID()})
	if a.skipClaims(entries) {
		return errHeaderClaimed
	}
	return err
}
