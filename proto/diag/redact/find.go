package redact

import (
	"cmp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/wordset"
)

// span is the byte range [from, to) of a secret in a string.
type span struct {
	from, to int
	bare     bool // a value of SET without quotes
}

// finder collects the secrets in a string.
type finder struct {
	text  string
	depth int // how many times the text has been decoded
	found []span
}

// maxDepth is the maximum number of nested encodings, such as Base64, that are decoded in the search for secrets.
const maxDepth = 4

// find returns the spans of the secrets in text, in order and without overlaps. sql is set if text consists of SQL statements, in which values are
// quoted.
func find(text string, sql bool) []span { return findAt(text, sql, 0) }

func findAt(text string, sql bool, depth int) []span {
	f := &finder{text: text, depth: depth}
	if sql {
		f.statements()
	} else {
		f.urls()
		f.accounts()
		f.coded()
	}
	if hinted(text) {
		f.names(!sql)
	}
	slices.SortFunc(f.found, func(a, b span) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(b.to, a.to)) })
	out := f.found[:0]
	for _, s := range f.found {
		if n := len(out); n > 0 && s.from <= out[n-1].to {
			out[n-1].to = max(out[n-1].to, s.to)
			continue
		}
		out = append(out, s)
	}
	return out
}

func (f *finder) add(from, to int) {
	if from < to && !trivial(f.text[from:to]) {
		f.found = append(f.found, span{from: from, to: to})
	}
}

// inside searches f.text[from:to], which is a value such as the content of a string literal, for embedded secrets.
func (f *finder) inside(from, to int) {
	for _, s := range findAt(f.text[from:to], false, f.depth) {
		f.add(from+s.from, from+s.to)
	}
}

// statements finds the secrets of properties and settings, and those in string literals and comments.
func (f *finder) statements() {
	t, begins := f.text, true
	for i := 0; i < len(t); {
		switch c := t[i]; {
		case c == ';':
			begins = true
			i++
		case isSpace(c):
			i++
		case strings.HasPrefix(t[i:], "--"):
			i = f.comment(i, "\n")
		case strings.HasPrefix(t[i:], "/*"):
			i = f.comment(i, "*/")
		case c == '\'' || c == '"' || c == '`':
			i, begins = f.literal(i), false
		case begins && c|0x20 == 's' && len(t) > i+4 && strings.EqualFold(t[i:i+3], "set") && isSpace(t[i+3]):
			i, begins = f.set(i+4), false
		default:
			begins = false
			if next := strings.IndexAny(t[i+1:], "'\"`;-/"); next >= 0 {
				i += 1 + next
			} else {
				i = len(t)
			}
		}
	}
}

func (f *finder) comment(at int, end string) int {
	to := len(f.text)
	if i := strings.Index(f.text[at:], end); i >= 0 {
		to = at + i + len(end)
	}
	f.inside(at, to)
	return to
}

// literal scans the string literal that begins at i and, if it is the name of a property, the value after it. It returns where they end.
func (f *finder) literal(i int) int {
	t := f.text
	end, next := closing(t, i, 0)
	f.inside(i+1, end)
	sign := skip(t, next)
	if t[i] == '`' || sign >= len(t) || t[sign] != '=' {
		return next
	}
	v := skip(t, sign+1)
	if v >= len(t) {
		return next
	}
	if t[v] != '\'' && t[v] != '"' {
		word := v
		for word < len(t) && nameByte(t[word]) {
			word++
		}
		if secretName(t[v:word]) { // 'hush' = password
			f.add(i+1, end)
		}
		return next
	}
	name := t[i+1 : end]
	end, next = closing(t, v, 0)
	switch value := t[v+1 : end]; {
	case secretProperty(name, value):
		f.add(v+1, end)
	case strings.EqualFold(name, receivers):
		for _, s := range receiverKeys(value) {
			f.add(v+1+s.from, v+1+s.to)
		}
	default:
		f.inside(v+1, end)
	}
	return next
}

// set scans SET [SESSION] name=value, starting at offset i, and returns the end offset. It finds the value of a secret even if the = is missing.
func (f *finder) set(i int) int {
	t := f.text
	name, sign := f.key(i)
	if strings.EqualFold(name, "session") && sign < len(t) && t[sign] != '=' {
		name, sign = f.key(sign)
	}
	end := sign
	for end < len(t) && (t[end] != ';' || t[end-1] == '\\') {
		end++
	}
	from, to := sign, end
	if sign < end && t[sign] == '=' {
		from = skip(t, sign+1)
	} else if !secretName(name) && !keyName(name) {
		n := strings.IndexByte(t[sign:end], '=')
		if n < 0 {
			return sign
		}
		name, from = name+" "+t[sign:sign+n], skip(t, sign+n+1)
	}
	for to > from && isSpace(t[to-1]) {
		to--
	}
	if from >= to {
		return sign
	}
	quoted := to > from+1 && (t[from] == '\'' || t[from] == '"') && t[to-1] == t[from]
	if quoted {
		from, to = from+1, to-1
	}
	if !secretSetting(name, t[from:to]) {
		f.inside(from, to)
	} else if from < to {
		f.found = append(f.found, span{from, to, !quoted})
	}
	return end
}

