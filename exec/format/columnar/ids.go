package columnar

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Field is a column of a file, or a part of one.
type Field struct {
	Name  string  // as the file spells it
	ID    int32   // or NoID
	Parts []Field // the fields of a struct, the item of an array, or the key and the value of a map
}

// NoID is the ID of a field to which the writer gave none.
const NoID = -1

// Identified is a File of a format that can store field IDs.
type Identified interface {
	// Fields returns the columns. The caller may change the result.
	Fields() []Field
	// Renamed returns a copy with other names. fields has the shape of Fields, and names in lower case.
	Renamed(fields []Field) File
}

// Schema identifies columns and struct fields by numbers, which stay the same when they are renamed or moved.
type Schema struct {
	Columns []Column
	IDs     []*winnowpb.FieldID    // of each column
	Mapping []*winnowpb.MappedName // for fields without an ID
}

// View returns f with the names of s. What has no ID of s is hidden, whatever its name. A field that f lacks has the
// value that constants holds for its ID, or else NULL. f may be the view of another schema.
func (s *Schema) View(path string, f File, constants map[int32]arrow.Array) (File, error) {
	if filled, ok := f.(*filledFile); ok {
		f = filled.File
	}
	file, ok := f.(Identified)
	if !ok {
		return nil, Unsupported(path, "its format has no field IDs")
	}
	wanted := make([]arrow.Field, len(s.Columns))
	for i, c := range s.Columns {
		wanted[i] = arrow.Field{Name: c.Name, Type: c.Type}
	}
	m := matcher{schema: s, path: path, values: constants}
	fields := file.Fields()
	if err := m.rename(fields, wanted, s.IDs, s.Mapping, nil); err != nil {
		return nil, err
	}
	if len(m.lacked) == 0 {
		return file.Renamed(fields), nil
	}
	return &filledFile{file.Renamed(fields), m.lacked}, nil
}

// matcher matches one file with a Schema.
type matcher struct {
	schema *Schema
	path   string
	values map[int32]arrow.Array
	lacked []constant
}

// rename gives the fields of a struct, or the columns, their wanted names. at is the index of the column, followed by
// the Arrow children that lead to the struct.
func (m *matcher) rename(
	stored []Field, wanted []arrow.Field, ids []*winnowpb.FieldID, mapping []*winnowpb.MappedName, at []int,
) error {
	if len(ids) != len(wanted) {
		return wrongShape()
	}
	hasIDs := slices.ContainsFunc(stored, func(f Field) bool { return f.ID != NoID })
	if len(stored) > 0 && !hasIDs && len(m.schema.Mapping) == 0 {
		return Unsupported(m.path, "%s has no field ID, and the table has no name mapping", stored[0].Name).
			WithHint("set the table property schema.name-mapping.default with the engine that writes the table")
	}
	byID, names := make(map[int32]int, len(stored)), make([]string, len(stored))
	for k, f := range slices.Backward(stored) {
		names[k], stored[k].Name = f.Name, ""
		if f.ID != NoID {
			byID[f.ID] = k
		} else if entry := mapped(mapping, f.Name); entry != nil {
			byID[entry.Id] = k
		}
	}
	for i, w := range wanted {
		k, found := byID[ids[i].Id]
		if !found {
			m.lacks(ids[i].Id, append(at, i))
			continue
		}
		stored[k].Name = strings.ToLower(w.Name)
		if err := m.renameParts(stored[k].Parts, w.Type, ids[i], mapped(mapping, names[k]), append(at, i)); err != nil {
			return err
		}
	}
	return nil
}

// renameParts renames the structs within a value of type t. If the file has another type, NewReader reports that.
func (m *matcher) renameParts(
	stored []Field, t arrow.DataType, id *winnowpb.FieldID, entry *winnowpb.MappedName, at []int,
) error {
	var parts []arrow.Field
	switch t := t.(type) {
	case *arrow.StructType:
		return m.rename(stored, t.Fields(), id.Parts, entry.GetParts(), at)
	case *arrow.MapType:
		parts = []arrow.Field{{Name: "key", Type: t.KeyType()}, {Name: "value", Type: t.ItemType()}}
		at = append(at, 0) // the entries
	case *arrow.ListType:
		parts = []arrow.Field{{Name: "element", Type: t.Elem()}}
	}
	if len(id.Parts) != len(parts) {
		return wrongShape()
	}
	for i, part := range parts[:min(len(parts), len(stored))] {
		err := m.renameParts(stored[i].Parts, part.Type, id.Parts[i], mapped(entry.GetParts(), part.Name), append(at, i))
		if err != nil {
			return err
		}
	}
	return nil
}

func wrongShape() error {
	return diag.Errorf(diag.Internal, "plan: the field IDs of a column do not fit its type")
}

func (m *matcher) lacks(id int32, at []int) {
	if value := m.values[id]; value != nil && value.IsValid(0) {
		m.lacked = append(m.lacked, constant{m.schema.Columns[at[0]].Name, slices.Clone(at[1:]), value})
	}
}

// mapped returns the entry for a name, or nil. Case counts only between entries, because tables that come from Hive
// have their names in lower case and their files may not.
func mapped(mapping []*winnowpb.MappedName, name string) (found *winnowpb.MappedName) {
	for _, entry := range mapping {
		for _, known := range entry.Names {
			if known == name {
				return entry
			}
			if found == nil && strings.EqualFold(known, name) {
				found = entry
			}
		}
	}
	return found
}
