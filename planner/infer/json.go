package infer

import (
	"bytes"
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file infers a table from JSON records. Every sampled value fits its column, and every key is covered by the table.

// jsonTable infers a JSON table from samples. It returns nil if they are not JSON. stated is set if the user has specified JSON as the format.
func jsonTable(samples []Sample, stated bool) *Guess {
	if !stated && !slices.ContainsFunc(samples, mayBeJSON) {
		return nil
	}
	files := make([]jsonFile, len(samples))
	for i, s := range samples {
		files[i] = readJSONFile(s)
	}
	if !slices.ContainsFunc(files, func(f jsonFile) bool { return f.isJSON() || stated && len(f.good) > 0 }) {
		return malformedJSON(samples[0])
	}
	g := &Guess{What: "JSON", Family: JSONKind, SerDe: jsonSerDe}
	t := &jsonTyper{g: g}
	top := t.survey(files)
	t.columns(top)
	if g.Log == "" {
		g.jsonForm(files)
	}
	return g
}

// hasJSONKind reports whether jsonTable is certain to give s the JSONKind, without the cost of finding its columns.
func hasJSONKind(s Sample) (isCertain bool) {
	if !mayBeJSON(s) {
		return false
	}
	f := readJSONFile(s)
	if !f.isJSON() || len(f.good) == 0 {
		return false
	}
	var w serde.JSONWalker
	if w.Reset(f.good[0].text); w.Peek() == '{' {
		w.Members(func(firstKey []byte) bool {
			isCertain = string(firstKey) != "Records" // CloudTrail's only key
			return false
		})
	}
	return isCertain
}

// malformedJSON returns a table with one row per line if the file's name and first byte suggest JSON. Otherwise it returns nil.
func malformedJSON(s Sample) *Guess {
	if text := bytes.TrimSpace(s.Text); !hasJSONName(s.Path) || text[0] != '{' && text[0] != '[' {
		return nil
	}
	g := lines(s.Text)
	g.Notes = []warning.Warning{warning.Unsure.New("unsure: the text begins like JSON but is malformed; each line becomes one string")}
	return g
}

const notAllJSON = "unsure: not all of the text is JSON"

// jsonForm sets the properties that locate the records in files, and reports text that is not a record.
func (g *Guess) jsonForm(files []jsonFile) {
	if records := recordsProperty(files); records != "" {
		g.set(property.JSONRecords.Key, records)
	}
	g.setTable(property.SkipBlank.Key, "true")
	comment, bad := "", 0
	for _, f := range files {
		for _, prefix := range f.comment {
			if comment = cmp.Or(comment, prefix); prefix != comment {
				bad++
			}
		}
		for _, r := range f.bad {
			if bad++; len(g.misfits) < maxMisfits && r.line > 0 {
				g.misfits = append(g.misfits, Misfit{r.line, shorten(string(bytes.TrimSpace(r.text)))})
			}
		}
	}
	if comment != "" {
		g.setTable(property.CommentPrefix.Key, comment)
		g.Notes = append(g.Notes, warning.Inferred.New("lines that begin with "+comment+" are skipped"))
	}
	if bad > 0 {
		g.hasStrays = true
		g.Notes = append(g.Notes, warning.Unsure.Newf(notAllJSON+": each malformed record is a row of NULLs, and the sample has %d", bad))
	}
}

// jsonTyper chooses the types and names for the paths in JSON records.
type jsonTyper struct {
	g       *Guess
	misfit  map[int]bool      // by part of the samples: a scan could not read it
	taken   map[string]bool   // the names of all keys at any depth, and those that were made up; nil until one is made up
	renamed map[string]string // the made-up names by their keys
	top     *jsonPlace
	unseen  []string // of the current column: the paths below it that have only null, [] or {}
	mostly  []Prop   // of that column
	shapes  []Prop   // likewise
}

// Unseen returns the JSON paths that were given a default type because the sample has no value for them, as for
// property.JSONStrings.
func (g *Guess) Unseen() (paths []string) {
	for _, c := range g.Columns {
		for _, path := range c.unseen {
			if !c.Stated {
				paths = append(paths, property.PathName(c.Name)+path)
			}
		}
	}
	return paths
}

// survey collects the keys and value types of all records in files, and returns the root of the resulting tree. It reads the starts of all files before
// their later parts.
func (t *jsonTyper) survey(files []jsonFile) *jsonPlace {
	var s jsonSurvey
	top := &jsonPlace{}
	t.misfit = map[int]bool{}
	add := func(records []jsonRecord, misfit bool) {
		s.misfit = misfit
		for _, r := range records {
			s.add(top, r)
		}
		t.g.Records += len(records)
		t.misfit[s.part] = misfit
		s.part++
	}
	for _, f := range files {
		add(f.good, f.Misfits > len(f.More))
	}
	wrapper := top.find([]byte("Records"))
	if len(top.fields) == 1 && wrapper != nil && wrapper.item != nil &&
		slices.ContainsFunc(wrapper.item.fields, func(f *jsonField) bool { return f.name == "eventname" }) {
		top = wrapper.item
		t.g.What, t.g.Log, t.g.SerDe, t.g.Records = "CloudTrail's log", "cloudtrail", "", top.objects
	}
	for i := range files {
		for n, part := range files[i].More {
			records := files[i].later(part)
			if t.g.Log != "" { // a scan sends events
				records = slices.DeleteFunc(records, func(r jsonRecord) bool { return bytes.HasPrefix(r.text, []byte(`{"Records"`)) })
			}
			add(records, n >= len(files[i].More)-files[i].Misfits)
		}
	}
	return top
}

// columns adds a column for each top-level key of the records. If records can have content that these columns do not cover, it adds one more column for
// that content.
func (t *jsonTyper) columns(top *jsonPlace) {
	t.top = top
	fields, rest := slices.Clone(distinct(top.fields)), *top
	rest.fields, rest.byKey, rest.more, rest.kinds = nil, nil, nil, top.kinds&^jsonObject
	if top.more != nil { // the keys are data, except those that many records have
		rest.further().merge(top.more)
		fields = slices.DeleteFunc(fields, func(f *jsonField) bool {
			rare := f.count < max(2, top.objects/10)
			if rare {
				rest.more.merge(&f.jsonPlace)
			}
			return rare
		})
	} else if t.grows(fields) {
		rest.more = &jsonPlace{kinds: jsonText}
	}
	for _, f := range fields {
		t.g.Columns = append(t.g.Columns, t.column(t.name(f, maxColumnName), &f.jsonPlace))
	}
	if rest.more != nil || len(fields) == 0 && top.objects > 0 {
		rest.kinds |= jsonObject
	}
	if rest.kinds == 0 && len(fields) > 0 {
		return
	}
	name := "json"
	if len(fields) > 0 {
		name = t.unused("other")
	}
	c := t.column(name, &rest)
	if len(fields) > 0 {
		c.Note, c.Tell = "holds the keys without a column, and records that are not objects", true
		c.Harmless = true
	}
	t.g.Columns = append(t.g.Columns, c)
	t.g.set(property.JSONRest.Key, name)
}

// column returns the column for a JSON path. Quoted values are treated as strings, unless they are times.
func (t *jsonTyper) column(name string, p *jsonPlace) Column {
	c := Column{Name: name, Sure: 100, place: p}
	if values := present(p.times); p.kinds == jsonText && !p.words && len(values) > 0 {
		first := values[:min(len(values), notedValues)]
		_, every := timeColumn(name, first)
		if most := mostlyTyped(name, []part{{cells: first}}, first); every || most != nil && isTime(most.Type) {
			if times := typed(name, p.times); isTime(times.Type) || times.Type == "string" {
				return times
			}
		}
		if p.odd == 0 {
			c.values = values
		}
	}
	t.unseen, t.mostly, t.shapes = nil, nil, nil
	typ, note := t.typeOf(p, "")
	c.Type, c.Note = ast.TypeOf(typ).String(), note
	c.built = builtType{c.Type, typ}
	c.unseen, c.Mostly, c.Shapes = t.unseen, t.mostly, t.shapes
	if shape := t.keyShapes(p); shape != "" {
		c.Shapes = append(c.Shapes, Prop{serde.ByKey, shape})
	}
	c.Tell = c.Type == "string" && p.kinds&(jsonNumber|jsonBoolean) != 0
	return c
}

// typeOf returns the SQL type of the values at the JSON path p, and a note if the type is uncertain.
func (t *jsonTyper) typeOf(p *jsonPlace, at string) (typ arrow.DataType, note string) {
	switch p.kinds {
	case 0:
		t.unseen = append(t.unseen, at)
		return datatype.String, noValue
	case jsonText:
		return datatype.String, ""
	case jsonBoolean:
		return datatype.Bool, ""
	case jsonNumber:
		return p.numbers.typeOf()
	case jsonArray:
		item, note := t.typeOf(p.item, at)
		return datatype.Array(item), note
	case jsonObject:
		return t.object(p, at)
	}
	if typ := p.mostlyName(); typ != "" {
		t.mostly = append(t.mostly, Prop{at, typ})
	}
	if shape := t.shapeOf(p); datatype.IsNested(shape) {
		t.shapes = append(t.shapes, Prop{at, datatype.Name(shape)})
	}
	return datatype.String, "unsure: values of several types"
}

// mostlyName returns the value of property.Mostly for a path with values of several types, or "".
func (p *jsonPlace) mostlyName() string {
	hasPoint := func(s string) bool { return strings.Contains(s, ".") } // a number may be in quotes
	numeric := 2*p.numerals > p.scalars && (p.kinds&jsonBoolean == 0 || p.numbers.before > 1 || p.numbers.fraction)
	switch {
	case p.kinds&(jsonArray|jsonObject) != 0:
		return ""
	case numeric && p.numbers.before > safeDigits:
		return "decimal"
	case numeric && !p.numbers.fraction && !p.numbers.noBigint && !slices.ContainsFunc(p.examples, hasPoint):
		return "bigint"
	case numeric:
		return "double"
	case p.kinds&jsonBoolean != 0:
		return "boolean"
	}
	return ""
}

const noValue = "unsure: the sample has no value"

func (n jsonNumbers) typeOf() (typ arrow.DataType, note string) {
	switch {
	case !n.fraction && !n.noBigint:
		return datatype.BigInt, ""
	case n.fraction && !n.noDouble:
		return datatype.Double, ""
	case !n.noDecimal && n.before+n.after <= datatype.MaxPrecision:
		return datatype.Decimal(datatype.MaxPrecision, n.after), ""
	}
	return datatype.String, "unsure: numbers that no type holds exactly are read as strings"
}

// object returns the SQL type of the JSON objects at p. The type is a struct, or a map if the keys look more like data than like field names.
func (t *jsonTyper) object(p *jsonPlace, at string) (typ arrow.DataType, note string) {
	if len(p.fields) == 0 && p.more == nil {
		t.unseen = append(t.unseen, at)
		return datatype.Map(datatype.String, datatype.String), "unsure: the sample has empty objects only"
	}
	fields := distinct(p.fields)
	if values := t.mapValues(p, fields); values != nil {
		item, _ := t.typeOf(values, at)
		if values.kinds == jsonText|jsonNumber && values.mostlyName() == "" { // some keys may have only numbers
			t.shapes = append(t.shapes, Prop{at, datatype.Name(datatype.Void)})
		}
		return datatype.Map(datatype.String, item), "unsure: might be a struct"
	}
	parts := make([]arrow.Field, len(fields))
	for i, f := range fields {
		name := t.name(f, 0)
		typ, own := t.typeOf(&f.jsonPlace, at+"."+property.PathName(name))
		parts[i] = arrow.Field{Name: name, Type: typ}
		if note == "" && own != "" && own != noValue {
			note = name + ": " + own
		}
	}
	return datatype.Struct(parts...), note
}

// isMap reports whether the objects at p, which have the given distinct fields, are maps.
func (t *jsonTyper) isMap(p *jsonPlace, fields []*jsonField) bool {
	return p.more != nil || len(fields) > maxJSONFields || t.grows(fields) || t.wasEmpty(p) || keysAreData(p, fields)
}

// mapValues returns the values of all keys if the objects at p are maps, and otherwise nil.
func (t *jsonTyper) mapValues(p *jsonPlace, fields []*jsonField) *jsonPlace {
	if !t.isMap(p, fields) {
		return nil
	}
	values := &jsonPlace{}
	for _, f := range fields {
		values.merge(&f.jsonPlace)
	}
	values.merge(p.more)
	return values
}

// shapeOf returns the shape of the values at p, for property.Shape. Scalars among objects and arrays do not count.
func (t *jsonTyper) shapeOf(p *jsonPlace) arrow.DataType {
	fields := distinct(p.fields)
	switch {
	case p.kinds == jsonText, p.kinds == jsonBoolean, p.kinds == jsonNumber:
		typ, _ := t.typeOf(p, "")
		return typ
	case len(fields) == 0 && p.item != nil:
		return datatype.Array(t.shapeOf(p.item))
	case len(fields) == 0:
		return datatype.Void
	}
	if values := t.mapValues(p, fields); values != nil && p.arrays <= p.objects {
		return datatype.Map(datatype.String, t.shapeOf(values))
	}
	var parts []arrow.Field
	for _, f := range fields {
		if f.fitsShape() {
			parts = append(parts, arrow.Field{Name: f.name, Type: t.shapeOf(&f.jsonPlace)})
		}
	}
	if p.item == nil {
		return p.objectShape(parts, nil)
	}
	return p.objectShape(parts, t.shapeOf(p.item))
}

// objectShape returns the shape of the objects at p, which have the given parts. items is nil unless p has arrays too.
func (p *jsonPlace) objectShape(parts []arrow.Field, items arrow.DataType) arrow.DataType {
	if items != nil {
		at := len(parts)
		if p.arrays > p.objects { // the order tells the binder which are more
			at = 0
		}
		parts = slices.Insert(parts, at, arrow.Field{Name: datatype.ItemStep, Type: items})
	}
	if parts == nil {
		return datatype.Void
	}
	return datatype.Struct(parts...)
}

// growingParts is the threshold for treating the keys of a JSON object as unbounded. It is reached once scans have stopped this many times because the
// object had a previously unseen key.
const growingParts = 5

// grows reports whether new keys keep appearing in an object. A table that added them one at a time would have to be inferred repeatedly.
func (t *jsonTyper) grows(fields []*jsonField) bool {
	var parts []int
	for _, f := range fields {
		if t.misfit[f.part] && !slices.Contains(parts, f.part) {
			parts = append(parts, f.part)
		}
	}
	return len(parts) >= growingParts
}

// wasEmpty reports whether the objects at p were empty until a scan found non-empty ones. They remain a map, because the running query reads them as a
// map.
func (t *jsonTyper) wasEmpty(p *jsonPlace) bool {
	return p.sampled && !slices.ContainsFunc(p.fields, func(f *jsonField) bool { return !t.misfit[f.part] })
}

// manyKeys is the key count from which a JSON object is inferred as a map, provided that its values have similar types.
const manyKeys = 100

// keysAreData reports whether the keys of the JSON objects at p look like values rather than field names: there are many keys, and each object has only
// a few of them. fields lists the distinct keys. Keys that appear only in later parts of the samples must also look like data, because a query that
// names a field fails if its struct becomes a map.
func keysAreData(p *jsonPlace, fields []*jsonField) bool {
	var kinds jsonKinds
	first, numbered := 0, 0
	for _, f := range fields {
		if kinds |= f.kinds; f.part == fields[0].part {
			first++
		}
		if strings.ContainsAny(f.key, "0123456789") {
			numbered++
		}
	}
	few := func(keys int) bool { return keys > 3 && keys >= 3*max(1, p.members/p.objects) }
	alike, allNumbered := bits.OnesCount8(uint8(kinds)) == 1, numbered == len(fields)
	if alike && len(fields) > manyKeys && (few(len(fields)) || p.objects == 1) || allNumbered && few(len(fields)) {
		return true
	}
	return few(first) && kinds != jsonObject
}

// distinct merges the fields whose keys differ only in case, and returns the resulting list. Such keys stay separate if a single object contains more
// than one of the spellings. The result may be fields itself.
func distinct(fields []*jsonField) (out []*jsonField) {
	if !slices.ContainsFunc(fields, func(f *jsonField) bool { return f.first != f }) {
		return fields
	}
	out = make([]*jsonField, 0, len(fields))
	at := make([]int, len(fields))
	for i, f := range fields {
		if f.first == f || f.first.clash {
			at[i], out = len(out), append(out, f)
			continue
		}
		old := out[at[f.first.index]]
		both := &jsonField{key: old.key, name: old.name, first: old.first, count: old.count + f.count, part: min(old.part, f.part)}
		both.merge(&old.jsonPlace)
		both.merge(&f.jsonPlace)
		out[at[f.first.index]] = both
	}
	return out
}

// maxColumnName is the maximum length of a column name, in bytes.
const maxColumnName = 128

// name returns the name of a field, which is its key in lower case if possible. longest is its maximum length, or 0 for no limit.
func (t *jsonTyper) name(f *jsonField, longest int) string {
	if ast.Quotable(f.name) && (longest == 0 || len(f.name) <= longest) && (!f.first.clash || f.key == f.name || f == f.first && !f.lower) {
		return f.name
	}
	if name, ok := t.renamed[f.key]; ok {
		return name
	}
	base := cmp.Or(strings.ReplaceAll(f.name, "\x00", "_"), "empty_key")
	if len(base) > maxColumnName/2 {
		base = string(wholeRunes([]byte(base[:maxColumnName/2])))
	}
	name := t.unused(base)
	t.renamed[f.key] = name
	t.g.set(property.Mapping.For(name).Key, f.key)
	t.g.Notes = append(t.g.Notes, warning.Inferred.Newf("the key %q is renamed to %s", shorten(f.key), name))
	return name
}

// unused returns a name that is not used at any depth of the records: base, followed by a number if needed. The name must be unique because a key
// mapping applies to its name at every depth.
func (t *jsonTyper) unused(base string) string {
	if t.taken == nil {
		t.taken, t.renamed = map[string]bool{}, map[string]string{}
		t.take(t.top)
	}
	name := base
	for n := 2; t.taken[name]; n++ {
		name = fmt.Sprintf("%s_%d", base, n)
	}
	t.taken[name] = true
	return name
}

// take marks the names of all keys at or below the JSON path p as taken.
func (t *jsonTyper) take(p *jsonPlace) {
	if p == nil {
		return
	}
	for _, f := range p.fields {
		t.taken[f.name] = true
		t.take(&f.jsonPlace)
	}
	t.take(p.item)
	t.take(p.more)
}
