package scan

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file stops the scan of a table that was inferred from a sample as soon as it finds records that a different definition would read better. The
// coordinator adds those records to the sample and reruns the query. Users see these errors only if it is too late
// for a rerun, and sample.Guesses.TooLate then adds the new keys and a hint.

// readsAllColumns reports whether a scan reads every data column, as for SELECT *.
func readsAllColumns(spec *winnowpb.Scan) bool {
	read := map[uint32]bool{}
	for _, c := range spec.Columns {
		if c.Source == winnowpb.ScanColumn_DATA {
			read[c.Index] = true
		}
	}
	return len(read) == len(spec.DataColumns) && !spec.Named
}

// checkHeader handles the names in a file's header that are not columns of the table. These unknown names matter if the scan reads all columns, or reads
// a column that the file lacks.
func (s *scan) checkHeader(f *openFile, unknown []string) error {
	if len(unknown) == 0 {
		return nil
	}
	all := readsAllColumns(s.spec)
	f.partial = true
	in := s.table.Inferred()
	lacked := slices.IndexFunc(s.columns.need.Columns, s.misses)
	renamesTime := in == nil && slices.ContainsFunc(unknown, serde.NamesTime) && slices.ContainsFunc(s.columns.need.Columns,
		func(column int) bool { return s.misses(column) && serde.NamesTime(s.spec.DataColumns[column].Name) })
	if s.spec.Guessed && (all || renamesTime || !s.table.MatchesByName()) {
		return s.misfit(f, nil, fmt.Sprintf("has the column %s, which the sample lacked", unknown[0]))
	}
	switch {
	case !s.table.MatchesByName():
	case s.spec.Guessed && in != nil: // as if the file had been sampled
	case lacked >= 0 && (s.spec.Path != "" || in != nil): // the column may have been renamed
		f.warn(warning.MissingColumn.Newf("%s has no column %s, which is NULL there, but has %s",
			f.rng.Path, s.columns.names[lacked], strings.Join(unknown, ", ")).OfColumn(s.columns.names[lacked]))
	case lacked >= 0:
		name := s.columns.names[lacked]
		f.warn(warning.MissingColumn.Newf("%s has no column %s, which is NULL there, but has %s: "+
			"'%s' maps a column to its name in the headers",
			f.rng.Path, name, strings.Join(unknown, ", "), property.Mapping.For(name).Key).OfColumn(s.columns.names[lacked]))
	case all:
		f.warn(warning.UnknownColumns.Newf("%s has columns that the table lacks: %s",
			f.rng.Path, strings.Join(unknown, ", ")))
	}
	return nil
}

// misses reports whether the open file lacks a column, other than a source of $time, for which it has its own.
func (s *scan) misses(column int) bool {
	replaces := func(c *winnowpb.ScanColumn) bool {
		return isOwnTime(c) && slices.Contains(c.Path, s.spec.DataColumns[column].Name)
	}
	return s.table.Lacks(column) && !slices.ContainsFunc(s.spec.Columns, replaces)
}

// checkFit returns an error if the most recently decoded records do not fit the table's inferred schema. before holds the decoder's counts from before
// these records, and first is the first of their rows.
func (s *scan) checkFit(chunk textfile.Chunk, before colbuf.Counts, first int) error {
	f, now, records := s.file, &s.cols.Counts, chunk.Data
	rows := int64(s.cols.Rows()-first) + now.LeftOut - before.LeftOut
	onlyInRejected := false
	for i := range s.columns.names {
		what := s.unfitValue(s.cols, i, first)
		if what == "" {
			continue
		}
		if onlyInRejected = onlyInRejected || s.fitsWithPredicates(chunk); !onlyInRejected {
			err := s.misfit(f, records, what)
			if err.Misfit != nil {
				err.Misfit.OfValue = true
			}
			return err
		}
		s.learning.unfit = append(s.learning.unfit, i)
	}
	if len(s.columns.names) == 0 {
		if hides, err := s.table.HidesRecords(records, int(rows)); err != nil {
			return err
		} else if hides {
			return s.misfit(f, records, "has records that are not one to a line, which the sample lacked")
		}
	}
	switch {
	case now.UnknownKeys > before.UnknownKeys:
		return s.misfit(f, records, "has a key that the sample lacked")
	case s.table.MayReadBetter(records, now.Unclosed > before.Unclosed, now.StrayQuotes > before.StrayQuotes):
		return s.misfit(f, records, "has line breaks or escapes within quotes, which the sample lacked")
	case s.table.HasForms() && now.ExtraFields > before.ExtraFields && (now.ExtraFields-before.ExtraFields)*2 > rows:
		return s.misfit(f, records, "has more fields than the sample had")
	}
	return nil
}

