package expr

import (
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file watches calls that may be of no use in any row: they parse no time, read Unix times in the wrong unit, seek
// NULL among empty strings, or keys in plain text. One good row refutes that (see warning.Doubt), so sound values cost
// one test for each batch. Unlike the checks of implicit.go, a watch does not restrict the optimizer.

// watch is the state of a watched call. The zero value watches nothing.
type watch struct {
	subject string         // the call as the binder has seen it, which identifies it in all tasks
	unit    funcs.UnixUnit // 0 unless the first argument is a Unix time
}

func (c *Call) unixUnit() funcs.UnixUnit {
	if f := funcs.FindScalar(c.Name); f != nil {
		return funcs.UnixUnitOf(f, c)
	}
	return 0
}

func (c *Call) watchAs(subject string) {
	if subject != "" && len(c.Args) > 0 {
		c.watch = watch{fmt.Sprintf("%.200s", strings.ToValidUTF8(subject, "?")), c.unixUnit()}
	}
}

// WatchTimes watches c, which the binder has just made, if it reads times, and reports whether it does.
func (c *Call) WatchTimes() bool {
	if len(c.Args) == 0 || len(c.Lambdas) > 0 {
		return false
	}
	reader := c
	isCastByName := c.Traits().Converts || (datatype.IsMoment(c.T) && c.Name == datatype.Name(c.T))
	if cast, ok := c.Args[0].(*Call); ok && isCastByName && cast.Name == CastName && datatype.IsMoment(cast.T) {
		reader = cast
	}
	isOfTimes := funcs.IsOfTimes(c.Name) || (datatype.IsMoment(c.T) && (isCastByName || c.Name == CastName))
	warnsOfEach := reader.check != noCheck || warnsItself(reader.Args[0])
	if parses := isOfTimes && datatype.IsText(reader.Args[0].Type()); (parses && !warnsOfEach) || c.unixUnit() > 0 {
		written := *c
		written.Name = strings.TrimPrefix(c.Name, "try_") // the statement has an alias such as strptime
		written.Args = append([]Expr{uncast(c.Args[0])}, c.Args[1:]...)
		reader.watchAs(strings.ReplaceAll(Written(&written), dialect.Athena.Functions, ""))
	}
	return reader.IsWatched()
}

// uncast returns e without the cast that its function may have added.
func uncast(e Expr) Expr {
	if cast, ok := e.(*Call); ok && cast.Name == CastName && cast.At == cast.Args[0].Span() {
		return cast.Args[0]
	}
	return e
}

// IsNullTest reports whether c is IS NULL or IS NOT NULL.
func (c *Call) IsNullTest() bool { return c.Name == "isnull" || c.Name == "isnotnull" }

// WatchEmptyStrings watches the null test c, which the binder has just made.
func (c *Call) WatchEmptyStrings() { c.watchAs(Print(c.Args[0])) }

// WatchJSON watches c, which reads a key of the text called name.
func (c *Call) WatchJSON(name string) { c.watchAs(name) }

// TakeWatch gives c the watch of the call that it replaces.
func (c *Call) TakeWatch(replaced *Call) { c.watch = replaced.watch }

func (c *Call) readsJSON() bool { return c.Name == funcs.JSONAs || c.Name == funcs.JSONAt }

// IsWatched reports whether c gives advice only if it is evaluated.
func (c *Call) IsWatched() bool { return c.watch.subject != "" }

// TrustFallbacks ends the watches of the times for whose NULL a statement provides anywhere. all are its expressions,
// which it changes, and valuesOf returns those from which a column takes its values.
func TrustFallbacks(all []Expr, valuesOf func(column uint32) []Expr) {
	var watched []*Call
	trusted, followed := map[string]bool{}, map[uint32]bool{}
	var visit func(list []Expr, expectsNull bool)
	visit = func(list []Expr, expectsNull bool) {
		for _, e := range list {
			switch e := e.(type) {
			case *Column:
				if expectsNull && !followed[e.ID] {
					followed[e.ID] = true
					visit(valuesOf(e.ID), true)
				}
			case *Call:
				if e.IsWatched() && !e.IsNullTest() && !e.readsJSON() {
					watched = append(watched, e)
					trusted[e.watch.subject] = trusted[e.watch.subject] || expectsNull
				}
				visit(e.Args, expectsNull || e.IsNullTest() || e.Name == "try" || e.Name == "coalesce" || e.guards())
				for _, l := range e.Lambdas {
					visit([]Expr{l.Body}, expectsNull)
				}
			default:
				visit(Children(e), expectsNull)
			}
		}
	}
	visit(all, false)
	for _, call := range watched {
		if trusted[call.watch.subject] {
			call.watch = watch{}
		}
	}
}

// judge reports what a batch shows about the watched call c.
func (c *Call) judge(report warning.Func, args []funcs.Vec, result arrow.Array) {
	values, subject, example := args[0].Array, c.watch.subject, -1
	var texts *array.Binary
	if datatype.IsText(values.DataType()) {
		texts = array.NewBinaryData(values.Data())
		defer texts.Release()
	}
	seeksNull := c.IsNullTest()
	for i := range values.Len() {
		var refutes, supports bool
		switch {
		case values.IsNull(i):
			refutes = seeksNull
		case c.watch.unit > 0:
			factor := c.watch.unit.Correction(values, i)
			refutes, supports = factor == 1, factor != 0
		case texts == nil:
			return
		case seeksNull:
			supports = texts.ValueLen(i) == 0
		case c.readsJSON(): // the call itself warns of malformed JSON
			refutes, supports = funcs.BeginsLikeJSON(texts.Value(i)), example < 0 && !funcs.IsBlank(texts.Value(i))
		default:
			isNull := func(arg funcs.Vec) bool { return arg.Null(i) }
			refutes = result.NullN() < result.Len()
			supports = example < 0 && !slices.ContainsFunc(args, isNull) && !funcs.IsBlank(texts.Value(i))
		}
		if refutes {
			report(warning.Doubt(subject, ""))
			return
		}
		if supports && example < 0 {
			example = i
		}
	}
	if example >= 0 {
		report(warning.Doubt(subject, c.advice(values, example)))
	}
}

func (c *Call) advice(values arrow.Array, example int) string {
	switch subject := c.watch.subject; {
	case c.watch.unit > 0:
		return c.watch.unit.Advice(subject, values, example)
	case c.IsNullTest():
		return fmt.Sprintf("the empty fields of %s are empty strings, not NULL: test nullif(%[1]s, '') instead", subject)
	case c.readsJSON():
		return fmt.Sprintf("%s is NULL in all rows, because the dot follows text that is not JSON, such as %.60q: "+
			"use regexp_extract or str_to_map", subject, datatype.Text(values, example))
	default:
		return fmt.Sprintf("%s is NULL for all its values, such as %.60q: "+
			"parse them with a pattern that fits, or accept that with try(…)", subject, datatype.Text(values, example))
	}
}