// key reads the name of a setting, starting at offset i. It returns the name, and the offset after the name and any comments that follow it.
func (f *finder) key(i int) (name string, next int) {
	t, from := f.text, f.comments(i)
	to := from
	for to < len(t) && !strings.HasPrefix(t[to:], "-- ") && (nameByte(t[to]) || strings.IndexByte("`\"{}", t[to]) >= 0 || t[to] == ':' && !secretName(t[from:to])) {
		to++
	}
	return t[from:to], f.comments(to)
}

// comments scans any comments that start at offset i, and returns the offset after them.
func (f *finder) comments(i int) int {
	for {
		switch i = skip(f.text, i); {
		case strings.HasPrefix(f.text[i:], "--"):
			i = f.comment(i, "\n")
		case strings.HasPrefix(f.text[i:], "/*"):
			i = f.comment(i, "*/")
		default:
			return i
		}
	}
}

// afterKey returns the offset after the first name in t that denotes a secret, or -1 if there is none. Names that end with "key" are common for columns,
// so they count only among the first words of a statement, where the key of a SET would be.
func afterKey(t string) int {
	const firstWords = 4 // SET SESSION hiveconf:key
	for i, words := 0, 0; i < len(t); i++ {
		if t[i] == ';' {
			words = 0
		}
		from := i
		for i < len(t) && nameByte(t[i]) {
			i++
		}
		if i == from {
			continue
		}
		if words++; secretName(t[from:i]) || words <= firstWords && keyName(t[from:i]) {
			return i
		}
		i--
	}
	return -1
}

// names finds the values that follow names which denote secrets, such as password. If bare is set, unquoted values are included.
func (f *finder) names(bare bool) {
	t := f.text
	for i := 0; i < len(t); {
		if !nameByte(t[i]) {
			i++
			continue
		}
		end := i + 1
		for end < len(t) && nameByte(t[end]) {
			end++
		}
		i = f.value(t[i:end], end, bare)
	}
}

// operators is the set of keywords that can appear between a column name and a string in a comparison.
var operators = wordset.New("in like ilike rlike regexp is by not between and using")

// keyed are the SQL functions that take a cryptographic key as an argument.
var keyed = wordset.New("aes_encrypt aes_decrypt encrypt decrypt hmac hmac_md5 hmac_sha1 hmac_sha256 hmac_sha512")

// value looks for a secret value after name, which ends at offset i. It returns the offset at which to continue scanning.
func (f *finder) value(name string, i int, bare bool) int {
	t := f.text
	at := i
	for at < len(t) && at < i+8 && strings.IndexByte("\\\"'`", t[at]) >= 0 {
		at++ // the name is quoted
	}
	v, sign, op, list := at, at, "", false
	for v < len(t) { // =, in ('a', 'b'), is: a, identified by 'a'
		c := t[v]
		if isSpace(c) {
			v++
			continue
		}
		if strings.IndexByte("=:<>!~", c) >= 0 && len(op) < 3 {
			op += string(c)
			v++
			sign = v
			continue
		}
		if strings.ContainsAny(op, "=:") || list {
			break
		}
		if c == '(' {
			if keyed.Has(strings.ToLower(name)) {
				return f.arguments(v)
			}
			list = true
			v++
			continue
		}
		end := v
		for end < len(t) && t[end]|0x20 >= 'a' && t[end]|0x20 <= 'z' {
			end++
		}
		if !operators.Has(strings.ToLower(t[v:end])) {
			break
		}
		v = end
	}
	slashes := 0
	for v+slashes < len(t) && t[v+slashes] == '\\' {
		slashes++
	}
	if v+slashes >= len(t) {
		return i
	}
	next := i
	switch c := t[v+slashes]; {
	case c == '\'' || c == '"':
		if secretName(name) {
			next = f.quoted(v+slashes, slashes, list)
		}
	case op != "" && (c == '{' || c == '['):
		if secretName(name) {
			next = balanced(t, v)
			f.add(v+1, next)
		}
	case !bare:
	case op == "":
		if v > at && (scheme(name) || strings.HasPrefix(name, "--") && secretName(name)) {
			next = f.bare(name, v, strings.HasPrefix(name, "--"))
		}
	case !secretName(name):
	case op == ":" && beginsFieldType(t[v:]):
	case at > i: // in JSON, only numbers have no quotes
		if c >= '0' && c <= '9' {
			next = f.bare(name, v, true)
		}
	default: // a plain word after a colon and a space, as in a sentence, is not a secret
		next = f.bare(name, v, strings.Contains(op, "=") || v == sign)
	}
	return max(next, i)
}

