package glue

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
)

// Glue's updates replace a whole definition. To lose nothing, winnow sends back the JSON that it has read, and changes
// only the members that an edit has changed.

// object is a JSON object whose members are still encoded.
type object map[string]json.RawMessage

// objectOf returns nil if text is not an object.
func objectOf(text json.RawMessage) (o object) {
	if json.Unmarshal(text, &o) != nil {
		return nil
	}
	return o
}

// stored is a definition in a response.
type stored[T any] struct {
	known T
	all   object
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *stored[T]) UnmarshalJSON(text []byte) error {
	return errors.Join(json.Unmarshal(text, &s.known), json.Unmarshal(text, &s.all))
}

// outputOnly are the members of tables, partitions and databases that Glue sets itself.
var outputOnly = []string{
	"CatalogId", "DatabaseName", "TableName", "CreateTime", "CreationTime", "UpdateTime", "CreatedBy", "VersionId", "Status",
	"IsRegisteredWithLakeFormation", "IsMultiDialectView", "IsMaterializedView", "RLSProperties",
}

// edited returns the input of an update: definition, with the changes that edit makes to the result of known.
func edited(definition object, known func() any, edit func() error) (object, error) {
	before, err := json.Marshal(known())
	if err != nil {
		return nil, err
	}
	if err := edit(); err != nil {
		return nil, err
	}
	after, err := json.Marshal(known())
	if err != nil {
		return nil, err
	}
	input, err := patch(definition, objectOf(before), objectOf(after))
	for _, member := range outputOnly {
		delete(input, member)
	}
	return input, err
}

// patch returns a copy of base with the differences between before and after. Lists are replaced as a whole.
func patch(base, before, after object) (object, error) {
	out := object{}
	maps.Copy(out, base)
	for member := range before {
		if after[member] == nil {
			delete(out, member)
		}
	}
	for member, value := range after {
		if bytes.Equal(before[member], value) {
			continue
		}
		if inner := objectOf(value); inner != nil {
			patched, err := patch(objectOf(base[member]), objectOf(before[member]), inner)
			if err != nil {
				return nil, err
			}
			if value, err = json.Marshal(patched); err != nil {
				return nil, err
			}
		}
		out[member] = value
	}
	return out, nil
}

// MarshalJSON implements json.Marshaler.
func (c column) MarshalJSON() ([]byte, error) {
	type plain column
	known, err := json.Marshal(plain(c))
	all := objectOf(c.stored)
	if err != nil || all == nil {
		return known, err
	}
	delete(all, "Comment")
	maps.Copy(all, objectOf(known))
	return json.Marshal(all)
}
