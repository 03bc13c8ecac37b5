package concat

import (
	"math"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// yearless holds the hours of times that get their year from their file. Any column and the first time of a record
// count, since other tables may read the file too.
type yearless map[int64]bool

func (y yearless) add(text []byte) {
	if stamp, ok := logtime.Parse(text); ok && stamp.NoYear {
		y[stamp.Sec-stamp.Sec%3600] = true
	}
}

// differIn reports whether a time has different years in two files.
func (y yearless) differIn(a, b connectors.Object) bool {
	for hour := range y {
		inA, _ := logtime.FileOf([]byte(a.Path), a.ModTime.Unix()).Date(hour)
		inB, _ := logtime.FileOf([]byte(b.Path), b.ModTime.Unix()).Date(hour)
		if inA != inB {
			return true
		}
	}
	return false
}

// monthInName matches the result of monthFor after the number of an output.
var monthInName = lazyregexp.New(`-\d{5}(-\d{6})(\D[^/]*)?$`)

// MonthOf returns the month that DELETE has added to the name of a copy to keep the year of its times, or "".
func MonthOf(file string) string {
	if match := monthInName().FindStringSubmatch(file); match != nil {
		return match[1]
	}
	return ""
}

// monthFor returns a text such as -202403 for the name of a copy, with which its times keep their years. It is "" if
// they do so anyway, and ok is false if no month serves. Layouts take a month without a day for part of an ID, so it
// prunes no rows.
func (y yearless) monthFor(original connectors.Object, copyWith func(month string) connectors.Object) (_ string, ok bool) {
	if !y.differIn(original, copyWith("")) {
		return "", true
	}
	file := logtime.FileOf([]byte(original.Path), original.ModTime.Unix())
	first, last := int64(math.MaxInt64), int64(math.MinInt64)
	for hour := range y {
		dated, _ := file.Date(hour)
		first, last = min(first, dated), max(last, dated)
	}
	// A year is chosen within six months of the name, so the months around the middle are tried first.
	middle := time.Unix((first+last)/2, 0).UTC()
	for _, shift := range []time.Month{0, -1, 1, -2, 2, -3, 3, -4, 4, -5, 5} {
		month := time.Date(middle.Year(), middle.Month()+shift, 1, 0, 0, 0, 0, time.UTC).Format("-200601")
		if !y.differIn(original, copyWith(month)) {
			return month, true
		}
	}
	return "", false
}
