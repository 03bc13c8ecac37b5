package aggregate

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// dictionary assigns integer codes to the values of some of the grouping keys, so that the group table can store a
// code instead of the strings. It is used for keys that a sourceMemo suits and for periods of time, if the
// aggregation also has other keys.
type dictionary struct {
	*groupMemory       // its keys are the values, and its ids the codes of the last batch
	columns      []int // positions among the keys of the aggregation
	widest       int64 // the most bytes of a value
}

// useDictionaries decides which keys g stores as codes, based on those of the first batch.
func (g *groupTable) useDictionaries(keys keyRows) {
	if keys.commonRows() != nil { // the code would be the number of the group
		return
	}
	hasCodes := false
	for k, rows := range keys.rows {
		hasCodes = hasCodes || mayRepeat(keys.cols[k], rows, g.env.BatchRows)
	}
	for k, rows := range keys.rows {
		isPeriod := rows == nil && len(keys.cols) > 1 && (hasCodes || keys.othersAreIntegers(k)) && g.isPeriod(keys.cols[k])
		if !isPeriod && !mayRepeat(keys.cols[k], rows, g.env.BatchRows) {
			continue
		}
		sharesRows := func(d *dictionary) bool { return !isPeriod && vec.SameList(keys.rows[d.columns[0]], rows) }
		at := slices.IndexFunc(g.dictionaries, sharesRows)
		if at < 0 {
			at = len(g.dictionaries)
			memory := acquireMemory(g.env, groupMemoryKey{dictionary: at + 1})
			g.dictionaries = append(g.dictionaries, &dictionary{groupMemory: memory})
		}
		g.dictionaries[at].columns = append(g.dictionaries[at].columns, k)
	}
}

// isPeriod reports whether a key seldom changes from row to row, as the hour of a log does, and may be too wide for the
// dense index of the hash table. Its code suits that index, and is looked up once for each run.
func (g *groupTable) isPeriod(key arrow.Array) bool {
	const leastRun, leastUnixTime = 64, 1e8
	t := key.DataType()
	isWide := t.ID() == arrow.DECIMAL128 || t.ID() == arrow.STRING
	if numbers, ok := key.(*array.Int64); ok && key.Len() > 0 && key.IsValid(0) {
		isWide = numbers.Value(0) >= leastUnixTime
	}
	if !isWide || datatype.CarriesZone(t) || g.spec.partialInput || g.env.Plain {
		return false
	}
	g.hash.Set([]arrow.Array{key}, key.Len())
	return g.hash.LongRuns(leastRun) != nil
}

// encode returns keys in the form in which g stores them; see storedKeys. The result is valid until the next call.
func (g *groupTable) encode(keys keyRows) (stored keyRows) {
	for k, col := range keys.cols {
		if !g.isEncoded(k) {
			stored.add(col, keys.rows[k])
		}
	}
	for _, d := range g.dictionaries {
		var values keyRows
		for _, k := range d.columns {
			values.add(keys.cols[k], keys.rows[k])
		}
		g.unmeasured -= d.size()
		d.ids = vec.Sized(d.ids, len(g.ids))
		if mayRepeat(values.cols[0], values.commonRows(), g.env.BatchRows) {
			d.memo.number(values, d.ids, d.add)
		} else {
			d.add(values, d.ids)
		}
		g.unmeasured += d.size()
		stored.add(vec.IDColumn(d.ids), nil)
	}
	return stored
}

// add adds values to the dictionary and sets their codes.
func (d *dictionary) add(values keyRows, codes []uint32) {
	fresh := d.keys.AddSelected(values.cols, values.rows, codes)
	width := 0
	for c, rows := range values.pick(fresh, &d.picked).rows {
		if texts, ok := values.cols[c].(*array.String); ok && texts.NullN() < texts.Len() {
			offsets, longest := texts.ValueOffsets(), int32(0)
			for _, row := range rows {
				longest = max(longest, offsets[row+1]-offsets[row])
			}
			width += int(longest)
		}
	}
	d.widest = max(d.widest, int64(width))
}

func (d *dictionary) size() int64 { return d.keys.Size() + d.memo.size() }

func (g *groupTable) isEncoded(key int) bool {
	return slices.ContainsFunc(g.dictionaries, func(d *dictionary) bool { return slices.Contains(d.columns, key) })
}

// storedKeys implements keysOf for groups whose keys are in the hash table. The hash table stores the unencoded keys first, followed by one code for
// each dictionary. storedKeys decodes the codes and returns the keys in their original order.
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
		for at, k := range d.columns {
			out[k] = d.keys.Column(g.env.Mem, at, g.types[k], arrow.GetValues[uint32](codes.Data(), 1))
		}
		codes.Release()
	}
	return out
}

// decodedSize returns an upper bound on the size in bytes of the dictionary-encoded keys after they are decoded to one copy per group.
func (g *groupTable) decodedSize() (n int64) {
	for _, d := range g.dictionaries {
		n += d.widest * int64(g.n)
	}
	return n
}
