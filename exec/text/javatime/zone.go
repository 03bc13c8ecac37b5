package javatime

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/winnowdb/winnow/proto/timezone"
)

// LoadZone is like timezone.Load, but for the time zone arguments of SQL functions. It names fixed offsets as java.util.TimeZone does. It rejects "" and
// "Local", so the machine's own zone cannot be selected by its Go name.
func LoadZone(name string) (*time.Location, error) {
	switch name {
	case "GMT":
		return time.UTC, nil
	case "", "Local":
		return nil, fmt.Errorf("unknown time zone %q", name)
	}
	zone, err := timezone.Load(name)
	if err != nil {
		return nil, err
	}
	if id := zone.String(); id[0] == '+' || id[0] == '-' {
		return fixedZone(int(offsetAt(0, zone))), nil
	}
	return zone, nil
}

// fixedZone returns the zone of an offset, named as in Java: GMT+03:00.
func fixedZone(seconds int) *time.Location {
	if seconds == 0 {
		return time.UTC
	}
	return time.FixedZone(string(appendGMT(nil, seconds, full)), seconds)
}

// ToUTC converts local, a wall-clock time in zone given in seconds since 1970, to seconds since 1970 in UTC. For an ambiguous time it returns the
// earlier instant. A time that the clock skips is moved forward by the length of the gap.
func ToUTC(local int64, zone *time.Location) int64 {
	if zone == time.UTC {
		return local
	}
	before, after := offsetAt(local-86400, zone), offsetAt(local+86400, zone)
	if before == after || offsetAt(local-before, zone) == before || offsetAt(local-after, zone) != after {
		return local - before
	}
	return local - after
}

// toUTCLate is like ToUTC, but returns the later instant for an ambiguous time, as Java's GregorianCalendar does.
func toUTCLate(local int64, zone *time.Location) int64 {
	if after := offsetAt(local+86400, zone); offsetAt(local-after, zone) == after {
		return local - after
	}
	return ToUTC(local, zone)
}

// offsetAt returns the seconds by which zone is east of UTC at an instant.
func offsetAt(sec int64, zone *time.Location) int64 {
	if zone == time.UTC {
		return 0
	}
	_, offset := time.Unix(sec, 0).In(zone).Zone()
	return int64(offset)
}

// offsetOfName returns the UTC offset in seconds that an abbreviation denotes in zone, regardless of the season. For example, EST in America/New_York is
// always -5 hours.
func offsetOfName(abbreviation string, zone *time.Location) int {
	for _, month := range []time.Month{time.January, time.July} {
		if name, offset := time.Date(2020, month, 1, 0, 0, 0, 0, zone).Zone(); name == abbreviation {
			return offset
		}
	}
	_, offset := time.Date(2020, time.January, 1, 0, 0, 0, 0, zone).Zone()
	return offset
}

// zoneNames lists the short and long zone names that can occur in input, with Java's region for each.
var zoneNames = []struct{ short, long, region string }{
	{"UTC", "Coordinated Universal Time", "UTC"}, {"GMT", "Greenwich Mean Time", "UTC"}, {"UT", "", "UTC"},
	{"EST", "Eastern Standard Time", "America/New_York"}, {"EDT", "Eastern Daylight Time", "America/New_York"},
	{"CST", "Central Standard Time", "America/Chicago"}, {"CDT", "Central Daylight Time", "America/Chicago"},
	{"MST", "Mountain Standard Time", "America/Denver"}, {"MDT", "Mountain Daylight Time", "America/Denver"},
	{"PST", "Pacific Standard Time", "America/Los_Angeles"}, {"PDT", "Pacific Daylight Time", "America/Los_Angeles"},
	{"AKST", "Alaska Standard Time", "America/Anchorage"}, {"AKDT", "Alaska Daylight Time", "America/Anchorage"},
	{"HST", "Hawaii-Aleutian Standard Time", "Pacific/Honolulu"},
	{"CET", "Central European Standard Time", "Europe/Paris"}, {"CEST", "Central European Summer Time", "Europe/Paris"},
	{"EET", "Eastern European Standard Time", "Europe/Bucharest"}, {"EEST", "Eastern European Summer Time", "Europe/Bucharest"},
	{"WET", "Western European Standard Time", "Atlantic/Canary"}, {"WEST", "Western European Summer Time", "Atlantic/Canary"},
	{"BST", "British Summer Time", "Europe/London"}, {"MSK", "Moscow Standard Time", "Europe/Moscow"},
	{"IST", "India Standard Time", "Asia/Kolkata"}, {"JST", "Japan Standard Time", "Asia/Tokyo"}, {"KST", "Korean Standard Time", "Asia/Seoul"},
}