func (s *scan) misfit(f *openFile, records []byte, what string) *diag.Error {
	if f.hasGrown() { // samples and their corrections belong to the listed version
		return diag.Errorf(diag.Changed, "%s has grown since it was listed, and %s", f.rng.Path, what).
			WithHint("run the statement again")
	}
	err := diag.Errorf(diag.BadValue, "%s %s", f.rng.Path, what)
	err.Misfit = &diag.Misfit{Location: s.spec.Path, File: f.rng.Path, Records: bytes.Clone(records)}
	return err
}

// unfitValue describes a value of the needed column i that does not fit, from the row first on, or returns "".
func (s *scan) unfitValue(cols *colbuf.Columns, i, first int) string {
	name, column := s.columns.names[i], s.columns.need.Columns[i]
	if !s.textChecks[i].passes(cols.Cols[i], first) {
		return "has a value of " + name + " whose type the sample did not show"
	}
	if cols.BadValues(i) == 0 || s.table.IsStated(column) {
		return ""
	}
	what := fmt.Sprintf("has a value of %s that does not fit the type %s, which the sample suggested",
		name, datatype.Name(s.table.Types[column]))
	if _, texts := cols.Unread(i); len(texts) > 0 {
		what += fmt.Sprintf(": %q", texts[0])
	}
	return what
}

// fitsWithPredicates reports whether a chunk that was decoded for the caches has no unfit value for the query itself.
func (s *scan) fitsWithPredicates(chunk textfile.Chunk) bool {
	need := s.columns.need
	if !s.learning.on || len(need.Where) == 0 {
		return false
	}
	cols := s.table.NewColumns(need)
	cols.RejectNulls = !colbuf.NullPasses(need.Where)
	decode := func(_ int64, rec []byte) error { return s.filtering.Decode(rec, cols) }
	var err error
	if chunk.Single {
		err = decode(0, s.unmapped(chunk).Data)
	} else {
		err = s.eachRecord(chunk, decode)
	}
	for i := range s.columns.names {
		if s.unfitValue(cols, i, 0) != "" {
			return false
		}
	}
	return err == nil // after takeBack, the scan meets the error again
}

// cachedRowsFit checks the rows from the cache, from first on. They need that only if their blocks are marked, because
// a query that rejected the unfit rows has stored them; see colbuf.Unfit.
func (s *scan) cachedRowsFit(first int) bool {
	for i := range s.unfiltered.parts {
		if s.spec.Guessed && first < s.cols.Rows() && s.unfiltered.parts[i].isUnfit() {
			if s.cols.Expand(); s.unfitValue(s.cols, i, first) != "" {
				return false
			}
		}
	}
	return true
}

// hasBadValues reports whether any value decoded since the counts were last reset was invalid for its column's type.
// It leaves out the columns of checkFit, whose bad values can only be in rejected rows.
func (s *scan) hasBadValues() bool {
	for i := range s.cols.Cols {
		isChecked := s.spec.Guessed && !s.table.IsStated(s.columns.need.Columns[i])
		if s.cols.BadValues(i) > 0 && !isChecked {
			return true
		}
	}
	return false
}
