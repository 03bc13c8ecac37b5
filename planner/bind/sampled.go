package bind

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file binds the uses of a value of an inferred table that its sampled type does not allow; see places.go.

// isJSON reports whether x has values of inferred JSON.
func (b *binder) isJSON(x expr.Expr) bool {
	return slices.ContainsFunc(b.placesOf(x), func(p place) bool { return p.table.hasJSON })
}

// textAt returns the text of x. If its type cannot give that, it asks for another binding and fails.
func (b *binder) textAt(x expr.Expr) (expr.Expr, error) {
	if x = b.unrestored(x); datatype.IsText(x.Type()) {
		return x, nil
	}
	places := b.placesOf(x)
	if !datatype.IsNested(x.Type()) && areCorrected(places) {
		return meaning.NewCast(x, datatype.String, x.Span())
	}
	b.wantText(places)
	return nil, diag.At(x.Span(), diag.Type, "%s cannot be read as JSON text here", datatype.Name(x.Type()))
}

// shapeAt returns the shape that all places have.
func (b *binder) shapeAt(places []place) arrow.DataType {
	shape := b.shapes.At(places[0].table.Table, places[0].steps)
	differs := func(p place) bool { return !datatype.Equal(shape, b.shapes.At(p.table.Table, p.steps)) }
	if slices.ContainsFunc(places[1:], differs) {
		return datatype.Void
	}
	return shape
}

// textType returns the type for the text of the values at places.
func (b *binder) textType(places []place) arrow.DataType {
	return places[0].withOrder(meaning.TextOf(b.shapeAt(places), places[0].name()))
}

// withOrder returns t, the type of the text at p, with the order that its table gives it.
func (p place) withOrder(t arrow.DataType) arrow.DataType {
	path := strings.NewReplacer("."+datatype.ItemStep, "", "."+meaning.AnyKey, "").Replace(p.name())
	return meaning.WithOrder(t, p.table.Props, path)
}

// extractedText returns the result of a JSON function with the order that a chain of the same keys has.
func (b *binder) extractedText(call *expr.Call, document expr.Expr) (expr.Expr, error) {
	places := b.placesOf(document)
	for _, key := range call.JSONKeys() {
		places = below(places, key)
	}
	b.meanings = true
	return meaning.Labelled(call, places[0].withOrder(call.T))
}

// textStruct returns the type for the named members of the objects at places.
func (b *binder) textStruct(places []place, names ...string) arrow.DataType {
	var fields []arrow.Field
	for _, name := range names {
		fields = append(fields, arrow.Field{Name: name, Type: b.textType(below(places, name))})
	}
	return datatype.Struct(fields...)
}

func fieldNames(shape arrow.DataType) (names []string) {
	if s, ok := shape.(*arrow.StructType); ok {
		for _, f := range s.Fields() {
			names = append(names, f.Name)
		}
	}
	return names
}

// parsedAs returns the JSON value x as the container t. It is NULL where x is of another kind.
func (b *binder) parsedAs(x expr.Expr, t arrow.DataType, rule meaning.WordRule) (expr.Expr, error) {
	text, err := b.textAt(x)
	if err != nil {
		return nil, err
	}
	b.meanings = true
	b.seekKeys(b.placesOf(x))
	args := []expr.Expr{text, expr.String(datatype.Name(t))}
	if rule == meaning.WarnOfWords {
		args = append(args, expr.String(b.placesOf(x)[0].name()))
	}
	parsed, err := meaning.NewCall(funcs.JSONAs, args, x.Span())
	if err != nil {
		return nil, err
	}
	return meaning.Labelled(parsed, t)
}

