package funcs

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/grok"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/text/msgtemplate"
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// logLines lists the functions that split log lines into fields. The result for a line in another format is NULL.
var logLines = []Scalar{
	strict("parse_logfmt", "parse_logfmt(s): parses a logfmt line such as 'level=info msg=\"a b\"' into a map; parse_logfmt('a=1 b=\"x y\"')['b'] is 'x y'", textMap, pairsKernel(true), anyText),
	strict("parse_key_value", "parse_key_value(s, pair_delim, key_delim): parses the key-value pairs of s into a map; parse_key_value('a=1;b=2', ';', '=')['b'] is '2'", textMap, pairsKernel(false), anyText, anyText, anyText),
	strict("record_values", "record_values(s, key): the values that a JSON or logfmt record has under a key, or NULL. "+
		"The key ignores case, has dots between nested names, and can begin with *. for any parents; "+
		`record_values('{"err":[{"code":1},{"code":2}]}', '*.code')[1] is '2'`,
		datatype.Array(datatype.String), recordValuesKernel, anyText, anyText).with(Traits{Cost: TextCost}),
	strict("message_template", "message_template(s): s with its numbers, times, ids and addresses masked, to group messages by their pattern; message_template('user 42 from 10.0.0.7 timed out') is 'user <*> from <*> timed out'", datatype.String, mapText(datatype.String, msgtemplate.Append), anyText),
	{Name: "grok", Doc: "grok(s, '%{NAME:field} …'): a map of the named fields that a grok pattern extracts from s; grok('GET /x', '%{WORD:verb} %{NOTSPACE:path}')['path'] is '/x'", Bind: bindGrok,
		Traits: Traits{Cost: PatternCost}},
	{Name: "parse_clf", Doc: "parse_clf(s): parses a line in the common or combined log format of Apache and nginx into a map (client, ident, user, time, method, path, protocol, status, bytes, referer, agent); parse_clf('::1 - - [x] \"GET / HTTP/1.0\" 200 5')['status'] is '200'",
		Bind: bindNamedGroups("parse_clf", clfPattern)},
	{Name: "parse_syslog", Doc: "parse_syslog(s): parses a syslog line (RFC 3164 or 5424) into a map " +
		"(priority, version, time, host, app, pid, id, data, message), with procid instead of pid for RFC 5424; " +
		"parse_syslog('<13>Oct 11 22:14:15 h app[7]: hi')['app'] is 'app'",
		Bind: bindNamedGroups("parse_syslog", syslogPattern)},
}

var textMap = datatype.Map(datatype.String, datatype.String)

const clfPattern = `^(?<client>\S+) (?<ident>\S+) (?<user>.*?) \[(?<time>[^\]]*)\] "(?:(?<method>[A-Z]+) (?<path>.*?)(?: (?<protocol>[A-Z]+/[0-9.]+))?|(?<request>(?:[^"\\]|\\.)*))" (?<status>\d{3}|-) (?<bytes>\d+|-)(?: "(?<referer>(?:[^"\\]|\\.)*)" "(?<agent>(?:[^"\\]|\\.)*)")?`

// syslogData matches the elements of RFC 5424's structured data, whose quoted values may have brackets. The second
// alternative is for senders that do not close or escape their quotes.
const syslogData = `(?:\[[^\s\]="]+(?: [^\s\]="]+="(?:[^"\\]|\\.)*")*\])+|\[.*?\]`

const syslogPattern = `^(?:<(?<priority>\d{1,3})>)?(?:(?<version>\d) )?` +
	`(?<time>[A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d|\d{4}-\d\d-\d\dT\S+|-) (?<host>\S+) (?<app>[^\s:\[]+)` +
	`(?:\[(?<pid>\d+)\]: ?|: ?| (?<procid>\S+) (?<id>\S+) (?:-|(?<data>` + syslogData + `)) ?)` +
	`(?<message>.*)$`

// pairsKernel returns a kernel that parses key-value pairs into a map. If logfmt is set, the pairs are separated by spaces and values may be
// double-quoted. Otherwise the second and third arguments give the delimiters. The last of duplicate keys wins, and a key without a value maps to the
// empty string.
func pairsKernel(logfmt bool) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		s := stringsOf(args[0])
		var p pairList
		return textMapRows(c, args, n, func(keys, values *textItems, i int) (bool, error) {
			p.reset()
			if logfmt {
				p.logfmt(s.at(i))
			} else if !p.delimited(s.at(i), stringsOf(args[1]).at(i), stringsOf(args[2]).at(i)) {
				return false, nil
			}
			for k := range p.keys {
				keys.add(p.keys[k])
				values.add(p.values[k])
			}
			return true, nil
		})
	}
}

// pairList holds the key-value pairs parsed from one row, ordered by the first occurrence of each key.
type pairList struct {
	keys, values []string
	at           map[string]int // once there are many
}

func (p *pairList) reset() {
	p.keys, p.values = p.keys[:0], p.values[:0]
	clear(p.at)
}

func (p *pairList) put(key, value string) {
	const few = 16
	if len(p.keys) < few {
		for k := range p.keys {
			if p.keys[k] == key {
				p.values[k] = value
				return
			}
		}
	} else {
		if p.at == nil {
			p.at = map[string]int{}
		}
		if len(p.at) == 0 {
			for k := range p.keys {
				p.at[p.keys[k]] = k
			}
		}
		if k, ok := p.at[key]; ok {
			p.values[k] = value
			return
		}
		p.at[key] = len(p.keys)
	}
	p.keys, p.values = append(p.keys, key), append(p.values, value)
}

