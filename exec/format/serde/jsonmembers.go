package serde

import (
	"cmp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// This file reads some members of an object that the table declares as a map or as a string. They are located like the
// fields of a struct. A string receives an object with only these members, in which JSON functions find the same values
// as in the whole object.

// SkipsMembers reports whether the format with the given name can leave out members of a JSON object in a string.
func SkipsMembers(format string) bool {
	f, err := Lookup(format)
	return err == nil && f.fields
}

// IntoEntry separates the key of a map from a path in the JSON text of its value. Need.Fields lists the key alone too,
// so a decoder that takes such a path for a further key reads the whole value.
const IntoEntry = "\x00."

// wantEntries restricts s, the shape of a map, to the given paths. Without paths all entries are wanted.
func (s *jsonShape) wantEntries(paths []string) {
	s.members, s.entries = map[string]*jsonShape{}, map[string]*jsonShape{}
	below := map[string][]string{}
	for _, path := range paths {
		step, rest, isPart := strings.Cut(path, IntoEntry)
		if key := colbuf.KeyOfStep(step); !isPart {
			s.keys = append(s.keys, key)
			s.members[s.folded(key)] = s.kids[1]
		} else if s.fold {
			below[key] = append(below[key], rest)
		}
	}
	for key, paths := range below {
		s.entries[key] = &jsonShape{fold: true}
		s.entries[key].wantMembers(paths)
	}
}

// stepsOfKeys returns the wanted keys of a column as the paths that they would be in a nested map.
func stepsOfKeys(keys []string) (paths []string) {
	for _, path := range keys {
		key, _, _ := strings.Cut(path, IntoEntry)
		paths = append(paths, colbuf.StepOfKey(key)+path[len(key):])
	}
	return paths
}

// entryShape returns the shape of the value that a map has under key.
func (s *jsonShape) entryShape(key []byte) *jsonShape {
	if part := s.entries[string(key)]; part != nil && !s.kids[1].quoted {
		return part
	}
	return s.kids[1]
}

// wantsEntry reports whether the scan reads the entry of a map with the given key.
func (s *jsonShape) wantsEntry(key []byte) bool {
	return len(s.keys) == 0 || slices.Contains(s.keys, colbuf.String(key))
}

// wantMembers restricts s, the shape of a string, to the given paths. Without paths the whole string is wanted.
func (s *jsonShape) wantMembers(paths []string) {
	if len(paths) == 0 {
		return
	}
	below := map[string][]string{}
	for _, path := range paths {
		step, rest, _ := strings.Cut(path, ".")
		key := colbuf.KeyOfStep(step)
		if s.fold {
			key = strings.ToLower(key)
		}
		below[key] = append(below[key], rest)
	}
	s.members = map[string]*jsonShape{}
	s.asStruct = &jsonShape{fields: map[string]int{}, fold: s.fold}
	for key, paths := range below {
		s.members[key] = &jsonShape{fold: s.fold}
		s.asStruct.fields[key] = len(s.asStruct.kids)
		s.asStruct.kids = append(s.asStruct.kids, s.members[key])
		if !slices.Contains(paths, "") {
			s.members[key].wantMembers(paths)
		}
	}
	indexed := s.members[datatype.IndexStep]
	if len(s.members) == 1 { // JSON functions may look for other keys in the items
		s.items = cmp.Or(s.members[datatype.ItemStep], indexed)
	}
	if indexed != nil {
		s.members = nil
	}
}

// folded returns the name by which a jsonObject finds a key.
func (s *jsonShape) folded(key string) string {
	if s.fold && isASCII(key) {
		return strings.ToLower(key)
	}
	return key
}

// member moves to the value of f and returns its key as the table presents it. It returns nil if the record lacks f.
func (d *jsonChunk) member(f *jsonField) []byte {
	at := int(d.records.at[f.index])
	if at < 0 {
		return nil
	}
	d.i = at
	quote := beforeBlanks(d.b, beforeBlanks(d.b, at)-1) - 1
	return d.keyText(d.b[quote-len(f.name) : quote])
}

// someEntries reads the wanted entries of the map f into c, which is a map or a column of entries.
func (d *jsonChunk) someEntries(f *jsonField, c *colbuf.Column) bool {
	ok := true
	for i := range f.object.fields {
		entry := &f.object.fields[i]
		switch key := d.member(entry); {
		case key == nil || !f.shape.wantsEntry(key):
		case c.Kind == colbuf.KindMap:
			c.Children[0].AppendBytes(key)
			ok = d.value(f.shape.entryShape(key), c.Children[1]) && ok
		default:
			ok = d.value(entry.shape, c.Entry(key)) && ok
		}
	}
	if c.Kind == colbuf.KindMap {
		c.EndNested()
	} else {
		c.EndEntries()
	}
	return ok
}

// someMembers reads the wanted members of the object f into the string column c.
func (d *jsonChunk) someMembers(f *jsonField, c *colbuf.Column) bool {
	if f.shape.quoted || d.records.hasOddNumber(d.i) { // JSON functions must see that the object is invalid
		return d.value(f.shape, c)
	}
	d.compact = d.compact[:0]
	d.copyMembers(f.object)
	c.AppendBytes(d.compact)
	return true
}

// copyMembers appends an object with the members of o to d.compact.
func (d *jsonChunk) copyMembers(o *jsonObject) {
	d.compact = append(d.compact, '{')
	start := len(d.compact)
	for i := range o.fields {
		f := &o.fields[i]
		key := d.member(f)
		if key == nil {
			continue
		}
		if len(d.compact) > start {
			d.compact = append(d.compact, ',')
		}
		d.compact = append(append(append(d.compact, '"'), key...), `":`...)
		if f.object != nil && d.b[d.i] == '{' {
			d.copyMembers(f.object)
		} else {
			d.copyWanted(f.shape) // the syntax is checked already
		}
	}
	d.compact = append(d.compact, '}')
}

// wantedText is like someMembers for an object or array in which the wanted members have not been located.
func (d *json) wantedText(s *jsonShape, c *colbuf.Column) bool {
	start := d.i
	d.compact = d.compact[:0]
	d.sawOdd = d.checked != nil && d.checked.hasOddNumber(d.i)
	if !d.copyWanted(s) {
		return false
	}
	if d.sawOdd {
		d.i = start
		return d.scalar(c)
	}
	c.AppendBytes(d.compact)
	return true
}

// copyWanted is copyValue without the members that s does not want.
func (d *json) copyWanted(s *jsonShape) (ok bool) {
	if d.atEnd() {
		return false
	}
	switch first := d.b[d.i]; {
	case first == '{' && len(s.members) > 0:
		d.compact = append(d.compact, '{')
		ok = d.enter() && d.copyFields(s.asStruct)
		d.compact = append(d.compact, '}')
	case first == '[' && d.checked != nil && s.hasLocatedItems():
		d.copyLocatedItems(s.items)
		ok = true
	case first == '[' && s.items != nil:
		d.compact = append(d.compact, '[')
		ok = d.eachItem(func() bool {
			d.separate()
			return d.copyWanted(s.items)
		})
		d.compact = append(d.compact, ']')
	default:
		ok = d.copyValue()
	}
	return ok
}

// copyFields reads the rest of an object that has been entered, and copies the members that are fields of s.
func (d *json) copyFields(s *jsonShape) (ok bool) {
	s.walked.objects++
	for key := &s.seen.start; ; {
		if d.blanks(); d.accept('}') {
			d.depth--
			return key == &s.seen.start
		}
		if key = d.nextKey(s, key); key == nil {
			return false
		}
		if key.known {
			d.separate()
			d.compact = append(datatype.AppendQuoted(d.compact, colbuf.String(d.keyText(key.name))), ':')
			ok = d.copyWanted(s.kids[key.field])
		} else {
			s.walked.skippedMembers++
			ok = d.skip()
		}
		if d.blanks(); !ok || !d.accept(',') {
			d.depth--
			return ok && d.accept('}')
		}
	}
}

// separate appends a comma to d.compact, unless an object or array has just begun.
func (d *json) separate() {
	if last := d.compact[len(d.compact)-1]; last != '{' && last != '[' {
		d.compact = append(d.compact, ',')
	}
}
