package life

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// hours is the number of hours that an archive covers.
const hours = 8

// timeOf returns the start of an hour of the archive. The hours include a midnight and the start of daylight saving time in Europe.
func timeOf(hour int) time.Time { return time.Date(2024, 3, 30, 21+hour, 0, 0, 0, time.UTC) }

// ids is the number of distinct values in the id column. Most values occur in only a few files.
const ids = 600

func idOf(n int) string { return fmt.Sprintf("r%04d", n) }

// Words for the log messages. Those in words occur in all files, and those in rareWords in only a few.
var (
	words     = [...]string{"error", "GET", "user", "login", "ok", "slow", "disk_full", "a", "42"}
	rareWords = [...]string{"timeout", "Timeout", "timeouts", "panic", "Straße", "İstanbul", "ÉCHEC", "échec", "\u212aelvin", "kelvin", "x-ray", "日本"}
)

// file is a file of a table.
type file struct {
	path   string
	hour   int
	text   string
	packed bool
	level  int  // of gzip
	cut    bool // the end of the compressed file is missing
}

func (g *Generator) newFile(t *table, hour int) *file {
	t.made++
	f := &file{hour: hour, packed: g.IntN(4) < t.packed, level: pick(g.dice, gzip.NoCompression, gzip.NoCompression, gzip.BestSpeed)}
	f.path = fmt.Sprintf("%s/access.log.%d", t.folder, t.made)
	if t.hourly {
		f.path = fmt.Sprintf("%s/dt=%s/hr=%02d/%d.log", t.folder, timeOf(hour).Format("2006-01-02"), timeOf(hour).Hour(), t.made)
	}
	if f.packed {
		f.path += ".gz"
	}
	f.text = g.content(t, hour)
	return f
}

func (g *Generator) content(t *table, hour int) string {
	if g.oneIn(20) {
		return ""
	}
	header := ""
	if t.format == csv {
		header = "ts,id,n,status,f,price,ok,epoch,msg\n"
	}
	text := header + g.lines(t, hour, pick(g.dice, 1, 3, 10, 20, 20, 40, 40, 200))
	if g.oneIn(10) {
		return strings.TrimSuffix(text, "\n")
	}
	return text
}

// lines generates n log lines of table t for the given hour, in timestamp order.
func (g *Generator) lines(t *table, hour, n int) string {
	var b strings.Builder
	absent := g.IntN(40) // the value that is NULL in all these lines, if there is such a position
	for i := range n {
		values := g.values(t, timeOf(hour).Add(time.Duration(i)*time.Hour/time.Duration(n)).Truncate(time.Second), hour)
		if absent < len(values) {
			values[absent] = null
		}
		line := t.format.line(values)
		if t.dirt > 0 && g.oneIn(t.dirt) {
			line = pick(g.dice, "", " ", "# a comment", line[:g.IntN(len(line))], line+"\tmore,more", line+line, line+"\r", "\xff\xfe"+line)
		}
		b.WriteString(line + "\n")
	}
	return b.String()
}

const null = `\N`

// values generates the column values of one log line. Each of the last three values is a comma-separated list.
func (g *Generator) values(t *table, at time.Time, hour int) []string {
	value := func(clean string, dirty ...string) string {
		switch {
		case g.oneIn(30):
			return null
		case t.dirt > 0 && g.oneIn(t.dirt):
			return pick(g.dice, append(dirty, "", "-", "oops")...)
		}
		return clean
	}
	message := pick(g.dice, words[:]...) + pick(g.dice, " ", " ", ": ", "/") + pick(g.dice, words[:]...)
	if g.oneIn(15) {
		message += " " + pick(g.dice, rareWords[:]...) + pick(g.dice, "", " again", "!")
	}
	n := strconv.Itoa(hour*20 + g.IntN(25))
	values := []string{
		value(at.Format(time.DateTime), at.Format("2006-01-02T15:04:05+02:00"), at.Format(time.RFC3339), at.Format(time.DateTime)+".123456789",
			at.Add(-5*time.Hour).Format(time.DateTime), at.Format("02.01.2006 15:04"), "2024-02-30 00:00:00", "0001-01-01 00:00:00", "9999-12-31 23:59:59"),
		value(idOf(g.IntN(ids)), "r\xff01", "R0001", "r0001 ", strings.Repeat("z", 70)+n),
		value(n, n+".5", "-"+n, "+"+n, "1e2", "9223372036854775807", "-9223372036854775808", "9007199254740993", "99999999999999999999"),
		value(pick(g.dice, "200", "200", "200", "200", "404", strconv.Itoa(500+hour)), "200.0", "0200", "70000"),
		value(fmt.Sprint(float64(hour*8+g.IntN(12))/4), "NaN", "NaN", "Infinity", "-Infinity", "-0.0", "1e400"),
		value(fmt.Sprintf("%d.%02d", hour+g.IntN(2), 5*g.IntN(20)), "1.005", "-3", "1e1", "12345678901"),
		value(strconv.FormatBool(hour%3 == 0 || g.oneIn(2)), "TRUE", "1", "F"),
		value(strconv.FormatInt(at.Unix(), 10), "0", strconv.FormatInt(at.Unix()+4*3600, 10)),
		value(message, "bad \xc3 "+message, "time\xffout", `say "`+message+`"`, `time\u006fut`, `a\ntimeout`, message+strings.Repeat(" long", 40)),
	}
	if t.format.nests() {
		values = append(values,
			value(fmt.Sprintf("h%d,%d", hour/2+g.IntN(2), hour*10+g.IntN(15)), "h1", "h1,big", "h1,2.5", `\N,3`),
			value(pick(g.dice, "a", "a,b", "1,2,3", "b,7", ""), `a,\N`, "\xff,a"),
			value(pick(g.dice, "k=1", "k=v,j=2", "j="+n, ""), "k", "k=1,k=2", `k=\N`))
	}
	return values
}