// member returns x.name.
func (b *binder) member(x expr.Expr, name ast.Ident) (expr.Expr, error) {
	of := func(x expr.Expr) (expr.Expr, error) {
		return meaning.NewCall("getfield", []expr.Expr{x, expr.String(name.Name)}, x.Span().Join(name.Span()))
	}
	x, err := b.holderOf(x, name)
	if err != nil {
		return nil, err
	}
	field, err := of(x)
	refusal, isRefused := errors.AsType[*diag.Error](err)
	if isRefused && refusal.Missing != "" {
		err = refusal.WithCandidates(name.Name, appendFields(nil, "", x.Type()))
	}
	if areMembers := !b.isJSON(x) && x.Type().ID() == arrow.LIST && b.placesWithin(x) != nil; isRefused && areMembers {
		return b.memberOfEach(x, name)
	}
	if !isRefused || !b.isJSON(x) {
		return field, err
	}
	places := b.placesOf(x)
	shape := b.shapeAt(places)
	items := datatype.Below(shape, datatype.ItemStep)
	ofItems := isKeyOfItems(shape, name.Name)
	rule := meaning.WordRule(hasField(items, name.Name)) // an array and an object cannot both give their values
	if ofItems {
		places, shape = below(places, datatype.ItemStep), items
	}
	isUnknown := refusal.Missing != "" && areCorrected(places) && !b.env.Guesses.MayExist(name.Name)
	if isUnknown && !b.lacksOptional(places[0], name.Name) {
		return nil, err // the files are searched for it
	}
	b.noteKey(places, shape, name.Name)
	if refusal.Missing != "" {
		b.wantText(below(places, name.Name))
		return nil, err
	}
	if key, isRenamed := property.Mapping.For(name.Name).Text(places[0].table.Properties()); isRenamed && !ofItems {
		return b.callOnSampled("index", []expr.Expr{x, expr.String(key)}, func(args []expr.Expr) (expr.Expr, error) {
			return meaning.NewCall("index", args, name.Span())
		})
	}
	t := b.textStruct(places, name.Name)
	if ofItems {
		if part := datatype.Below(shape, name.Name); datatype.IsNumeric(part) || part.ID() == arrow.BOOL {
			t = datatype.Struct(arrow.Field{Name: name.Name, Type: part})
		}
		t = datatype.Array(t)
	}
	if x, err = b.parsedAs(x, t, rule); err != nil {
		return nil, err
	}
	if hasNoObjects := !datatype.IsNested(shape) && shape.ID() != arrow.NULL; hasNoObjects && b.ownText() {
		watchParsing(x, places[0].name()+"."+name.Name)
	}
	if field, err = of(x); err != nil {
		return nil, err
	}
	return b.withSampledType(field)
}

// memberOfEach returns x.name for an array of JSON text that a chain has made, as in commits.author.name.
func (b *binder) memberOfEach(x expr.Expr, name ast.Ident) (expr.Expr, error) {
	each := expr.LambdaSource{Params: []string{"item"}, Body: func(params []*expr.Column) (expr.Expr, error) {
		params[0].ID = b.id()
		return b.member(params[0], name)
	}}
	args := []expr.Expr{x}
	return expr.NewLambdaCall("transform", args, b.traceParams(args, []expr.LambdaSource{each}), x.Span())
}

// noteKey deals with a key that the objects of a shape may lack: the files may show its type, or it may be misspelt.
func (b *binder) noteKey(places []place, shape arrow.DataType, key string) {
	known := fieldNames(shape)
	if slices.Contains(known, key) || shape.ID() == arrow.MAP || b.seekKeys(places) {
		return
	}
	if areCorrected(places) {
		b.env.Guesses.UnseenKey(key)
	}
	hint := diag.DidYouMean(key, known)
	isUndeclared := !areCorrected(places) && shape.ID() != arrow.NULL
	if (isUndeclared || hint != "") && b.ownText() {
		b.warn(warning.SuspiciousSQL.Newf("the type of %s has no field %q: %s", places[0].name(), key,
			cmp.Or(hint, "it is NULL unless the files have such a key")))
	}
}

// withSampledType returns x, a part of JSON text, with the type that it would have as a field of a struct. If
// values of other types would be lost then, it stays a string with that meaning.
func (b *binder) withSampledType(x expr.Expr) (expr.Expr, error) {
	places := b.placesOf(x)
	if places == nil || !datatype.IsText(x.Type()) {
		return x, nil
	}
	t := b.textType(places)
	if !datatype.HasMeaning(t) { // the values of a map may have one together
		return x, nil
	}
	b.meanings = true
	x, err := meaning.Labelled(x, t)
	if err != nil || datatype.IsUntyped(t) || !areCorrected(places) {
		return x, err
	}
	return meaning.Values(x)
}

// containersFor returns the types as which a function may take the JSON value x, the likeliest first. aliases name the
// columns of a table function.
func (b *binder) containersFor(x expr.Expr, isAlone bool, aliases []ast.Ident) []arrow.DataType {
	places := b.placesOf(x)
	shape, items := b.shapeAt(places), below(places, datatype.ItemStep)
	list := datatype.Array(b.textType(items))
	if t := b.shapeAt(items); areCorrected(places) && (datatype.IsNumeric(t) || t.ID() == arrow.BOOL) {
		list = datatype.Array(t)
	}
	object := datatype.Map(datatype.String, b.textType(below(places, meaning.AnyKey)))
	if names := fieldNames(b.shapeAt(items)); names != nil {
		return []arrow.DataType{list, datatype.Array(b.textStruct(items, names...)), object}
	}
	names := []string{"col"}
	for i, alias := range aliases {
		names = append(names[:i], alias.Name)
	}
	rows := datatype.Array(b.textStruct(items, names...))
	onlyObjects := shape.ID() == arrow.STRUCT && !slices.Contains(fieldNames(shape), datatype.ItemStep)
	if shape.ID() == arrow.MAP || (onlyObjects && isAlone) {
		return []arrow.DataType{object, list, rows}
	}
	return []arrow.DataType{list, object, rows}
}

