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
// again with a table that reads its column as text. sampled.go binds such uses, and restored.go the others.

// place is a column of an inferred table, or a part of one.
type place struct {
	table *sampledTable
	steps []string // as for meaning.Shapes.At

	restoredAt reference // where the value last got its declared type back
	staysText  bool      // the declared type does not describe the value
}

func (p place) name() string { return strings.Join(p.steps, ".") }

type sampledTable struct {
	*catalog.Table
	key      string // the same in each binding
	hasJSON  bool
	declared map[string]arrow.DataType // the types of the columns that are read as text

	comparedWithEmpty []string // see watchEmptyFields
}

// tracing is the state of this file.
type tracing struct {
	places    [][]place             // by expr.Origin.Places - 1
	readWhole map[reference][]place // the objects and arrays that are restored
	bindAgain bool                  // other types are wanted
	operands  []expr.Expr           // of the expressions that are being bound; nil for one that has failed

	probesCells bool // see scanWorkbook
}

func newTracing() tracing {
	return tracing{readWhole: map[reference][]place{}}
}

// bindFitting calls bind with new binders until the tables fit the statement.
func bindFitting[T any](env *Env, bind func(*binder) (T, error)) (T, error) {
	refusals := map[diag.Span]error{}
	for b := newBinder(env); ; {
		bound, err := bind(b)
		b.memory.Close()
		if d, ok := errors.AsType[*diag.Error](err); ok && d.Kind == diag.Type && !b.probesCells {
			if refusals[d.Span] == nil {
				refusals[d.Span] = err
			}
			err = refusals[d.Span] // the first names the types that DESCRIBE shows
		}
		if !b.bindAgain && !b.probesCells {
			b.closeShapes()
			return bound, err
		}
		next := newBinder(env)
		next.lessons = b.lessons
		next.hasProbedCells = b.hasProbedCells || !b.bindAgain
		b = next
	}
}

// scan is scanAsDeclared for a user who may read all that the files hold.
func (b *binder) scan(t *catalog.Table, alias string, at diag.Span) relation {
	if t.ByPath && t.Handler != "" {
		return b.scanWorkbook(t, alias, at)
	}
	props := t.Properties()
	if t.Handler != "" || !property.Exact.Get(props) || !serde.HasRecords(t.Format.Reader()) {
		return b.scanAsDeclared(t, alias, at)
	}
	key := fmt.Sprintln(t.FullName(), t.Location, b.views, b.foreignText) // no user may change what a rule reads
	table := &sampledTable{key: key, hasJSON: serde.MayMeetJSON(t.Format.Reader(), props)}
	if mayBeWatched := !t.Guessed && !t.ByPath && !table.hasJSON; mayBeWatched {
		t = t.Clone() // watchEmptyFields adds properties
	}
	t, kept := b.withStringsKept(t)
	t, table.declared = withText(t, b.asText[key])
	n, stated := b.scanAsDeclared(t, alias, at).node.(*logical.Scan), property.Stated.Get(props)
	table.Table = n.Table
	for _, name := range kept { // the scan does not wait for their values
		delete(n.Table.Props, property.Mostly.For(name).Key)
	}
	for i, c := range n.Columns {
		if c.Source == logical.Data && !slices.Contains(stated, c.Field.Name) {
			n.Columns[i].Field.Places = b.numbered([]place{{table: table, steps: []string{c.Field.Name}}})
		}
	}
	return relation{node: n, cols: columnsOf(n, alias)}
}

// withText returns t with the named columns as strings, and their former types.
func withText(t *catalog.Table, columns []string) (*catalog.Table, map[string]arrow.DataType) {
	if columns == nil {
		return t, nil
	}
	out, typeOf, declared := t.Clone(), meaning.ColumnTypes(t), map[string]arrow.DataType{}
	for i, c := range t.Columns {
		if slices.Contains(columns, c.Name) && !datatype.IsText(c.Type) {
			declared[c.Name] = typeOf(c)
			meaning.ReadAsText(out, i)
		}
	}
	return out, declared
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
		p.steps = append(slices.Clip(p.steps), strings.ToLower(step))
		parts = append(parts, p)
	}
	return parts
}

