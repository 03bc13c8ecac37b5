package hive

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// garbage returns the error for a response that violates the HiveServer2 protocol.
func (e *Engine) garbage(what string) error {
	return diag.Errorf(diag.Protocol, "%s does not respond like HiveServer2: %s", e.at.host, what).WithHint(otherwise)
}

const otherwise = "use the HiveServer2 port, and add ;transportMode=http or ;ssl=true if the server requires it"

// lost returns the error for a call that did not receive a complete response.
func (e *Engine) lost(ctx context.Context, err error) error {
	var known *diag.Error
	var other thrift.TApplicationException
	var protocol thrift.TProtocolException
	switch {
	case ctx.Err() != nil && !errors.Is(context.Cause(ctx), errSilent):
		return context.Cause(ctx)
	case ctx.Err() != nil:
		return diag.Errorf(diag.Unavailable, "%s at %s %w", e.Name(), e.at.host, errSilent).WithHint(otherwise)
	case errors.As(err, &known):
		return known
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return diag.Errorf(diag.Unavailable, "%s at %s closed the connection in the middle of a response", e.Name(), e.at.host)
	case errors.As(err, &other):
		return e.garbage(words(other.Error()))
	case strings.HasSuffix(err.Error(), "code: 401") || strings.HasSuffix(err.Error(), "code: 403"): // Thrift has no other sign of it
		return diag.Errorf(diag.Auth, "the server at %s refuses to authenticate %q: %w", e.at.host, e.cfg.User, err)
	case errors.As(err, &protocol) && protocol.TypeId() != thrift.UNKNOWN_PROTOCOL_EXCEPTION, strings.Contains(err.Error(), "code: 4"), strings.Contains(err.Error(), "frame size"):
		return e.garbage(err.Error())
	}
	return diag.Errorf(diag.Unavailable, "%s at %s does not respond: %w", e.Name(), e.at.host, err)
}

// kinds maps SQLSTATE prefixes to error codes, longest prefix first.
var kinds = []struct {
	state string
	kind  diag.Kind
}{
	{"42P01", diag.NotFound}, {"42S02", diag.NotFound}, {"42704", diag.NotFound}, {"42501", diag.Denied}, {"28", diag.Auth},
	{"22", diag.BadValue}, {"54", diag.Limit}, {"53", diag.Limit}, {"57014", diag.Cancelled},
}

// fault returns the error for a statement that was rejected or has failed, with the engine's own message.
func (e *Engine) fault(state, message string) error {
	kind := diag.Unsupported
	for _, k := range kinds {
		if strings.HasPrefix(state, k.state) {
			kind = k.kind
			break
		}
	}
	return diag.Errorf(kind, "%s could not run the query: %s", e.Name(), words(message))
}

// class matches a Java error message up to and including the last exception class name. The human-readable text follows the match.
var class = lazyregexp.New(`(?s)^.*\b[a-z][\w$]*(?:\.[\w$]+)+(?:Exception|Error): *`)

// words returns a Java error message without its class names, stack trace, plans and copy of the statement.
func words(message string) string {
	const cause = "\nCaused by: "
	if last := strings.LastIndex(message, cause); last >= 0 && strings.Contains(message, "Vertex failed") { // Tez reports the location first, then the cause
		message = message[last+len(cause):]
	}
	for _, end := range []string{"\n\tat ", "\n\n== SQL", "\n\nDriver stacktrace:", ";\n"} {
		message, _, _ = strings.Cut(message, end)
	}
	if rest := strings.TrimSpace(class().ReplaceAllString(message, "")); rest != "" {
		message = rest
	}
	message = strings.TrimPrefix(strings.TrimSpace(message), "Error running query: ")
	if message == "" {
		return "no reason was given"
	}
	return message
}
