package tabletest

import (
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"
)

// sort is the kind of a value.
type sort uint8

const (
	null sort = iota
	text
	number // exact
	double // binary floating point
	boolean
	moment // a date or a timestamp
	nested // an array or an object of JSON
)

// value is the source value from which a field is written.
type value struct {
	sort    sort
	text    string // as written; of a number, in the notation of JSON; of NULL, the word for it
	grouped bool   // a number is written with thousands separators
	time    time.Time
	layout  string // of time
	odd     bool   // it is unlike the rest of its column
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// oneIn returns true with probability 1/n.
func oneIn(r *rand.Rand, n int) bool { return r.IntN(n) == 0 }

// digits returns n digits, of which the first is not 0.
func digits(r *rand.Rand, n int) string {
	b := []byte{byte('1' + r.IntN(9))}
	for len(b) < n {
		b = append(b, byte('0'+r.IntN(10)))
	}
	return string(b)
}

// source is a generator that returns the next value of a column on each call.
type source func() value

// family is a kind of column.
type family struct {
	names  []string // headers; no two families share one
	typed  bool     // a reader should give it a type other than string
	source func(r *rand.Rand) source
}

func families() []family {
	return []family{
		{[]string{"count", "Visits", "n_items", "Größe"}, true, integers},
		{[]string{"serial", "Big Number"}, true, bigIntegers},
		{[]string{"ratio", "Score", "x"}, true, doubles},
		{[]string{"price", "Net Amount", "balance"}, true, amounts},
		{[]string{"exact", "Rate"}, true, longDecimals},
		{[]string{"active", "Is Paid"}, true, booleans},
		{[]string{"day", "Due Date", "born"}, true, dates},
		{[]string{"time", "Created At", "seen"}, true, timestamps},
		{[]string{"zip", "Article", "ref"}, false, codes},
		{[]string{"version", "App Version"}, false, versions},
		{[]string{"name", "City", "état"}, false, words},
		{[]string{"note", "Long Text", "comment"}, false, texts},
	}
}

func signs(r *rand.Rand) func() string {
	negative := oneIn(r, 3)
	return func() string {
		if negative && oneIn(r, 3) {
			return "-"
		}
		return ""
	}
}

func integers(r *rand.Rand) source {
	longest, grouped, sign := pick(r, 1, 2, 4, 6, 9, 13, 18), oneIn(r, 5), signs(r)
	return func() value {
		if oneIn(r, 20) {
			return value{sort: number, text: "0"}
		}
		return value{sort: number, text: sign() + digits(r, 1+r.IntN(longest)), grouped: grouped}
	}
}

func bigIntegers(r *rand.Rand) source {
	longest, sign := pick(r, 19, 20, 30, 38), signs(r)
	return func() value {
		if oneIn(r, 4) { // at the limits of doubles and of 64 bits
			n := new(big.Int).Lsh(big.NewInt(1), pick[uint](r, 31, 53, 63, 64))
			return value{sort: number, text: sign() + n.Add(n, big.NewInt(r.Int64N(3)-1)).String()}
		}
		return value{sort: number, text: sign() + digits(r, longest-r.IntN(4))}
	}
}

func doubles(r *rand.Rand) source {
	spread, format, precision := pick(r, 1, 4, 12), pick[byte](r, 'f', 'g', 'g', 'e', 'E'), -1
	if format != 'f' && oneIn(r, 4) {
		spread, precision = 290, pick(r, -1, 17, 18)
	}
	return func() value {
		v := r.NormFloat64() * math.Pow10(r.IntN(2*spread)-spread)
		return value{sort: double, text: strconv.FormatFloat(v, format, precision, 64)}
	}
}

func fraction(r *rand.Rand, before, after int) string {
	whole := "0"
	if n := r.IntN(before + 1); n > 0 {
		whole = digits(r, n)
	}
	return whole + "." + digits(r, after+1)[1:]
}

func amounts(r *rand.Rand) source {
	before, after, grouped, short, sign := pick(r, 2, 3, 5, 8), pick(r, 1, 2, 2, 3, 4), oneIn(r, 2), oneIn(r, 4), signs(r)
	return func() value {
		s := fraction(r, before, after)
		if short {
			s = strings.TrimSuffix(strings.TrimRight(s, "0"), ".")
		}
		return value{sort: number, text: sign() + s, grouped: grouped}
	}
}

func longDecimals(r *rand.Rand) source {
	before, after, sign := pick(r, 1, 10, 16), pick(r, 2, 9, 18, 22), signs(r)
	return func() value { return value{sort: number, text: sign() + fraction(r, before, after)} }
}

func booleans(r *rand.Rand) source {
	both := pick(r, []string{"true", "false"}, []string{"TRUE", "FALSE"}, []string{"True", "False"})
	return func() value { return value{sort: boolean, text: pick(r, both...)} }
}

// dayLayout returns a random date layout in the notation of package time.
func dayLayout(r *rand.Rand) string {
	if oneIn(r, 3) {
		return time.DateOnly
	}
	return pick(r, "2006/01/02", "01/02/2006", "02/01/2006", "1/2/2006", "2/1/2006", "1/2/06", "02/01/06", "02.01.2006", "2.1.2006", "02.01.06", "02-01-2006",
		"01-02-2006", "06-01-02", "06/01/02", "2 Jan 2006", "02-Jan-2006", "02-Jan-06", "Jan 2, 2006", "January 2, 2006", "Mon, 02 Jan 2006", "2006-1-2")
}

// moments returns a generator of times in the given layout. Time components that the layout omits are left unset.
func moments(r *rand.Rand, layout string) source {
	from, years, days := pick(r, 2024, 2024, 1995, 1930), pick(r, 1, 5, 70), pick(r, 31, 31, 31, 12)
	zones := pick(r, []int{0}, []int{7200}, []int{-28800, 0, 3600, 19800})
	return func() value {
		zone := time.FixedZone("", pick(r, zones...))
		t := time.Date(from+r.IntN(years), time.Month(1+r.IntN(12)), 1+r.IntN(days), r.IntN(24), r.IntN(60), r.IntN(60), r.IntN(1e9), zone)
		full := layout
		if hasShortYear(layout) {
			full = strings.Replace(layout, "06", "2006", 1)
		}
		kept, err := time.Parse(full, t.Format(full))
		if err != nil {
			panic(err) // a layout of this package
		}
		return value{sort: moment, text: t.Format(layout), time: kept, layout: layout}
	}
}

func hasShortYear(layout string) bool { return !strings.Contains(layout, "2006") }

func dates(r *rand.Rand) source { return moments(r, dayLayout(r)) }

func timestamps(r *rand.Rand) source {
	if oneIn(r, 8) {
		return moments(r, pick(r, "02/Jan/2006:15:04:05 -0700", time.RFC1123Z, time.ANSIC, time.RubyDate, "20060102T150405Z"))
	}
	day := dayLayout(r)
	clock := pick(r, "15:04", "15:04:05", "15:04:05", "15:04:05.000", "15:04:05.000000", "15:04:05.999999999", "15:04:05,000", "3:04 PM", "03:04:05 PM")
	if strings.HasSuffix(clock, "PM") {
		return moments(r, day+" "+clock)
	}
	between := " "
	if day == time.DateOnly {
		between = pick(r, " ", "T")
	}
	return moments(r, day+between+clock+pick(r, "", "", "", "Z07:00", "-07:00", " -0700"))
}

func codes(r *rand.Rand) source {
	form := pick(r, "%05d", "%05d", "%012d", "+4930%d", "A%d", "%dE12", "0x%x", "10.0.0.%d", "%04d-17")
	return func() value { return value{sort: text, text: fmt.Sprintf(form, 10+r.IntN(pick(r, 200, 90000)))} }
}

func versions(r *rand.Rand) source {
	third := pick(r, 5, 30)
	return func() value {
		return value{sort: text, text: fmt.Sprintf("%d.%d.%d", r.IntN(14), r.IntN(14), r.IntN(third))}
	}
}

func missingWord(r *rand.Rand) string {
	return pick(r, "NA", "n/a", "N/A", "NULL", "null", "None", "-", "#N/A", `\N`)
}

// word returns a word whose letters all exist in Windows-1252.
func word(r *rand.Rand) string {
	return pick(r, "alpha", "Berlin", "red", "open", "Ann", "lee", "Zürich", "café", "señor", "Straße", "O'Neil", "New York", "may", "Q3", "€uro", "west", "Oslo")
}

func words(r *rand.Rand) source { return func() value { return value{sort: text, text: word(r)} } }

func texts(r *rand.Rand) source {
	var marks []string
	for range 1 + r.IntN(4) {
		marks = append(marks, pick(r, ",", ", ", ";", "\t", "|", `"`, `""`, `","`, "'", `\`, `\"`, `\n`, "\n", "\n\n", "\r\n", " ", "  ", ":", "#", "=", "日本", "🙂", "ł", "{", "7"))
	}
	rarity := pick(r, 1, 2, 10)
	return func() value {
		if oneIn(r, 15) {
			return value{sort: text, text: pick(r, missingWord(r), "", " ")}
		}
		var b strings.Builder
		for range 1 + r.IntN(4) {
			if b.WriteString(word(r)); oneIn(r, rarity) {
				b.WriteString(pick(r, marks...))
			} else {
				b.WriteString(" ")
			}
		}
		s := b.String()
		if !oneIn(r, 10) {
			s = strings.TrimRight(s, " ")
		}
		if oneIn(r, 5*rarity) {
			s = pick(r, marks...) + s
		}
		return value{sort: text, text: s}
	}
}

// oddValue returns an outlier: a value that may not fit the type of the rest of its column. The second argument is a typical value of that column.
func oddValue(r *rand.Rand, usual value, json bool) value {
	v := value{sort: text, text: pick(r, "pending", "007", "12 kg", "<5", "2023-02-30", "1.2.3", "yes", "1_000", `say "no"`, "two\nlines", "a,b;c|d", "naïve")}
	switch {
	case oneIn(r, 2):
	case json && oneIn(r, 2):
		v = pick(r, value{sort: nested, text: `{"a":1}`}, value{sort: nested, text: `["a","b"]`}, value{sort: boolean, text: "true"}, value{sort: number, text: "12"})
	case usual.sort == moment:
		v = moments(r, pick(r, time.DateTime, time.RFC3339Nano, time.DateOnly, "2 Jan 2006"))()
	default:
		v = value{sort: number, text: pick(r, "2.5", "0.1234567890123456789012", "9007199254740993", digits(r, 25), digits(r, 45), "3000000000", "-1")}
	}
	v.odd = true
	return v
}
