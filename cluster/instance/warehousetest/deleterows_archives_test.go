package warehousetest

import (
	"fmt"
	"io/fs"
	"strings"
	"time"
)

// archiveUsers occur in no other part of a record, except in corrupt records.
var archiveUsers = []string{"ann", "bob", "cyd", "dov", "eva"}

// archiveStarts are first days: an ordinary one, one before a leap day, and one before a new year. They precede the
// clock of the mock of S3, because a date in a path does not count if it is long after the modification time.
var archiveStarts = []time.Time{time.Date(2009, 5, 3, 0, 0, 0, 0, time.UTC),
	time.Date(2008, 2, 27, 0, 0, 0, 0, time.UTC), time.Date(2009, 12, 30, 0, 0, 0, 0, time.UTC)}

// archiveRecord is an event with its bytes.
type archiveRecord struct {
	event
	before    string // the header, comments or blank lines between the previous record and this one
	text      string // with its end
	isDeleted bool
}

// archiveFile is the model of a file, and of the copies that replace it.
type archiveFile struct {
	stem, extension string // the stem has the folders below the table's location
	codec           fileCodec
	mode            fs.FileMode
	modified        time.Time
	records         []*archiveRecord
	after           string // follows the last record
}

// text returns what the file must contain, and its number of records.
func (f *archiveFile) text() (_ string, records int) {
	var text strings.Builder
	for _, r := range f.records {
		text.WriteString(r.before)
		if !r.isDeleted {
			text.WriteString(r.text)
			records++
		}
	}
	return text.String() + f.after, records
}

// archive is the model of a table's files.
type archive struct {
	dice
	format        *recordFormat
	files         []*archiveFile
	all           []*archiveRecord // also the deleted ones
	isPartitioned bool
	hasKnownTimes bool // the model knows $time
	hasBadRecords bool
}

func randomArchive(d dice, format *recordFormat, onS3 bool) *archive {
	a := &archive{dice: d, format: format, isPartitioned: d.oneIn(2), hasBadRecords: d.oneIn(2)}
	hasDatedNames := !a.isPartitioned && d.oneIn(2)
	// The mock of S3 sets the modification times, from which a time without a year would get one.
	hasYear := !format.hasNoYear || a.isPartitioned || hasDatedNames || !onS3
	a.hasKnownTimes = !format.hasNoTime && hasYear
	firstDay := archiveStarts[d.IntN(len(archiveStarts))]
	if !hasYear { // with that time, a leap day or a new year would put the rows of a file many months apart
		firstDay = archiveStarts[0]
	}
	for i := range 1 + d.IntN(6) {
		day := firstDay.AddDate(0, 0, d.IntN(5))
		f := a.randomFile(day)
		f.stem = fmt.Sprintf("%c-events", 'a'+i)
		if a.isPartitioned {
			f.stem = "dt=" + day.Format(time.DateOnly) + "/" + f.stem
		} else if hasDatedNames {
			f.stem += day.Format("-2006-01-02")
		}
		a.files = append(a.files, f)
	}
	return a
}

func (a *archive) randomFile(day time.Time) *archiveFile {
	codecs := textCodecs
	if a.format.isParquet {
		codecs = parquetCodecs
	}
	f := &archiveFile{codec: codecs[a.IntN(len(codecs))], mode: []fs.FileMode{0o644, 0o600, 0o640}[a.IntN(3)],
		modified: day.Add(24*time.Hour - time.Second)}
	f.extension = a.format.extension + f.codec.extension
	count := 1 + a.IntN([]int{3, 30, 30, 200}[a.IntN(4)])
	if a.format.isInferred() && len(a.files) == 0 {
		count += 20 // enough for the types of all columns
	}
	users := archiveUsers[a.IntN(len(archiveUsers)):]
	users = users[:1+a.IntN(len(users))]
	before := textOrNone(a.format.head)
	for i := range count {
		r := &archiveRecord{before: before + textOrNone(a.format.filler)}
		r.event = a.randomEvent(day, time.Duration(i*86000/count)*time.Second, users)
		if r.corrupt {
			r.text = a.format.corrupt(&r.event) + a.format.end
		} else {
			r.text = a.format.record(&r.event) + a.format.end
		}
		f.records, a.all, before = append(f.records, r), append(a.all, r), ""
	}
	if last := f.records[count-1]; a.oneIn(4) {
		last.text = strings.TrimSuffix(last.text, a.format.end)
	} else {
		f.after = textOrNone(a.format.filler)
	}
	return f
}

func textOrNone(text func() string) string {
	if text == nil {
		return ""
	}
	return text()
}

func (a *archive) randomEvent(day time.Time, clock time.Duration, users []string) event {
	e := event{id: fmt.Sprintf("r%dx", len(a.all)), time: day.Add(clock), day: day.Format(time.DateOnly)}
	if a.hasBadRecords && a.format.corrupt != nil && a.oneIn(12) {
		e.corrupt = true
		return e
	}
	e.user, e.amount = a.pick(users...), a.randomAmount()
	e.note = a.pick("paid", "left the café", "looked at it"+strings.Repeat(" and more", a.IntN(30)))
	if a.oneIn(15) { // a late row
		e.time = e.time.AddDate(0, 0, -2-a.IntN(3))
	}
	switch {
	case a.format.hasNulls && a.oneIn(12):
		e.user = ""
	case a.format.hasNulls && a.oneIn(12):
		e.amount = ""
	case a.format.hasBadValues && a.hasBadRecords && a.oneIn(12):
		e.amount = badAmount
	}
	return e
}

// records returns the records that are not deleted.
func (a *archive) records() (left []*archiveRecord) {
	for _, r := range a.all {
		if !r.isDeleted {
			left = append(left, r)
		}
	}
	return left
}

func (a *archive) anyRecord() *archiveRecord { return a.all[a.IntN(len(a.all))] }

// definition returns the statement that creates the table t.
func (a *archive) definition(location string) string {
	if a.format.isInferred() {
		return "create external table t like file '" + location + "'"
	}
	sql := "create external table t " + a.format.columns
	if a.isPartitioned {
		sql += " partitioned by (dt string)"
	}
	sql += " " + a.format.rowFormat + " location '" + location + "'"
	if len(a.format.properties) > 0 {
		sql += " tblproperties (" + strings.Join(a.format.properties, ", ") + ")"
	}
	return sql
}

// deletion is what a DELETE does.
type deletion struct {
	rows, rewritten, removed, spared int
	changed                          map[*archiveFile]bool
}

// delete marks the records that a DELETE with the condition removes.
func (a *archive) delete(c rowCondition) deletion {
	d := deletion{changed: map[*archiveFile]bool{}}
	for _, f := range a.files {
		for _, r := range f.records {
			switch {
			case r.isDeleted || c.onlyDay != "" && r.day != c.onlyDay:
			case c.spares(r):
				d.spared++
			case c.test(r) == isTrue:
				r.isDeleted, d.changed[f] = true, true
				d.rows++
			}
		}
	}
	for f := range d.changed {
		if _, left := f.text(); left > 0 {
			d.rewritten++
		} else {
			d.removed++
		}
	}
	return d
}

func (d deletion) outcome() string {
	text := fmt.Sprintf("rows deleted: %d; files rewritten: %d; files removed: %d", d.rows, d.rewritten, d.removed)
	if d.spared > 0 {
		text += fmt.Sprintf("; bad records that stayed: %d", d.spared)
	}
	return text
}