// typeNames is the set of words with which the type of a field of a struct can begin.
var typeNames = wordset.New("array bigint binary boolean char date decimal double float int map smallint string struct " +
	"timestamp tinyint uniontype varchar void")

// beginsFieldType reports whether t begins like the text after a colon in struct<private:boolean,token:char(8)>.
func beginsFieldType(t string) bool {
	const longest = "timestamp with local time zone"
	end := strings.IndexAny(t[:min(len(t), len(longest)+1)], ",<>(")
	if isName := end >= 0 && (typeNames.Has(t[:end]) || t[:end] == longest); !isName {
		return false
	}
	return t[end] != '(' || strings.HasPrefix(strings.TrimLeft(t[end+1:], "0123456789,"), ")")
}

// arguments records as secrets the string literals in the parentheses that open at offset v. It returns the offset of the closing parenthesis.
func (f *finder) arguments(v int) int {
	t := f.text
	for level := 0; v < len(t); {
		switch t[v] {
		case '(':
			level++
		case ')':
			if level--; level == 0 {
				return v
			}
		case '\'', '"':
			end, next := closing(t, v, 0)
			f.add(v+1, end)
			v = next
			continue
		}
		v++
	}
	return v
}

// quoted records as a secret the string whose opening quote is at offset v. If list is set, it also records the strings that follow after commas. It
// returns the offset after the last string.
func (f *finder) quoted(v, slashes int, list bool) int {
	t := f.text
	for {
		end, next := closing(t, v, slashes)
		f.add(v+1, end)
		comma := skip(t, next)
		if !list || comma >= len(t) || t[comma] != ',' {
			return next
		}
		if v = skip(t, comma+1); v >= len(t) || t[v] != '\'' && t[v] != '"' {
			return next
		}
	}
}

// scheme reports whether a word names an authentication scheme, which is followed by a key, as in Authorization: Bearer x.
func scheme(word string) bool {
	return strings.EqualFold(word, "bearer") || strings.EqualFold(word, "basic")
}

// bare records as a secret the unquoted value that begins at offset v, and returns its end. If plain is set, even an ordinary word counts as a secret.
func (f *finder) bare(name string, v int, plain bool) int {
	t := f.text
	stop := " \t\r\n,;&'\"`)]}<>|\\"
	if strings.HasSuffix(strings.ToLower(name), "cookie") {
		stop = "\r\n'\"`"
	}
	end := v
	for end < len(t) && strings.IndexByte(stop, t[end]) < 0 {
		end++
	}
	value := t[v:end]
	switch {
	case scheme(value):
		if next := skip(t, end); next > end && next < len(t) {
			return f.bare(value, next, false)
		}
	case strings.HasPrefix(value, "${"), number(value) && len(value) <= 3, !plain && plainWord(value):
	case strings.EqualFold(value, "null"), strings.EqualFold(value, "true"), strings.EqualFold(value, "false"):
	default:
		f.add(v, end)
	}
	return end
}

// plainWord reports whether s consists only of letters, of which at most the first is a capital.
func plainWord(s string) bool {
	for i := range len(s) {
		if c := s[i]; (c < 'a' || c > 'z') && (i > 0 || c < 'A' || c > 'Z') && c != '.' {
			return false
		}
	}
	return true
}

func nameByte(c byte) bool {
	return c|0x20 >= 'a' && c|0x20 <= 'z' || c >= '0' && c <= '9' || c == '_' || c == '.' || c == '-' || c == '$' || c >= 0x80
}

func isSpace(c byte) bool { return c == ' ' || c == '\t' || c == '\n' || c == '\r' }

// skip returns the index of the first non-whitespace byte of t at or after index i.
func skip(t string, i int) int {
	for i < len(t) && isSpace(t[i]) {
		i++
	}
	return i
}

// closing finds the end of the quoted string whose opening quote is at t[i]. It returns the end of its content and the offset after its closing quote.
// slashes is the number of backslashes before the opening quote, which is not 0 if the string is nested in another. An unclosed string extends to the
// end of t.
func closing(t string, i, slashes int) (end, next int) {
	before := 0
	for k := i + 1; k < len(t); k++ {
		switch {
		case t[k] == '\\':
			before++
			continue
		case t[k] != t[i]:
		case slashes > 0 && before == slashes:
			return k - before, k + 1
		case slashes == 0 && before%2 == 0:
			if k+1 >= len(t) || t[k+1] != t[i] {
				return k, k + 1
			}
			k++ // '' is a quote in the text
		}
		before = 0
	}
	return len(t), len(t)
}

// balanced returns the offset of the bracket that closes the one at t[i], or len(t) if there is none.
func balanced(t string, i int) int {
	open, level := t[i], 0
	shut := open + 2 // in ASCII, } and ] come two after { and [
	for k := i; k < len(t); k++ {
		switch t[k] {
		case open:
			level++
		case shut:
			if level--; level == 0 {
				return k
			}
		}
	}
	return len(t)
}
