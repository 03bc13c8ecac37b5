// Package javatime formats and parses times according to patterns. It supports the pattern syntaxes of Java's DateTimeFormatter (yyyy-MM-dd HH:mm:ss) as
// in Hive 4, Java's SimpleDateFormat as in Hive 1 to 3, the % directives of strftime and MySQL, Joda-Time, SQL:2016, and the
// patterns of tables.
//
// It behaves like a Java process with the locale en_US: month and day names are English, weeks begin on Sunday, and the week that contains January 1 is
// the first.
//
// Read Format first.
package javatime

import (
	"bytes"
	"time"
	_ "time/tzdata" // zones on machines without a zone database
)

// Format is a compiled pattern. It is safe for concurrent use.
type Format struct {
	items  []item
	simple bool // SimpleDateFormat's rules
	easy   int  // patterns with % and of Joda-Time: the default year; they parse leniently. Otherwise 0
	spark  bool // missing fields are those of 1970-01-01, but reading is not lenient
	zoned  bool // writing needs the zone's name or offset

	// Patterns of tables and of SQL have a default for each field, and ignore the day of the week.
	year  int64 // the default year; 0 for other patterns
	sql   bool  // spaces around the text are ignored, and no hour is 0 AM
	exact bool  // no hour is 13 PM

	zones zoneCache
}

// Append formats an instant as a local time in zone and appends it to dst. sec and nano give the instant as seconds and nanoseconds since 1970-01-01
// 00:00:00 UTC.
func (f *Format) Append(dst []byte, sec int64, nano int32, zone *time.Location) []byte {
	offset := 0
	abbreviation := "UTC"
	if zone != time.UTC {
		abbreviation, offset = time.Unix(sec, 0).In(zone).Zone()
	}
	if abbreviation == "LMT" { // before there were zones: Java uses today's name
		abbreviation, _ = time.Unix(0, 0).In(zone).Zone()
	}
	c := newClock(sec+int64(offset), nano)
	c.offset, c.abbreviation, c.zone = offset, abbreviation, zone
	if f.simple {
		return f.appendSimple(dst, &c)
	}
	for i := range f.items {
		dst = f.items[i].append(dst, &c)
	}
	return dst
}

// AppendLocal formats a wall-clock time and appends it to dst. sec and nano give the time as seconds and nanoseconds since 1970-01-01 00:00:00. zone is
// used only for pattern letters that print a time zone.
func (f *Format) AppendLocal(dst []byte, sec int64, nano int32, zone *time.Location) []byte {
	if !f.zoned {
		zone = time.UTC
	}
	return f.Append(dst, ToUTC(sec, zone), nano, zone)
}

// Parse reads all of text and returns the time in seconds since 1970-01-01 00:00:00 UTC and nanoseconds. The time is interpreted in zone unless text
// names another zone or offset. A missing time of day means midnight. Parsing fails without a full date.
func (f *Format) Parse(text []byte, zone *time.Location) (sec int64, nano int32, ok bool) {
	r := Reader{misses: mostMisses} // no text follows, so it need not remember this one
	return r.Parse(f, text, zone)
}

// read parses all of text into p and returns the local time.
func (f *Format) read(text []byte, p *parsed) (local int64, nano int32, ok bool) {
	p.easy = f.easy > 0 || f.sql
	p.lastWins = f.easy == jodaYear || f.year > 0
	if f.sql {
		text = bytes.TrimSpace(text)
	}
	rest, ok := f.parseItems(f.items, text, p)
	switch {
	case !ok || len(rest) > 0:
		return 0, 0, false
	case f.year > 0:
		return p.resolveWithDefaults(f)
	case f.easy == jodaYear:
		p.abbreviation = "" // to Joda-Time it only names a region
		return p.resolveJoda()
	case p.easy && !p.complete(f.easy), f.spark && !p.completeSpark():
		return 0, 0, false
	}
	return p.resolve()
}

// field is the field of a time that a pattern letter selects.
type field uint8

