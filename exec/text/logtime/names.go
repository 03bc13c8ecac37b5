package logtime

import (
	"slices"
	"strings"
)

// This file judges the names of fields. They are in lower case, with dots before nested names.

// UsualNames are the names that logs give to the time of an event, in order of preference and as Key returns them.
var UsualNames = strings.Fields(`@timestamp timestamp ts time datetime eventtime eventtimestamp acceptdate logtime
	timelocal timeiso8601 requestdatetime asctime @t @time t$date t$date$numberlong realtimetimestamp
	edgestarttimestamp timemillis instantepochsecond timeunixnano timegenerated timecreated timestampms timems
	eventtimestampms timestampseconds requestreceivedtimestamp startutc utctime timeutc timestamputc unixtime
	recordtimetimestamp requesttimeepoch logtimestamp logdate eventdate date`)

// containsAny reports whether name contains one of the parts. For wide tables, a regular expression would be slow.
func containsAny(name string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(name, part) })
}

// HasStampWord finds the names of fields that are not durations.
func HasStampWord(name string) bool {
	ends := []string{"timestamp", "datetime", "edat", "ed_at", "_ts", "starttime", "start_time"}
	return slices.ContainsFunc(ends, func(end string) bool { return strings.HasSuffix(name, end) })
}

// HasTimeWord finds the names of other fields that may hold a time.
func HasTimeWord(name string) bool {
	switch name[strings.LastIndexAny(name, "_.")+1:] {
	case "t", "ts", "dt", "at", "rt", "when", "start", "now":
		return true
	}
	return strings.HasSuffix(name, "edat") ||
		containsAny(name, "time", "stamp", "date", "epoch", "created", "published", "occurred", "millis", "msec")
}

// IsOtherTime finds the names of times that a record only mentions.
func IsOtherTime(name string) bool {
	for word := range strings.SplitSeq(strings.ReplaceAll(name, ".", "_"), "_") {
		word, _, _ = strings.Cut(word, "time")
		word, _, _ = strings.Cut(word, "date")
		switch word {
		case "exp", "due", "next", "prev", "previous", "boot", "build":
			return true
		}
	}
	return containsAny(name, "expir", "valid", "until", "deadline", "birth", "monotonic", "uptime", "timeout",
		"notbefore", "not_before", "notafter", "not_after")
}

// Key returns a name without separators.
func Key(name string) string {
	return strings.Map(func(c rune) rune {
		switch c {
		case '_', '-', '.', ' ', '(', ')':
			return -1
		}
		return c
	}, name)
}

// SecondParts maps the end of the name of a field to that of the field that completes its time.
var SecondParts = [][2]string{
	{"date", "time"}, {"day", "time"}, {"date", "clock"}, {"day", "clock"},
	{"epochsecond", "nanoofsecond"}, {"seconds", "nanos"},
}

// NoRank is the Rank of a name that may stand for something else than the time of the event, such as created_at.
const NoRank = 1000

// Rank returns the lower a number, the more likely a field with this name holds the time of its event.
func Rank(name string) int {
	if usual := slices.Index(UsualNames, Key(name)); usual >= 0 {
		return usual
	}
	if name == "t" {
		return len(UsualNames)
	}
	return NoRank
}
