package settings

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/proto/timezone"
)

// New declares a setting whose values are parsed by parse, which receives them with surrounding whitespace trimmed.
func New[T any](d Declaration, parse func(text string) (T, bool)) Setting[T] {
	return exact(d, func(text string) (T, bool) { return parse(strings.TrimSpace(text)) })
}

// exact is like New, but for values in which whitespace is significant.
func exact[T any](d Declaration, parse func(text string) (T, bool)) Setting[T] {
	d.Type = cmp.Or(d.Type, "varchar")
	d.allows = func(text string) bool {
		_, ok := parse(text)
		return ok
	}
	return Setting[T]{&d, parse}
}

// Bool declares a setting that is true or false. def is "true", "false", or "" if the setting has no default.
func Bool(key, def, doc string) Setting[bool] {
	d := Declaration{Key: key, Default: def, Doc: doc, Type: "boolean", Wanted: "true or false", Example: strconv.FormatBool(def != "true"), Wrong: "maybe"}
	return New(d, func(text string) (bool, bool) {
		v := strings.EqualFold(text, "true")
		return v, v || strings.EqualFold(text, "false")
	})
}

// Unbounded is passed to Int as the maximum of a setting that has no upper limit.
const Unbounded = math.MaxInt64

// Int declares an integer setting whose values must be in the range [least, most].
func Int(key string, def, least, most int64, doc string) Setting[int64] {
	d := Declaration{Key: key, Default: strconv.FormatInt(def, 10), Doc: doc, Type: "bigint", Example: strconv.FormatInt(least, 10), Wrong: "many"}
	if def == least {
		d.Example = strconv.FormatInt(least+1, 10)
	}
	if d.Wanted = fmt.Sprintf("a number from %d to %d", least, most); most == Unbounded {
		d.Wanted = fmt.Sprintf("a number of at least %d", least)
	}
	return New(d, func(text string) (int64, bool) {
		n, err := strconv.ParseInt(text, 10, 64)
		return n, err == nil && least <= n && n <= most
	})
}

// Enum declares a setting whose value is one of names. The names are in lower case, and values are read in lower case. A name may be followed by
// alternative spellings, each after a "|".
func Enum(key, def string, names []string, doc string) Setting[string] {
	d := Declaration{Key: key, Default: def, Doc: doc, Wrong: "whichever"}
	var main []string
	for _, spellings := range names {
		name, _, _ := strings.Cut(spellings, "|")
		if main = append(main, name); d.Example == "" && !strings.EqualFold(name, def) {
			d.Example = name
		}
	}
	d.Wanted = strings.Join(main, " or ")
	return New(d, func(text string) (string, bool) {
		for i, spellings := range names {
			for name := range strings.SplitSeq(spellings, "|") {
				if strings.EqualFold(name, text) {
					return main[i], true
				}
			}
		}
		return "", false
	})
}

// Text declares a setting that accepts any string. It is read as it was given.
func Text(key, def, example, doc string) Setting[string] {
	return exact(Declaration{Key: key, Default: def, Doc: doc, Example: example}, func(text string) (string, bool) { return text, true })
}

// Names declares a setting that is a list of names, separated by commas or spaces. They are read in lower case. If allowed is not nil, each must be in
// it.
func Names(key, def, example string, allowed []string, doc string) Setting[[]string] {
	d := Declaration{Key: key, Default: def, Doc: doc, Example: example}
	if allowed != nil {
		d.Wanted, d.Wrong = "one or more of "+strings.Join(allowed, ", "), "whichever"
	}
	return New(d, func(text string) ([]string, bool) {
		names := strings.FieldsFunc(strings.ToLower(text), func(c rune) bool { return c == ',' || c == ' ' })
		return names, allowed == nil || !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(allowed, name) })
	})
}

