package bind

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// The types of an inferred table come from a sample, which must not decide whether a statement is valid. This file
// traces expressions to their places in such tables. If a use does not fit the type of a place, the statement is bound
// again with a table that reads the place as text. sampled.go binds the uses.

// place is a column of an inferred table, or a part of one.
type place struct {
	table *sampledTable
	steps []string // as for meaning.ShapeAt
}

type sampledTable struct {
	*catalog.Table
	key     string // in textPlaces
	hasJSON bool
}

// textPlaces has the steps of the places that a statement reads as text, by table.
type textPlaces map[string][][]string

// tracing is the state of this file.
type tracing struct {
	places    [][]place // by expr.Origin.Places - 1
	asText    textPlaces
	bindAgain bool        // asText has grown
	operands  []expr.Expr // of the expressions that are being bound; nil for one that has failed
}

// bindFitting calls bind with new binders until the tables fit the statement.
func bindFitting[T any](env *Env, bind func(*binder) (T, error)) (T, error) {
	refusals := map[diag.Span]error{}
	for b := newBinder(env); ; {
		bound, err := bind(b)
		b.memory.Close()
		if d, ok := errors.AsType[*diag.Error](err); ok && d.Kind == diag.Type {
			if refusals[d.Span] == nil {
				refusals[d.Span] = err
			}
			err = refusals[d.Span] // the first names the types that DESCRIBE shows
		}
		if !b.bindAgain {
			return bound, err
		}
		next := newBinder(env)
		next.asText, next.warned = b.asText, b.warned
		b = next
	}
}

// scan is scanAsDeclared for a user who may read all that the files hold.
func (b *binder) scan(t *catalog.Table, alias string, at diag.Span) relation {
	props := t.Properties()
	if t.Handler != "" || !property.Exact.Get(props) || !serde.HasRecords(t.Format.Reader()) {
		return b.scanAsDeclared(t, alias, at)
	}
	key := fmt.Sprintln(t.FullName(), t.Location, b.views, b.foreignText) // no user may change what a rule reads
	if b.asText[key] != nil {
		t = t.Clone()
	}
	for _, steps := range b.asText[key] {
		meaning.ReadAsText(t, steps)
	}
	table := &sampledTable{t, key, serde.MayMeetJSON(t.Format.Reader(), props)}
	n, stated := b.scanAsDeclared(t, alias, at).node.(*logical.Scan), property.Stated.Get(props)
	for i, c := range n.Columns {
		if c.Source == logical.Data && !slices.Contains(stated, c.Field.Name) {
			n.Columns[i].Field.Places = b.numbered([]place{{table, []string{c.Field.Name}}})
		}
	}
	return relation{node: n, cols: columnsOf(n, alias)}
}

// numbered returns the value of expr.Origin.Places for places.
func (b *binder) numbered(places []place) int32 {
	if len(places) == 0 {
		return 0
	}
	b.places = append(b.places, places)
	return int32(len(b.places))
}

func below(places []place, step string) (parts []place) {
	for _, p := range places {
		parts = append(parts, place{p.table, append(slices.Clip(p.steps), strings.ToLower(step))})
	}
	return parts
}

// anyKey is the step to the values of a map whose keys are not known.
const anyKey = "*"

// choosers are functions that return one of their arguments.
var choosers = []string{"coalesce", "nvl", "nullif", "if"}

// placesOf returns the places whose values x has, or nil if it computes others.
func (b *binder) placesOf(x expr.Expr) []place {
	if len(b.places) == 0 {
		return nil
	}
	switch x := x.(type) {
	case *expr.Column:
		if x.Places > 0 {
			return b.places[x.Places-1]
		}
	case *expr.Case:
		return b.placesAmong(x.T, expr.Children(x))
	case *expr.Call:
		return b.placesOfCall(x)
	}
	return nil
}

func (b *binder) placesOfCall(x *expr.Call) []place {
	switch name := dialect.PlainName(x.Name); {
	case name == funcs.JSONAs, name == funcs.WrittenValue:
		return b.placesOf(beforeText(x.Args[0]))
	case name == "getfield" && x.Args[0].Type().ID() == arrow.LIST:
		return nil
	case name == "getfield", name == "index", name == "element_at":
		if key, isKey := expr.LiteralText(x.Args[1]); isKey {
			return below(b.placesOf(x.Args[0]), key)
		}
		return b.placesWithin(x.Args[0])
	case datatype.IsNested(x.T), name == expr.CastName, slices.Contains(choosers, name):
		return b.placesAmong(x.T, x.Args)
	}
	return nil
}

// placesAmong returns the places of those sources that have the type t, each once.
func (b *binder) placesAmong(t arrow.DataType, sources []expr.Expr) (all []place) {
	for _, x := range sources {
		if len(b.places) == 0 || x == nil || !datatype.Equal(x.Type(), t) {
			continue
		}
		for _, p := range b.placesOf(x) {
			if !slices.ContainsFunc(all, func(o place) bool { return o.table == p.table && p.hasSteps(o.steps) }) {
				all = append(all, p)
			}
		}
	}
	return all
}

func (p place) hasSteps(steps []string) bool { return slices.Equal(p.steps, steps) }

// placesWithin returns the places of the items of an array, or of the values of a map.
func (b *binder) placesWithin(x expr.Expr) []place {
	switch x.Type().ID() {
	case arrow.LIST:
		return below(b.placesOf(x), datatype.ItemStep)
	case arrow.MAP:
		return below(b.placesOf(x), anyKey)
	}
	return nil
}

// traceGenerated gives the columns of g their places.
func (b *binder) traceGenerated(g *logical.Generate) {
	switch strings.TrimSuffix(g.Function, "_outer") {
	case "explode", "posexplode":
		g.Out[len(g.Out)-1].Places = b.numbered(b.placesWithin(g.Args[0]))
	case "inline":
		for i, name := range fieldNames(datatype.Below(g.Args[0].Type(), datatype.ItemStep)) {
			g.Out[i].Places = b.numbered(below(b.placesWithin(g.Args[0]), name))
		}
	}
}

// traceParams returns lambdas whose parameters have their places, if they are the items or values of args[0].
func (b *binder) traceParams(args []expr.Expr, lambdas []expr.LambdaSource) []expr.LambdaSource {
	if len(args) == 0 || b.placesWithin(args[0]) == nil {
		return lambdas
	}
	t, lambdas := args[0].Type(), slices.Clone(lambdas)
	body := lambdas[0].Body
	lambdas[0].Body = func(params []*expr.Column) (expr.Expr, error) {
		for _, c := range params {
			if datatype.Equal(c.T, datatype.Below(t, datatype.ItemStep)) || datatype.Equal(c.T, datatype.Below(t, anyKey)) {
				c.Places = b.numbered(b.placesWithin(args[0]))
			}
		}
		return body(params)
	}
	return lambdas
}

// wantText asks for a binding in which places are text.
func (b *binder) wantText(places []place) {
	for _, p := range places {
		if !b.wantsText(p) {
			b.asText[p.table.key] = append(b.asText[p.table.key], p.steps)
			b.bindAgain = true
		}
	}
}

func (b *binder) wantsText(p place) bool {
	return slices.ContainsFunc(b.asText[p.table.key], p.hasSteps)
}

// areCorrected reports whether a value of another type at any of the places would restart the statement.
func areCorrected(places []place) bool {
	return !slices.ContainsFunc(places, func(p place) bool { return !p.table.Guessed })
}
