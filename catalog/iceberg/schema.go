package iceberg

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

type schemaJSON struct {
	ID     int         `json:"schema-id"`
	Fields []fieldJSON `json:"fields"`
}

type fieldJSON struct {
	ID      int32           `json:"id"`
	Name    string          `json:"name"`
	Doc     string          `json:"doc"`
	Type    json.RawMessage `json:"type"` // a name, or a nestedJSON
	Default json.RawMessage `json:"initial-default"`
}

type nestedJSON struct {
	Type      string          `json:"type"`
	Fields    []fieldJSON     `json:"fields"`
	ElementID int32           `json:"element-id"`
	Element   json.RawMessage `json:"element"`
	KeyID     int32           `json:"key-id"`
	Key       json.RawMessage `json:"key"`
	ValueID   int32           `json:"value-id"`
	Value     json.RawMessage `json:"value"`
}

// field is a column, or a part of one.
type field struct {
	id        int32
	name, doc string
	path      []string // the names from the column down to this field
	former    []string // the names of a column in other schemas
	kind      kind
	typ       arrow.DataType
	parts     []*field
	parent    *field
	initial   *winnowpb.FieldConstant // its default value; nil: NULL
	dropped   bool                    // only earlier schemas have it
}

// kind is how the values of a type are stored in metadata.
type kind uint8

const (
	nested kind = iota // or another type without bounds
	boolean
	integer
	floating
	decimal
	date
	timeOfDay
	timestamp
	nanoTimestamp
	text
	uuid
	blob
)

var primitives = map[string]struct {
	kind kind
	typ  arrow.DataType
}{
	"boolean":     {boolean, datatype.Bool},
	"int":         {integer, datatype.Int},
	"long":        {integer, datatype.BigInt},
	"float":       {floating, datatype.Float},
	"double":      {floating, datatype.Double},
	"date":        {date, datatype.Date},
	"time":        {timeOfDay, datatype.String},
	"timestamp":   {timestamp, datatype.Timestamp},
	"timestamptz": {timestamp, datatype.TimestampLTZ},
	"string":      {text, datatype.String},
	"uuid":        {uuid, datatype.String},
	"binary":      {blob, datatype.Binary},

	// Since version 3.
	"timestamp_ns":   {nanoTimestamp, datatype.Timestamp},
	"timestamptz_ns": {nanoTimestamp, datatype.TimestampLTZ},
	"unknown":        {nested, datatype.Void},
}

// maxDepth bounds the nesting of types, because the text of a type is parsed once for each level above it.
const maxDepth = 64

// fieldsByID collects the fields of a schema at all levels.
type fieldsByID map[int32]*field

// addAll converts the parts of the field at a path.
func (all fieldsByID) addAll(list []fieldJSON, path []string) (fields []*field, err error) {
	if len(list) == 0 {
		return nil, unsupported("a schema or struct without fields")
	}
	if len(path) > maxDepth {
		return nil, unsupported("types that are nested more than %d levels deep", maxDepth)
	}
	names := map[string]bool{}
	for _, j := range list {
		f := &field{id: j.ID, name: strings.ToLower(j.Name), doc: j.Doc}
		f.path = append(slices.Clip(path), f.name)
		switch {
		case all[f.id] != nil:
			return nil, fmt.Errorf("two fields have the ID %d", f.id)
		case names[f.name]:
			return nil, unsupported("names that differ only in case (%s)", f)
		}
		all[f.id], names[f.name] = f, true
		var name string
		if json.Unmarshal(j.Type, &name) == nil {
			err = f.setPrimitive(name)
		} else {
			err = f.setNested(j.Type, all)
		}
		if err != nil {
			return nil, err
		}
		if err := f.setDefault(j.Default); err != nil {
			return nil, err
		}
		for _, part := range f.parts {
			part.parent = f
		}
		fields = append(fields, f)
	}
	return fields, nil
}

func (f *field) String() string { return strings.Join(f.path, ".") }

