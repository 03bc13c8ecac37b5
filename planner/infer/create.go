package infer

import (
	"slices"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Create returns the statement of DDL as a syntax tree. It is not parsed from that text, because files can have names
// that SQL cannot express.
func (g *Guess) Create(name, location string) (*ast.CreateTable, error) {
	st := &ast.CreateTable{
		External: true, Name: ast.QName{Parts: []ast.Ident{ast.IdentOf(name)}}, Location: location, Props: g.tableProps(),
	}
	st.Format, st.Stored = g.storage()
	var err error
	if st.Columns, err = columnDefs(g.Columns); err != nil {
		return nil, err
	}
	if st.PartitionedBy, err = columnDefs(g.Partition); err != nil {
		return nil, err
	}
	return st, nil
}

func columnDefs(columns []Column) (defs []ast.ColumnDef, _ error) {
	for _, c := range columns {
		t, err := c.dataType()
		if err != nil {
			return nil, err
		}
		defs = append(defs, ast.ColumnDef{Name: ast.IdentOf(c.Name), Type: ast.TypeOf(t)})
	}
	return defs, nil
}

func (g *Guess) tableProps() []ast.Property {
	return propertiesOf(g.Table, g.mostlyProps(), g.sheetProps())
}

// AddPropsOf adds the properties that another table needs to read the column c of g.
func (g *Guess) AddPropsOf(c Column, ofSerDe, ofTable map[string]string) {
	alone := Guess{Columns: []Column{c}}
	for _, p := range g.Props {
		if p.Key == property.Mapping.For(c.Name).Key || p == (Prop{property.JSONRest.Key, c.Name}) {
			ofSerDe[p.Key] = p.Value
		}
	}
	for _, p := range alone.columnProps() {
		ofSerDe[p.Key] = p.Value
	}
	for _, p := range alone.mostlyProps() {
		ofTable[p.Key] = p.Value
	}
}

// storage returns the clauses ROW FORMAT, which can be nil, and STORED.
func (g *Guess) storage() (*ast.RowFormat, *ast.Stored) {
	props := propertiesOf(g.Props, g.columnProps())
	switch {
	case g.Log != "" && len(props) == 0:
		return nil, &ast.Stored{As: "log", Log: g.Log}
	case g.Log != "":
		return &ast.RowFormat{Props: props}, &ast.Stored{As: "log", Log: g.Log}
	case g.Handler != "":
		return nil, &ast.Stored{By: g.Handler}
	case g.isColumnar():
		return nil, &ast.Stored{As: g.Format()}
	case g.SerDe != "":
		return &ast.RowFormat{SerDe: g.SerDe, Props: props}, &ast.Stored{As: "textfile"}
	}
	delimited := &ast.RowFormat{}
	for _, p := range props {
		switch p.Key {
		case "field.delim":
			delimited.Fields = &p.Value
		case "serialization.null.format":
			delimited.Null = &p.Value
		default:
			delimited.Props = append(delimited.Props, p)
		}
	}
	return delimited, &ast.Stored{As: "textfile"}
}

func propertiesOf(lists ...[]Prop) (props []ast.Property) {
	for _, p := range slices.Concat(lists...) {
		props = append(props, ast.Property{Key: p.Key, Value: p.Value})
	}
	return props
}