// withContainers calls bind with args. If that refuses their types, it tries JSON values as arrays and maps: each one
// alone, and then all. rule applies to the values that are no arrays.
func withContainers[T any](
	b *binder, args []expr.Expr, aliases []ast.Ident, rule meaning.WordRule, bind func([]expr.Expr) (T, error),
) (T, error) {
	bound, refusal := bind(args)
	if refusal == nil || diag.KindOf(refusal) != diag.Type || b.bindAgain {
		return bound, refusal
	}
	var choices [][]int
	types := map[int][]arrow.DataType{}
	for i, x := range args {
		if b.isJSON(x) {
			choices, types[i] = append(choices, []int{i}), b.containersFor(x, len(args) == 1, aliases)
		}
	}
	isNested := func(x expr.Expr) bool { return datatype.IsNested(x.Type()) && b.isJSON(x) }
	if len(choices) > 1 && !slices.ContainsFunc(args, isNested) { // else their text is tried first
		choices = append(choices, slices.Concat(choices...))
	}
	for _, chosen := range choices {
		for k := range types[chosen[0]] {
			tried := slices.Clone(args)
			for _, i := range chosen { // a trial must not change how a table is read
				origin := expr.Origin{Places: b.numbered(b.placesOf(args[i]))}
				tried[i] = &expr.Column{ID: b.id(), T: types[i][k], Origin: origin}
			}
			_, err := bind(slices.Clone(tried))
			if err != nil && diag.KindOf(err) == diag.Type {
				continue
			}
			for _, i := range chosen {
				t := types[i][k]
				if tried[i], err = b.parsedAs(args[i], t, rule && t.ID() == arrow.LIST); err != nil {
					return bound, refusal
				}
			}
			return bind(tried)
		}
	}
	return bound, refusal
}

// withDocument returns args with the text of the files in the place of a parsed value, if the function parses JSON.
func (b *binder) withDocument(function string, args []expr.Expr) (_ []expr.Expr, err error) {
	if len(args) > 0 && funcs.ParsesJSON(function) && b.isJSON(args[0]) {
		args[0], err = b.textAt(args[0])
	}
	if len(args) > 0 && function == "to_json" {
		args[0], err = b.asJSON(args[0])
	}
	return args, err
}

// callOnSampled calls bind, which binds the scalar function called name, with args in the forms that it takes.
func (b *binder) callOnSampled(name string, args []expr.Expr, bind func([]expr.Expr) (expr.Expr, error)) (expr.Expr, error) {
	if !slices.ContainsFunc(args, b.isJSON) {
		return bind(args)
	}
	args, err := b.withDocument(name, args)
	if err != nil {
		return nil, err
	}
	if args, err = b.withArrays(name, args); err != nil {
		return nil, err
	}
	isLookup := slices.Contains([]string{"index", "element_at"}, dialect.PlainName(name)) // as a.b, it may find nothing
	x, err := withContainers(b, args, nil, meaning.WordRule(!isLookup), bind)
	if err != nil || !b.isJSON(args[0]) {
		return x, err
	}
	if call, ok := x.(*expr.Call); ok && call.JSONKeys() != nil && call.T == datatype.String {
		return b.extractedText(call, args[0])
	}
	isParsed := !datatype.IsNested(args[0].Type())
	switch dialect.PlainName(name) {
	case "index", "element_at":
		if ofMap := args[0].Type().ID() == arrow.MAP; isParsed || (ofMap && !meaning.HasMixed(x)) {
			return b.withSampledType(x)
		}
	case "size", "cardinality":
		if isParsed {
			return b.sizeOfText(name, args[0])
		}
	}
	return x, nil
}

