package bounds

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/warning"
)

const testZones, zoneRows = 6, 6

// world is a random table. Row r of zone z is row z*zoneRows+r of rows.
type world struct {
	*rand.Rand
	c       *funcs.Ctx
	columns []*expr.Column
	known   []*Column
	rows    arrow.Record
}

func pick[T any](w *world, list ...T) T { return list[w.IntN(len(list))] }

// moments are near changes of the clocks and near the ends of months and of the calendar.
var moments = []string{"2024-03-31 01:00:00", "2024-10-27 01:00:00", "2024-11-03 06:00:00", "2024-03-10 07:00:00", "2024-01-30 23:30:00",
	"2011-12-30 10:00:00", "1970-01-01 00:00:00", "9999-12-30 12:00:00"}

// texts returns the values of a zone, as texts that are cast to the column's type.
func (w *world) texts(kind, layout string) []string {
	base, _ := time.Parse(time.DateTime, pick(w, moments...))
	number := pick(w, 0, 0, 100, math.MaxInt32-20, math.MinInt32+20, math.MaxInt64-20, 1<<53)
	unit := pick[int64](w, 1, 1, 1, 150, 1e3, 1e6)
	spread := pick(w, 1, 90, 90, 3000)
	out := make([]string, zoneRows)
	for i := range out {
		at := base.Add(time.Duration(w.IntN(2*spread)-spread) * time.Minute)
		switch kind {
		case "number":
			out[i] = strconv.Itoa(number + w.IntN(min(spread, 40)) - 20)
		case "real":
			out[i] = pick(w, "NaN", "Infinity", "-Infinity", "-0.0", "1e300", "0.5", "1.5", "2.5", "-3.25", "7", "7", "100", "3e9", "12", "-1")
		case "text":
			out[i] = pick(w, "a", "ab", "ab c", "b", "é", "\xc3", "A_b", "get /x y", "", "2024-03-31", "2024-3-4") + pick(w, "", "", " z", "é", "c")
		case "truth":
			out[i] = strconv.FormatBool(spread == 1 || spread == 90 && w.IntN(9) == 0)
		case "epoch":
			out[i] = strconv.FormatInt(at.Unix()*unit, 10)
		case "zoned":
			out[i] = at.Format(time.DateTime) + pick(w, " UTC", " +14:00", " -11:00", " Europe/Berlin")
		default:
			out[i] = at.Format(layout)
		}
	}
	return out
}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{Rand: rand.New(rand.NewPCG(seed, 33))}
	zone, err := javatime.LoadZone(pick(w, "UTC", "Europe/Berlin", "America/New_York", "Pacific/Apia"))
	if err != nil {
		t.Fatal(err)
	}
	w.c = &funcs.Ctx{Context: t.Context(), Mem: memory.DefaultAllocator, Warn: warning.Discard,
		Session: &funcs.Session{Zone: zone, Settings: map[string]string{"hive.strict.timestamp.conversion": "false"}}}
	type sort struct {
		kind string
		t    arrow.DataType
	}
	var arrays []arrow.Array
	for i := range 2 {
		s := pick(w, sort{"number", datatype.Int}, sort{"number", datatype.BigInt}, sort{"number", datatype.Decimal(20, 1)}, sort{"real", datatype.Double},
			sort{"text", datatype.String}, sort{"truth", datatype.Bool}, sort{"epoch", datatype.BigInt}, sort{"time", datatype.Timestamp}, sort{"time", datatype.Date},
			sort{"time", datatype.TimestampLTZ}, sort{"zoned", datatype.TimestampTZ}, sort{"iso", datatype.String})
		layout := time.DateTime
		if s.kind == "iso" {
			layout = pick(w, time.DateTime, time.DateOnly, time.RFC3339, "2006-01-02T15:04:05.000", "2006-01-02 15:04:05+09:00")
		}
		b := array.NewStringBuilder(w.c.Mem)
		constant := w.IntN(6) == 0
		for range testZones {
			texts, nulls := w.texts(s.kind, layout), pick(w, 0, 0, 0, 3, 10)
			for _, text := range texts {
				switch {
				case constant && nulls == 10, !constant && w.IntN(10) < nulls:
					b.AppendNull()
				case constant:
					b.Append(texts[0])
				default:
					b.Append(text)
				}
			}
		}
		cast, _ := funcs.CastKernel(datatype.String, s.t)
		a, err := cast(w.c, []funcs.Vec{{Array: b.NewArray()}}, testZones*zoneRows)
		if err != nil {
			t.Fatal(err)
		}
		arrays = append(arrays, a)
		w.columns = append(w.columns, &expr.Column{ID: uint32(i + 1), Index: i, Name: s.kind + strconv.Itoa(i), T: s.t})
		w.known = append(w.known, w.summarize(a, constant, s.kind == "iso"))
	}
	w.rows = recordOf(arrays, testZones*zoneRows)
	return w
}

