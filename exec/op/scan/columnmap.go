package scan

import (
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// columnMap maps output columns to decoded columns.
type columnMap struct {
	need  serde.Need // the data columns to decode
	names []string   // their names
	from  []columnSource
}

// columnSource is the source of one output column.
type columnSource struct {
	decoded int // index of the decoded column; -1: the value is not in the data
	mapKey  int // index among the wanted keys of a map; -1: the output column is the whole column
}

// newColumnMap lists the data columns that the scan needs. schema is the output schema.
func newColumnMap(spec *winnowpb.Scan, schema *arrow.Schema) (columnMap, error) {
	m := columnMap{need: serde.Need{Named: spec.Named}}
	decoded := map[uint32]int{}
	for i, c := range spec.Columns {
		source := columnSource{decoded: -1, mapKey: -1}
		if c.Source == winnowpb.ScanColumn_DATA {
			if int(c.Index) >= len(spec.DataColumns) {
				return m, diag.Errorf(diag.Internal, "plan: %s has no data column %d", spec.Table, c.Index)
			}
			d, ok := decoded[c.Index]
			if !ok {
				d = m.add(int(c.Index), spec.DataColumns[c.Index].Name)
				decoded[c.Index] = d
			}
			source.decoded = d
			isKey, err := isMapKey(c, spec.DataColumns[c.Index].Type, schema.Field(i).Type)
			if err != nil {
				return m, err
			}
			if isKey {
				source.mapKey = len(m.need.Fields[d])
				m.need.Entries[d] = true
			}
			m.need.Fields[d] = append(m.need.Fields[d], c.Path...)
		}
		if isOwnTime(c) {
			source.decoded = m.add(len(spec.DataColumns), "$time")
			m.need.Fields[source.decoded] = c.Path
		}
		m.from = append(m.from, source)
	}
	m.addCopied(spec)
	return m, nil
}

// addCopied applies property.Copied.
func (m *columnMap) addCopied(spec *winnowpb.Scan) {
	for text := range strings.SplitSeq(spec.Properties[property.Copied], ",") {
		if column, err := strconv.Atoi(text); err == nil {
			m.need.Copied = append(m.need.Copied, column)
		}
	}
	for _, f := range spec.PartitionColumns {
		m.need.Partition = append(m.need.Partition, f.Name)
	}
}

// add adds a column to decode, and returns its place.
func (m *columnMap) add(column int, name string) int {
	m.need.Columns = append(m.need.Columns, column)
	m.need.Fields = append(m.need.Fields, nil)
	m.need.Entries = append(m.need.Entries, false)
	m.names = append(m.names, name)
	return len(m.names) - 1
}

func isOwnTime(c *winnowpb.ScanColumn) bool { return c.Source == winnowpb.ScanColumn_OWN_TIME }

// isMapKey reports whether the scan column c selects the value of a single key from a map column. declared is the declared type of the data column, and
// out is the type of the output column.
func isMapKey(c *winnowpb.ScanColumn, declared string, out arrow.DataType) (bool, error) {
	if len(c.Path) != 1 {
		return false, nil
	}
	t, err := datatype.Parse(declared)
	if err != nil {
		return false, err
	}
	m, isMap := t.(*arrow.MapType)
	return isMap && datatype.Equal(m.ItemType(), out), nil
}

// wholeColumn returns the index in the table of the data column that output column i returns. It returns false if the output column is not a data
// column, or is only one key of a map.
func (m *columnMap) wholeColumn(i int) (int, bool) {
	if i >= len(m.from) || m.from[i].decoded < 0 || m.from[i].mapKey >= 0 {
		return 0, false
	}
	return m.need.Columns[m.from[i].decoded], true
}

// array returns output column i, of type t, from the decoded columns. The caller releases it.
func (m *columnMap) array(i int, decoded []arrow.Array, t arrow.DataType) arrow.Array {
	a := decoded[m.from[i].decoded]
	if k := m.from[i].mapKey; k >= 0 {
		a = a.(*array.Struct).Field(k)
	}
	if a.DataType() != t {
		return datatype.Relabel(a, t) // the names of struct fields are the plan's
	}
	a.Retain()
	return a
}

// checkTypes returns an error if the table decodes types that differ from those in the plan.
func (m *columnMap) checkTypes(table *serde.Table, spec *winnowpb.Scan, schema *arrow.Schema) error {
	for i, from := range m.from {
		if from.decoded < 0 {
			continue
		}
		have, want := table.Types[m.need.Columns[from.decoded]], schema.Field(i).Type
		if t, ok := have.(*arrow.MapType); ok && from.mapKey >= 0 {
			have = t.ItemType()
		}
		if !datatype.Equal(have, want) {
			return diag.Errorf(diag.Internal, "plan: column %s of %s is %s, not %s", schema.Field(i).Name, spec.Table,
				datatype.Name(have), datatype.Name(want))
		}
	}
	return nil
}
