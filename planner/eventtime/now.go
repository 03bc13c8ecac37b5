package eventtime

import (
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
)

// IsNow reports whether e is the current time or date.
func IsNow(e expr.Expr) bool {
	call, ok := e.(*expr.Call)
	if !ok {
		return false
	}
	switch dialect.PlainName(call.Name) {
	case "current_timestamp", "now", "localtimestamp", "current_date":
		return true
	case "unix_timestamp":
		return len(call.Args) == 0
	}
	return false
}

// UsesNow reports whether a part of e is.
func UsesNow(e expr.Expr) (found bool) {
	expr.Walk(e, func(e expr.Expr) bool {
		found = found || IsNow(e)
		return !found
	})
	return found
}

// NamesZone reports whether e converts between zones, so that its author knows on which clock the result is.
func NamesZone(e expr.Expr) bool {
	call, ok := e.(*expr.Call)
	return ok && (strings.Contains(call.Name, "timezone") || strings.Contains(call.Name, "utc"))
}

// IsOnSessionClock reports whether e counts from the current time, and converts no zone.
func IsOnSessionClock(e expr.Expr) bool {
	converts := false
	expr.Walk(e, func(e expr.Expr) bool {
		converts = converts || NamesZone(e)
		return !converts
	})
	return !converts && UsesNow(e)
}