// shortZone returns a time zone abbreviation as Java writes it. For many zones the time zone database has only a numeric offset as the abbreviation;
// shortZone converts it to the form GMT+03:00.
func shortZone(abbreviation string) string {
	if seconds, n, ok := timezone.ScanOffset([]byte(abbreviation)); ok && n == len(abbreviation) {
		return string(appendGMT(nil, seconds, full))
	}
	return abbreviation
}

// longZone returns the long name of a time zone, or its short name if no long name is known.
func longZone(abbreviation, id string) string {
	if abbreviation == "CST" && strings.HasPrefix(id, "Asia/") {
		return "China Standard Time"
	}
	for _, z := range zoneNames {
		if z.short == abbreviation && z.long != "" {
			return z.long
		}
	}
	return shortZone(abbreviation)
}

// zoneCache holds the zones that the texts of one pattern have named, because loading a zone reads a file.
type zoneCache struct {
	mu     sync.RWMutex
	byName map[string]*time.Location // nil for an unknown name
}

// load returns the zone called name, or nil.
func (c *zoneCache) load(name []byte) *time.Location {
	const mostZones, longestName = 1024, 64
	c.mu.RLock()
	zone, known := c.byName[string(name)]
	c.mu.RUnlock()
	if known || len(name) > longestName {
		return zone
	}
	zone, _ = LoadZone(string(name)) // the text then does not match
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName == nil || len(c.byName) == mostZones {
		c.byName = map[string]*time.Location{}
	}
	c.byName[string(name)] = zone
	return zone
}

// matchName matches a short or long zone name at the start of text. It returns the zone, its short name, and the length of the match.
func (c *zoneCache) matchName(text []byte) (zone *time.Location, abbreviation string, n int, ok bool) {
	end := wordLength(text)
	region := ""
	for _, z := range zoneNames {
		for _, s := range []string{z.short, z.long} {
			// A short name must be the whole word: GMT+3 is not GMT.
			if len(s) > n && hasPrefixFold(text, s) && (len(s) == end || s == z.long) {
				region, abbreviation, n = z.region, z.short, len(s)
			}
		}
	}
	if n == 0 {
		return nil, "", 0, false
	}
	zone = c.load([]byte(region))
	return zone, abbreviation, n, zone != nil
}

// matchID matches a zone ID at the start of text, and returns the zone and the length of the ID.
func (c *zoneCache) matchID(text []byte) (zone *time.Location, n int, ok bool) {
	n = wordLength(text)
	if id := text[:n]; n == 3 && !bytes.ContainsFunc(id, unicode.IsLower) && string(id) != "UTC" && string(id) != "GMT" {
		return nil, 0, false // Java's old short names are not IDs
	}
	zone = c.load(text[:n])
	return zone, n, zone != nil
}

// wordLength returns the length of the prefix of text that can be a zone ID.
func wordLength(text []byte) int {
	for i, b := range text {
		if !isLetter(b) && !isDigit(b) && strings.IndexByte("/_+-:", b) < 0 {
			return i
		}
	}
	return len(text)
}
