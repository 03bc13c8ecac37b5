package logtime

import (
	"bytes"
	"time"
)

// File holds what a file tells about the year of its records.
type File struct {
	named    int64 // the middle of the day, month or year in its path; 0: there is none
	onlyYear bool  // the path has no month, so its year may be some other number
	modified int64
}

// LastYear marks a year that the user has stated. The planner passes the stated year as the path of a File, and the
// start of LastYear as its modification time, which no real file has. Nodes of different releases exchange these plans,
// so the value must not change.
const LastYear = 9999

// FileOf returns the File for a path and a modification time in seconds since 1970.
func FileOf(path []byte, modified int64) File {
	f, best := File{modified: modified}, 0
	wasReset := modified < date{1990, 1, 1}.midnight() // as some archivers do
	for i, c := range path {
		if !isDigit(c) || i > 0 && isDigit(path[i-1]) {
			continue
		}
		middle, parts := dateAt(path, i)
		possible := wasReset || middle < modified+366*day
		if parts > 0 && possible && parts >= min(best, 2) { // the last date counts, but a lone year is weak evidence
			f.named, best = middle, parts
		}
	}
	f.onlyYear = best == 1
	return f
}

// dateAt returns the middle of the period that is written at path[i], and how many of year, month and day it has.
func dateAt(path []byte, i int) (middle int64, parts int) {
	r := reader{b: path, at: i}
	_, digits := r.number(15)
	inWord := i > 0 && isLetter(path[i-1])
	if digits%2 == 1 || inWord && digits > 8 {
		return 0, 0
	}
	r.at = i
	var d date
	if d.year, _ = r.number(4); d.year < 1990 || d.year > 2099 {
		return 0, 0
	}
	isFolder := r.peek(0) == '/' && (i == 0 || path[i-1] == '/' || bytes.HasSuffix(path[:i], []byte("year=")))
	d.month = r.pathPart(digits > 4)
	d.day = r.pathPart(digits > 6)
	switch month := (date{d.year, d.month, 15}); {
	case d.valid():
		return d.midnight(), 3
	case month.valid() && digits <= 6 && !inWord && r.b[i+4] != '.': // messages.2019.1 is a rotated file
		return month.midnight(), 2
	case isFolder:
		return (date{d.year, 1, 1}.midnight() + date{d.year + 1, 1, 1}.midnight()) / 2, 1
	}
	return 0, 0
}

// pathPart reads a month or a day in a path, as in -05, /May or /month=5. packed is set if it has no separator.
func (r *reader) pathPart(packed bool) int {
	if !packed {
		r.skipAny("/-_.")
		if month := r.name(months); month > 0 {
			return month
		}
		if len(r.word()) > 0 && !r.separator('=') {
			return 0
		}
	}
	n, _ := r.number(2)
	if !packed && isDigit(r.peek(0)) {
		return 0
	}
	return n
}

// Date gives a year to sec, the time of a Stamp without one. It is the year that puts the time nearest to the date in
// the path, or else the last one in which its month had begun when the file was modified. If the two disagree, the
// one that is near the time decides. doubtful is set if the file may be a copy, or the date in its path unrelated.
func (f File) Date(sec int64) (dated int64, doubtful bool) {
	const near = 32 * day
	byWrite := File{modified: f.modified}.withYear(sec)
	isRecent := byWrite > f.modified-near && byWrite < f.modified+day
	if f.named == 0 {
		return byWrite, !isRecent
	}
	byPath := f.withYear(sec)
	switch {
	case byPath == byWrite:
		return byPath, false
	case f.onlyYear:
		isStated := f.modified >= date{LastYear, 1, 1}.midnight()
		return byPath, isRecent && !isStated
	case max(byPath-f.named, f.named-byPath) < near:
		return byPath, false
	case isRecent:
		return byWrite, true
	}
	return byPath, true
}

func (f File) withYear(sec int64) int64 {
	_, month, dayOfMonth := time.Unix(sec, 0).UTC().Date()
	lastYear, lastMonth, _ := time.Unix(f.modified+day, 0).UTC().Date() // a day covers every zone
	if month > lastMonth {
		lastYear--
	}
	d := date{lastYear, int(month), dayOfMonth}
	if f.named != 0 {
		d.year = time.Unix(f.named, 0).UTC().Year()
		switch ahead := d.midnight() - f.named; {
		case ahead > 183*day:
			d.year--
		case ahead < -183*day:
			d.year++
		}
		if f.named <= f.modified {
			d.year = min(d.year, lastYear)
		}
	}
	for !d.valid() { // 29 February
		d.year--
	}
	return d.midnight() + sec%day
}
