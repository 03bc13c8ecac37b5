package infer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file adds what a larger sample shows to a table, so that the statements that were written for it stay right.

// Extended returns g with room for the values of wider, which was inferred from more of the same files. Columns and
// fields keep their names and places, new ones follow them, and a type changes only if it loses a value. If typesEmpty
// is set, the strings that had no value also get their types.
func (g *Guess) Extended(wider *Guess, typesEmpty bool) (*Guess, error) {
	out := *g
	out.Columns, out.Table = slices.Clone(g.Columns), slices.Clone(g.Table)
	if !out.takeFormat(wider) {
		return g, nil
	}
	out.Records, out.Enriched = wider.Records, g.Enriched || wider.Enriched
	holdsAllKeys := g.MapOfKeys() != ""
	for _, c := range wider.Columns {
		isPartition := slices.ContainsFunc(g.Partition, func(key Column) bool { return key.Name == c.Name })
		if at := g.index(c.Name); at >= 0 {
			if err := out.Columns[at].extend(c, typesEmpty); err != nil {
				return nil, err
			}
		} else if !isPartition && !holdsAllKeys {
			out.Columns = append(out.Columns, c)
		}
	}
	if time := g.declaredTime(); time != "" && time != out.declaredTime() { // a rare key must not become the time
		out.replaceTable(property.EventTime.Key, time)
	}
	return &out, nil
}

// MapOfKeys returns the name of the column with the keys of records that are too many for columns of their own, or "".
func (g *Guess) MapOfKeys() string {
	name := propOf(g.Props, property.JSONRest.Key)
	if at := g.index(name); at < 0 || !strings.HasPrefix(g.Columns[at].Type, "map<") {
		return ""
	}
	return name
}

// takeFormat gives g the properties that it needs to read the columns of wider. It reports whether that is possible.
func (g *Guess) takeFormat(wider *Guess) bool {
	detected := strings.Split(propOf(g.Table, property.Detect.Key), ",")
	byName := g.Kind() == JSONKind || g.isColumnar() || slices.Contains(detected, property.DetectHeader)
	keepsColumns := g.Kind() == wider.Kind()
	for i, c := range g.Columns {
		at := wider.index(c.Name)
		keepsColumns = keepsColumns && (at == i || (at >= 0 && byName))
	}
	switch {
	case wider.fixed && g.SerDe == "lines":
		g.SerDe, g.Props, g.Table = wider.SerDe, wider.Props, wider.Table
	case keepsColumns:
		g.Log, g.SerDe, g.Props = wider.Log, wider.SerDe, wider.Props
	case g.delimited || wider.delimited || !(g.byKey() || g.CanDetectFormats()):
		return false
	default:
		for _, p := range wider.Props {
			namesKeys := p.Key == property.JSONRest.Key || strings.HasPrefix(p.Key, property.Mapping.For("").Key)
			if namesKeys && g.SerDe == wider.SerDe && propOf(g.Props, p.Key) == "" {
				g.Props = append(slices.Clip(g.Props), p)
			}
		}
	}
	others := propOf(wider.Table, property.OtherFormats.Key)
	if others != "" && others != propOf(g.Table, property.OtherFormats.Key) {
		g.replaceTable(property.OtherFormats.Key, others)
	}
	return true
}

// extend makes c hold the values of wider.
func (c *Column) extend(wider Column, typesEmpty bool) error {
	old, err := datatype.Parse(c.Type)
	if err != nil {
		return err
	}
	seen, err := datatype.Parse(wider.Type)
	if err != nil {
		return err
	}
	e := columnExtension{old: *c, wider: wider, typesEmpty: typesEmpty}
	typ := e.typeAt(old, seen, "")
	if e.isKept("") {
		// Unlike JSON's null, an empty field is a value of a string. Times need their patterns to be ordered.
		if needsMeaning := wider.values != nil && c.isEmptyAt(""); needsMeaning {
			if wider.Type == "int" {
				wider.Type = "bigint"
			}
			c.mostly, c.Mostly, c.unseen = &wider, []Prop{{Value: mostlyName(&wider)}}, nil
			c.Sure, c.Note = wider.Sure, "is mostly empty, and is computed with and sorted as "+wider.Type
		} else if isTime(wider.Type) { // the first sample had only ambiguous dates or placeholders
			c.Orders = []Prop{{Value: cmp.Or(strings.Join(wider.Formats, ","), datatype.TimeOrder)}}
		}
		return nil
	}
	*c = wider
	if !datatype.Equal(typ, seen) {
		c.Type = ast.TypeSQL(typ)
	}
	c.Mostly, c.Shapes = e.props(e.old.Mostly, wider.Mostly), e.props(e.old.Shapes, wider.Shapes)
	if datatype.IsInteger(old) && c.Type == "string" && c.hasNoFractions() { // a rare 007 or TBD must not change the others
		c.Mostly, c.Orders = []Prop{{Value: "bigint"}}, nil
	}
	return nil
}

