package catalog

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// PartitionRecord converts parts to an Arrow record with the layout that Source.Partitions returns.
func PartitionRecord(t *Table, parts []PartitionSpec) arrow.Record {
	keys := len(t.Partition)
	b := newRecordBuilder(t, keys, arrow.Field{Name: "location", Type: datatype.String}, arrow.Field{Name: "own", Type: datatype.String, Nullable: true})
	defer b.Release()
	location, own := b.Field(keys).(*array.StringBuilder), b.Field(keys+1).(*array.StringBuilder)
	for _, p := range parts {
		appendKeys(b, p, keys)
		location.Append(p.Location)
		if p.Own == "" {
			own.AppendNull()
		} else {
			own.Append(string(p.Own))
		}
	}
	return b.NewRecord()
}

// PartitionKeys converts the leading partition values of parts to the Arrow record that a Pruner receives. keys is the number of partition columns to
// include.
func PartitionKeys(t *Table, parts []PartitionSpec, keys int) arrow.Record {
	b := newRecordBuilder(t, keys)
	defer b.Release()
	for _, p := range parts {
		appendKeys(b, p, keys)
	}
	return b.NewRecord()
}

// Prune returns the partitions in level that prune keeps, or all of them if prune is nil. Each partition has values for only the leading partition
// columns of t; keys is the number of those columns.
func Prune(ctx context.Context, prune Pruner, t *Table, level []PartitionSpec, keys int) ([]PartitionSpec, error) {
	if prune == nil || len(level) == 0 {
		return level, nil
	}
	rec := PartitionKeys(t, level, keys)
	defer rec.Release()
	keep, err := prune(ctx, rec)
	if err != nil {
		return nil, err
	}
	out := make([]PartitionSpec, 0, len(level))
	for i, p := range level {
		if keep[i] {
			out = append(out, p)
		}
	}
	return out, nil
}

// PruneColumn filters list, which holds candidate values of partition column i, and returns the values that prune keeps. If prune is nil, it returns
// list. The columns before i are passed to prune with the Arrow null type, so conditions on them are ignored.
func PruneColumn(ctx context.Context, prune Pruner, t *Table, i int, list []string) ([]string, error) {
	if prune == nil || len(list) == 0 {
		return list, nil
	}
	fields, columns := make([]arrow.Field, i+1), make([]arrow.Array, i+1)
	for j := range i {
		fields[j] = arrow.Field{Name: t.Partition[j].Name, Type: arrow.Null, Nullable: true}
		columns[j] = array.NewNull(len(list))
		defer columns[j].Release()
	}
	b := array.NewStringBuilder(memory.DefaultAllocator)
	defer b.Release()
	b.AppendValues(list, nil)
	fields[i], columns[i] = arrow.Field{Name: t.Partition[i].Name, Type: datatype.String, Nullable: true}, b.NewArray()
	defer columns[i].Release()
	rec := array.NewRecord(arrow.NewSchema(fields, nil), columns, int64(len(list)))
	defer rec.Release()
	keep, err := prune(ctx, rec)
	if err != nil {
		return nil, err
	}
	var out []string
	for j, v := range list {
		if keep[j] {
			out = append(out, v)
		}
	}
	return out, nil
}

func newRecordBuilder(t *Table, keys int, more ...arrow.Field) *array.RecordBuilder {
	fields := make([]arrow.Field, 0, keys+len(more))
	for _, c := range t.Partition[:keys] {
		fields = append(fields, arrow.Field{Name: c.Name, Type: datatype.String, Nullable: true})
	}
	return array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema(append(fields, more...), nil))
}

func appendKeys(b *array.RecordBuilder, p PartitionSpec, keys int) {
	for i := range keys {
		col := b.Field(i).(*array.StringBuilder)
		if i >= len(p.Values) || p.Values[i].Null {
			col.AppendNull()
		} else {
			col.Append(p.Values[i].Text)
		}
	}
}

// Specs converts an Arrow record returned by Source.Partitions to a slice of partitions.
func Specs(t *Table, rec arrow.Record) []PartitionSpec {
	out := make([]PartitionSpec, rec.NumRows())
	loc, own := rec.Column(len(t.Partition)).(*array.String), rec.Column(len(t.Partition)+1).(*array.String)
	for i := range out {
		out[i].Location = strings.Clone(loc.Value(i))
		if !own.IsNull(i) {
			out[i].Own = Own(strings.Clone(own.Value(i)))
		}
		for j := range t.Partition {
			v := Value{Null: rec.Column(j).IsNull(i)}
			if !v.Null {
				v.Text = strings.Clone(rec.Column(j).(*array.String).Value(i))
			}
			out[i].Values = append(out[i].Values, v)
		}
	}
	return out
}

