// Package warning defines what a statement reports although it succeeds. A warning is made where the problem is known,
// and has a code and a class, so that nothing has to decide by its wording. The class says whether the result can be
// trusted: strict mode, report guards and restricted users depend on it.
//
// Read Warning first, then codes.go.
package warning

import (
	"fmt"
	"strings"
)

// Class says what a warning means for the rows that its statement returns or stores.
type Class string

// The classes, from the most severe to the least.
const (
	RowsMissing   Class = "ROWS_MISSING"   // rows are left out, or are likely to be
	ValuesChanged Class = "VALUES_CHANGED" // values differ from those in the files, or rows are there in excess
	Advice        Class = "ADVICE"         // the rows are correct
)

// Code identifies a kind of warning. Codes are stable; texts are not.
type Code string

// Warning is one finding of a statement. Only Code, Class and Text are always set.
type Warning struct {
	Code   Code   `json:"code"`
	Class  Class  `json:"class"` // travels with the code, which a node of an earlier version may not know
	Table  string `json:"table,omitempty"`
	File   string `json:"file,omitempty"` // or folder
	Column string `json:"column,omitempty"`
	Count  int64  `json:"count,omitempty"` // of the affected values, rows or files; 0: not known
	Text   string `json:"message"`         // one sentence that names the place, in lower case, without a full stop
	More   int64  `json:"more,omitempty"`  // the number of similar warnings that a full List folded into this one
	Note   bool   `json:"note,omitempty"`  // see AsNote

	mistake bool // see AsMistake
}

// Func receives warnings.
type Func = func(Warning)

// Discard is a Func for work that is not part of a result.
func Discard(Warning) {}

// maxText bounds a text, which may quote a file.
const maxText = 4 << 10

// New returns a warning with the given text.
func (c Code) New(text string) Warning {
	if len(text) > maxText {
		text = text[:maxText] + "…"
	}
	return Warning{Code: c, Class: kinds[c].Class, Text: valid(text)}
}

// Newf is like New, but formats the text.
func (c Code) Newf(format string, args ...any) Warning { return c.New(fmt.Sprintf(format, args...)) }

// Unconverted returns the warning for strings that an implicit cast has turned into NULL.
func Unconverted(column, typeName string, example []byte) Warning {
	const text = "values of %s that are not of the type %s count as NULL, such as %.60q: " +
		"leave them out with WHERE, or use try_cast"
	return BadValues.Newf(text, column, typeName, example).OfColumn(column)
}

// isUnconverted reports whether w is about the values of a column in an expression, rather than in a file or a write.
func (w Warning) isUnconverted() bool {
	ofValues := w.Code == BadValues || w.Code == SuspiciousSQL || w.Code == TextOrder
	return ofValues && w.Column != "" && w.Table == "" && w.File == "" && w.Count == 0
}

// valid makes s fit for protocol buffers, which refuse strings that are not UTF-8.
func valid(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

// OnTable returns w with its table set.
func (w Warning) OnTable(name string) Warning {
	w.Table = valid(name)
	return w
}

// InFile returns w with its file set.
func (w Warning) InFile(path string) Warning {
	w.File = valid(path)
	return w
}

// OfColumn returns w with its column set.
func (w Warning) OfColumn(name string) Warning {
	w.Column = valid(name)
	return w
}

// Counting returns w with its count set.
func (w Warning) Counting(n int64) Warning {
	w.Count = n
	return w
}

// AsMistake returns w as advice that strict mode refuses, because the statement cannot mean what was intended. The mark
// does not leave the process.
func (w Warning) AsMistake() Warning {
	w.mistake = true
	return w
}

// AsNote returns w as a note. That is for assumptions and tuning advice: a warning needs a fault that was observed.
func (w Warning) AsNote() Warning {
	w.Class, w.Note = Advice, true
	return w
}

// String returns w as a terminal shows it.
func (w Warning) String() string {
	if w.IsNote() || w.IsReceipt() {
		return "note: " + w.Text
	}
	return "warning: " + w.Text
}

// Join returns the codes with commas between them.
func Join(codes []Code) (text string) {
	for _, c := range codes {
		text += "," + string(c)
	}
	return strings.TrimPrefix(text, ",")
}