// summarize returns true summaries of a column, of which some are missing.
func (w *world) summarize(a arrow.Array, constant, iso bool) *Column {
	least, largest, c := make([]int32, testZones), make([]int32, testZones), &Column{Nulls: make([]Verdict, testZones), ISOTime: iso}
	rows := make([][]int32, testZones) // those that are not NULL, in order
	for z := range rows {
		for r := z * zoneRows; r < (z+1)*zoneRows; r++ {
			if a.IsValid(r) {
				rows[z] = append(rows[z], int32(r))
			}
		}
		slices.SortFunc(rows[z], func(i, j int32) int { return vec.Compare(a, int(i), a, int(j)) })
		least[z], largest[z], c.Nulls[z] = -1, -1, All
		if n := len(rows[z]); n > 0 {
			least[z], largest[z], c.Nulls[z] = rows[z][0], rows[z][n-1], map[bool]Verdict{true: None}[n == zoneRows]
		}
		if !constant && w.IntN(8) == 0 {
			pick(w, least, largest)[z] = -1
		}
	}
	if c.Least, c.Largest = vec.Take(w.c.Mem, a, least), vec.Take(w.c.Mem, a, largest); constant {
		return &Column{Value: c.Least}
	}
	c.Has = func(z int, values arrow.Array) bool {
		for k := range values.Len() {
			if slices.ContainsFunc(rows[z], func(r int32) bool { return vec.Equal(a, int(r), values, k) }) {
				return true
			}
		}
		return false
	}
	c.HasWords = func(z int, sought *words.Sought) bool {
		anyOf := sought.Words()
		return anyOf == nil || slices.ContainsFunc(rows[z], func(r int32) bool {
			have := new(words.Hasher).AppendWords(nil, []byte(datatype.Text(a, int(r))))
			lacks := func(word uint64) bool { return !slices.Contains(have, word) }
			return slices.ContainsFunc(anyOf, func(all []uint64) bool { return !slices.ContainsFunc(all, lacks) })
		})
	}
	return c
}

// call binds a function of either dialect. It returns nil if the function does not take the arguments.
func (w *world) call(name string, args ...expr.Expr) expr.Expr {
	if slices.Contains(args, nil) {
		return nil
	}
	if w.IntN(2) == 0 && funcs.FindScalar("athena:"+name) != nil {
		name = "athena:" + name
	}
	e, err := expr.NewCall(name, args, diag.Span{})
	if err != nil {
		return nil
	}
	return e
}