// withArrays returns args with JSON text parsed, if it has the shape of arrays and the function takes both.
func (b *binder) withArrays(function string, args []expr.Expr) ([]expr.Expr, error) {
	hasArrays := func(x expr.Expr) bool {
		return b.usualShape(x).ID() == arrow.LIST
	}
	if !slices.ContainsFunc(args, hasArrays) {
		return args, nil
	}
	isScalar := func(x expr.Expr) bool { return !datatype.IsNested(x.Type()) && !hasArrays(x) }
	name := b.usualName(function)
	takesBoth := b.d.Functions != "" && (name == "concat" || name == "reverse")
	givesArray := takesBoth && !slices.ContainsFunc(args, isScalar)
	args = slices.Clone(args)
	for i, x := range args {
		m := build(x.Span())
		switch {
		case !hasArrays(x):
		case givesArray:
			args[i], m.Err = b.parsedAs(x, b.containersFor(x, false, nil)[0], meaning.WarnOfWords)
		case name == "concat_ws" && i > 0:
			args[i], m.Err = b.parsedAs(x, datatype.Array(datatype.String), meaning.AllowWords)
			args[i] = m.Call("coalesce", args[i], m.Call("array", x))
		}
		if m.Err != nil {
			return nil, m.Err
		}
	}
	return args, nil
}

// sizeOfText calls the function that counts items or members, whichever each value of x has.
func (b *binder) sizeOfText(function string, x expr.Expr) (expr.Expr, error) {
	list, err := b.parsedAs(x, datatype.Array(datatype.String), meaning.AllowWords)
	if err != nil {
		return nil, err
	}
	m := build(x.Span())
	other := m.When(m.Call("isnull", list), x, expr.Null(datatype.Void))
	object := m.Call(funcs.JSONAs, other, expr.String("map<string,string>"), expr.String(b.placesOf(x)[0].name()))
	size := m.When(m.Call("isnull", list), m.Call(function, object), m.Call(function, list))
	return size, m.Err
}

// tracingOperands binds e. If e refuses the types of its operands, their objects and arrays are tried as text, as other
// records may have strings or numbers there. After that, JSON text is tried with its usual shape.
func (p *exprContext) tracingOperands(e ast.Expr) (expr.Expr, error) {
	b, first := p.b, len(p.b.operands)
	x, err := p.checkingConversions(e)
	if err == nil {
		b.keepStrings(e, x, b.operands[first:])
		x, err = b.typedAsWritten(e, x)
	}
	if err == nil {
		x, err = b.shaped(x)
	}
	if err != nil {
		x = nil
		if operands := b.operands[first:]; diag.KindOf(err) == diag.Type && !slices.Contains(operands, nil) {
			b.wantNestedAsText(operands)
			b.wantShapes(operands)
		}
	}
	b.operands = append(b.operands[:first], x)
	return x, err
}

func (b *binder) wantNestedAsText(values []expr.Expr) {
	if b.bindAgain { // that may be enough
		return
	}
	for _, x := range values {
		if datatype.IsNested(x.Type()) && b.isJSON(x) {
			b.wantText(b.placesOf(x))
		}
	}
}

// equatedWithWords returns the operands of a test for equality. If they are values of an inferred table and a word,
// they are compared as they would be if the sample had shown the word among them.
func (b *binder) equatedWithWords(m *exprBuilder, op ast.Op, args []expr.Expr) []expr.Expr {
	at := slices.IndexFunc(args, func(x expr.Expr) bool { return b.placesOf(x) != nil })
	if at < 0 || m.Err != nil {
		return args
	}
	t, places := args[at].Type(), b.placesOf(args[at])
	word := slices.IndexFunc(args, func(x expr.Expr) bool { return b.isWordAmong(x, t) })
	if word < 0 {
		return args
	}
	text, _ := expr.LiteralText(args[word])
	switch {
	case areCorrected(places):
		b.env.Guesses.Incomparable(text) // a scan would find the word too, but perhaps too late for a restart
		if op == ast.OpEq && b.ownText() {
			b.warnUnreadable(args[word].(*expr.Literal), t, "no value equals it")
		}
	case !datatype.IsMoment(t): // times must keep their type, to prune
		b.wantText(places)
	}
	b.meanings = true
	mixed := m.Cast(args[at], &datatype.Mixed{Value: t, Column: places[0].name()})
	if m.Err != nil {
		return args
	}
	return slices.Replace(slices.Clone(args), at, at+1, mixed)
}

// isWordAmong reports whether x is a constant string that is no value of the type t, nor a misspelt one.
func (b *binder) isWordAmong(x expr.Expr, t arrow.DataType) bool {
	text, isText := expr.LiteralText(x)
	switch {
	case !isText:
		return false
	case datatype.IsMoment(t):
		return !strings.ContainsAny(text, "0123456789")
	case t.ID() == arrow.BOOL && (strings.EqualFold(text, "true") || strings.EqualFold(text, "false")):
		return false
	}
	return (datatype.IsNumeric(t) || t.ID() == arrow.BOOL) && b.castFails(x.(*expr.Literal), datatype.Double)
}