// Pairs declares a setting whose value is a comma-separated list of name-value pairs. The setting has no default.
func Pairs(key, example, doc string) Setting[map[string]string] {
	d := Declaration{Key: key, Doc: doc, Wanted: "pairs such as " + example, Example: example, Wrong: "single"}
	return New(d, func(text string) (map[string]string, bool) {
		pairs := map[string]string{}
		for pair := range strings.SplitSeq(text, ",") {
			name, value, _ := strings.Cut(pair, "=")
			if name, value = strings.TrimSpace(name), strings.TrimSpace(value); name == "" || value == "" {
				return nil, false
			}
			pairs[name] = value
		}
		return pairs, true
	})
}

// Duration declares a setting that is a length of time: 90s, 1h30m, 2 days.
func Duration(key, def, doc string) Setting[time.Duration] {
	wanted := "a duration such as 0, 10m, 2h or 3d, of at most ten years"
	return New(Declaration{Key: key, Default: def, Doc: doc, Wanted: wanted, Example: "30d", Wrong: "long"}, ParseDuration)
}

// Seconds is like Duration, but for a setting of Hive, in which a number without a unit is seconds.
func Seconds(key, def, doc string) Setting[time.Duration] {
	d := Declaration{Key: key, Default: def, Doc: doc, Wanted: "seconds, or a duration such as 10m", Example: "600", Wrong: "long"}
	return New(d, func(text string) (time.Duration, bool) {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			text = fmt.Sprint(max(n, 0), "s") // Hive takes a negative number for no limit
		}
		return ParseDuration(text)
	})
}

// ParseDuration parses a duration in the syntax that Duration settings accept.
func ParseDuration(text string) (time.Duration, bool) {
	const most = 3660 * 24 * time.Hour
	text = strings.ToLower(text)
	if d, err := time.ParseDuration(text); err == nil {
		return d, d >= 0 && d <= most
	}
	word := strings.TrimLeft(text, "0123456789")
	n, err := strconv.ParseInt(text[:len(text)-len(word)], 10, 64)
	var unit time.Duration
	switch strings.TrimSpace(word) {
	case "s", "sec", "second", "seconds":
		unit = time.Second
	case "m", "min", "minute", "minutes":
		unit = time.Minute
	case "h", "hour", "hours":
		unit = time.Hour
	case "d", "day", "days":
		unit = 24 * time.Hour
	}
	return time.Duration(n) * unit, err == nil && unit > 0 && n <= int64(most/unit)
}

// Local is the time zone name that stands for the zone in which the process starts its sessions.
const Local = "LOCAL"

// Zone declares a setting that is a time zone. If def is Local, the setting also accepts that name, and its value is then a nil *time.Location.
func Zone(key, def, doc string) Setting[*time.Location] {
	d := Declaration{Key: key, Default: def, Doc: doc, Wanted: "a time zone such as Europe/Berlin or UTC", Example: "Asia/Tokyo", Wrong: "Mars/Olympus"}
	return New(d, func(text string) (*time.Location, bool) {
		if def == Local && strings.EqualFold(text, Local) {
			return nil, true
		}
		zone, err := timezone.Load(text)
		return zone, err == nil && text != ""
	})
}

// codecs are the compression codecs that Hadoop, Hive, Athena or winnow know.
var codecs = strings.Fields("none uncompressed passthrough gzip gz zstd zst zstandard deflate default zlib snappy lz4 lz4_raw lzo lzop bzip2 bzip bz2 brotli xz lzma")

// Codec declares a setting that names a compression codec, optionally by its Java class. The codec need not be one that winnow can write, because a
// script may set such a codec and then write columnar files, and a table with such a codec may only ever be read. Any class outside Hadoop's own package is
// accepted, because it may be a codec.
func Codec(key, def, example, doc string) Setting[string] {
	d := Declaration{Key: key, Default: def, Doc: doc, Example: example, Wanted: "a codec such as gzip or zstd, or the Java class of one", Wrong: "squeeze"}
	return New(d, func(text string) (string, bool) {
		text = strings.Trim(text, `'"`)
		name := strings.TrimPrefix(strings.ToLower(text), "org.apache.hadoop.io.compress.")
		isClass := strings.Contains(strings.Trim(name, "."), ".") && !strings.ContainsAny(name, " \t\r\n")
		return text, text == "" || isClass || slices.Contains(codecs, strings.TrimSuffix(name, "codec"))
	})
}
