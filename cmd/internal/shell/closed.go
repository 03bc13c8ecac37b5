package shell

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file deals with the files and folders that a statement has skipped, because it may not open them.

func isClosed(err error) bool { return diag.ReasonOf(err) == diag.Reason(warning.ClosedFiles) }

// exports reports whether results go to a file of ours, whose reader sees no warning.
func (s *Shell) exports() bool { return s.opts.CloseOut != nil || s.opts.Workbook != nil }

// RequireAllFiles makes the engine of this process refuse to skip closed files from now on, as it does for an export.
func (s *Shell) RequireAllFiles() { s.needsAllFiles = true }

// checkExport refuses an incomplete export after the last row, for a server, which does not know where the rows go.
func (s *Shell) checkExport(rows client.Rows) error {
	if !s.exports() {
		return nil
	}
	return warning.ClosedRefusal(rows.Summary().Stats.WarningList())
}

// noteClosed moves the warnings about closed places to src.closed, and returns the others.
func (src *logTables) noteClosed(all warning.List) warning.List {
	src.closed.AddNew(all.WithCode(warning.ClosedFiles)...)
	return all.Where(func(w warning.Warning) bool { return w.Code != warning.ClosedFiles })
}

// hasSkipped reports whether location itself is closed.
func (src *logTables) hasSkipped(location string) bool {
	return slices.ContainsFunc(src.closed, func(w warning.Warning) bool { return connectors.Below(location, w.File) })
}

// tellClosed names each closed place that the flags select, as grep does. It returns an error if there is one.
func (r *grepRun) tellClosed() (failed error) {
	slices.SortFunc(r.closed, func(a, b warning.Warning) int { return cmp.Compare(a.File, b.File) })
	for _, w := range r.closed {
		filter := r.search.Files
		if strings.HasSuffix(w.File, "/") {
			filter.Include, filter.Exclude = nil, nil
		}
		if selected, err := filter.Select(w.File, []string{w.File}); err != nil {
			return r.shell.fail(err)
		} else if len(selected) == 0 && w.More == 0 {
			continue
		}
		failed = warning.ClosedError(w.File)
		if r.refuses(w) || r.noMessages {
			continue
		}
		text := warning.Closed(r.asWritten(w.File)).Text
		if w.More > 0 {
			text += fmt.Sprintf(" and %d more", w.More)
		}
		r.shell.warning(text)
	}
	return failed
}
