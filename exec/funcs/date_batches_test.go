package funcs

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// TestTimesOfAdjacentRows compares the loops that reuse the result of a nearby time with the functions of one time.
func TestTimesOfAdjacentRows(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var formats []*javatime.Format
	for _, pattern := range []string{"yyyy-MM", "EEE a", "yy D HH", "h:mm", "mm:ss", "ss.SSS", "A", "HH XXX"} {
		f, err := javatime.New(pattern)
		if err != nil {
			t.Fatal(err)
		}
		formats = append(formats, f)
	}
	// The words of a timestamp overflow in 1970, 2262 and 2554.
	for _, second := range []int64{0, -1e10, 1704067200, 1 << 63 / nanosPerSecond, 1 << 64 / nanosPerSecond} {
		for _, step := range []int64{1, nanosPerSecond / 2, 20 * nanosPerSecond, nanosPerDay / 48, nanosPerDay} {
			times := make([]decimal128.Num, 100)
			for i := range times {
				times[i] = datatype.TimestampOf(second, 0).Add(decimal128.FromI64(step * int64(i-50+r.IntN(4))))
			}
			check := func(what string, holds func(i int, ts decimal128.Num) bool) {
				for i, ts := range times {
					if !holds(i, ts) {
						t.Fatalf("%s is wrong for %s", what, ts.BigInt())
					}
				}
			}
			days, weeks, floors := make([]int32, len(times)), make([]int32, len(times)), slices.Clone(times)
			daysOf(days, times)
			byDay(isoWeek)(weeks, days)
			check("the date", func(i int, ts decimal128.Num) bool {
				return midnight(days[i]) == timeUnits["day"].floor(ts) && weeks[i] == isoWeek(dayOf(ts))
			})
			for name, unit := range timeUnits {
				unit.floorAll(floors, times)
				check(name, func(i int, ts decimal128.Num) bool { return floors[i] == unit.floor(ts) })
			}
			last := periodText{zone: time.UTC}
			for _, f := range formats {
				check("the text", func(_ int, ts decimal128.Num) bool {
					sec, nano := datatype.SplitTimestamp(ts)
					return bytes.Equal(last.append(nil, f, ts), f.AppendLocal(nil, sec, nano, time.UTC))
				})
			}
		}
	}
}
