package main

import (
	"math"
	"strconv"
	"strings"
	"unicode/utf8"
)

// stride is a prime, so its multiples visit every row number once.
const stride = 15485863

var jsonEscapes = strings.NewReplacer(`"`, `\"`, `\`, `\\`, "\n", `\n`)

// call compiles a function of the templates. templates/parts.txt lists them.
func (g *generator) call(name string, args []string) appender {
	switch name {
	case "n":
		from, to := integer(args[0]), integer(args[1])
		return digits(func() int { return g.between(from, to) })
	case "e":
		mean := number(args[0])
		return digits(func() int { return int(g.random.ExpFloat64() * mean) })
	case "f":
		mean, decimals := number(args[0]), integer(args[1])
		return func(b []byte) []byte { return strconv.AppendFloat(b, g.random.ExpFloat64()*mean, 'f', decimals, 64) }
	case "seq":
		return digits(func() int { return g.row * stride % g.rows })
	case "row":
		return digits(func() int { return g.random.IntN(g.rows) })
	case "unix":
		unit := integer(args[0])
		return digits(func() int { return int(g.now.UnixMilli()) / unit })
	case "t":
		return func(b []byte) []byte { return g.now.AppendFormat(b, args[0]) }
	case "hex":
		digit := func(b []byte) []byte { return append(b, "0123456789abcdef"[g.random.IntN(16)]) }
		return g.repeat(integer(args[0]), integer(args[0]), "", digit)
	case "runes":
		first, last := integer(args[0]), integer(args[1])
		character := func(b []byte) []byte { return utf8.AppendRune(b, rune(g.between(first, last))) }
		return g.repeat(integer(args[2]), integer(args[3]), "", character)
	case "rep":
		return g.repeat(integer(args[0]), integer(args[1]), args[2], g.compile(args[3]))
	case "of":
		return choose(g.compileAll(args), g.skewed)
	case "any":
		return choose(g.compileAll(args), g.random.IntN)
	case "p":
		return g.either(integer(args[0]), g.compile(args[1]), g.compile(args[2]))
	case "q":
		text := g.compile(args[0])
		return func(b []byte) []byte { return append(b, `"`+jsonEscapes.Replace(string(text(nil)))+`"`...) }
	case "pool":
		return choose(g.pool(number(args[0]), g.compile(args[1])), g.skewed)
	case "flat":
		return choose(g.pool(number(args[0]), g.compile(args[1])), g.random.IntN)
	case "obj":
		names, values := g.fields(args)
		return object(names, g.compileAll(values))
	case "mix":
		items := g.compileAll(g.reorder(args[1:]))
		return join(args[0], make([]string, len(items)), items)
	}
	panic("no part or function $" + name)
}

func number(text string) float64 {
	value, err := strconv.ParseFloat(text, 64)
	if err != nil {
		panic(err)
	}
	return value
}

func integer(text string) int { return int(number(text)) }

func (g *generator) between(from, to int) int { return from + g.random.IntN(to-from+1) }

// skewed returns a number below n, with a Zipf-like distribution.
func (g *generator) skewed(n int) int { return int(math.Pow(float64(n+1), g.random.Float64())) - 1 }

func digits(value func() int) appender {
	return func(b []byte) []byte { return strconv.AppendInt(b, int64(value()), 10) }
}

func choose(options []appender, pick func(n int) int) appender {
	return func(b []byte) []byte { return options[pick(len(options))](b) }
}

func (g *generator) either(percent int, then, otherwise appender) appender {
	return func(b []byte) []byte {
		if g.random.IntN(100) < percent {
			return then(b)
		}
		return otherwise(b)
	}
}

func (g *generator) repeat(fewest, most int, separator string, item appender) appender {
	return func(b []byte) []byte {
		for i := range g.between(fewest, most) {
			if i > 0 {
				b = append(b, separator...)
			}
			b = item(b)
		}
		return b
	}
}

// pool returns fixed instances of a template. A variant changes their number, unless there are few.
func (g *generator) pool(size float64, template appender) []appender {
	if g.varied && size >= 20 {
		size *= 0.5 + 3*g.random.Float64()
	}
	values := make([]appender, int(size))
	for i := range values {
		value := template(nil)
		values[i] = func(b []byte) []byte { return append(b, value...) }
	}
	return values
}

func object(names []string, values []appender) appender {
	keys := make([]string, len(names))
	for i, name := range names {
		if name != "" {
			keys[i] = `"` + name + `":`
		}
	}
	members := join(",", keys, values)
	return func(b []byte) []byte { return append(members(append(b, '{')), '}') }
}

// join lists the items that are not empty, each after its prefix.
func join(separator string, prefixes []string, items []appender) appender {
	return func(b []byte) []byte {
		start := len(b)
		for i, item := range items {
			before := len(b)
			if before > start {
				b = append(b, separator...)
			}
			b = append(b, prefixes[i]...)
			empty := len(b)
			if b = item(b); len(b) == empty {
				b = b[:before]
			}
		}
		return b
	}
}
