// Package timezone looks up time zones by their Java names, which are the names used by clients, Hive's files and SQL statements.
//
// Read Load first.
package timezone

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// oldZones are the short names that Java used before there were regions (java.time.ZoneId.SHORT_IDS without the fixed offsets).
var oldZones = map[string]string{
	"ACT": "Australia/Darwin", "AET": "Australia/Sydney", "AGT": "America/Argentina/Buenos_Aires", "ART": "Africa/Cairo",
	"AST": "America/Anchorage", "BET": "America/Sao_Paulo", "BST": "Asia/Dhaka", "CAT": "Africa/Harare", "CNT": "America/St_Johns",
	"CST": "America/Chicago", "CTT": "Asia/Shanghai", "EAT": "Africa/Addis_Ababa", "ECT": "Europe/Paris",
	"IET": "America/Indiana/Indianapolis", "IST": "Asia/Kolkata", "JST": "Asia/Tokyo", "MIT": "Pacific/Apia", "NET": "Asia/Yerevan",
	"NST": "Pacific/Auckland", "PLT": "Asia/Karachi", "PNT": "America/Phoenix", "PRT": "America/Puerto_Rico",
	"PST": "America/Los_Angeles", "SST": "Pacific/Guadalcanal", "VST": "Asia/Ho_Chi_Minh",
}

// oldOffsets are Java's short names of fixed offsets, in hours.
var oldOffsets = map[string]int{"EST": -5, "MST": -7, "HST": -10}

// Load returns the time zone for a name. The name may be one that time.LoadLocation knows (America/New_York), an offset (+01:00, GMT+3, UTC-03:30, Z) or
// one of Java's old short names (PST, EST). The zone for an offset is named in the form +01:00, however the offset was written, and Load accepts the
// name of every zone that it returns. Callers should cache the result, because loading a region is slow.
func Load(name string) (*time.Location, error) {
	upper := strings.ToUpper(name)
	if upper == "UTC" || upper == "UT" || upper == "Z" {
		return time.UTC, nil
	}
	if h, ok := oldOffsets[name]; ok {
		return time.FixedZone(name, h*3600), nil
	}
	if region, ok := oldZones[name]; ok {
		return time.LoadLocation(region)
	}
	digits := upper
	for _, prefix := range []string{"UTC", "GMT", "UT"} {
		if rest, ok := strings.CutPrefix(upper, prefix); ok {
			digits = rest
			break
		}
	}
	if seconds, n, ok := ScanOffset([]byte(digits)); ok && n == len(digits) {
		return ofOffset(seconds), nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil, fmt.Errorf("unknown time zone %q", name)
	}
	return zone, nil
}

// ofOffset returns the zone that is the given number of seconds east of UTC.
func ofOffset(seconds int) *time.Location {
	if seconds == 0 {
		return time.UTC
	}
	sign, size := '+', seconds
	if seconds < 0 {
		sign, size = '-', -seconds
	}
	name := fmt.Sprintf("%c%02d:%02d", sign, size/3600, size/60%60)
	if size%60 != 0 {
		name += fmt.Sprintf(":%02d", size%60)
	}
	return time.FixedZone(name, seconds)
}

// ScanOffset parses a UTC offset of the form +h, +hh, +hh:mm, +hhmm or +hh:mm:ss, or the same with -. It returns the offset and its length in bytes.
func ScanOffset(text []byte) (seconds, n int, ok bool) {
	if len(text) < 2 || text[0] != '+' && text[0] != '-' || !isDigit(text[1]) {
		return 0, 0, false
	}
	n = 2
	h := int(text[1] - '0')
	if n < len(text) && isDigit(text[n]) {
		h = h*10 + int(text[n]-'0')
		n++
	}
	seconds = h * 3600
	for _, unit := range []int{60, 1} {
		at := n
		if at < len(text) && text[at] == ':' {
			at++
		}
		if at+2 > len(text) || !isDigit(text[at]) || !isDigit(text[at+1]) || text[at] > '5' {
			break
		}
		seconds += (int(text[at]-'0')*10 + int(text[at+1]-'0')) * unit
		n = at + 2
	}
	if text[0] == '-' {
		seconds = -seconds
	}
	return seconds, n, seconds <= 18*3600 && seconds >= -18*3600
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// ChangesClocks reports whether the offset of zone has changed since 2000. If not, the local time of any recent event
// tells its instant.
func ChangesClocks(zone *time.Location) bool {
	_, next := time.Date(2000, time.January, 1, 0, 0, 0, 0, zone).ZoneBounds()
	const lastOfFiles = math.MaxInt32 // some zone files have a transition without effect here
	return !next.IsZero() && next.Unix() < lastOfFiles
}