// isRepeated reports whether f is within a list or map.
func (f *field) isRepeated() bool {
	return f.parent != nil && (f.parent.typ.ID() != arrow.STRUCT || f.parent.isRepeated())
}

// field returns a field as the last schema with it describes it. It returns nil if there is none that can be read.
func (m *Metadata) field(id int32) *field {
	if f := m.byID[id]; f != nil {
		return f
	}
	for _, s := range slices.Backward(m.schemas) {
		for _, column := range s.Fields {
			if isNested := bytes.HasPrefix(column.Type, []byte("{")); column.ID != id && !isNested {
				continue
			}
			old := fieldsByID{}
			if _, err := old.addAll([]fieldJSON{column}, nil); err == nil && old[id] != nil {
				old[id].dropped = true
				return old[id]
			}
		}
	}
	return nil
}

func (f *field) setPrimitive(name string) (err error) {
	p, known := primitives[name]
	switch {
	case known:
		f.kind, f.typ = p.kind, p.typ
	case strings.HasPrefix(name, "fixed["):
		f.kind, f.typ = blob, datatype.Binary
	case strings.HasPrefix(name, "decimal("):
		f.kind = decimal
		f.typ, err = datatype.Parse(name)
	}
	if f.typ == nil || err != nil {
		return unsupported("the type %s (column %s)", name, f)
	}
	return nil
}

func (f *field) setNested(definition []byte, all fieldsByID) (err error) {
	var j nestedJSON
	if err := json.Unmarshal(definition, &j); err != nil {
		return fmt.Errorf("the type of %s: %w", f, err)
	}
	switch j.Type {
	case "struct":
		f.parts, err = all.addAll(j.Fields, f.path)
		members := make([]arrow.Field, len(f.parts))
		for i, p := range f.parts {
			members[i] = arrow.Field{Name: p.name, Type: p.typ}
		}
		f.typ = datatype.Struct(members...)
	case "list":
		element := []fieldJSON{{ID: j.ElementID, Name: "element", Type: j.Element}}
		if f.parts, err = all.addAll(element, f.path); err == nil {
			f.typ = datatype.Array(f.parts[0].typ)
		}
	case "map":
		pair := []fieldJSON{{ID: j.KeyID, Name: "key", Type: j.Key}, {ID: j.ValueID, Name: "value", Type: j.Value}}
		if f.parts, err = all.addAll(pair, f.path); err == nil {
			f.typ = datatype.Map(f.parts[0].typ, f.parts[1].typ)
		}
	default:
		return unsupported("the type %s (column %s)", j.Type, f)
	}
	return err
}

// primitiveAt returns the field of a primitive type to which a path of names leads, or nil.
func primitiveAt(fields []*field, path []string) *field {
	for _, f := range fields {
		switch {
		case f.name != path[0]:
		case len(path) > 1:
			return primitiveAt(f.parts, path[1:])
		case f.kind != nested:
			return f
		}
	}
	return nil
}

func fieldIDs(fields []*field) (ids []*winnowpb.FieldID) {
	for _, f := range fields {
		ids = append(ids, &winnowpb.FieldID{Id: f.id, Parts: fieldIDs(f.parts)})
	}
	return ids
}

type mappingJSON struct {
	ID     *int32        `json:"field-id"`
	Names  []string      `json:"names"`
	Fields []mappingJSON `json:"fields"`
}

// parseNameMapping parses the property that gives IDs to the columns of imported files.
func parseNameMapping(property string) ([]*winnowpb.MappedName, error) {
	if property == "" {
		return nil, nil
	}
	var list []mappingJSON
	if err := json.Unmarshal([]byte(property), &list); err != nil {
		return nil, fmt.Errorf("the name mapping: %w", err)
	}
	return mappedNames(list), nil
}

func mappedNames(list []mappingJSON) (names []*winnowpb.MappedName) {
	for _, m := range list {
		if m.ID != nil {
			names = append(names, &winnowpb.MappedName{Id: *m.ID, Names: m.Names, Parts: mappedNames(m.Fields)})
		}
	}
	return names
}
