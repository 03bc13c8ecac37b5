package main

import (
	"hash/crc32"
	"math/rand/v2"
	"regexp"
	"strings"
	"time"
)

var (
	reference = regexp.MustCompile(`\$[a-z]+`)
	day       = time.Date(2024, time.March, 1, 0, 0, 0, 0, time.UTC)
)

// appender is a compiled template. It appends one random instance.
type appender func([]byte) []byte

// generator compiles the templates of one shape and holds the state that they read.
type generator struct {
	parts     map[string]string
	compiled  map[string]appender // All uses of a part share its pools.
	random    *rand.Rand
	varied    bool
	row, rows int
	now       time.Time
}

func newGenerator(parts map[string]string, name string, rows int, variant uint64) *generator {
	return &generator{
		parts:    parts,
		compiled: map[string]appender{},
		random:   rand.New(rand.NewPCG(variant, uint64(crc32.ChecksumIEEE([]byte(name))))),
		varied:   variant != 0,
		rows:     rows,
	}
}

// setTime chooses the time of the current row. The rows of a shape cover one day in order.
func (g *generator) setTime() {
	step := 24 * time.Hour / time.Duration(g.rows)
	jitter := time.Duration(g.random.Int64N(int64(step / 2)))
	g.now = day.Add(step*time.Duration(g.row) + jitter)
}

// compile panics on an invalid template, since the templates are a part of the program.
func (g *generator) compile(template string) appender {
	at := reference.FindStringIndex(template)
	if at == nil {
		return func(b []byte) []byte { return append(b, template...) }
	}
	before, name, rest := template[:at[0]], template[at[0]+1:at[1]], template[at[1]:]
	var value appender
	if part, ok := g.parts[name]; ok {
		if g.compiled[name] == nil {
			g.compiled[name] = g.compile(part)
		}
		value = g.compiled[name]
	} else {
		var args []string
		if strings.HasPrefix(rest, "(") {
			args, rest = arguments(rest[1:])
		}
		value = g.call(name, args)
	}
	after := g.compile(rest)
	return func(b []byte) []byte { return after(value(append(b, before...))) }
}

func (g *generator) compileAll(templates []string) []appender {
	all := make([]appender, len(templates))
	for i, template := range templates {
		all[i] = g.compile(template)
	}
	return all
}

// arguments splits text at the bars outside parentheses, up to the closing parenthesis.
func arguments(text string) (args []string, rest string) {
	from, depth := 0, 0
	for i, c := range text {
		switch {
		case c == '(':
			depth++
		case c == ')' && depth > 0:
			depth--
		case c == ')':
			return append(args, text[from:i]), text[i+1:]
		case c == '|' && depth == 0:
			args = append(args, text[from:i])
			from = i + 1
		}
	}
	panic("no closing parenthesis in " + text)
}

// fields splits name:value pairs, in the order of the variant.
func (g *generator) fields(pairs []string) (names, values []string) {
	for _, pair := range g.reorder(pairs) {
		name, value, _ := strings.Cut(pair, ":")
		names = append(names, name)
		values = append(values, value)
	}
	return names, values
}

func (g *generator) reorder(items []string) []string {
	if g.varied {
		g.random.Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] })
	}
	return items
}
