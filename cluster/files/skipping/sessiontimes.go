package skipping

import (
	"bytes"
	"slices"
	"time"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/scantimes"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file derives the ranges of a session's times from the range that every scan records in UTC. A row whose time is
// u in a UTC session has these times in a zone with the offset o, and it has one in all zones or in none:
//
//	               $time   $time_utc
//	with a zone    u + o   u
//	without one    u       u - o
//
// The range does not say which of the two kinds a file has, and it may have both.

// rowKinds says which of those rows a derived range covers.
type rowKinds uint8

const (
	bothKinds rowKinds = iota
	withZone
	withoutZone
)

// isSameTime reports whether two times of the scan differ only as that table says.
func (s *Scan) isSameTime(recorded, value expr.Expr) bool {
	sources := scantimes.Columns(s.spec)
	isHidden := func(f scantimes.Field) bool { return sources[f.Column].Source != winnowpb.ScanColumn_DATA }
	fields := slices.DeleteFunc(scantimes.Inputs(value), isHidden)
	// Several fields may be joined as text, and the text of this type depends on the session.
	isLocal := func(f scantimes.Field) bool { return datatype.Equal(s.columns[s.columnOf(f)].t, datatype.TimestampLTZ) }
	if len(fields) > 1 && slices.ContainsFunc(fields, isLocal) {
		return false
	}
	return slices.EqualFunc(fields, slices.DeleteFunc(scantimes.Inputs(recorded), isHidden), scantimes.Field.Equal)
}

// derive returns a range of c in file range i that follows from the recorded one.
func (z *zones) derive(c *column, i int) (stored, bool) {
	found, _ := z.find(z.s.recorded, bounds.Range, i)
	return z.shifted(c, found)
}

// shifted returns the range of c that follows from a recorded one, which may be empty.
func (z *zones) shifted(c *column, found stored) (stored, bool) {
	times, ok := summary.DecodeTimes(found.data)
	if !ok || bytes.Contains(found.notes, []byte(warning.UnknownZone)) { // that warning depends on the session
		return stored{}, false
	}
	mayBeClamped := times.First < datatype.MinSecond+2*day || times.Last > datatype.MaxSecond-2*day
	if mayBeClamped {
		return stored{}, false
	}
	z.hasDerived = true
	found.data = summary.ShiftTimes(found.data, slices.Min(z.shifts(c, times.First)), slices.Max(z.shifts(c, times.Last)))
	return found, true
}

const day = 86400 // seconds

// shifts returns the seconds by which c can differ from a recorded time near sec, where the clocks may change.
func (z *zones) shifts(c *column, sec int64) (all []int64) {
	if z.rows != c.shifted {
		all = append(all, 0)
	}
	if z.rows != c.shifted && z.rows != bothKinds {
		return all
	}
	for at := sec - 2*day; at <= sec+2*day; at += day {
		_, offset := time.Unix(at, 0).In(z.s.funcs.Session.Zone).Zone()
		if c.shifted == withoutZone {
			offset = -offset
		}
		all = append(all, int64(offset))
	}
	return all
}

// excludeByKinds tests the filters for each kind of row by itself. One range for both is wider by the offset of the
// zone, so an hour in Tokyo would read ten hours of files.
func (z *zones) excludeByKinds() error {
	neither := slices.Repeat([]bool{true}, len(z.files))
	for _, rows := range []rowKinds{withZone, withoutZone} {
		one := z.s.zones(z.files)
		one.rows, one.onlyRanges, one.excluded = rows, true, slices.Clone(z.excluded)
		err := one.excludeByFilters()
		one.close()
		if err != nil {
			return err
		}
		for i := range neither {
			neither[i] = neither[i] && one.excluded[i]
		}
	}
	z.excluded = neither
	return nil
}

func (c *column) isDerivable() bool { return c.shifted != bothKinds }
