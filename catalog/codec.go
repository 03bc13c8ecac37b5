package catalog

import (
	"bytes"
	"encoding/json"
	"errors"
	"time"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
)

// storedTable is the stored form of Table. Types are stored as their Hive names.
type storedTable struct {
	Database, Name string
	Kind           Kind
	Comment        string `json:",omitempty"`
	Columns        []storedColumn
	Partition      []storedColumn `json:",omitempty"`
	Format         Format
	Location       string            `json:",omitempty"`
	Wanted         string            `json:",omitempty"`
	Handler        string            `json:",omitempty"`
	Props          map[string]string `json:",omitempty"`
	Bucketing      Bucketing
	View           storedView
	Owner          string  `json:",omitempty"`
	Claimed        bool    `json:",omitempty"`
	Grants         []Grant `json:",omitempty"`
	Created        time.Time
	Found          bool `json:",omitempty"`

	AddedBy     map[string]string `json:",omitempty"`
	Dropped     PartitionSet      `json:",omitempty"`
	FormerNames []string          `json:",omitempty"`
}

// storedView is the stored form of ViewDef.
type storedView struct {
	ViewDef
	// TrinoForms tells the Athena views of releases from those of earlier builds. Versions 0.1.0 and 0.2.0 need it.
	TrinoForms bool `json:",omitempty"`
}

const athenaDialect = "athena"

func encodeView(v ViewDef) storedView {
	return storedView{v, v.Dialect == athenaDialect && v.Level.Has(compat.TrinoForms)}
}

func (s storedView) decode() ViewDef {
	if s.Level == compat.Unrecorded && s.Dialect == athenaDialect && !s.TrinoForms {
		s.Level = compat.Prerelease
	}
	return s.ViewDef
}

type storedColumn struct {
	Name, Type string
	Comment    string `json:",omitempty"`
}

// EncodeTable returns the stored form of t, which is JSON.
func EncodeTable(t *Table) ([]byte, error) {
	b, err := json.Marshal(&storedTable{
		Database: t.Database, Name: t.Name, Kind: t.Kind, Comment: t.Comment,
		Columns: encodeColumns(t.Columns), Partition: encodeColumns(t.Partition),
		Format: t.Format, Location: t.Location, Wanted: t.Wanted, Handler: t.Handler, Props: t.Props,
		Bucketing: t.Bucketing, View: encodeView(t.View), Owner: t.Owner, Claimed: t.Claimed, Grants: t.Grants, Created: t.Created, Found: t.Found,
		AddedBy: t.AddedBy,
		Dropped: t.Dropped, FormerNames: t.FormerNames,
	})
	if err != nil || t.unknown == nil {
		return b, err
	}
	var all map[string]any
	if err := json.Unmarshal(b, &all); err != nil {
		return nil, err
	}
	return json.Marshal(union(all, t.unknown))
}

// storedDefinition is the stored form of Definition.
type storedDefinition struct {
	Format  Format
	Columns []storedColumn
}

// Own serializes the format and the columns of t, so that a partition can store them as its own definition.
func (t *Table) Own() (Own, error) {
	b, err := json.Marshal(storedDefinition{t.Format, encodeColumns(t.Columns)})
	return Own(b), err
}

// Definition parses o, which must not be "".
func (o Own) Definition() (*Definition, error) {
	var s storedDefinition
	if err := json.Unmarshal([]byte(o), &s); err != nil {
		return nil, err
	}
	columns, err := decodeColumns(s.Columns)
	return &Definition{Format: s.Format, Columns: columns}, err
}

// Defined returns a copy of t with the format and columns of partition p, if p overrides them.
func (p PartitionSpec) Defined(t *Table) (*Table, error) {
	out := t.Clone()
	if p.Own == "" {
		return out, nil
	}
	d, err := p.Own.Definition()
	if err != nil {
		return nil, diag.Errorf(diag.Config, "cannot read the definition of partition %s of %s: %w", t.PartitionName(p.Values), t.FullName(), err)
	}
	out.Format, out.Columns = d.Format, d.Columns
	return out, nil
}

