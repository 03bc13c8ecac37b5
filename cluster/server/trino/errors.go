package trino

import (
	"errors"

	"github.com/winnowdb/winnow/cluster/statement/systables"
	"github.com/winnowdb/winnow/proto/diag"
)

// queryError is an error as represented in Trino's protocol. Clients choose which exception to raise based on Type.
type queryError struct {
	Message  string         `json:"message"`
	Code     int            `json:"errorCode"`
	Name     string         `json:"errorName"`
	Type     string         `json:"errorType"`
	Location *location      `json:"errorLocation,omitempty"`
	Failure  map[string]any `json:"failureInfo"`
}

type location struct {
	Line   int `json:"lineNumber"`
	Column int `json:"columnNumber"`
}

// queryErrorOf converts err, whose position refers to sql, to a queryError.
func queryErrorOf(sql string, err error) *queryError {
	e := systables.TrinoErrorOf(diag.KindOf(err), diag.ReasonOf(err))
	f := queryError{Message: err.Error(), Code: e.Code, Name: e.Name, Type: e.Type}
	f.Failure = failureInfo(diag.KindOf(err), f.Message)
	var d *diag.Error
	if errors.As(err, &d) {
		if d.Span != (diag.Span{}) && sql != "" && d.Span.Start <= len(sql) {
			line, col := diag.Position(sql, d.Span.Start)
			f.Location = &location{line, col}
		}
	}
	return &f
}

func failureInfo(kind diag.Kind, message string) map[string]any {
	return map[string]any{"type": "winnow." + string(kind), "message": message, "suppressed": []any{}, "stack": []any{}}
}
