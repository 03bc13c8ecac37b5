package doctor

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/prune/timerange"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// extent holds the earliest and latest event time in the first rows of a file.
type extent struct {
	first, last time.Time // in UTC, or as they are written if they have no zone
	timed       bool      // a row had a time
	whole       bool      // the file has no other rows
	example     string    // a value of the field that holds the time
}

// ExtentCache saves repeated queries from sampling the same files. The zero value is empty.
type ExtentCache struct {
	mu  sync.Mutex
	all map[extentKey]extent
}

type extentKey struct {
	definition [sha256.Size]byte
	file       connectors.Object
}

func (c *ExtentCache) get(key extentKey) (extent, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.all[key]
	return e, ok
}

func (c *ExtentCache) put(key extentKey, e extent) {
	const most = 4096
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.all == nil || len(c.all) == most {
		c.all = map[extentKey]extent{}
	}
	c.all[key] = e
}

// extentReader reads the extents of the files of one table.
type extentReader struct {
	set        *connectors.Set
	t          *catalog.Table
	time       *eventtime.Time
	zone       *time.Location // of the session
	cache      *ExtentCache
	definition [sha256.Size]byte
}

func newExtentReader(set *connectors.Set, t *catalog.Table, cache *ExtentCache) (*extentReader, error) {
	r := &extentReader{set: set, t: t, time: eventtime.Of(t), zone: time.UTC, cache: cmp.Or(cache, &ExtentCache{})}
	if r.time == nil || slices.ContainsFunc(r.time.Columns(), func(name string) bool { return r.t.ColumnIndex(name) < 0 }) {
		return nil, Contradiction("no field of the records holds their time")
	}
	r.definition = sha256.Sum256(fmt.Append(nil, t.Format.Reader(), t.Properties(), t.Columns))
	return r, nil
}

func (r *extentReader) read(ctx context.Context, o connectors.Object) (extent, error) {
	key := extentKey{r.definition, o}
	e, ok := r.cache.get(key)
	if ok {
		return e, nil
	}
	rows := 0
	err := r.times(ctx, o, fileRange(o, nil), sampledRows, func(times, field arrow.Array) {
		rows += times.Len()
		e.add(times.(*array.Decimal128), field)
	})
	e.whole = rows < sampledRows
	if err == nil {
		r.cache.put(key, e)
	}
	return e, err
}

// times passes the event times of the first rows in a part of o to the callback, with their first field.
func (r *extentReader) times(
	ctx context.Context, o connectors.Object, part *winnowpb.FileRange, limit int64, each func(times, field arrow.Array),
) error {
	value, columns, err := r.expression(o)
	if err != nil {
		return err
	}
	session := &funcs.Session{Zone: r.zone, Now: o.ModTime}
	// The query that reads the file warns about its values.
	eval := &funcs.Ctx{Context: ctx, Mem: memory.DefaultAllocator, Session: session, Warn: warning.Discard}
	var failed error
	err = readColumns(ctx, r.set, r.t, columns, part, limit, func(rec arrow.Record) {
		times, err := expr.EvalArray(eval, value, rec)
		if err != nil {
			failed = err
			return
		}
		defer times.Release()
		each(times, timerange.Field(rec.Column(0), r.time.Sources[0][0].Path))
	})
	return cmp.Or(err, failed)
}

// expression returns the event time in the file o, over the returned columns. The first holds its first field.
func (r *extentReader) expression(o connectors.Object) (value expr.Expr, columns []int, err error) {
	var b expr.Builder
	modified := b.Cast(expr.String(o.ModTime.UTC().Format(time.DateTime)), datatype.Timestamp)
	columns = []int{r.t.ColumnIndex(r.time.Sources[0][0].Column)}
	value, err = r.time.Expr(func(name string) expr.Expr {
		index, typ := rawRecord, arrow.DataType(datatype.String)
		switch {
		case name == eventtime.Path:
			return expr.String(o.Path)
		case name == eventtime.Modified:
			return modified
		case name != eventtime.Record:
			index = r.t.ColumnIndex(name)
			typ = r.t.Columns[index].Type
		case !serde.HasRecords(r.t.Format.Reader()):
			return nil
		}
		if !slices.Contains(columns, index) {
			columns = append(columns, index)
		}
		at := slices.Index(columns, index)
		return &expr.Column{ID: uint32(at + 1), Index: at, Name: name, T: typ}
	}, r.zone)
	return value, columns, cmp.Or(b.Err, err)
}

// add extends e by some times, which were computed from field. That may be nil.
func (e *extent) add(times *array.Decimal128, field arrow.Array) {
	for i := range times.Len() {
		if times.IsNull(i) {
			continue
		}
		second, _ := datatype.SplitTimestamp(times.Value(i))
		at := time.Unix(second, 0).UTC()
		if !e.timed || at.Before(e.first) {
			e.first = at
		}
		if !e.timed || at.After(e.last) {
			e.last = at
		}
		e.timed = true
		if e.example == "" && field != nil && !vec.IsNull(field, i) {
			e.example = string(datatype.AppendText(nil, field, i))
		}
	}
}