// wrap returns a random function of x, or nil. Not all of them keep the order.
func (w *world) wrap(x expr.Expr) expr.Expr {
	text := func(list ...string) expr.Expr { return expr.String(pick(w, list...)) }
	number := pick[expr.Expr](w, expr.Int(1), expr.Int(7), expr.Int(1000), expr.Int(-2), expr.Int(0), expr.BigInt(math.MaxInt64/50), expr.Double(0.5))
	zone := text("Europe/Berlin", "America/New_York", "+05:30", "Pacific/Apia")
	switch w.IntN(17) {
	case 0, 1, 2:
		to := pick(w, datatype.TinyInt, datatype.Int, datatype.BigInt, datatype.Float, datatype.Double, datatype.Decimal(10, 0), datatype.String, datatype.Date,
			datatype.Timestamp, datatype.Timestamp, datatype.TimestampLTZ, datatype.TimestampTZ)
		if w.IntN(3) == 0 {
			return w.call(pick(w, "athena:cast", "athena:try_cast"), x, expr.String(datatype.Name(to)))
		}
		e, _ := expr.NewCast(x, to, diag.Span{})
		return e
	case 3:
		if w.IntN(3) == 0 {
			x, number = number, x
		}
		return w.call(pick(w, "+", "-", "*", "/", "div", "%"), x, number)
	case 4:
		interval, _ := expr.NewCast(text("0 01:30:00", "1 00:00:00"), datatype.DayTime, diag.Span{})
		months, _ := expr.NewCast(text("0-1", "0-2"), datatype.YearMonth, diag.Span{})
		return w.call(pick(w, "+", "-"), x, pick(w, interval, months))
	case 5, 6:
		return w.call(pick(w, "to_date", "date", "year", "month", "hour", "from_unixtime", "from_unixtime", "from_unixtime_ms", "unix_timestamp", "to_unixtime",
			"to_epoch_milli", "from_iso8601_timestamp", "from_iso8601_date", "floor", "ceil", "round", "floor_hour", "negative",
			"day", "dayofweek", "to_iso8601", "to_timestamp", "last_day"), x)
	case 7:
		return w.call("date_trunc", text("minute", "hour", "day", "week", "month"), x)
	case 8:
		return w.call("date_add", text("hour", "day", "month"), expr.Int(pick[int32](w, -1, 1, 30)), x)
	case 9:
		return w.call(pick(w, "from_utc_timestamp", "to_utc_timestamp", "at_timezone", "with_timezone", "athena:from_unixtime"), x, zone)
	case 10:
		return w.call(pick(w, "date_format", "format_datetime", "from_unixtime", "trunc"), x,
			text("yyyy-MM-dd", "yyyyMMddHH", "yyyy-MM-dd'T'HH:mm:ss", "dd.MM.yyyy", "yyyy-MM-dd hh", "yyyy-M", "%Y-%m-%d %T", "%Y%m%d", "%Y-%m-%d %h", "MM"))
	case 11:
		return w.call("substr", x, expr.Int(pick[int32](w, 1, 1, 1, 2)), expr.Int(pick[int32](w, 1, 2, 10, 13, 19)))
	case 12:
		change := pick(w, [2]string{"T", " "}, [2]string{" ", "T"}, [2]string{"Z", ""}, [2]string{"1", ""})
		return w.call("replace", x, text(change[0]), text(change[1]))
	case 13, 14:
		return w.call(pick(w, "parse_datetime", "unix_timestamp", "to_date"), x,
			text("yyyy-MM-dd", "yyyy-MM-dd HH:mm:ss", "yyyy-MM-dd HH:mm:ssXXX", "yyyy-MM-dd'T'HH:mm:ss'Z'"))
	case 15:
		return w.call("date_diff", text("hour", "day", "month"), x, text(moments...))
	}
	return w.call(pick(w, "date_add", "date_sub"), x, number)
}

// value returns an expression over one column, and its values.
func (w *world) value() (expr.Expr, arrow.Array) {
	var x expr.Expr = pick(w, w.columns...)
	values := w.rows.Column(x.(*expr.Column).Index)
	for depth, tries := w.IntN(4), 0; depth > 0 && tries < 20; tries++ {
		if e := w.wrap(x); e != nil {
			if a, err := w.evaluate(e); err == nil && a.NullN() < a.Len() {
				x, values, depth = e, a, depth-1
			}
		}
	}
	return x, values
}

// evaluate computes e for each row.
func (w *world) evaluate(e expr.Expr) (arrow.Array, error) { return expr.EvalArray(w.c, e, w.rows) }

// condition returns a random condition, or nil.
func (w *world) condition(depth int) expr.Expr {
	if depth > 0 {
		a, b := w.condition(depth-1), w.condition(w.IntN(depth))
		switch name := pick(w, "and", "or", "not", "not", "istrue", "isnotfalse", "isfalse", "isnottrue", "if"); name {
		case "and", "or":
			return w.call(name, a, b)
		case "if":
			return w.call(name, a, b, w.condition(0))
		default:
			return w.call(name, a)
		}
	}
	x, values := w.value()
	constant := func() expr.Expr {
		return &expr.Literal{Value: vec.Take(w.c.Mem, values, []int32{int32(w.IntN(values.Len()))})}
	}
	op := pick(w, "=", "<>", "<", "<=", ">", ">=", "<=>")
	switch kind := w.IntN(12); {
	case x.Type().ID() == arrow.BOOL && kind < 6:
		return x
	case datatype.IsText(x.Type()) && kind < 4:
		return w.call(pick(w, "like", "like", "starts_with", "search"), x,
			expr.String(pick(w, "a%", "ab", "a", "%b c%", "% /x %", "a_%", `A\_b%`, "2024-03%", "2024-03-31", "%", "é%", "X", "a%c", "%b z")))
	case kind == 4:
		return w.call(pick(w, "isnull", "isnotnull"), x)
	case kind == 5:
		return w.call("in", x, constant(), constant(), constant())
	case kind == 6:
		y, _ := w.value()
		return w.call(op, x, y)
	case kind == 8:
		return w.call("in", constant(), x, pick[expr.Expr](w, constant(), pick(w, w.columns...)))
	case kind == 9 && datatype.IsText(x.Type()):
		return w.call("=", w.call("coalesce", x, pick[expr.Expr](w, constant(), pick(w, w.columns...))), constant())
	case kind == 7:
		return w.call(op, constant(), x)
	}
	return w.call(op, x, constant())
}

