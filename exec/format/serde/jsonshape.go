package serde

import (
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// jsonShape describes which parts of a JSON value a scan reads: the fields of an object, or the items of an array or map.
type jsonShape struct {
	fields map[string]int // of a struct or the record: index of a field by its key; -1: it is not wanted
	shared map[int]int    // for a field whose key an earlier one has too, by a mapping: the index of that one
	// spelled has the indexes of fields whose keys differ only in case, by those keys as they are written. It is nil unless the table is exact.
	spelled map[string]int
	order   []int        // index of a field by its position, for records that are arrays
	kids    []*jsonShape // nil for the fields of a struct that are not wanted
	fold    bool         // keys match whatever their case
	dots    bool         // a dot in a key matches an underscore in a name
	closed  bool         // all fields are wanted, and other keys are counted as unknown
	listed  bool         // a closed shape lists these keys, and does not count them: see Need.Copied
	prefix  string       // the path of a listed shape, with a dot after each name
	partial bool         // only some fields are wanted
	quoted  bool         // a value that is not a string is invalid: see property.JSONStrings

	members  map[string]*jsonShape // of a map or a string: the wanted members by their folded keys; empty: all
	keys     []string              // of a map: the wanted keys; empty: all
	entries  map[string]*jsonShape // the shapes of those values of a map of which only parts are wanted, by key
	asStruct *jsonShape            // has the wanted members of a string as fields, for nextKey
	items    *jsonShape            // the wanted parts of the items of an array in a string; nil: all
	seen     seenKeys
	byName   []*jsonField // as in jsonObject, once jsonRecords.reviewItems has chosen this shape
	walked   walkCounts
}

// newRoot returns the jsonShape of a whole record. It honours these properties of OpenX's JsonSerDe: 'mapping.NAME'='key' for columns and fields called
// NAME, case.insensitive, and dots.in.keys.
func newRoot(s *spec, need Need) *jsonShape {
	fold := property.AnyCase.Get(s.props)
	dots := property.DotsInKeys.Get(s.props)
	exact, stated, rest := property.Exact.Get(s.props), property.Stated.Get(s.props), restColumn(s)
	quoted := map[string]bool{}
	for _, path := range property.JSONStrings.Get(s.props) {
		quoted[path] = true
	}
	root := &jsonShape{fields: map[string]int{}, order: places(len(s.types), need), fold: fold, dots: dots}
	root.closed = exact && rest < 0 && len(need.Columns) == len(s.Columns) && !need.Named
	for out, c := range need.Columns {
		name := s.Columns[c].Name
		if c != rest {
			root.add(root.keyOf(s.props, name), out)
		}
		rules := jsonShape{fold: fold, dots: dots, closed: exact && !slices.Contains(stated, name)}
		paths := need.wantedFields(out)
		if s.types[c].ID() == arrow.MAP { // these are keys
			paths = stepsOfKeys(paths)
		}
		root.kids = append(root.kids, newShape(s.props, s.types[c], paths, rules))
		root.kids[out].markQuoted(s.types[c], property.PathName(name), quoted)
		if slices.Contains(need.Copied, c) {
			root.kids[out].markListed(s.types[c], name+".")
		}
	}
	if len(need.Copied) > 0 && rest < 0 && !root.closed {
		root.closed, root.listed = true, true
		for _, name := range need.Partition {
			root.ignore(root.keyOf(s.props, name))
		}
	}
	names := make([]string, len(s.Columns))
	for c := range names {
		names[c] = s.Columns[c].Name
		if (root.listed || slices.Contains(need.Columns, rest)) && root.order[c] < 0 {
			root.ignore(root.keyOf(s.props, names[c]))
		}
	}
	if exact {
		root.spell(s.props, names)
	}
	return root
}

// markQuoted sets the quoted flag on the shape of every string whose path is in listed. s is the shape of the value at path, which has type t. The items
// of an array or map have the same path as the array or map itself.
func (s *jsonShape) markQuoted(t arrow.DataType, path string, listed map[string]bool) {
	if s == nil || len(listed) == 0 {
		return
	}
	switch t := t.(type) {
	case *arrow.MapType:
		s.kids[1].markQuoted(t.ItemType(), path, listed)
	case *arrow.ListType:
		s.kids[0].markQuoted(t.Elem(), path, listed)
	case *arrow.StructType:
		for i, f := range t.Fields() {
			s.kids[i].markQuoted(f.Type, path+"."+property.PathName(f.Name), listed)
		}
	case *arrow.StringType:
		s.quoted = listed[strings.ToLower(path)]
	}
}

// markListed makes the structs in s, which has the type t, list their unknown keys, unless they already count them.
func (s *jsonShape) markListed(t arrow.DataType, prefix string) {
	if s == nil || s.closed || s.partial {
		return
	}
	switch t := t.(type) {
	case *arrow.MapType:
		s.kids[1].markListed(t.ItemType(), prefix)
	case *arrow.ListType:
		s.kids[0].markListed(t.Elem(), prefix)
	case *arrow.StructType:
		s.closed, s.listed, s.prefix = true, true, prefix
		for i, f := range t.Fields() {
			s.kids[i].markListed(f.Type, prefix+f.Name+".")
		}
	}
}

// ignore makes key known, although no field reads it.
func (s *jsonShape) ignore(key string) {
	if _, isRead := s.fields[key]; !isRead {
		s.fields[key] = -1
	}
}

// spell makes matching case-sensitive for fields whose keys differ only in case. names lists the names of all fields. A spelling that matches no field
// exactly goes to the field whose key is all lower case.
func (s *jsonShape) spell(p props, names []string) {
	groups := map[string][]int{}
	for i, name := range names {
		key := s.keyOf(p, name)
		groups[key] = append(groups[key], i)
	}
	for key, group := range groups {
		if len(group) == 1 {
			continue
		}
		spelled := map[string]int{}
		for _, i := range group {
			spelled[writtenKey(p, names[i])] = s.order[i]
		}
		if len(spelled) < len(group) {
			continue
		}
		if s.spelled == nil {
			s.spelled = map[string]int{}
		}
		maps.Copy(s.spelled, spelled)
		delete(s.fields, key)
		for _, i := range group {
			delete(s.shared, s.order[i])
			if writtenKey(p, names[i]) == key {
				s.fields[key] = s.order[i]
			}
		}
	}
}

// writtenKey returns the JSON key of the column or field called name, without normalizing it. That is the value of its mapping property if it has one,
// and otherwise name.
func writtenKey(p props, name string) string {
	if mapped, ok := property.Mapping.For(name).Text(p); ok {
		return mapped
	}
	return name
}

// add maps key to the field with index i.
func (s *jsonShape) add(key string, i int) {
	if earlier, ok := s.fields[key]; ok {
		if s.shared == nil {
			s.shared = map[int]int{}
		}
		s.shared[i] = earlier
	}
	s.fields[key] = i
}

// keyOf returns the normalized JSON key that is used to look up the column or field called name.
func (s *jsonShape) keyOf(p props, name string) string {
	if name = writtenKey(p, name); s.fold {
		name = strings.ToLower(name)
	}
	if s.dots { // find has no dots left in its keys, not even in mapped ones
		name = strings.ReplaceAll(name, ".", "_")
	}
	return name
}

// newShape returns the jsonShape for type t, omitting the fields that paths does not select. rules supplies the flags that apply to a struct that is
// read in full.
func newShape(p props, t arrow.DataType, paths []string, rules jsonShape) *jsonShape {
	s := &jsonShape{fold: rules.fold, dots: rules.dots, closed: rules.closed && len(paths) == 0, partial: len(paths) > 0}
	switch t := t.(type) {
	case *arrow.MapType:
		s.kids = []*jsonShape{newShape(p, t.KeyType(), nil, rules), newShape(p, t.ItemType(), nil, rules)}
		if datatype.Equal(t.KeyType(), datatype.String) {
			s.wantEntries(paths)
		}
	case *arrow.StringType:
		if s.fold || !property.Exact.Get(p) { // a.b ignores case in inferred text, even if the table does not
			s.wantMembers(paths)
		}
	case *arrow.ListType:
		s.kids = []*jsonShape{newShape(p, t.Elem(), paths, rules)}
	case *arrow.StructType:
		s.fields = map[string]int{}
		s.kids = make([]*jsonShape, t.NumFields())
		var names []string
		for i, f := range t.Fields() {
			names = append(names, f.Name)
			place := -1
			sub, wanted := colbuf.FieldsBelow(paths, f.Name)
			if wanted {
				place = i
				s.add(s.keyOf(p, f.Name), i)
				s.kids[i] = newShape(p, f.Type, sub, rules)
			}
			s.order = append(s.order, place)
		}
		if property.Exact.Get(p) {
			s.spell(p, names)
		}
	}
	return s
}

// find returns the index of the field with that key. buf is scratch space.
func (s *jsonShape) find(key []byte, buf *[]byte) (int, bool) {
	if s.spelled != nil {
		if i, ok := s.spelled[string(key)]; ok {
			return i, true
		}
	}
	if s.fold || s.dots {
		lower := (*buf)[:0]
		ascii := true
		for _, c := range key {
			switch {
			case s.fold && c >= 'A' && c <= 'Z':
				c |= 0x20
			case s.dots && c == '.':
				c = '_'
			case c >= 0x80:
				ascii = false
			}
			lower = append(lower, c)
		}
		if *buf = lower; s.fold && !ascii {
			lower = []byte(strings.ToLower(string(lower)))
		}
		key = lower
	}
	i, ok := s.fields[string(key)]
	return i, ok
}