// members is below for a.key, or else for a['key']. Only one of them has a type to restore.
func members(places []place, key string, byDot bool) []place {
	parts := below(places, key)
	for i, p := range places {
		isMap := p.declaredType().ID() == arrow.MAP
		parts[i].staysText = p.staysText || (isMap == byDot && p.declaredType().ID() != arrow.NULL)
	}
	return parts
}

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
	case name == funcs.JSONDeclared, name == funcs.WrittenValue:
		places := slices.Clone(b.placesOf(beforeText(x.Args[0])))
		for i, p := range places {
			places[i].restoredAt = p.referenceAt(x.At)
		}
		return places
	case name == funcs.JSONAs && datatype.IsNested(x.T):
		return b.placesOf(beforeText(x.Args[0]))
	case name == "getfield" && x.Args[0].Type().ID() == arrow.LIST:
		return nil
	case name == "getfield", name == "index", name == "element_at":
		if key, isKey := expr.LiteralText(x.Args[1]); isKey {
			return members(b.placesOf(x.Args[0]), key, name == "getfield")
		}
		return b.placesWithin(x.Args[0])
	case datatype.IsNested(x.T), name == expr.CastName, slices.Contains(choosers, name):
		return b.placesAmong(x.T, x.Args)
	}
	return nil
}

// placesAmong returns the places of those sources that have the type t, each once.
func (b *binder) placesAmong(t arrow.DataType, sources []expr.Expr) (all []place) {
	hasOthers := false
	for _, x := range sources {
		if len(b.places) == 0 || x == nil || !datatype.Equal(x.Type(), t) {
			continue
		}
		places := b.placesOf(x)
		hasOthers = hasOthers || places == nil
		for _, p := range places {
			if !slices.ContainsFunc(all, p.equals) {
				all = append(all, p)
			}
		}
	}
	for i := range all {
		all[i].staysText = all[i].staysText || (hasOthers && datatype.IsText(t))
	}
	return all
}

func (p place) equals(o place) bool {
	return p.table == o.table && slices.Equal(p.steps, o.steps) && p.restoredAt == o.restoredAt && p.staysText == o.staysText
}

// placesWithin returns the places of the items of an array, or of the values of a map.
func (b *binder) placesWithin(x expr.Expr) []place {
	if call, ok := x.(*expr.Call); ok && datatype.Equal(call.T, datatype.Array(datatype.String)) {
		switch {
		case call.Name == "getfield" && call.Args[0].Type().ID() == arrow.LIST:
			key, _ := expr.LiteralText(call.Args[1])
			return members(b.placesWithin(call.Args[0]), key, true)
		case call.Name == "transform" && b.placesOf(x) == nil:
			return b.placesOf(call.Lambdas[0].Body)
		}
	}
	switch x.Type().ID() {
	case arrow.LIST:
		return below(b.placesOf(x), datatype.ItemStep)
	case arrow.MAP:
		return below(b.placesOf(x), meaning.AnyKey)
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
			isItem := datatype.Equal(c.T, datatype.Below(t, datatype.ItemStep))
			if isItem || datatype.Equal(c.T, datatype.Below(t, meaning.AnyKey)) {
				c.Places = b.numbered(b.placesWithin(args[0]))
			}
		}
		return body(params)
	}
	return lambdas
}

// seekKeys has the files searched for the keys of maps that lead to places and have no shape. It reports whether there
// are any.
func (b *binder) seekKeys(places []place) (seeks bool) {
	for _, p := range places {
		known := len(p.steps)
		for p.table.Guessed && known > 1 && b.shapes.At(p.table.Table, p.steps[:known]).ID() == arrow.NULL {
			known--
		}
		lacksKey := known < len(p.steps) && p.steps[known] != meaning.AnyKey && p.steps[known] != datatype.ItemStep
		if lacksKey && b.shapes.At(p.table.Table, p.steps[:known]).ID() == arrow.MAP {
			b.env.Guesses.UnseenKey(p.steps[known])
			seeks = true
		}
	}
	return seeks
}

// wantText asks for a binding in which places are text.
func (b *binder) wantText(places []place) {
	for _, p := range places {
		switch columns := b.asText[p.table.key]; {
		case !slices.Contains(columns, p.steps[0]):
			b.asText[p.table.key] = append(columns, p.steps[0])
		case p.restoredAt != reference{} && !b.keepsText[p.restoredAt]:
			b.keepsText[p.restoredAt] = true
		default:
			continue
		}
		b.bindAgain = true
	}
}

// areCorrected reports whether a value of another type at any of the places would restart the statement.
func areCorrected(places []place) bool {
	return !slices.ContainsFunc(places, func(p place) bool { return !p.table.Guessed })
}