// EscapeValue returns v as it is written in a partition's path.
func EscapeValue(v Value) string {
	if v.Null {
		return datatype.DefaultPartition
	}
	return datatype.EscapePartition(v.Text)
}

// UnescapeValue parses a partition value as it is written in a partition's path.
func UnescapeValue(s string) Value {
	text, null := datatype.UnescapePartition(s)
	return Value{Text: text, Null: null}
}

// PartitionName returns the name of the partition with these values, such as year=2011/month=12. The name is escaped as in paths.
func (t *Table) PartitionName(values []Value) string {
	var b strings.Builder
	for i, v := range values {
		if i > 0 {
			b.WriteByte('/')
		}
		b.WriteString(datatype.EscapePartition(t.Partition[i].Name) + "=" + EscapeValue(v))
	}
	return b.String()
}

// ParsePartitionName returns the values in a partition name such as year=2011/month=12. The name may omit trailing partition columns.
func ParsePartitionName(name string) (values []Value) {
	for part := range strings.SplitSeq(name, "/") {
		if _, value, ok := strings.Cut(part, "="); ok {
			values = append(values, UnescapeValue(value))
		}
	}
	return values
}

// Within returns a Pruner that keeps the partitions whose leading partition columns have the given values.
func Within(values []Value) Pruner {
	return func(_ context.Context, keys arrow.Record) ([]bool, error) {
		keep := make([]bool, keys.NumRows())
		for i := range keep {
			keep[i] = within(keys, i, values)
		}
		return keep, nil
	}
}

// within reports whether the leading columns of row i have the given values. It ignores columns whose values are not known yet.
func within(keys arrow.Record, i int, values []Value) bool {
	for j, want := range values[:min(len(values), int(keys.NumCols()))] {
		c, ok := keys.Column(j).(*array.String)
		if ok && (c.IsNull(i) != want.Null || !want.Null && c.Value(i) != want.Text) {
			return false
		}
	}
	return true
}

// PartitionsWithin returns the rows of rec whose leading partition columns have the given values. rec must come from Source.Partitions. The caller
// releases the result.
func PartitionsWithin(rec arrow.Record, values []Value) arrow.Record {
	from, n := 0, int(rec.NumRows())
	for from < n && !within(rec, from, values) {
		from++
	}
	to := from
	for to < n && within(rec, to, values) {
		to++
	}
	return rec.NewSlice(int64(from), int64(to))
}

// PartitionFolders returns the index of the first row for each distinct value of partition column i. rec is a result of Source.Partitions in which the
// columns before i are constant.
func PartitionFolders(rec arrow.Record, i int) (rows []int) {
	c := rec.Column(i).(*array.String)
	for row := range c.Len() {
		if row == 0 || c.IsNull(row) != c.IsNull(row-1) || c.Value(row) != c.Value(row-1) {
			rows = append(rows, row)
		}
	}
	return rows
}

// FolderName returns the folder name, such as month=12, for partition column i in the given row of rec. rec must come from Source.Partitions.
func (t *Table) FolderName(rec arrow.Record, row, i int) string {
	c := rec.Column(i).(*array.String)
	v := Value{Null: c.IsNull(row)}
	if !v.Null {
		v.Text = strings.Clone(c.Value(row))
	}
	return datatype.EscapePartition(t.Partition[i].Name) + "=" + EscapeValue(v)
}

// IsPartitionFolder reports whether a folder is named after a partition column of t, which may be nil. Such a folder is
// not hidden, even if the name of the column begins with an underscore.
func (t *Table) IsPartitionFolder(name string) bool {
	key, _, ok := strings.Cut(name, "=")
	isKey := func(c Column) bool { return strings.EqualFold(c.Name, UnescapeValue(key).Text) }
	return ok && t != nil && slices.ContainsFunc(t.Partition, isKey)
}

// PartitionLocation returns the default folder of the partition with these values.
func (t *Table) PartitionLocation(values []Value) string {
	return strings.TrimSuffix(t.Location, "/") + "/" + t.PartitionName(values)
}

// Registry is an ordered set of partitions of one table.
type Registry struct{ parts []PartitionSpec }