// line encodes values as one log line in the format f.
func (f format) line(values []string) string {
	switch f {
	case csv:
		for i, v := range values {
			if v == null {
				values[i] = ""
			} else if strings.ContainsAny(v, `":`) && i > 0 {
				values[i] = `"` + strings.ReplaceAll(v, `"`, `""`) + `"`
			}
		}
		return strings.Join(values, ",")
	case regex:
		return fmt.Sprintf(`<%s> %s "%s"`, values[0], strings.ReplaceAll(strings.Join(values[1:8], " "), null, "-"), values[8])
	case jsonLines:
		var members []string
		for i, c := range columnsOf(f) {
			if values[i] != null || len(values[0])%2 == i%2 { // NULL is written as null, or left out
				members = append(members, `"`+c.name+`":`+jsonValue(c.name, values[i]))
			}
		}
		return "{" + strings.Join(members, ",") + "}"
	}
	return strings.Join(values, "\t")
}

func jsonValue(column, v string) string {
	if v == null || v == "oops" || column != "req" && column != "tags" && column != "attrs" {
		return jsonScalar(v)
	}
	var items []string
	for i, item := range strings.FieldsFunc(v, func(r rune) bool { return r == ',' }) {
		switch key, value, _ := strings.Cut(item, "="); column {
		case "req":
			items = append(items, [...]string{`"host":`, `"size":`}[i]+jsonScalar(item))
		case "attrs":
			items = append(items, `"`+key+`":`+jsonScalar(value))
		default:
			items = append(items, jsonScalar(item))
		}
	}
	if column == "tags" {
		return "[" + strings.Join(items, ",") + "]"
	}
	return "{" + strings.Join(items, ",") + "}"
}

func jsonScalar(v string) string {
	_, err := strconv.ParseFloat(v, 64)
	switch {
	case v == null:
		return "null"
	case v == "true", v == "false", err == nil && !strings.ContainsAny(v, "NI+"):
		return v
	}
	return `"` + strings.ReplaceAll(v, `"`, `\"`) + `"`
}

// write returns the step that writes f.
func (g *Generator) write(a Action, f *file) Step {
	s := Step{Action: a, Path: f.path, Text: f.text, Data: []byte(f.text)}
	if !f.packed {
		return s
	}
	var b bytes.Buffer
	var err error
	w := g.packers[f.level] // a new one takes a megabyte
	if w == nil {
		if w, err = gzip.NewWriterLevel(&b, f.level); err != nil {
			panic(err) // the levels are constants
		}
		g.packers[f.level] = w
	}
	w.Reset(&b)
	w.Write(s.Data) // writes to memory do not fail
	w.Close()
	if s.Data = b.Bytes(); f.cut {
		s.Data = s.Data[:len(s.Data)*2/3]
	}
	return s
}

func (g *Generator) anyFile() *file { return pick(g.dice, g.table.files...) }

func (g *Generator) replaceFile() Step {
	f := g.anyFile()
	f.text = g.content(g.table, f.hour)
	return g.write(Replace, f)
}

func (g *Generator) appendToFile() Step {
	f := g.anyFile()
	f.text += g.lines(g.table, f.hour+g.IntN(2), 1+g.IntN(5))
	return g.write(Rewrite, f)
}

// rewriteFile returns a step that changes digits and words in a random file without changing the length of its text.
func (g *Generator) rewriteFile() Step {
	f := g.anyFile()
	f.text = strings.NewReplacer("200", "404", "404", "200", "r00", "r01", "r01", "r02", "r02", "r00", "error", "panic", "panic", "error",
		":00:", ":59:", ":59:", ":00:", ".5", ".0", "12", "17", "17", "12").Replace(f.text)
	return g.write(Rewrite, f)
}

func (g *Generator) addFile() Step {
	f := g.newFile(g.table, pick(g.dice, hours-1, hours, g.IntN(hours)))
	g.table.files = append(g.table.files, f)
	return g.write(Replace, f)
}

// renameFile gives a file a new name or the name of another file, as log rotation does.
func (g *Generator) renameFile() Step {
	f, other := g.anyFile(), g.anyFile()
	from := f.path
	if f == other || g.oneIn(2) {
		f.path = g.newFile(g.table, other.hour).path
	} else {
		f.path = other.path
		g.forget(other)
	}
	return Step{Action: Rename, Path: from, Text: f.path}
}

func (g *Generator) removeFile() Step {
	f := g.anyFile()
	if len(g.table.files) > 1 { // else it stays known, so that a later step writes it again
		g.forget(f)
	}
	return Step{Action: Remove, Path: f.path}
}

func (g *Generator) forget(f *file) {
	g.table.files = slices.DeleteFunc(g.table.files, func(other *file) bool { return other == f })
}

// breakFile replaces a file with a truncated compressed file for the next few queries.
func (g *Generator) breakFile() Step {
	f := g.anyFile()
	whole := g.write(Replace, f)
	whole.Kind = "replace file"
	g.follow(8, whole)
	broken := *f
	broken.packed, broken.cut = true, true
	return g.write(Replace, &broken)
}