// storedMacro is the stored form of Macro.
type storedMacro struct {
	Name   string
	Params []storedColumn
	Body   string
	Level  compat.Level `json:",omitempty"`
}

// MarshalJSON returns the stored form of m, which must not be temporary.
func (m *Macro) MarshalJSON() ([]byte, error) {
	return json.Marshal(storedMacro{m.Name, encodeColumns(m.Params), m.Body, m.Level})
}

// UnmarshalJSON reads the stored form.
func (m *Macro) UnmarshalJSON(b []byte) error {
	var s storedMacro
	if err := json.Unmarshal(b, &s); err != nil {
		return err
	}
	params, err := decodeColumns(s.Params)
	*m = Macro{Name: s.Name, Params: params, Body: s.Body, Level: s.Level}
	return err
}

func encodeColumns(cols []Column) []storedColumn {
	out := make([]storedColumn, len(cols))
	for i, c := range cols {
		out[i] = storedColumn{c.Name, datatype.Name(c.Type), c.Comment}
	}
	return out
}

// DecodeTable parses the result of EncodeTable. Unknown JSON fields are preserved, so that they are written back when the table is encoded again.
func DecodeTable(b []byte) (*Table, error) {
	var s storedTable
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	more := d.Decode(&s) != nil
	if more {
		s = storedTable{}
		if err := json.Unmarshal(b, &s); err != nil {
			return nil, err
		}
	}
	t := &Table{
		Database: s.Database, Name: s.Name, Kind: s.Kind, Comment: s.Comment,
		Format: s.Format, Location: s.Location, Wanted: s.Wanted, Handler: s.Handler, Props: s.Props,
		Bucketing: s.Bucketing, View: s.View.decode(), Owner: s.Owner, Claimed: s.Claimed, Grants: s.Grants, Created: s.Created, Found: s.Found,
		AddedBy: s.AddedBy,
		Dropped: s.Dropped, FormerNames: s.FormerNames,
	}
	var err error
	if t.Columns, err = decodeColumns(s.Columns); err != nil {
		return nil, err
	}
	if t.Partition, err = decodeColumns(s.Partition); err != nil || !more {
		return t, err
	}
	known, err := EncodeTable(t)
	if err != nil {
		return nil, err
	}
	var all, old map[string]any
	if err := errors.Join(json.Unmarshal(b, &all), json.Unmarshal(known, &old)); err != nil {
		return nil, err
	}
	t.unknown = difference(all, old)
	return t, nil
}

// difference returns the fields that are present in the first JSON object but missing from the second. It recurses into nested objects that both
// contain. An array is treated as a single value.
func difference(all, known map[string]any) map[string]any {
	out := map[string]any{}
	for k, v := range all {
		old, ok := known[k]
		if !ok {
			out[k] = v
			continue
		}
		a, isObject := v.(map[string]any)
		b, wasObject := old.(map[string]any)
		if isObject && wasObject {
			if d := difference(a, b); len(d) > 0 {
				out[k] = d
			}
		}
	}
	return out
}

// union adds to the first JSON object any fields of the second that it lacks, and returns the first object. It recurses into nested objects.
func union(known, more map[string]any) map[string]any {
	for k, v := range more {
		old, ok := known[k]
		if !ok {
			known[k] = v
			continue
		}
		a, isObject := old.(map[string]any)
		b, wasObject := v.(map[string]any)
		if isObject && wasObject {
			known[k] = union(a, b)
		}
	}
	return known
}

func decodeColumns(cols []storedColumn) ([]Column, error) {
	var out []Column
	for _, c := range cols {
		typ, err := datatype.ParseStored(c.Type)
		if err != nil {
			return nil, err
		}
		out = append(out, Column{Name: c.Name, Type: typ, Comment: c.Comment})
	}
	return out, nil
}
