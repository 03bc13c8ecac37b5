// Package redact finds the secrets in text and replaces them with ***. It recognizes passwords, keys and tokens by the name before them or by their
// form, also inside other values such as JSON and encoded strings. All text that is shown to people or written to logs goes through it. A secret that
// follows no name and looks like an ordinary word is not found, except by Known.
//
// Read Text first.
package redact

import (
	"slices"
	"strings"
	"sync/atomic"
)

// Mark replaces a secret.
const Mark = "***"

// off is set while a test checks what would be visible without redaction.
var off atomic.Bool

// Off disables redaction and returns a function that enables it again. Tests use it to prove that they check the places where secrets would appear.
func Off() (on func()) {
	off.Store(true)
	return func() { off.Store(false) }
}

// Text redacts an error message, a log line or a value.
func Text(text string) string { return replace(text, find(text, false)) }

// SQL redacts statements, or the lines of a plan. Properties whose names are not known to be harmless count as secrets.
func SQL(text string) string { return replace(text, find(text, true)) }

// Unparsed redacts a statement that does not parse. It replaces everything after the first name that denotes a secret with Mark, because it cannot know
// where the value begins or ends. The text before that name may still contain secrets that the function SQL would find.
func Unparsed(text string) string {
	at := afterKey(text[:min(len(text), Longest)])
	if at < 0 || off.Load() || strings.Trim(text[at:], " \t\r\n;") == "" {
		return text
	}
	return text[:at] + " " + Mark
}

// Aligned replaces each character of a statement's secrets with a star, so that positions in the statement stay valid.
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

// Property returns the value of a property with its secrets redacted. The property can belong to a table, a database or a scheduled query.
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

// Setting returns the value of a session setting or variable with its secrets redacted. Scripts choose these names freely, so a value is hidden only if
// it or its name looks like a secret.
func Setting(name, value string) string {
	if off.Load() {
		return value
	}
	if secretSetting(name, value) {
		return Mark
	}
	return Text(value)
}

// replace replaces the spans with Mark.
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

// Known is a list of the secret values that a statement uses. They may appear anywhere in its errors and plans.
type Known []string

// minKnown is the length in bytes of the shortest secret that is searched for everywhere. Shorter strings occur in many words.
const minKnown = 4

// Longest is the maximum number of bytes of a statement that are searched for secrets. A longer statement contains data, and is truncated when it is
// shown.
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

// WithSettings returns k extended by the secrets found in the settings or variables of a session.
func (k Known) WithSettings(settings map[string]string) Known {
	for name, value := range settings {
		k = k.of(secretSetting(name, value), value)
	}
	return k
}

// WithProperties returns k extended by the secrets found in props. A value that is an ordinary word is not added unless its property's name denotes a
// secret, because such a word may occur in any text.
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
		if len(text) >= minKnown && !slices.Contains(k, text) && !strings.Contains(text, Mark) {
			k = append(k, text)
		}
	}
	if _, password, ok := strings.Cut(secret, ":"); ok { // user:password of a URL
		return k.with(password)
	}
	return k
}

// Text is like the function Text, but also hides the known secrets wherever they occur: in any letter case, URL-encoded or in Base64.
func (k Known) Text(text string) string { return Text(k.hide(text)) }

// SQL is like the function SQL, but also hides the known secrets.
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

// replaceFold replaces old with Mark, ignoring the case of ASCII letters.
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
