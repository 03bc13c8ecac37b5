package aggregate

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/hashtable"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/vec"
)

// dictionary assigns codes to the values of string keys that come from one side of a join or from the dictionary of a file. The group table stores the
// code instead of the strings. Batches repeat such rows without copying them, so their strings are read once, however often they occur.
type dictionary struct {
	keys    []int // positions among the keys of the aggregation
	columns []int // the same as columns of the input
	values  hashtable.Set
	widest  int64 // the most bytes of a value

	sources []arrow.Array // the arrays that the last batch selected from
	known   []uint32      // for each of their rows: its code plus one, or 0
	missed  []int32
	codes   []uint32
}

// maxSourceRows limits the size of a join side whose codes are cached, since each task has its own cache.
const maxSourceRows = 1 << 18

// newDictionaries returns a dictionary for each side of a join that has string keys of rec, and whose rows are likely to repeat.
func newDictionaries(env *op.Env, keys []expr.Expr, rec arrow.Record) (out []*dictionary) {
	var lists [][]int32
	for k, key := range keys {
		col, ok := key.(*expr.Column)
		if !ok {
			continue
		}
		source, rows := vec.Selected(rec, col.Index)
		if _, ok := source.(*array.String); !ok || len(rows) == 0 || source.Len() > maxSourceRows {
			continue
		}
		if source.Len() <= env.BatchRows && ascends(rows) { // the rows that a filter has left of one batch
			continue
		}
		at := slices.IndexFunc(lists, func(l []int32) bool { return sameList(l, rows) })
		if at < 0 {
			at, lists, out = len(out), append(lists, rows), append(out, &dictionary{})
		}
		out[at].keys, out[at].columns = append(out[at].keys, k), append(out[at].columns, col.Index)
	}
	return out
}

func ascends(rows []int32) bool {
	for i := 1; i < len(rows); i++ {
		if rows[i] <= rows[i-1] {
			return false
		}
	}
	return true
}

func sameList(a, b []int32) bool { return len(a) > 0 && len(b) > 0 && &a[0] == &b[0] }

// encode returns the code of each row of rec. It is valid until the next call.
func (d *dictionary) encode(env *op.Env, rec arrow.Record) arrow.Array {
	rows := d.selectedRows(rec)
	if rows == nil {
		cols := make([]arrow.Array, len(d.columns))
		for i, c := range d.columns {
			cols[i] = rec.Column(c)
		}
		d.add(cols)
		return vec.IDColumn(d.codes)
	}
	known, missed := d.known, d.missed[:0]
	for _, row := range rows {
		if known[row] == 0 {
			known[row], missed = 1, append(missed, row)
		}
	}
	if d.missed = missed; len(missed) > 0 {
		cols := vec.TakeAll(env.Mem, d.sources, missed)
		defer vec.ReleaseAll(cols)
		d.add(cols)
		for i, row := range missed {
			known[row] = d.codes[i] + 1
		}
	}
	codes := vec.Sized(d.codes, len(rows))
	for i, row := range rows {
		codes[i] = known[row] - 1
	}
	d.codes = codes
	return vec.IDColumn(codes)
}

// selectedRows sets sources to the arrays that the columns of rec select from, and returns the selected rows. It returns nil unless all columns select
// the same rows.
func (d *dictionary) selectedRows(rec arrow.Record) []int32 {
	first, rows := vec.Selected(rec, d.columns[0])
	sources := make([]arrow.Array, len(d.columns))
	for i, c := range d.columns {
		var list []int32
		if sources[i], list = vec.Selected(rec, c); !sameList(list, rows) || first.Len() > maxSourceRows {
			return nil
		}
	}
	if !slices.Equal(sources, d.sources) {
		d.release()
		d.sources, d.known = vec.RetainAll(sources), vec.Zeroed(d.known, first.Len())
	}
	return rows
}

// add sets codes to the codes of the rows of cols.
func (d *dictionary) add(cols []arrow.Array) {
	d.codes = vec.Sized(d.codes, cols[0].Len())
	for _, row := range d.values.Add(cols, d.codes) {
		width := 0
		for _, c := range cols {
			if s, ok := c.(*array.String); ok && s.IsValid(int(row)) {
				width += s.ValueLen(int(row))
			}
		}
		d.widest = max(d.widest, int64(width))
	}
}

func (d *dictionary) size() int64 { return d.values.Size() + 4*int64(cap(d.known)) }

func (d *dictionary) release() {
	vec.ReleaseAll(d.sources)
	d.sources = nil
}

// useDictionaries decides from the first rows of g which keys it stores as codes.
func (g *groupTable) useDictionaries(rec arrow.Record) {
	g.dictionaries, g.plainKeys = newDictionaries(g.env, g.spec.keys, rec), nil
	for k, key := range g.spec.keys {
		if !g.isEncoded(k) {
			g.plainKeys = append(g.plainKeys, key)
		}
	}
}

func (g *groupTable) isEncoded(key int) bool {
	return slices.ContainsFunc(g.dictionaries, func(d *dictionary) bool { return slices.Contains(d.keys, key) })
}

// storedKeys is keysOf for the keys in the hash table. It returns the plain keys first, and then the code of each dictionary.
func (g *groupTable) storedKeys(numbers []uint32) []arrow.Array {
	out, c := make([]arrow.Array, len(g.types)), 0
	for k, t := range g.types {
		if !g.isEncoded(k) {
			out[k] = g.keys.Column(g.env.Mem, c, t, numbers)
			c++
		}
	}
	for i, d := range g.dictionaries {
		codes := g.keys.Column(g.env.Mem, c+i, arrow.PrimitiveTypes.Int32, numbers)
		for at, k := range d.keys {
			out[k] = d.values.Column(g.env.Mem, at, g.types[k], arrow.GetValues[uint32](codes.Data(), 1))
		}
		codes.Release()
	}
	return out
}

// decodedSize returns an upper bound on the bytes that the strings of the dictionaries take once they are copied for each group.
func (g *groupTable) decodedSize() (n int64) {
	for _, d := range g.dictionaries {
		n += d.widest * int64(g.n)
	}
	return n
}

// partitions returns the number of partitions by which g returns its groups, or 0 if it does not have the hashes of their keys.
func (g *groupTable) partitions() int {
	if g.passes || len(g.dictionaries) > 0 {
		return 0
	}
	return g.spec.outputParts
}
