package systables

import (
	"github.com/winnowdb/winnow/proto/diag"
)

// TrinoError is Trino's representation of an error code. Clients choose which exception to raise based on Type.
type TrinoError struct {
	Name string
	Code int
	Type string
}

var trinoErrors = map[diag.Kind]TrinoError{
	diag.Syntax:      {"SYNTAX_ERROR", 1, "USER_ERROR"},
	diag.Unknown:     {"COLUMN_NOT_FOUND", 47, "USER_ERROR"},
	diag.Type:        {"TYPE_MISMATCH", 58, "USER_ERROR"},
	diag.Unsupported: {"NOT_SUPPORTED", 13, "USER_ERROR"},
	diag.NotFound:    {"NOT_FOUND", 5, "USER_ERROR"},
	diag.Exists:      {"ALREADY_EXISTS", 34, "USER_ERROR"},
	diag.Denied:      {"PERMISSION_DENIED", 4, "USER_ERROR"},
	diag.BadValue:    {"INVALID_FUNCTION_ARGUMENT", 7, "USER_ERROR"},
	diag.Cancelled:   {"USER_CANCELED", 3, "USER_ERROR"},
	diag.Config:      {"INVALID_SESSION_PROPERTY", 14, "USER_ERROR"},
	diag.Limit:       {"EXCEEDED_LOCAL_MEMORY_LIMIT", 131079, "INSUFFICIENT_RESOURCES"},
	diag.Timeout:     {"EXCEEDED_TIME_LIMIT", 131075, "INSUFFICIENT_RESOURCES"},
	diag.BadFile:     {"HIVE_BAD_DATA", 16777216, "EXTERNAL"},
	diag.Unavailable: {"REMOTE_HOST_GONE", 65541, "EXTERNAL"},
}

// trinoReasons has the errors for which Trino has a finer code than winnow.
var trinoReasons = map[diag.Reason]TrinoError{
	diag.NoTable:    {"TABLE_NOT_FOUND", 46, "USER_ERROR"},
	diag.NoDatabase: {"SCHEMA_NOT_FOUND", 45, "USER_ERROR"},
	diag.NoCatalog:  {"CATALOG_NOT_FOUND", 44, "USER_ERROR"},
	diag.NoFunction: {"FUNCTION_NOT_FOUND", 6, "USER_ERROR"},
	diag.RunTime:    trinoErrors[diag.Timeout],

	diag.DivisionByZero: {"DIVISION_BY_ZERO", 8, "USER_ERROR"},
	diag.InvalidCast:    {"INVALID_CAST_ARGUMENT", 9, "USER_ERROR"},
	diag.OutOfRange:     {"NUMERIC_VALUE_OUT_OF_RANGE", 19, "USER_ERROR"},
}

// TrinoErrorOf returns Trino's error for a winnow error with code k and this reason.
func TrinoErrorOf(k diag.Kind, reason diag.Reason) TrinoError {
	if e, ok := trinoReasons[reason]; ok {
		return e
	}
	if e, ok := trinoErrors[k]; ok {
		return e
	}
	return TrinoError{"GENERIC_INTERNAL_ERROR", 65536, "INTERNAL_ERROR"}
}
