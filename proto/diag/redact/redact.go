// Package redact decides what in a text is a secret, and puts *** in its place: passwords, keys and tokens by the names that they stand
// behind, by their form, and in the values of others, JSON and encoded texts among them. Whatever leaves the program for people or files to
// keep goes through it. It sees texts only: a secret that stands nowhere behind a name and looks like any word is not found, except by Known.
//
// Read Text first.
package redact

import (
	"slices"
	"strings"
	"sync/atomic"
)

// Mark stands for a secret.
const Mark = "***"

// off is set while a test looks for what would be seen without this package.
var off atomic.Bool

// Off leaves all texts as they are until on is called. It is for tests, which prove with it that they look where secrets would be.
func Off() (on func()) {
	off.Store(true)
	return func() { off.Store(false) }
}

// Text returns an error, a line of a log or a value without its secrets.
func Text(text string) string { return replace(text, find(text, false)) }

// SQL returns statements, or lines of a plan, without their secrets. Properties whose names are not known to be harmless are secrets.
func SQL(text string) string { return replace(text, find(text, true)) }

// Unparsed returns a text that does not parse up to the first name of a secret, with Mark for the rest: nothing tells where the value is, or
// where it ends. What is left may have secrets that SQL finds.
func Unparsed(text string) string {
	at := afterKey(text[:min(len(text), Longest)])
	if at < 0 || off.Load() || strings.Trim(text[at:], " \t\r\n;") == "" {
		return text
	}
	return text[:at] + " " + Mark
}

// Aligned returns a statement with a star for each character of its secrets, so that places in it stay where they are.
func Aligned(sql string) string {
	if off.Load() {
		return sql
	}
	var b strings.Builder
	at := 0
	for _, s := range find(sql, true) {
		b.WriteString(sql[at:s.from])
		for _, c := range sql[s.from:s.to] {
			if c == '\n' {
				b.WriteRune(c)
			} else {
				b.WriteByte('*')
			}
		}
		at = s.to
	}
	return b.String() + sql[at:]
}

// Property returns the value of a property of a table, a database or a scheduled query as it may be shown.
func Property(name, value string) string {
	if off.Load() {
		return value
	}
	if secretProperty(name, value) {
		return Mark
	}
	if strings.EqualFold(name, receivers) {
		return Receivers(value)
	}
	return Text(value)
}

// Setting returns the value of a setting or variable of a session as it may be shown. Scripts name these as they like, so only those are
// hidden whose names or values look like secrets.
func Setting(name, value string) string {
	if off.Load() {
		return value
	}
	if secretSetting(name, value) {
		return Mark
	}
	return Text(value)
}

// replace puts Mark in the place of spans.
func replace(text string, spans []span) string {
	if len(spans) == 0 || off.Load() {
		return text
	}
	var b strings.Builder
	at := 0
	for _, s := range spans {
		b.WriteString(text[at:s.from])
		if s.bare {
			b.WriteString("'" + Mark + "'")
		} else {
			b.WriteString(Mark)
		}
		at = s.to
	}
	return b.String() + text[at:]
}

// Known are secrets that a statement has to do with: its errors and plans may tell of them in any place.
type Known []string

// leastKnown is the length of the shortest text, in bytes, that is looked for everywhere: shorter ones are in many words.
const leastKnown = 4

// Longest is how much of a statement is looked at, in bytes: one that is longer has data in it, and is shown cut off.
const Longest = 1 << 20

// KnownOf returns the secrets of a statement.
func KnownOf(sql string) Known {
	var k Known
	sql = sql[:min(len(sql), Longest)]
	for _, s := range find(sql, true) {
		k = k.with(sql[s.from:s.to])
	}
	return k
}

// WithSettings returns k with the secrets among the settings or variables of a session.
func (k Known) WithSettings(settings map[string]string) Known {
	for name, value := range settings {
		k = k.of(secretSetting(name, value), value)
	}
	return k
}

// WithProperties returns k with the secrets among properties. A plain word behind an unknown name is left out: it may stand anywhere.
func (k Known) WithProperties(props map[string]string) Known {
	for name, value := range props {
		k = k.of(secretName(name) || secretProperty(name, value) && !plainWord(value), value)
	}
	return k
}

func (k Known) of(secret bool, value string) Known {
	if secret {
		k = k.with(value)
	}
	for _, s := range find(value, false) {
		k = k.with(value[s.from:s.to])
	}
	return k
}

var unescape = strings.NewReplacer(`''`, `'`, `\'`, `'`, `\"`, `"`, `\\`, `\`)

func (k Known) with(secret string) Known {
	for _, text := range []string{secret, unescape.Replace(secret)} {
		if len(text) >= leastKnown && !slices.Contains(k, text) && !strings.Contains(text, Mark) {
			k = append(k, text)
		}
	}
	if _, password, ok := strings.Cut(secret, ":"); ok { // user:password of a URL
		return k.with(password)
	}
	return k
}

// Text is like the function Text, and hides what is known wherever it stands, in any letter case, also as URLs and Base64 write it.
func (k Known) Text(text string) string { return Text(k.hide(text)) }

// SQL is like the function SQL, and hides what is known.
func (k Known) SQL(text string) string { return SQL(k.hide(text)) }

func (k Known) hide(text string) string {
	if off.Load() || text == "" {
		return text
	}
	for _, secret := range k {
		for _, form := range forms(secret) {
			text = replaceFold(text, form)
		}
	}
	return text
}

// replaceFold puts Mark in the place of old; the case of ASCII letters does not count.
func replaceFold(text, old string) string {
	low, old := lower(text), lower(old)
	if !strings.Contains(low, old) {
		return text
	}
	var b strings.Builder
	for {
		i := strings.Index(low, old)
		if i < 0 {
			return b.String() + text
		}
		b.WriteString(text[:i] + Mark)
		text, low = text[i+len(old):], low[i+len(old):]
	}
}

// lower is strings.ToLower for ASCII letters only: it keeps the length.
func lower(s string) string {
	if !strings.ContainsFunc(s, func(c rune) bool { return 'A' <= c && c <= 'Z' }) {
		return s
	}
	b := []byte(s)
	for i, c := range b {
		if 'A' <= c && c <= 'Z' {
			b[i] = c + 'a' - 'A'
		}
	}
	return string(b)
}