const (
	era                field = iota // 0 BC, 1 AD
	yearOfEra                       // y
	year                            // u
	weekYear                        // Y
	quarter                         // Q
	month                           // M
	week                            // w, of weekYear
	weekOfMonth                     // W
	dayOfYear                       // D
	dayOfMonth                      // d
	dayOfWeek                       // E: 1 Monday … 7 Sunday
	localDayOfWeek                  // e: 1 Sunday … 7 Saturday
	alignedDay                      // F: 1 on the 1st, 8th, 15th …
	ampm                            // a: 0, 1
	clockHour12                     // h: 1-12
	hour12                          // K: 0-11
	clockHour                       // k: 1-24
	hour                            // H: 0-23
	minute                          // m
	second                          // s
	nanoOfSecond                    // n, S
	milliOfDay                      // A
	nanoOfDay                       // N
	isoWeekYear                     // of weeks that begin on Monday, the first with at least four days
	isoWeek                         // of isoWeekYear
	century                         // C of Joda-Time: 20 for 2031
	secondOfDay                     // SSSSS of SQL
	alignedWeek                     // WW of SQL: 1 from January 1 to 7
	alignedWeekOfMonth              // W of SQL
	offsetHours                     // TZH of SQL
	offsetMinutes                   // TZM of SQL
	fieldCount
)

// limits holds the least and greatest values of the fields that are checked while they are parsed.
var limits = [fieldCount][2]int64{
	era: {0, 1}, yearOfEra: {1, 999_999_999}, year: {-999_999_999, 999_999_999}, weekYear: {-999_999_999, 999_999_999},
	quarter: {1, 4}, month: {1, 12}, week: {1, 54}, weekOfMonth: {0, 6}, dayOfYear: {1, 366}, dayOfMonth: {1, 31},
	dayOfWeek: {1, 7}, localDayOfWeek: {1, 7}, alignedDay: {1, 7}, ampm: {0, 1}, clockHour12: {0, 12}, hour12: {0, 11},
	clockHour: {0, 24}, hour: {0, 24}, minute: {0, 59}, second: {0, 59}, nanoOfSecond: {0, 999_999_999},
	milliOfDay: {0, 86_400_000 - 1}, nanoOfDay: {0, 86_400_000_000_000 - 1}, isoWeekYear: {-999_999_999, 999_999_999}, isoWeek: {1, 53},
	century: {0, 99}, secondOfDay: {0, 86_399}, offsetHours: {-99, 99}, offsetMinutes: {0, 99},
}

// kind determines how a pattern item is formatted and parsed.
type kind uint8

const (
	literal    kind = iota
	number          // digits
	reduced         // the last two digits of a year in or after 2000
	fraction        // the first digits of nanoseconds
	name            // of a month, day, quarter, era, half of a day
	offset          // +01:00
	gmtOffset       // GMT+1
	zoneName        // EST
	zoneID          // America/New_York
	anyZone         // of a table: an offset in any form, UTC, GMT or Z
	optional        // the items from the next to end
	word            // any letters
	separators      // of SQL: any punctuation and spaces
	lastDigits      // of SQL: a year whose missing digits are those of firstYear
	nearYear        // of SQL: a year, which is in or after firstYear if it has up to two digits
	writeOnly       // of SQL: a number that does not tell the day
)

// width selects the form of a name, such as a month name: short, full or narrow.
type width uint8

const (
	short width = iota
	full
	narrow
	dotted // A.M.
)

// signs specifies whether a number can be written with a minus or plus sign.
type signs uint8

const (
	normal     signs = iota // - only
	noSign                  // none
	exceedsPad              // -, and + if there are more digits than the least
	always                  // - or +, which may be missing in the input
)

// item is a part of a pattern.
type item struct {
	kind     kind
	field    field
	least    int // digits
	most     int
	signs    signs
	reserved int    // digits of the fixed-width numbers that follow without a gap: they are not this number's
	width    width  // of a name
	text     string // of a literal; the form of an offset
	zero     string // the text for offset 0
	end      int    // of an optional part: the number of items in it
	letter   byte   // of SimpleDateFormat

	anyWidth bool     // a name is read in all widths but narrow
	words    []string // what a name is written as, if that differs from names
	trimmed  bool     // a fraction is written without trailing zeros

	// These fields apply to Joda-Time patterns.
	firstYear int64 // the earliest year that two digits stand for
	packed    bool  // a fraction that a number follows without a gap
	bare      bool  // a zone that is only an offset is written without GMT
}
