package warning

import (
	"slices"

	"github.com/winnowdb/winnow/proto/diag"
)

// AffectsResult reports whether w says that rows are missing or that values are changed.
func (w Warning) AffectsResult() bool { return w.Class != Advice }

// AffectsResult reports whether any of the warnings does.
func (l List) AffectsResult() bool { return slices.ContainsFunc(l, Warning.AffectsResult) }

// Affecting returns the warnings that affect the result, grouped. They are what the reader of a report is told.
func (l List) Affecting() List { return l.Where(Warning.AffectsResult).Grouped() }

// IsNote reports whether w only describes what happened. Correct statements on clean data have notes.
func (w Warning) IsNote() bool {
	return w.Note || w.Code == Inferred || w.Code == RenamedColumn || w.Code == ConvertedToUTC
}

// IsReceipt reports whether w says what its statement has removed. It reaches all clients as a warning does, but people
// are shown it as a note.
func (w Warning) IsReceipt() bool { return w.Code == Trashed }

// KeptByDrop returns the warning that a DROP has left files of a table in place. No other OldFiles names a table.
func KeptByDrop(table, format string, args ...any) Warning {
	return OldFiles.Newf(format, args...).OnTable(table)
}

// EarlierRows returns the warning that a new table begins with the rows of earlier runs. No other SharedFolder names a
// table without a file.
func EarlierRows(table, folder string) Warning {
	const text = "%s begins with the rows that earlier runs wrote in %s: write CREATE OR REPLACE TABLE for an empty table, " +
		"or CREATE TABLE IF NOT EXISTS to continue with them"
	return SharedFolder.Newf(text, table, folder).OnTable(table)
}

// ShownWhenQuiet reports whether a shell prints w although it hides warnings. A script that relies on an empty folder
// has no other way to notice KeptByDrop or EarlierRows, and a statement may skip files only because it says so.
func (w Warning) ShownWhenQuiet() bool {
	keptByDrop := w.Code == OldFiles && w.Table != ""
	skippedByGuess := w.Code == PrunedByPath || (w.Code == OtherKinds && !w.Note)
	earlierRows := w.Code == SharedFolder && w.Table != "" && w.File == ""
	keepsOldRows := keptByDrop || earlierRows || w.Code == NotDeleted
	lacksRows := w.Code == ClosedFiles || w.Code == NotReturned
	return keepsOldRows || skippedByGuess || lacksRows
}

// errorKinds has the error code for a warning of each class.
var errorKinds = map[Class]diag.Kind{RowsMissing: diag.BadFile, ValuesChanged: diag.BadValue, Advice: diag.Config}

// Refusal returns the error with which strict mode ends a statement that has the warnings l, or nil if it accepts them.
// The reason of the error is the code of the most severe warning.
func Refusal(l List) error { return RefusalBy("the setting winnow.strict", l) }

// RefusalBy is like Refusal, but names what has asked for strictness.
func RefusalBy(cause string, l List) error {
	refused := l.Where(func(w Warning) bool { return w.AffectsResult() || w.Code == IgnoredOption || w.mistake })
	if len(refused) == 0 {
		return nil
	}
	w := refused.Grouped()[0]
	if w.Code == ClosedFiles && w.File != "" {
		return ClosedError(w.File)
	}
	kind, known := errorKinds[w.Class]
	if !known || w.mistake {
		kind = diag.BadValue
	}
	return diag.Errorf(kind, "%s", w.Text).
		WithReason(diag.Reason(w.Code)).WithHint("without %s this is the warning %s", cause, w.Code)
}

// Ignored returns the warning for an option that has the error err, but that earlier versions accepted.
func Ignored(err *diag.Error) Warning {
	text := "an option is not applied: " + err.Msg
	if err.Hint != "" {
		text += ": " + err.Hint
	}
	return IgnoredOption.New(text)
}

// Refused returns the kind of warning that err stands for, if strict mode has made one an error.
func Refused(err error) (Kind, bool) {
	kind, ok := kinds[Code(diag.ReasonOf(err))]
	return kind, ok
}

// AboutWritten reports whether warnings with the code c quote only rows that their statement writes.
func (c Code) AboutWritten() bool { return c == WrittenRows || c == WrittenValues }

// Restricted returns the warnings for a user who may see only a part of the data. They say that the result is affected
// and how, without values, names, paths or counts.
func (l List) Restricted() (out List) {
	for _, w := range l {
		switch {
		case w.Code.AboutWritten(), w.IsReceipt(): // a receipt names only what its user may see
			out.Add(w)
		case w.AffectsResult():
			text := "the result may be incomplete: " + w.Code.Meaning() +
				"; an administrator finds the details in sys.queries"
			out.AddNew(Warning{Code: w.Code, Class: w.Class, Text: text})
		}
	}
	return out
}
