package bind

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/warning"
)

// Queries that were written for a table of strings parse times which inference has parsed already. This file gives such
// a call the value that it has for the text in the file. It becomes a conversion, which prunes as the column does.

// timeParsers has the functions that parse their first argument, with the syntax of their patterns.
var timeParsers = map[string]func(string) (*javatime.Format, error){
	"from_iso8601_timestamp": nil, "from_iso8601_timestamp_nanos": nil, "from_iso8601_date": nil,
	"parse_datetime": javatime.NewJoda, "date_parse": javatime.NewMySQL, "try_strptime": javatime.NewPercent,
	"unix_timestamp": javatime.New, "to_unix_timestamp": javatime.New,
	"to_timestamp": javatime.NewSpark, "to_date": javatime.NewSpark, funcs.TeradataFormat: javatime.NewTeradata,
}

func isParsedTime(x expr.Expr) bool {
	return datatype.IsTimestamp(x.Type()) || x.Type().ID() == arrow.DATE32
}

// sourceOf returns the source of x, or of the column of which x is a field. It is zero for other expressions.
func (b *binder) sourceOf(x expr.Expr) source {
	switch x := x.(type) {
	case *expr.Column:
		return b.sources[x.Source]
	case *expr.Call:
		if x.Name == "getfield" {
			return b.sourceOf(x.Args[0])
		}
	}
	return source{}
}

// reparsed binds a call that parses a date or timestamp. It returns nil for other calls.
func (p *exprContext) reparsed(m *exprBuilder, name string, args []expr.Expr) expr.Expr {
	compile, parses := timeParsers[p.b.usualName(name)]
	if !parses || len(args) == 0 || !isParsedTime(args[0]) {
		return nil
	}
	x := args[0]
	zoneMatters := datatype.IsTimestamp(x.Type()) && !eventtime.IsUTC(p.b.env.Session.Zone)
	isInUTC := zoneMatters && slices.ContainsFunc(args[1:], func(e expr.Expr) bool { return readsZone(e, compile) })
	_, refused := meaning.NewCall(name, args, m.At)
	if isRight := refused == nil && (!isInUTC || p.b.sourceOf(x).table == nil); isRight {
		return nil
	}
	ofText := m.Call(name, slices.Concat([]expr.Expr{m.Cast(x, datatype.String)}, args[1:])...)
	if m.Err != nil {
		return nil
	}
	to, value := ofText.Type(), m.Cast(x, datatype.Timestamp)
	if readsMillis := name != p.b.usualName(name) && !strings.HasSuffix(name, "_nanos"); readsMillis {
		value = m.Call("date_trunc", expr.String("millisecond"), value)
	}
	switch {
	case datatype.IsNumeric(to):
		return m.Call(name, inUTC(m, value))
	case isInUTC:
		return fromUTC(m, value, to)
	case zoneMatters && compile == nil && to.ID() != arrow.DATE32:
		return p.fromParsedISO(m, x, value, to)
	}
	return m.Cast(value, to)
}

// fromParsedISO returns value, which is x with the digits of the type to, as that type. x is in UTC if its text had an
// offset, and else on the clock of the session.
func (p *exprContext) fromParsedISO(m *exprBuilder, x, value expr.Expr, to arrow.DataType) expr.Expr {
	table := p.b.sourceOf(x).table
	if pattern := table.TimePattern(); strings.HasSuffix(pattern, "Z") {
		return fromUTC(m, value, to)
	} else if pattern != "" || len(p.b.sources) == 0 {
		return m.Cast(value, to)
	}
	record := p.recordOf(table)
	if isKey := p.groups != nil && p.groups.known.Has(x); record == nil || isKey {
		p.b.warn(warning.TimeColumn.New("it is not known here whether a parsed time was written with an offset, such as " +
			"Z or +02:00, so that is assumed: if it was not, leave out from_iso8601_timestamp"))
		return fromUTC(m, value, to)
	}
	local := m.Call(funcs.EventTime, x, expr.String(""), expr.Bool(false), record, expr.Null(datatype.Timestamp))
	if !datatype.IsZoned(to) {
		return local
	}
	return m.When(m.Call("=", local, x), m.Cast(value, to), fromUTC(m, value, to))
}

