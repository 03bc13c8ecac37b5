package tabletest_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// This file writes the logs of TestChangingArchives, and notes each field that it writes.

// fieldValues holds the values of an event, by the SQL that names them.
type fieldValues map[string]string

func (e fieldValues) anyName(r *rand.Rand) string { return oneOf(r, slices.Sorted(maps.Keys(e))...) }

// release is how a program logs for a while.
type release struct {
	format, envelope string
	timeKey, extra   string
	quotes           bool // numbers are strings
	words            bool // ms and err may be words
}

type changingFile struct {
	release
	then   string // the format of its second half, or ""
	text   string
	events []fieldValues
}

func (f changingFile) String() string { return fmt.Sprint(f.format, "/", f.envelope, "/", f.then) }

func newRelease(r *rand.Rand, envelopes []string) release {
	v := release{
		format:   oneOf(r, "json", "json", "json", "logfmt", "nginx", "nginx", "python", "logback", "redis", "csv"),
		envelope: oneOf(r, envelopes...), timeKey: oneOf(r, "time", "time", "ts", "timestamp"),
		extra: oneOf(r, "region", "tenant", "retries"), quotes: r.IntN(4) == 0, words: r.IntN(4) == 0,
	}
	if v.format == "csv" {
		v.envelope = ""
	}
	return v
}

func randomLogs(r *rand.Rand) (files []changingFile) {
	envelopes := oneOf(r, []string{""}, []string{""}, []string{"cri"}, []string{"docker"}, []string{"log"},
		[]string{"", "cri", "docker", "log", "message"})
	v := newRelease(r, envelopes)
	for day := range 2 + r.IntN(25) {
		if r.IntN(5) == 0 {
			v = newRelease(r, envelopes)
		}
		f := changingFile{release: v}
		if r.IntN(12) == 0 {
			f.release = newRelease(r, envelopes)
		}
		if f.format == "csv" {
			f.text = f.timeKey + ",level,status,path\n"
		} else if r.IntN(12) == 0 {
			f.then = oneOf(r, "json", "logfmt", "nginx", "python")
		}
		f.write(r, firstDay.AddDate(0, 0, day))
		files = append(files, f)
	}
	return files
}

func (f *changingFile) write(r *rand.Rand, at time.Time) {
	v, n := f.release, oneOf(r, 4, 12, 40, 200)
	for i := range n {
		if f.then != "" && i == n/2 {
			v.format = f.then
		}
		at = at.Add(time.Duration(1+r.IntN(300)) * time.Second)
		e := fieldValues{"`$time`": at.Format(time.DateTime)}
		f.text += v.wrap(v.line(r, at, e), at.Format(time.RFC3339)) + "\n"
		f.events = append(f.events, e)
	}
}

func (v release) wrap(line, at string) string {
	switch v.envelope {
	case "cri":
		return at + " stdout F " + line
	case "docker":
		return fmt.Sprintf(`{"log":%q,"stream":"stdout","time":%q}`, line+"\n", at)
	case "log":
		return fmt.Sprintf(`{"date":%q,"log":%q}`, at, line)
	case "message":
		return fmt.Sprintf(`{"@timestamp":%q,"agent":{"name":"a"},"message":%q}`, at, line)
	}
	return line
}

// line returns the text of a new event, and adds its fields to e.
func (v release) line(r *rand.Rand, at time.Time, e fieldValues) string {
	field := func(name string, values ...string) string {
		e[name] = oneOf(r, values...)
		return e[name]
	}
	level := func() string { return field("level", "INFO", "WARN", "ERROR") }
	status := func() string { return field("status", "200", "404", "503") }
	path := func() string { return field("path", "/", "/cart", "/item/7") }
	iso := at.Format(time.RFC3339)
	switch v.format {
	case "nginx":
		return fmt.Sprintf(`%s - - [%s] "GET %s HTTP/1.1" %s 512 "-" "curl/8.5.0"`,
			field("client_ip", "192.0.2.1", "192.0.2.2"), at.Format("02/Jan/2006:15:04:05 -0700"), path(), status())
	case "python":
		return at.Format(time.DateTime) + ",000 " + level() + oneOf(r, " it failed", " the cart is ready")
	case "logback":
		line := fmt.Sprintf("%s.000 [%s] %-5s shop.web.Cart - %s", at.Format(time.DateTime),
			field("thread", "main", "pool-1"), level(), oneOf(r, "it failed", "the cart is ready"))
		if v.envelope == "" && r.IntN(5) == 0 {
			line += "\njava.io.IOException: full\n\tat shop.Main.run(Main.java:10)"
		}
		return line
	case "redis":
		return fmt.Sprintf("7:%s %s %s Ready", field("role", "M", "S"), at.Format("02 Jan 2006 15:04:05.000"), field("level", "*"))
	case "csv":
		return iso + "," + level() + "," + status() + "," + path()
	}
	ms, isWord := field("ms", "9", "80", "700"), v.words && r.IntN(8) == 0
	if isWord {
		ms = field("ms", "slow")
	}
	extra := field(v.extra, "a", "b")
	if v.format == "logfmt" {
		return fmt.Sprintf(`%s=%s level=%s status=%s msg="it ran" ms=%s %s=%s`,
			v.timeKey, iso, level(), status(), ms, v.extra, extra)
	}
	code, failure := status(), `"timeout"`
	if v.quotes || isWord {
		code, ms = strconv.Quote(code), strconv.Quote(ms)
	}
	if !isWord {
		failure = fmt.Sprintf(`{"type":%q,%q:%s}`, field("err.type", "IO", "Type"), v.extra, field("err."+v.extra, "1", "2"))
	}
	return fmt.Sprintf(`{%q:%q,"level":%q,"status":%s,"path":%q,"ms":%s,%q:%q,"err":%s}`,
		v.timeKey, iso, level(), code, path(), ms, v.extra, extra, failure)
}
