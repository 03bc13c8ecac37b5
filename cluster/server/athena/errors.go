package athena

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/winnowdb/winnow/cluster/statement/systables"
	"github.com/winnowdb/winnow/proto/diag"
)

// apiError is the failure of a request. SDKs retry those with a status of 500 or more, and TooManyRequestsException.
type apiError struct {
	status  int
	Type    string `json:"__type"`
	Message string
	Code    string `json:"AthenaErrorCode,omitempty"`
	Reason  string `json:",omitempty"`
}

func (e *apiError) Error() string { return e.Type + ": " + e.Message }

func invalid(code, format string, args ...any) *apiError {
	return &apiError{status: http.StatusBadRequest, Type: "InvalidRequestException", Code: code, Message: fmt.Sprintf(format, args...)}
}

func invalidInput(format string, args ...any) *apiError {
	return invalid("INVALID_INPUT", format, args...)
}

func accessDenied(message string) *apiError {
	return &apiError{status: http.StatusForbidden, Type: "AccessDeniedException", Message: message}
}

// apiErrorOf converts an error of the engine.
func apiErrorOf(err error) *apiError {
	if e, ok := errors.AsType[*apiError](err); ok {
		return e
	}
	switch diag.KindOf(err) {
	case diag.Denied, diag.Auth:
		return accessDenied(err.Error())
	case diag.Unavailable, diag.Throttled, diag.Lost:
		return &apiError{status: http.StatusServiceUnavailable, Type: "InternalServerException", Message: err.Error()}
	case diag.Internal:
		return &apiError{status: http.StatusInternalServerError, Type: "InternalServerException", Message: err.Error()}
	}
	return invalidInput("%v", err)
}

// failure is Athena's description of why a statement has failed.
type failure struct {
	ErrorCategory int
	ErrorType     int
	Retryable     bool
	ErrorMessage  string
}

// The categories of failures.
const (
	systemError = 1
	userError   = 2
)

// errorTypes has the numbers of Athena's error catalog, by Trino's name of the error. Those below 1000 are system errors.
var errorTypes = map[string]int{
	"SYNTAX_ERROR": 1006, "COLUMN_NOT_FOUND": 1006, "TYPE_MISMATCH": 1002, "NOT_SUPPORTED": 1200, "NOT_FOUND": 1300,
	"TABLE_NOT_FOUND": 1301, "SCHEMA_NOT_FOUND": 1301, "FUNCTION_NOT_FOUND": 1303, "ALREADY_EXISTS": 1112,
	"PERMISSION_DENIED": 1500, "INVALID_FUNCTION_ARGUMENT": 1106, "HIVE_BAD_DATA": 1001, "EXCEEDED_TIME_LIMIT": 206,
	"DIVISION_BY_ZERO": 1001, "INVALID_CAST_ARGUMENT": 1100, "NUMERIC_VALUE_OUT_OF_RANGE": 1100,
	"EXCEEDED_LOCAL_MEMORY_LIMIT": 0, "REMOTE_HOST_GONE": 100, "GENERIC_INTERNAL_ERROR": 100,
}

// failureOf describes err, whose position refers to sql. changed means that the statement has had an effect.
func failureOf(sql string, err error, changed bool) *failure {
	const otherUserError = 1000
	kind := diag.KindOf(err)
	name := systables.TrinoErrorOf(kind, diag.ReasonOf(err)).Name
	f := &failure{ErrorCategory: userError, ErrorType: otherUserError, ErrorMessage: name + ": " + located(sql, err)}
	if number, ok := errorTypes[name]; ok {
		f.ErrorType = number
	}
	if f.ErrorType < otherUserError {
		f.ErrorCategory = systemError
	}
	passing := kind == diag.Throttled || kind == diag.Unavailable || kind == diag.Lost
	f.Retryable = passing && !changed
	return f
}

// located returns the message of err after its position in sql, as in "line 1:8: …".
func located(sql string, err error) string {
	text := strings.TrimPrefix(err.Error(), string(diag.KindOf(err))+": ")
	d, _ := errors.AsType[*diag.Error](err)
	if span := cmp.Or(d, &diag.Error{}).Span; span != (diag.Span{}) && span.Start <= len(sql) {
		line, column := diag.Position(sql, span.Start)
		return fmt.Sprintf("line %d:%d: %s", line, column, text)
	}
	return text
}
