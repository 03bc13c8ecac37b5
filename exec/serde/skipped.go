package serde

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/exec/csvform"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file checks whether the lines that a table skips are rows.

// checkSkipped warns if the last line that the table skips as its header is data.
func (l *headCheck) checkSkipped(path string, warn warning.Func) {
	if len(l.skipped) == 0 || string(l.skipped) == l.t.lastHeader { // most files have the same
		return
	}
	reason := l.whySkippedIsData()
	if reason == "" {
		l.t.lastHeader = string(l.skipped)
		return
	}
	warn(warning.RowAsHeader.Newf("%s seems to have no header, but the line %q is skipped as one, although %s: "+
		"run winnow doctor", path, excerpt(l.skipped), reason))
}

// whySkippedIsData returns "" unless it is sure that l.skipped is data.
func (l *headCheck) whySkippedIsData() string {
	known := l.t.Known()
	if l.sep == 0 {
		hasTypes := slices.ContainsFunc(known.Columns, func(c csvform.Declared) bool { return c.Typed })
		if (hasTypes || l.t.Format.JSON) && l.t.readsAsRow(l.skipped) {
			return "it fits the columns"
		}
		return ""
	}
	first, below := l.row(l.skipped), slices.Collect(l.rows)
	isTitle := len(first.Fields) < min(l.columns, cmp.Or(csvform.UsualWidth(below), l.columns))
	if v := known.Judge(first, below); v.Sure && !v.Header && !isTitle {
		return v.Reason()
	}
	return ""
}

// CheckFooter warns if the table skips a row as its footer, because the real footer is blank and is ignored. Early
// versions wrote such footers. r has reached the end of its file.
func (t *Table) CheckFooter(path string, r *textfile.Reader, warn warning.Func) {
	line := r.FooterAboveBlank()
	if len(line) == 0 {
		return
	}
	isFiller := bytes.Equal(line, bytes.TrimSpace(t.filler()))
	if !isFiller && !t.dialect().IsCalledTotal(line) && t.readsAsRow(line) {
		warn(warning.RowAsFooter.Newf("%s ends with a blank line, so the line %q above it is skipped as the footer, "+
			"although it fits the columns: if the footer is blank, unset '%s'", path, excerpt(line), property.Footer.Key))
	}
}

func excerpt(line []byte) []byte { return line[:min(len(line), 80)] }

// dialect returns how the records of the file that was opened last are cut.
func (t *Table) dialect() csvform.Dialect {
	if t.form != nil {
		return t.form.Dialect
	}
	return csvform.Dialect{Sep: t.sep}
}

// readsAsRow reports whether rec gives a row with some value and without any fault.
func (t *Table) readsAsRow(rec []byte) bool {
	need := Need{Named: true}
	for i := range t.Types {
		need.Columns = append(need.Columns, i)
	}
	out := t.NewColumns(need)
	d, err := t.NewDecoder(need)
	if err != nil || d.Decode(bytes.Clone(rec), out) != nil || out.Rows() == 0 {
		return false // a table that cannot read it loses no row
	}
	c := out.Counts
	faults, values := c.BadRows+c.FewFields+c.NoDelimiter+c.ExtraFields, 0
	for i, column := range out.Cols {
		faults += out.BadValues(i)
		if !column.IsNull(0) {
			values++
		}
	}
	isOneField := t.sep != 0 && len(t.Types) > 1 && bytes.IndexByte(rec, t.sep) < 0
	return faults == 0 && values > 0 && !isOneField
}

// GuessesBlankRows reports whether rows without values are skipped although the table does not ask for that.
func (t *Table) GuessesBlankRows() bool { return t.skipsBlank && !property.SkipBlank.Get(t.spec.props) }
