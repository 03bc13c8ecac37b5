package optimize

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/warning"
)

// correctEpochs gives unix_timestamp and its like the instant of a timestamp that was written with a zone. Readers
// convert such a time to UTC, while these functions take it for a time of the session. Tables of Hive keep that.
//
// As in compareWithNow, the columns on the way from the scan get twins. Here a twin differs from its column exactly in
// the rows that had a zone. The session's clock would not do, because it shows one hour twice in autumn.
func correctEpochs(_ context.Context, env *Env, n logical.Node) (logical.Node, error) {
	if eventtime.IsUTC(env.Session.Zone) || !anyExpr(n, hasEpoch) {
		return n, nil
	}
	flow := newNowFlow(env.Session.Zone)
	_, err := rewriteUses(n, func(n logical.Node) (logical.Node, error) {
		if s, ok := n.(*logical.Scan); ok && !s.Table.ByPath && !meaning.IsLog(s.Table.Properties()) {
			return n, nil
		}
		return flow.visit(n)
	})
	if err != nil {
		return nil, err
	}
	epochs := flow.shiftedEpochs(n)
	if len(epochs) == 0 {
		return n, nil
	}
	flow.meeting, flow.met, flow.unsure = map[*expr.Call]bool{}, set{}, false // compareWithNow has dealt with those
	for call := range epochs {
		const doubtful = offClock | untraced
		flow.unsure = flow.unsure || flow.of(call)&doubtful == doubtful
		flow.noteMet(call)
	}
	return (&twinner{nowFlow: flow, env: env, epochs: epochs}).apply(n, warning.TimeColumn.Newf("a Unix time is "+
		"computed from a timestamp in the time zone %s, so it is shifted if the timestamp was written with an offset: "+
		"compute it directly on the table, or use to_epoch_milli for such timestamps", flow.zone))
}

// isEpoch reports whether e computes the Unix time of a timestamp, which it takes to be in the session's zone.
func isEpoch(e expr.Expr) bool {
	call, ok := e.(*expr.Call)
	names := []string{"unix_timestamp", "to_unix_timestamp", "to_unixtime"}
	takesTimestamp := ok && len(call.Args) > 0 && datatype.IsTimestamp(call.Args[0].Type())
	return takesTimestamp && slices.Contains(names, dialect.PlainName(call.Name))
}

func hasEpoch(e expr.Expr) bool { return isEpoch(e) || slices.ContainsFunc(expr.Children(e), hasEpoch) }

// shiftedEpochs returns the calls of the plan n that need a correction. Those whose shift the query undoes need none,
// unless it also returns their values.
func (f *nowFlow) shiftedEpochs(n logical.Node) map[*expr.Call]bool {
	var all, undoing []expr.Expr
	logical.Walk(n, func(n logical.Node) bool {
		eachExpr(n, func(e expr.Expr) { all = append(all, e) })
		return true
	})
	f.trace(all, func(e expr.Expr) bool {
		if f.undoesShift(e) {
			undoing = append(undoing, e)
		}
		return true
	})
	if w, ok := n.(*logical.Write); ok {
		n = w.Input
	}
	always := func(expr.Expr) bool { return true }
	epochs := f.trace(all, always)
	for call := range f.trace(undoing, always) {
		delete(epochs, call)
	}
	showsShift := func(e expr.Expr) bool { return !f.undoesShift(e) && !f.isDifference(e) }
	maps.Copy(epochs, f.trace(logical.Columns(n.Fields()), showsShift))
	return epochs
}