// TestVerdictsAgreeWithRows: None and All never contradict the rows.
func TestVerdictsAgreeWithRows(t *testing.T) {
	seeds, decided, tested := scaletest.Count(t, 30), 0, 0
	for seed := range seeds {
		w := newWorld(t, uint64(seed))
		for range 20 {
			cond := w.condition(pick(w, 0, 0, 0, 1, 2))
			if cond == nil {
				continue
			}
			rows, err := expr.EvalBool(w.c, cond, w.rows)
			if err != nil {
				continue
			}
			var matches [testZones]int
			for _, r := range rows {
				matches[r/zoneRows]++
			}
			verdicts := w.test(t, cond)
			for z, v := range verdicts {
				if v == None && matches[z] > 0 || v == All && matches[z] < zoneRows {
					t.Fatalf("seed %d, session in %v: %s is true for %d rows, but the verdict is %d\n%s", seed, w.c.Session.Zone, expr.Print(cond), matches[z], v, w.show(z))
				}
				if tested++; v != Some {
					decided++
				}
			}
		}
	}
	if decided*3 < tested {
		t.Errorf("only %d of %d zones were decided", decided, tested)
	}
}

// test is Test with a check that it releases what it allocates.
func (w *world) test(t *testing.T, cond expr.Expr) []Verdict {
	c, mem := *w.c, memory.NewCheckedAllocator(w.c.Mem)
	c.Mem = mem
	known := func(col *expr.Column) *Column { return w.known[col.Index] }
	verdicts := Test(&c, cond, testZones, known)
	if w.IntN(2) == 0 {
		memo := NewMemo()
		memo.Test(w.c, cond, testZones, known)
		verdicts = memo.Test(w.c, cond, testZones, known)
	}
	if mem.CurrentAlloc() != 0 {
		t.Fatalf("%s: %d bytes are not released", expr.Print(cond), mem.CurrentAlloc())
	}
	return verdicts
}

func (w *world) show(zone int) (text string) {
	for i, a := range w.rows.Columns() {
		text += fmt.Sprintf("%s %s:", w.columns[i].Name, datatype.Name(a.DataType()))
		for r := zone * zoneRows; r < (zone+1)*zoneRows; r++ {
			text += fmt.Sprintf(" %q", datatype.Text(a, r))
		}
		text += "\n"
	}
	return text
}

func TestNeeds(t *testing.T) {
	var b expr.Builder
	n, s := &expr.Column{ID: 1, Name: "n", T: datatype.Int}, &expr.Column{ID: 2, Name: "s", T: datatype.String}
	for _, test := range []struct {
		cond expr.Expr
		n, s Need
	}{
		{b.Call("=", n, expr.BigInt(1)), Range | Values, 0},
		{b.Call("in", b.Call("+", n, expr.Int(1)), expr.Int(1), expr.Int(2)), Range, 0},
		{b.Call("<", b.Call("%", n, expr.Int(7)), expr.Int(1)), 0, 0},
		{b.Call("or", b.Call("isnull", n), b.Call("=", expr.String("a b"), s)), Range, Range | Values | Words},
		{b.Call("like", s, expr.String("ab%")), 0, Range},
		{b.Call("like", s, expr.String("%a b%")), 0, 0},
		{b.Call("like", s, expr.String("%a b c%")), 0, Words},
		{b.Call("not", b.Call("search", s, expr.String("a"))), 0, Words},
	} {
		var got [3]Need
		Needs(test.cond, func(c *expr.Column, need Need) { got[c.ID] |= need })
		if b.Err != nil || got[1] != test.n || got[2] != test.s {
			t.Errorf("%s needs %v, want %d and %d (%v)", expr.Print(test.cond), got[1:], test.n, test.s, b.Err)
		}
	}
}
