// Package diag defines the errors that users see: an error code, a position in the statement or in the data, one sentence and a hint. An error is made where
// the problem is known, passes unchanged through planner, workers and front ends, and is formatted once, by the front end that shows it.
//
// Read Error first.
package diag

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/proto/diag/redact"
)

// Kind is the error code of an Error. Callers branch on it, and front ends map it to exit codes and gRPC status codes.
type Kind string

// The error codes. Only Throttled, Unavailable and Lost may be retried.
const (
	Syntax      Kind = "SYNTAX"
	Unknown     Kind = "UNKNOWN" // a name that does not exist
	Type        Kind = "TYPE"
	Unsupported Kind = "UNSUPPORTED"
	NotFound    Kind = "NOT_FOUND"
	Exists      Kind = "EXISTS"
	Denied      Kind = "DENIED"
	Auth        Kind = "AUTH"
	Limit       Kind = "LIMIT"
	BadFile     Kind = "BAD_FILE"
	BadValue    Kind = "BAD_VALUE"
	Changed     Kind = "CHANGED"
	Throttled   Kind = "THROTTLED"
	Unavailable Kind = "UNAVAILABLE"
	Lost        Kind = "LOST" // a worker or its response was lost
	Cancelled   Kind = "CANCELLED"
	Timeout     Kind = "TIMEOUT"
	Config      Kind = "CONFIG"
	Protocol    Kind = "PROTOCOL"
	Conflict    Kind = "CONFLICT"
	Internal    Kind = "INTERNAL"
)

// Span is the byte range [Start, End) of a statement. The zero Span means no position.
type Span struct{ Start, End int }

// Join returns the smallest span that covers both; a zero Span is ignored.
func (s Span) Join(t Span) Span {
	if s == (Span{}) {
		return t
	}
	if t == (Span{}) {
		return s
	}
	return Span{min(s.Start, t.Start), max(s.End, t.End)}
}

// Error is an error for the user.
type Error struct {
	Kind Kind
	Span Span   // the position in the statement, if any
	Msg  string // one sentence, lower case, no full stop; names quoted as typed
	Hint string // what to do, or ""
	Err  error  // cause, or nil

	Reason  Reason    // may be ""
	Table   TableName // for the reason NoTable
	Missing string    // the name of a column or field that does not exist; "": the error is about something else
	Misfit  *Misfit   // nil unless an inferred table does not fit a file

	Misspelt bool // an unknown name is a few edits away from a known one
}

// Misfit holds records that do not match an inferred table definition, in a query on a file path. The query can succeed once the table is inferred again
// with these records in the sample.
type Misfit struct {
	Location string // of the table, without secrets
	File     string
	Records  []byte // empty: the header of the file differs
	OfValue  bool   // a value does not fit the type of its column; otherwise the file has a new key or form
}

// Errorf returns an Error of kind k without a span. A %w verb sets Err. The result never matches io.EOF.
func Errorf(k Kind, format string, args ...any) *Error {
	err := fmt.Errorf(format, args...)
	cause := errors.Unwrap(err)
	if errors.Is(cause, io.EOF) {
		cause = notEOF{cause}
	}
	return &Error{Kind: k, Msg: err.Error(), Err: cause}
}

// notEOF matches all that its error matches except io.EOF. A dropped connection or a truncated file reports io.EOF,
// and readers would take that failure for the end of their rows.
type notEOF struct{ error }

func (e notEOF) Is(target error) bool { return target != io.EOF && errors.Is(e.error, target) }
func (e notEOF) As(target any) bool   { return errors.As(e.error, target) }

// At returns an Error of kind k at span s. It and WithHint are not inlined, because they have hundreds of callers and need not be fast.
//
//go:noinline
func At(s Span, k Kind, format string, args ...any) *Error {
	e := Errorf(k, format, args...)
	e.Span = s
	return e
}

// WithHint sets the hint and returns e.
//
//go:noinline
func (e *Error) WithHint(format string, args ...any) *Error {
	e.Hint = fmt.Sprintf(format, args...)
	return e
}

// Place returns a copy of err with its span set to s if err is an *Error without a span. It returns other errors unchanged.
func Place(err error, s Span) error {
	var e *Error
	if !errors.As(err, &e) || e.Span != (Span{}) {
		return err
	}
	placed := *e
	placed.Span = s
	return &placed
}

// Error returns the one-line form: KIND: message: hint.
func (e *Error) Error() string {
	s := string(e.Kind) + ": " + e.Msg
	if e.Hint != "" {
		s += ": " + e.Hint
	}
	return s
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// KindOf returns the kind of the first *Error in err's chain, Internal if there is none, and "" for nil.
func KindOf(err error) Kind {
	if err == nil {
		return ""
	}
	var e *Error
	if errors.As(err, &e) {
		return e.Kind
	}
	return Internal
}

// Render formats e for display: the error code and message with line:column, the line of sql that e.Span refers to, a caret under the span, and the
// hint. An error without a span takes one or two lines.
func (e *Error) Render(sql string) string {
	var b strings.Builder
	b.WriteString(string(e.Kind))
	b.WriteString(": ")
	if e.Span == (Span{}) || e.Span.Start > len(sql) {
		b.WriteString(e.Msg)
	} else {
		e.caret(&b, sql)
	}
	if e.Hint != "" {
		b.WriteString("\nhint: " + e.Hint)
	}
	return b.String()
}

func (e *Error) caret(b *strings.Builder, sql string) {
	line, col := Position(sql, e.Span.Start)
	fmt.Fprintf(b, "%d:%d: %s\n", line, col, e.Msg)
	start, end := strings.LastIndexByte(sql[:e.Span.Start], '\n')+1, len(sql)
	if i := strings.IndexByte(sql[e.Span.Start:], '\n'); i >= 0 {
		end = e.Span.Start + i
	}
	if end-start > redact.Longest {
		b.WriteString("(the line is too long to be shown)")
		return
	}
	width := utf8.RuneCountInString(sql[e.Span.Start:max(e.Span.Start, min(e.Span.End, end))])
	text := sql[start:end]
	if len(sql) <= redact.Longest { // a secret may begin on a line before
		text = strings.Split(redact.Aligned(sql), "\n")[line-1]
	} else {
		text = redact.Aligned(text)
	}
	text = strings.ReplaceAll(strings.TrimRight(text, "\r"), "\t", " ")
	prefix := fmt.Sprintf("%d | ", line)
	b.WriteString(prefix + text + "\n")
	b.WriteString(strings.Repeat(" ", len(prefix)+col-1) + strings.Repeat("^", max(1, width)))
}

// Position returns the 1-based line and column (in characters) of byte offset off in sql.
func Position(sql string, off int) (line, col int) {
	off = min(off, len(sql))
	before := sql[:off]
	line = 1 + strings.Count(before, "\n")
	col = 1 + utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:])
	return line, col
}
