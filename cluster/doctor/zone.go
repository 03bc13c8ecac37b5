package doctor

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/cluster/files/rotation"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file finds out in which zone a log is written: its last entry is about as old as its last change.

const (
	westmost, eastmost = -12 * time.Hour, 14 * time.Hour
	// A file changes up to writeDelay after its last entry, by a clock that may be clockSkew behind.
	writeDelay, clockSkew = 6 * time.Minute, time.Minute
	// No two zones are nearer to each other.
	leastShift = 15 * time.Minute

	checkedLocal, checkedRemote = 16, 2 // files
	endBytes, packedBytes       = 32 << 10, 256 << 10
)

// CheckZone warns if the times in the newest files of a scan have no zone and seem not to be in that of the session,
// and if this matters to scan.Divides. The query does not depend on it, so a file that cannot be read is passed over.
func CheckZone(
	ctx context.Context, set *connectors.Set, scan *logical.Scan, splits []*winnowpb.Split, zone *time.Location,
	warn warning.Func,
) {
	r, err := newExtentReader(set, scan.Table, nil)
	if err != nil || r.time.Zone != "" || !serde.HasRecords(scan.Table.Format.Reader()) {
		return
	}
	if logtime.IsOtherTime(r.time.Fields()[0]) {
		return
	}
	r.zone = zone
	for _, o := range newestLogs(splits) {
		if !scan.Divides(time.Unix(0, 0).UTC(), o.ModTime.UTC().Add(eastmost)) {
			return
		}
		if w, found := r.otherZone(ctx, o, scan.Divides); found {
			warn(w.OnTable(scan.Table.FullName()).InFile(o.Path).OfColumn(eventtime.Name))
			return
		}
	}
}

// serialPart matches the time or serial number in the name of a file, unlike the number of a host in web2.log.
var serialPart = lazyregexp.New(`(?:^\d|\d{4}).*`)

// newestLogs returns a few files, the newest first. It leaves out rotated ones, which may be later copies.
func newestLogs(splits []*winnowpb.Split) (logs []connectors.Object) {
	newestFirst := func(a, b *winnowpb.FileRange) int {
		return cmp.Or(cmp.Compare(b.ModTimeUnixNanos, a.ModTimeUnixNanos), cmp.Compare(a.Path, b.Path))
	}
	byStem := map[string]*winnowpb.FileRange{}
	for _, split := range splits {
		for _, f := range split.Files {
			folder, name := path.Split(rotation.Of(f.Path).Origin)
			stem := folder + serialPart().ReplaceAllString(name, "")
			if byStem[stem] == nil || newestFirst(f, byStem[stem]) < 0 {
				byStem[stem] = f
			}
		}
	}
	for _, f := range slices.SortedFunc(maps.Values(byStem), newestFirst) {
		if len(logs) == checkedLocal || len(logs) == checkedRemote && connectors.Scheme(f.Path) != "" {
			break
		}
		modified := time.Unix(0, f.ModTimeUnixNanos)
		logs = append(logs, connectors.Object{Path: f.Path, Size: f.Size, ETag: f.Etag, ModTime: modified})
	}
	return logs
}

func (r *extentReader) otherZone(
	ctx context.Context, o connectors.Object, divides func(first, last time.Time) bool,
) (_ warning.Warning, found bool) {
	last := r.lastTime(ctx, o)
	_, seconds := o.ModTime.In(r.zone).Zone()
	session := time.Duration(seconds) * time.Second
	mayBePlanned := logtime.Rank(r.time.Fields()[0]) == logtime.NoRank
	offset, ok := writtenOffset(last, o.ModTime, session, mayBePlanned)
	if !ok {
		return warning.Warning{}, false
	}
	elsewhere := *r
	elsewhere.zone = time.FixedZone("", seconds+3600)
	if hasZone := !elsewhere.lastTime(ctx, o).Equal(last); hasZone {
		return warning.Warning{}, false
	}
	shift := session - offset
	if head, err := r.read(ctx, o); err != nil || !divides(head.first.Add(min(shift, 0)), last.Add(max(shift, 0))) {
		return warning.Warning{}, false
	}
	name := o.ModTime.In(time.FixedZone("", int(offset.Seconds()))).Format("-07:00")
	// This may be chance, so it must not fail a strict query.
	return warning.TimeColumn.Newf("the times in %s are read in the time zone %s, but seem to be in %s, because the "+
		"file was modified at %s and ends at %s: a range that counts from now needs --time-zone, SET TIME ZONE, "+
		"or the zone in the table property %s", o.Path, r.zone, name,
		o.ModTime.In(r.zone).Format("15:04"), last.Format("15:04"), property.EventTime.Key), true
}

// lastTime returns the latest time at the end of o, or zero if it is not known.
func (r *extentReader) lastTime(ctx context.Context, o connectors.Object) time.Time {
	from := max(0, o.Size-endBytes)
	if textfile.HasCompressedName(o.Path) {
		if o.Size > packedBytes {
			return time.Time{}
		}
		from = 0
	}
	var e extent
	add := func(times, _ arrow.Array) { e.add(times.(*array.Decimal128), nil) }
	end := fileRange(o, nil)
	end.Offset, end.Length = from, o.Size-from
	err := r.times(ctx, o, end, 0, add)
	if mayHaveHole := err == nil && !e.timed && from > 0; mayHaveHole { // a scan reads such a file only from its start
		if end.Excerpt, err = r.linesAfter(ctx, o, from); err == nil {
			err = r.times(ctx, o, end, 0, add)
		}
	}
	if err != nil {
		return time.Time{}
	}
	return e.last
}

// linesAfter returns the lines of o that begin after an offset.
func (r *extentReader) linesAfter(ctx context.Context, o connectors.Object, from int64) (*winnowpb.Excerpt, error) {
	store, err := r.set.Store(o.Path)
	if err != nil {
		return nil, err
	}
	in, err := store.OpenRange(meter.For(ctx, meter.Sample), o, from, o.Size-from)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	text, err := io.ReadAll(in)
	text = text[bytes.IndexAny(text, "\x00\n")+1:]
	return &winnowpb.Excerpt{Records: bytes.TrimLeft(text, "\x00")}, err
}

// oddOffsets are those of the zones that are not whole hours from UTC, in minutes.
var oddOffsets = []float64{-570, -210, -150, 210, 270, 330, 345, 390, 525, 570, 630, 765, 825}

// writtenOffset returns the offset from UTC of a clock that showed last at about the instant modified. ok is false if
// no zone explains the difference, or if the offset of the session does. mayBePlanned says that last may lie ahead.
func writtenOffset(last, modified time.Time, session time.Duration, mayBePlanned bool) (offset time.Duration, ok bool) {
	if isPeriod := last.Equal(last.Truncate(time.Hour)); isPeriod { // such as a date
		return 0, false
	}
	lead := last.Sub(modified)
	for offset = westmost; offset <= eastmost; offset += leastShift {
		isZone := offset%time.Hour == 0 || slices.Contains(oddOffsets, offset.Minutes())
		if isZone && offset+clockSkew >= lead {
			fits, isFuture := lead >= offset-writeDelay, lead > session+leastShift
			if isFuture && mayBePlanned {
				return offset, fits && last.Second() != 0
			}
			return offset, offset != session && (fits || isFuture)
		}
	}
	return 0, false
}