// trace returns the Unix times of stored timestamps from which the given expressions are computed. It skips the
// expressions for which enter is false.
func (f *nowFlow) trace(from []expr.Expr, enter func(expr.Expr) bool) map[*expr.Call]bool {
	found, seen := map[*expr.Call]bool{}, set{}
	for from = slices.Clone(from); len(from) > 0; from = from[1:] {
		expr.Walk(from[0], func(e expr.Expr) bool {
			if col, ok := e.(*expr.Column); ok && !seen[col.ID] {
				seen[col.ID], from = true, append(from, f.values[col.ID]...)
			}
			if isEpoch(e) && f.of(e)&(ofStored|zoneNamed) == ofStored {
				found[e.(*expr.Call)] = true
			}
			return enter(e)
		})
	}
	return found
}

// undoesShift reports whether e is right only if the Unix times in it stay shifted.
func (f *nowFlow) undoesShift(e expr.Expr) bool {
	call, ok := e.(*expr.Call)
	switch {
	case !ok || len(call.Args) == 0 || !datatype.IsNumeric(call.Args[0].Type()):
		return false
	case strings.HasPrefix(dialect.PlainName(call.Name), "from_unixtime"):
		// from_unixtime(unix_timestamp(t) div 300 * 300) is on the clock of t, unless the result has a zone.
		return !datatype.IsTimestampTZ(call.T)
	}
	// In unix_timestamp(t) > unix_timestamp(to_utc_timestamp(now(), 'CET')), the author has shifted the other side.
	isShifted := func(x expr.Expr) bool { return f.of(x)&zoneNamed != 0 || eventtime.ConvertsZone(x) }
	return relates(call) && slices.ContainsFunc(call.Args, isShifted)
}

// isDifference reports whether e subtracts two stored times, so that their shifts cancel out.
func (f *nowFlow) isDifference(e expr.Expr) bool {
	call, ok := e.(*expr.Call)
	isStored := func(x expr.Expr) bool { return f.of(x)&ofStored != 0 }
	return ok && dialect.PlainName(call.Name) == "-" && allOf(call.Args, isStored)
}

// zoneMark returns the twin of the timestamp x for correctEpochs. The arguments are those of onSessionClock.
func (t *twinner) zoneMark(x expr.Expr, zone string, text expr.Expr) expr.Expr {
	mark := t.Cast(expr.String("9000-01-01"), x.Type()) // no arithmetic or rounding makes it the time of a log
	switch {
	case zone == "UTC":
		return mark
	case text == nil:
		return x
	}
	// The conversion from another zone to UTC leaves only a time unchanged that had a zone of its own.
	inUTC := t.Call(funcs.EventTime, x, expr.String("+01:00"), expr.Bool(true), text, expr.Null(datatype.Timestamp))
	return t.Call("if", t.Call("=", inUTC, t.Cast(x, datatype.Timestamp)), mark, x)
}

// correctedEpoch returns the Unix time of call, in which a time that had a zone counts as UTC.
func (t *twinner) correctedEpoch(call *expr.Call) expr.Expr {
	x, twin := call.Args[0], t.convert(call.Args[0], true)
	if twin == x {
		return call
	}
	return t.Call("if", t.Call("=", twin, x), call, t.epochInUTC(call))
}

func (t *twinner) epochInUTC(call *expr.Call) expr.Expr {
	x := t.Cast(call.Args[0], datatype.WithDigits(datatype.Timestamp, 9))
	return t.Call(call.Name, t.Call(dialect.Athena.Functions+"with_timezone", x, expr.String("UTC")))
}

// epochBounds returns, for each of the conditions with one corrected Unix time, a weaker one that can skip files.
func (t *twinner) epochBounds(conds []expr.Expr) (bounds []expr.Expr) {
	for _, cond := range expr.Conjuncts(conds...) {
		count := 0
		inUTC := expr.Rewrite(cond, func(e expr.Expr) expr.Expr {
			if call, _ := e.(*expr.Call); t.epochs[call] {
				count++
				return t.epochInUTC(call)
			}
			return e
		})
		if count == 1 && len(expr.Columns(cond)) == 1 && !expr.IsVolatile(cond) {
			bounds = append(bounds, t.Call("or", cond, inUTC))
		}
	}
	return bounds
}