// hasNoFractions reports whether the numbers in the sample of a string column are integers.
func (c *Column) hasNoFractions() bool {
	if c.place != nil {
		return c.place.mostlyName() == "bigint"
	}
	isShortAndWhole := func(text string) bool { return !strings.ContainsAny(text, ".,") && len(text) <= safeDigits }
	return all(c.values, func(text string) bool { return isShortAndWhole(text) || !isWrittenNumber(text, '.') })
}

func (c *Column) isEmptyAt(path string) bool {
	return slices.Contains(c.Mostly, Prop{path, property.AnyType})
}

// columnExtension combines the types that two samples give a column.
type columnExtension struct {
	old, wider Column
	typesEmpty bool
	kept       []string // the paths, as in Column.Mostly, at which the types differ and the old one stays
}

func (e *columnExtension) typeAt(old, seen arrow.DataType, path string) arrow.DataType {
	if old.ID() != seen.ID() && e.suffices(old, seen, path) {
		e.kept = append(e.kept, path)
		return old
	}
	if old.ID() != seen.ID() || datatype.Equal(old, seen) {
		return seen
	}
	switch old := old.(type) {
	case *arrow.MapType:
		return datatype.Map(old.KeyType(), e.typeAt(old.ItemType(), seen.(*arrow.MapType).ItemType(), path))
	case *arrow.ListType:
		return datatype.Array(e.typeAt(old.Elem(), seen.(*arrow.ListType).Elem(), path))
	case *arrow.StructType:
		fields := old.Fields()
		for _, f := range seen.(*arrow.StructType).Fields() {
			if i, found := old.FieldIdx(f.Name); found {
				fields[i].Type = e.typeAt(fields[i].Type, f.Type, path+"."+property.PathName(f.Name))
			} else {
				fields = append(fields, f)
			}
		}
		return datatype.Struct(fields...)
	}
	return seen
}

// suffices reports whether the type old can stay for values that were inferred as another kind of type.
func (e *columnExtension) suffices(old, seen arrow.DataType, path string) bool {
	isObject := func(t arrow.DataType) bool { return t.ID() == arrow.STRUCT || t.ID() == arrow.MAP }
	switch {
	case datatype.IsText(old):
		return !e.typesEmpty || !e.old.isEmptyAt(path)
	case e.wider.isEmptyAt(path): // the files have changed
		return true
	case datatype.IsText(seen):
		return e.wider.place.below(path).fitsUnquoted(old)
	case old.ID() == arrow.INT32 && seen.ID() == arrow.INT64:
		return e.wider.values != nil && firstUnread(old, nil, []part{{cells: e.wider.values}}) == nil
	}
	return isObject(old) && isObject(seen) // a statement can still name any key
}

// below returns the values at a path through structs and arrays, or nil.
func (p *jsonPlace) below(path string) *jsonPlace {
	switch {
	case p != nil && p.kinds == jsonArray:
		return p.item.below(path)
	case p == nil || path == "":
		return p
	}
	for _, f := range distinct(p.fields) {
		if rest, ok := strings.CutPrefix(path, "."+property.PathName(f.name)); ok && (rest == "" || rest[0] == '.') {
			return f.below(rest)
		}
	}
	return nil
}

// fitsUnquoted reports whether the type t holds the values at p, since a scan also reads numbers and booleans in quotes.
func (p *jsonPlace) fitsUnquoted(t arrow.DataType) bool {
	if p == nil {
		return false
	}
	kinds, numbers := p.kinds&^jsonText|p.quoted, p.numbers
	numbers.merge(p.quotedNumbers)
	needed, _ := numbers.typeOf()
	holdsNumbers := datatype.Equal(needed, t) || (t.ID() == arrow.FLOAT64 && !numbers.noDouble)
	return (kinds == jsonNumber && holdsNumbers) || (kinds == jsonBoolean && t.ID() == arrow.BOOL)
}

func (e *columnExtension) isKept(path string) bool {
	return slices.ContainsFunc(e.kept, func(kept string) bool { return strings.HasPrefix(path+".", kept+".") })
}

// props returns, for each path, the property from the sample that has given it its type.
func (e *columnExtension) props(old, wider []Prop) []Prop {
	old = slices.DeleteFunc(slices.Clone(old), func(p Prop) bool { return !e.isKept(p.Key) })
	wider = slices.DeleteFunc(slices.Clone(wider), func(p Prop) bool { return e.isKept(p.Key) })
	return append(old, wider...)
}

// declaredTime returns the event time of the finished table g, or "".
func (g *Guess) declaredTime() string {
	if time := eventtime.Of(g.asTable()); time != nil {
		return time.String()
	}
	return ""
}
