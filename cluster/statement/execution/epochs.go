package execution

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// adviseOnEpochs gives advice where the bound plan n computes the Unix time of a timestamp that was written with a zone.
// Readers convert such a time to UTC, while unix_timestamp and its like take it for a time of the session. The values
// stay as they are, because queries rely on two shifts that cancel out.
func (s *Statement) adviseOnEpochs(ctx context.Context, n logical.Node) {
	if eventtime.IsUTC(s.Session.Zone) || s.hidden {
		return
	}
	lineage, sampled := logical.LineageOf(n), map[string]bool{}
	isZoned := func(f logical.StoredField) bool {
		key := fmt.Sprintln(f.Table.FullName(), f.Table.Location, f.Column, f.Path)
		if _, isKnown := sampled[key]; !isKnown {
			sampled[key] = f.Column == eventtime.UTCName || s.hadZone(ctx, f)
		}
		return sampled[key]
	}
	isShifted := func(e expr.Expr) bool {
		x := epochArgument(e)
		return x != nil && isInUTC(x, lineage, isZoned, map[uint32]bool{})
	}
	visit := func(e expr.Expr) bool {
		if call, ok := e.(*expr.Call); ok && cancelsShift(call, isShifted) {
			return false
		}
		if isShifted(e) {
			s.Warn(s.epochAdvice(expr.Written(epochArgument(e))))
			return false
		}
		return true
	}
	logical.Walk(n, func(n logical.Node) bool {
		logical.MapExprs(n, func(e expr.Expr) expr.Expr {
			for _, part := range expr.Conjuncts(e) {
				if !eventtime.UsesNow(part) { // the optimizer converts a time that meets the current time
					expr.Walk(part, visit)
				}
			}
			return e
		})
		return true
	})
}

// isInUTC reports whether the timestamp x is computed from a zoned field without a conversion of its zone.
func isInUTC(x expr.Expr, lineage logical.Lineage, isZoned func(logical.StoredField) bool, seen map[uint32]bool) bool {
	inputs := expr.Children(x)
	switch x := x.(type) {
	case *expr.Column:
		if seen[x.ID] || strings.HasSuffix(x.Name, eventtime.Name) {
			return false
		}
		seen[x.ID], inputs = true, lineage.Values(x.ID)
	case *expr.Call:
		if strings.HasSuffix(x.Name, "_utc_timestamp") || strings.HasSuffix(x.Name, "timezone") {
			return false
		}
	}
	return slices.ContainsFunc(lineage.Of(x, nil), isZoned) || slices.ContainsFunc(inputs, func(in expr.Expr) bool {
		return in != nil && datatype.IsTimestamp(in.Type()) && isInUTC(in, lineage, isZoned, seen)
	})
}

// epochArgument returns the timestamp whose Unix time e computes in the session's zone, or nil.
func epochArgument(e expr.Expr) expr.Expr {
	call, ok := e.(*expr.Call)
	if !ok || len(call.Args) == 0 {
		return nil
	}
	switch x := call.Args[0]; dialect.PlainName(call.Name) {
	case expr.CastName:
		return epochArgument(x)
	case "unix_timestamp", "to_unix_timestamp", "to_unixtime":
		if datatype.IsTimestamp(x.Type()) {
			return x
		}
	}
	return nil
}

// cancelsShift reports whether the result of call is right although it is computed from shifted Unix times.
func cancelsShift(call *expr.Call, isShifted func(expr.Expr) bool) bool {
	switch dialect.PlainName(call.Name) {
	case "from_unixtime":
		return !datatype.IsTimestampTZ(call.T) && isShifted(call.Args[0])
	case "-":
		return len(call.Args) == 2 && isShifted(call.Args[0]) && isShifted(call.Args[1])
	}
	return false
}

// hadZone reports whether f is in UTC because it was written with a zone. Tables that Hive could read do not count.
func (s *Statement) hadZone(ctx context.Context, f logical.StoredField) bool {
	t := f.Table
	if property.CopiedZone.Get(t.Props) == "UTC" {
		return eventtime.Of(t).ZoneOf(f.Column) == "UTC"
	}
	hasRecords := t.Handler == "" && t.Version == nil && serde.HasRecords(t.Format.Reader())
	if !hasRecords || !meaning.IsLog(t.Properties()) {
		return false
	}
	with, _, err := doctor.SampleOffsets(ctx, s.Set, t, eventtime.Field{Column: f.Column, Path: f.Path})
	return err == nil && with // the scan reports files that cannot be read
}

// epochAdvice returns the advice for the timestamp that the statement calls name.
func (s *Statement) epochAdvice(name string) warning.Warning {
	shiftIn := func(month time.Month) int {
		_, offset := time.Date(s.Session.Now.Year(), month, 1, 0, 0, 0, 0, s.Session.Zone).Zone()
		return -offset
	}
	shift := fmt.Sprint(shiftIn(time.January))
	if shiftIn(time.January) != shiftIn(time.July) {
		shift += fmt.Sprint(" or ", shiftIn(time.July))
	}
	name = strings.ReplaceAll(name, eventtime.UTCName, "`"+eventtime.UTCName+"`")
	right := "to_epoch_milli(" + name + ") div 1000"
	if s.Session.Athena() {
		right = "to_unixtime(with_timezone(" + name + ", 'UTC'))"
	}
	const text = "%s has times that were converted to UTC, but their Unix time is computed " +
		"as if they were in %s, so it is shifted by %s seconds: for such times, write %s"
	return warning.SuspiciousSQL.Newf(text, name, s.Session.Zone, shift, right)
}
