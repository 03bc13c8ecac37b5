package diag

import "errors"

// Reason tells errors of one Kind apart, where a caller has to. An error that strict mode makes of a warning has the
// code of that warning as its reason.
type Reason string

// The reasons that are not codes of warnings.
const (
	NoTable      Reason = "NO_TABLE"
	NoDatabase   Reason = "NO_DATABASE"
	NoCatalog    Reason = "NO_CATALOG"
	NoFunction   Reason = "NO_FUNCTION"
	RunTime      Reason = "RUN_TIME"      // the statement ran for longer than it may
	TooLarge     Reason = "TOO_LARGE"     // the query needs more memory or disk than it may use
	ForeignFiles Reason = "FOREIGN_FILES" // the statement would remove files that winnow did not write

	DivisionByZero Reason = "DIVISION_BY_ZERO"
	OutOfRange     Reason = "OUT_OF_RANGE" // a number does not fit in its type
	InvalidCast    Reason = "INVALID_CAST"
)

// TableName is the name of a table. Database may be empty.
type TableName struct{ Database, Name string }

// WithNoTable says that e is about a table that does not exist, and returns e.
func (e *Error) WithNoTable(database, name string) *Error {
	e.Table = TableName{database, name}
	return e.WithReason(NoTable)
}

// WithReason sets the reason and returns e.
func (e *Error) WithReason(r Reason) *Error {
	e.Reason = r
	return e
}

// ReasonOf returns the reason of the first *Error in err's chain, or "".
func ReasonOf(err error) Reason {
	var e *Error
	if errors.As(err, &e) {
		return e.Reason
	}
	return ""
}
