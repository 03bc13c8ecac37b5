package diag

import (
	"net/http"

	"google.golang.org/grpc/codes"
)

// answer holds the status codes by which an error of one Kind is reported to other programs.
type answer struct {
	grpc codes.Code
	http int // status
	exit int // exit code of the process, as documented in the manual
}

// answers maps each Kind to its status codes.
var answers = map[Kind]answer{
	Syntax:      {codes.InvalidArgument, http.StatusBadRequest, 1},
	Unknown:     {codes.NotFound, http.StatusNotFound, 1},
	Type:        {codes.InvalidArgument, http.StatusBadRequest, 1},
	Unsupported: {codes.Unimplemented, http.StatusBadRequest, 1},
	NotFound:    {codes.NotFound, http.StatusNotFound, 1},
	Exists:      {codes.AlreadyExists, http.StatusConflict, 1},
	Denied:      {codes.PermissionDenied, http.StatusForbidden, 1},
	Auth:        {codes.Unauthenticated, http.StatusUnauthorized, 3},
	Limit:       {codes.ResourceExhausted, http.StatusTooManyRequests, 1},
	BadFile:     {codes.DataLoss, http.StatusBadRequest, 1},
	BadValue:    {codes.InvalidArgument, http.StatusBadRequest, 1},
	Changed:     {codes.Aborted, http.StatusConflict, 1},
	Throttled:   {codes.Unavailable, http.StatusServiceUnavailable, 1},
	Unavailable: {codes.Unavailable, http.StatusServiceUnavailable, 3},
	Lost:        {codes.Internal, http.StatusInternalServerError, 1},
	Cancelled:   {codes.Canceled, http.StatusInternalServerError, 130},
	Timeout:     {codes.DeadlineExceeded, http.StatusGatewayTimeout, 124},
	Config:      {codes.InvalidArgument, http.StatusBadRequest, 2},
	Protocol:    {codes.Internal, http.StatusInternalServerError, 3},
	Conflict:    {codes.Aborted, http.StatusConflict, 1},
	Internal:    {codes.Internal, http.StatusInternalServerError, 70},
}

// answer returns the status codes of k. A Kind that only another version of winnow knows is reported as Internal.
func (k Kind) answer() answer {
	if a, ok := answers[k]; ok {
		return a
	}
	return answers[Internal]
}

// GRPC returns the gRPC status code for errors of kind k.
func (k Kind) GRPC() codes.Code { return k.answer().grpc }

// HTTP returns the HTTP status for errors of kind k.
func (k Kind) HTTP() int { return k.answer().http }

// ExitCode returns the exit code of a command that fails with an error of kind k.
func (k Kind) ExitCode() int { return k.answer().exit }