// NewRegistry returns a registry of parts.
func NewRegistry(parts []PartitionSpec) *Registry {
	r := &Registry{parts: slices.Clone(parts)}
	slices.SortFunc(r.parts, func(a, b PartitionSpec) int { return CompareValues(a.Values, b.Values) })
	return r
}

// Parts returns the partitions in order; the caller must not modify them.
func (r *Registry) Parts() []PartitionSpec { return r.parts }

// CompareValues compares two lists of partition values as strings. NULL is compared as __HIVE_DEFAULT_PARTITION__, its spelling in paths.
func CompareValues(a, b []Value) int {
	return slices.CompareFunc(a, b, func(x, y Value) int { return strings.Compare(x.key(), y.key()) })
}

func (v Value) key() string {
	if v.Null {
		return datatype.DefaultPartition
	}
	return v.Text
}

func (r *Registry) find(values []Value) (int, bool) {
	return slices.BinarySearchFunc(r.parts, values, func(p PartitionSpec, v []Value) int { return CompareValues(p.Values, v) })
}

// Get returns the partition with these values, or nil.
func (r *Registry) Get(values []Value) *PartitionSpec {
	if i, ok := r.find(values); ok {
		return &r.parts[i]
	}
	return nil
}

// with returns a copy of r with the given partitions added (put) and removed (drop). An added partition replaces an existing one with the same values.
func (r *Registry) with(put []PartitionSpec, drop [][]Value) *Registry {
	gone := &Registry{}
	for _, v := range drop {
		gone.parts = append(gone.parts, PartitionSpec{Values: v})
	}
	gone = NewRegistry(append(gone.parts, put...))
	out := NewRegistry(append(slices.DeleteFunc(slices.Clone(r.parts), func(p PartitionSpec) bool { return gone.Get(p.Values) != nil }), put...))
	out.parts = slices.CompactFunc(out.parts, func(a, b PartitionSpec) bool { return CompareValues(a.Values, b.Values) == 0 })
	return out
}

// ChangePartitions works out which partitions of t must be stored and which must be removed to apply the change c. get must return the existing
// partition with the given values, or nil. Errors have the code EXISTS, CONFLICT or UNKNOWN.
func ChangePartitions(t *Table, get func([]Value) *PartitionSpec, c Change) (put []PartitionSpec, drop [][]Value, err error) {
	switch c := c.(type) {
	case AddPartitions:
		put, err = added(t, get, c)
	case DropPartitions:
		for _, v := range c.Values {
			if have := get(v); have != nil && (have.Adopted || !c.OnlyAdopted) {
				drop = append(drop, v)
			}
		}
	case ReplacePartition:
		if get(c.Old) == nil {
			return nil, nil, diag.Errorf(diag.Unknown, "no partition %s in %s", t.PartitionName(c.Old), t.FullName())
		}
		if CompareValues(c.Old, c.New.Values) != 0 {
			if get(c.New.Values) != nil {
				return nil, nil, diag.Errorf(diag.Exists, "partition %s of %s already exists", t.PartitionName(c.New.Values), t.FullName()).
					WithHint("drop it first, or choose other values")
			}
			drop = [][]Value{c.Old}
		}
		c.New.Adopted = false
		put = []PartitionSpec{c.New}
	}
	return put, drop, err
}

func added(t *Table, get func([]Value) *PartitionSpec, c AddPartitions) ([]PartitionSpec, error) {
	var put []PartitionSpec
	for _, p := range c.Partitions {
		have := get(p.Values)
		if have == nil {
			put = append(put, p)
			continue
		}
		if c.Written && (have.Location != p.Location || have.Own != p.Own) {
			return nil, diag.Errorf(diag.Conflict, "partition %s of %s was altered while this statement was writing to it", t.PartitionName(p.Values), t.FullName()).
				WithHint("nothing was written: run the statement again")
		}
		if have.Adopted {
			p.Adopted = false
			put = append(put, p)
			continue
		}
		if Canonical(have.Location) != Canonical(p.Location) && p.Location != t.PartitionLocation(p.Values) {
			return nil, diag.Errorf(diag.Conflict, "partition %s of %s already exists at %s", t.PartitionName(p.Values), t.FullName(), have.Location)
		}
		if !c.IfNotExists {
			return nil, diag.Errorf(diag.Exists, "partition %s of %s already exists", t.PartitionName(p.Values), t.FullName()).
				WithHint("add IF NOT EXISTS to skip it")
		}
	}
	return put, nil
}