// fromUTC returns a timestamp in UTC as the type to. If that has no zone, it is on the clock of the session.
func fromUTC(m *exprBuilder, x expr.Expr, to arrow.DataType) expr.Expr {
	if x = inUTC(m, x); !datatype.IsZoned(to) {
		x = m.Cast(x, datatype.TimestampLTZ)
	}
	return m.Cast(x, to)
}

// inUTC returns the instant of a timestamp that a reader has converted to UTC.
func inUTC(m *exprBuilder, x expr.Expr) expr.Expr {
	return m.Call(dialect.Athena.Functions+"with_timezone", x, expr.String("UTC"))
}

// readsZone reports whether pattern is a constant with a field for an offset or a zone.
func readsZone(pattern expr.Expr, compile func(string) (*javatime.Format, error)) bool {
	text, isConstant := expr.LiteralText(pattern)
	if !isConstant || compile == nil {
		return false
	}
	f, err := compile(text)
	if err != nil { // parse_datetime has Java's letters in Hive's dialect
		f, err = javatime.New(text)
	}
	return err == nil && f.HasZone() // the function reports an invalid pattern
}

// epochUnits has the functions of Unix times, with their units in a second.
var epochUnits = map[string]int64{"from_unixtime": 1, "from_unixtime_ms": 1e3}

// parsedEpoch returns the timestamp column in e, if e is that column or scales it to seconds, as in
// cast(ts / 1000 as bigint). whole is set if that drops the fraction.
func (p *exprContext) parsedEpoch(e ast.Expr) (x expr.Expr, whole bool) {
	switch e := e.(type) {
	case *ast.Name:
		x, err := p.name(e.Parts) // an error recurs when the call is bound as usual
		if err == nil && datatype.IsTimestamp(x.Type()) && p.b.sourceOf(x).table != nil {
			return x, false
		}
	case *ast.Cast:
		if _, scales := e.X.(*ast.Binary); scales && strings.Contains(e.Type.Name, "int") {
			x, _ = p.parsedEpoch(e.X)
			return x, true
		}
	case *ast.Binary:
		divisor, isLiteral := e.R.(*ast.Literal)
		if !isLiteral || e.Op != ast.OpDivide && e.Op != ast.OpDiv {
			break
		}
		digits, hasFraction := strings.CutSuffix(divisor.Text, ".0")
		if slices.Contains([]string{"1000", "1000000", "1000000000"}, digits) {
			x, _ = p.parsedEpoch(e.L)
			return x, !hasFraction
		}
	}
	return nil, false
}

// fromParsedEpoch binds a function of a Unix time that has been read as a timestamp. It returns nil for other calls.
func (p *exprContext) fromParsedEpoch(name string, e *ast.Call) (expr.Expr, error) {
	perSecond := epochUnits[p.b.usualName(name)]
	if perSecond == 0 || len(e.Args) == 0 || p.match != nil {
		return nil, nil
	}
	x, whole := p.parsedEpoch(e.Args[0])
	if x == nil {
		return nil, nil
	}
	others, err := p.exprs(e.Args[1:])
	if err != nil {
		return nil, err
	}
	m := build(e.Span())
	switch takesFraction := name != p.b.usualName(name); {
	case perSecond > 1:
		x = m.Call("to_epoch_milli", x)
	case takesFraction && !whole:
		x = m.Call("to_unixtime", inUTC(m, x))
	default:
		x = m.Call("unix_timestamp", inUTC(m, x))
	}
	x = m.Call(name, slices.Insert(others, 0, x)...)
	return x, m.Err
}