func (p *pairList) logfmt(s string) {
	for {
		s = strings.TrimLeft(s, " \t\r\n")
		if s == "" {
			return
		}
		end := strings.IndexAny(s, "= \t\r\n")
		if end < 0 || s[end] != '=' {
			if end < 0 {
				end = len(s)
			}
			p.put(s[:end], "")
			s = s[end:]
			continue
		}
		key := s[:end]
		s = s[end+1:]
		value := ""
		if strings.HasPrefix(s, `"`) {
			value, s = quotedValue(s[1:])
		} else {
			end := strings.IndexAny(s, " \t\r\n")
			if end < 0 {
				end = len(s)
			}
			value, s = s[:end], s[end:]
		}
		if key != "" {
			p.put(key, value)
		}
	}
}

// quotedValue returns the text up to the closing quote, unescaped by JSON's rules, and the rest of s.
func quotedValue(s string) (value, rest string) {
	escaped := false
	for i := 0; i < len(s); i++ {
		switch {
		case s[i] == '\\' && i+1 < len(s):
			escaped = true
			if s[i+1] == 'u' && textscan.Hex4([]byte(s[i+2:])) < 0 {
				return s, ""
			}
			i++
		case s[i] == '"':
			if escaped {
				return string(appendUnescaped(nil, []byte(s[:i]))), s[i+1:]
			}
			return s[:i], s[i+1:]
		}
	}
	return s, ""
}

func (p *pairList) delimited(s, pair, key string) bool {
	if pair == "" || key == "" {
		return false
	}
	for more := s != ""; more; {
		var item string
		item, s, more = strings.Cut(s, pair)
		if item == "" {
			continue
		}
		k, v, _ := strings.Cut(item, key)
		p.put(k, v)
	}
	return true
}

// bindNamedGroups binds a function of one string that returns the named groups of pattern as a map.
func bindNamedGroups(name, pattern string) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		casts, err := takes(name, args, []param{anyText})
		if err != nil {
			return Bound{}, err
		}
		re, names, err := compileNamed(pattern)
		if err != nil {
			return Bound{}, err
		}
		return Bound{Casts: casts, Type: textMap, Kernel: namedGroups(re, names)}, nil
	}
}

// namedGroups returns a kernel that matches re against each string and returns the named groups that matched as a map. names[g-1] is the name of group
// g, or "" if it has none.
func namedGroups(re *javaregex.Regexp, names []string) Kernel {
	var named []int
	for g, name := range names {
		if name != "" {
			named = append(named, g+1)
		}
	}
	return (&regexArg{fixed: re}).kernel(func(c *Ctx, re *searchers, args []Vec, n int) (arrow.Array, error) {
		s, find := stringsOf(args[0]), re.findGroups(c, args[0], n, named...)
		var p pairList
		return textMapRows(c, args[:1], n, func(keys, values *textItems, i int) (bool, error) {
			m, err := find(re.at(c, ""), i)
			if m == nil {
				return false, err
			}
			p.reset()
			for g, name := range names {
				if name != "" && m[2*g+2] >= 0 {
					p.put(name, s.at(i)[m[2*g+2]:m[2*g+3]])
				}
			}
			for k := range p.keys {
				keys.add(p.keys[k])
				values.add(p.values[k])
			}
			return true, nil
		})
	})
}

func bindGrok(args []Arg) (Bound, error) {
	casts, err := takes("grok", args, []param{anyText, onlyText})
	if err != nil {
		return Bound{}, err
	}
	pattern, ok := constText(args, 1)
	if !ok {
		return Bound{}, diag.Errorf(diag.Type, "grok takes a constant pattern as argument 2")
	}
	re, names, err := compileGrok(pattern)
	if err != nil {
		return Bound{}, err
	}
	return Bound{Casts: casts, Type: textMap, Kernel: namedGroups(re, names)}, nil
}

// compileGrok returns the pattern of a grok expression, and the names of its groups as namedGroups takes them.
func compileGrok(expression string) (*javaregex.Regexp, []string, error) {
	g, err := grok.Compile(expression, "", 0)
	if err != nil {
		return nil, nil, err
	}
	names := make([]string, g.Regexp.NumGroups())
	for _, group := range g.Groups {
		names[group.Index-1] = group.Name
	}
	return g.Regexp, names, nil
}

// LogField returns the pattern of the function grok, parse_clf or parse_syslog, and the group that is the value of a
// field in its result. expression is the second argument of grok. ok is false for other functions, for a field that is
// not exactly one group, and for a pattern that needs backtracking, whose errors must quote it as it was written.
func LogField(function, expression, field string) (pattern string, group int, ok bool) {
	var re *javaregex.Regexp
	var names []string
	var err error
	switch function {
	case "grok":
		re, names, err = compileGrok(expression)
	case "parse_clf":
		re, names, err = compileNamed(clfPattern)
	case "parse_syslog":
		re, names, err = compileNamed(syslogPattern)
	}
	at := slices.Index(names, field)
	isOneGroup := field != "" && at >= 0 && !slices.Contains(names[at+1:], field)
	if err != nil || !isOneGroup || re.Engine() == "backtracking" {
		return "", 0, false
	}
	return re.String(), at + 1, true
}

// compileNamed is like compileGrok for a regular expression.
func compileNamed(pattern string) (*javaregex.Regexp, []string, error) {
	re, err := javaregex.Compile(pattern, 0)
	if err != nil {
		return nil, nil, err
	}
	return re, re.GroupNames(), nil
}
