package javaregex

import (
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
)

// Replacement is a parsed replacement string in the syntax of Java's Matcher.replaceAll. $1 and ${name} refer to capturing groups, and a backslash
// escapes the next character.
type Replacement struct {
	parts []part
}

// part is one piece of a Replacement. It is a reference to a capturing group if group is not negative, and literal text otherwise.
type part struct {
	text  string
	group int
}

// Replacement parses a replacement string whose group references refer to the groups of re. Any error is a *diag.Error with the code Syntax.
func (re *Regexp) Replacement(text string) (*Replacement, error) {
	r := &Replacement{}
	var lit strings.Builder
	for i := 0; i < len(text); {
		switch text[i] {
		case '\\':
			if i+1 == len(text) {
				return nil, diag.Errorf(diag.Syntax, "replacement %s ends with a backslash", quoteShort(text))
			}
			lit.WriteByte(text[i+1])
			i += 2
		case '$':
			group, n, err := re.reference(text, i+1)
			if err != nil {
				return nil, err
			}
			r.literal(&lit)
			r.parts = append(r.parts, part{group: group})
			i = n
		default:
			lit.WriteByte(text[i])
			i++
		}
	}
	r.literal(&lit)
	return r, nil
}

func (r *Replacement) literal(lit *strings.Builder) {
	if lit.Len() > 0 {
		r.parts = append(r.parts, part{text: lit.String(), group: -1})
		lit.Reset()
	}
}

// reference parses the group reference that follows a $, at text[i:]. It returns the group number and the offset after the reference. It consumes
// further digits only as long as they form the number of an existing group.
func (re *Regexp) reference(text string, i int) (group, end int, err error) {
	bad := func(format string, args ...any) (int, int, error) {
		e := diag.Errorf(diag.Syntax, format, args...)
		e.Msg = "replacement " + quoteShort(text) + ": " + e.Msg
		return 0, 0, e.WithHint(`write \\$ for a dollar sign`)
	}
	if i < len(text) && text[i] == '{' {
		n := strings.IndexByte(text[i:], '}')
		if n < 0 {
			return bad("unclosed ${name}")
		}
		name := text[i+1 : i+n]
		if g := re.GroupIndex(name); g >= 0 {
			return g, i + n + 1, nil
		}
		return bad("the pattern has no group <%s>", name)
	}
	if i >= len(text) || !isDigit(rune(text[i])) {
		return bad("$ is not followed by a group's number or {name}")
	}
	group = int(text[i] - '0')
	if group > re.groups {
		return bad("the pattern has no group %d", group)
	}
	for i++; i < len(text) && isDigit(rune(text[i])); i++ {
		next := group*10 + int(text[i]-'0')
		if next > re.groups {
			break
		}
		group = next
	}
	return group, i, nil
}

// AppendReplaceAll appends text to dst with every match replaced by r. r must come from the same pattern. grow returns dst with room for n more bytes.
func (s *Searcher) AppendReplaceAll(dst []byte, text string, r *Replacement, grow func(dst []byte, n int) []byte) ([]byte, error) {
	if with, ok := r.short(); ok {
		if runs, ok := s.findRuns(text); ok {
			return replaceRuns(grow(dst, len(text)+len(runs)/2*len(with)+shortCopy), text, runs, with), nil
		}
	}
	from := 0
	err := s.Each(text, func(m []int) bool {
		dst = append(grow(dst, m[0]-from), text[from:m[0]]...)
		from = m[1]
		for _, p := range r.parts {
			switch {
			case p.group < 0:
				dst = append(grow(dst, len(p.text)), p.text...)
			case m[2*p.group] >= 0:
				dst = append(grow(dst, m[2*p.group+1]-m[2*p.group]), text[m[2*p.group]:m[2*p.group+1]]...)
			}
		}
		return true
	})
	return append(dst, text[from:]...), err
}

// shortCopy is the number of bytes that replaceRuns copies with one instruction, whether it needs them all or not.
const shortCopy = 16

// short returns the text of r, if that refers to no group and has at most shortCopy bytes.
func (r *Replacement) short() (string, bool) {
	if len(r.parts) != 1 {
		return "", len(r.parts) == 0
	}
	return r.parts[0].text, r.parts[0].group < 0 && len(r.parts[0].text) <= shortCopy
}

// replaceRuns appends text to dst, with each of the ranges in runs replaced. dst has room for shortCopy more bytes.
func replaceRuns(dst []byte, text string, runs []int32, with string) []byte {
	var padded [shortCopy]byte
	copy(padded[:], with)
	b, out, n, from := bytesIn(text), dst[:cap(dst)], len(dst), 0
	for ; len(runs) >= 2; runs = runs[2:] {
		gap := int(runs[0]) - from
		if gap <= shortCopy && from+shortCopy <= len(b) {
			*(*[shortCopy]byte)(out[n:]) = [shortCopy]byte(b[from:])
		} else {
			copy(out[n:], b[from:from+gap])
		}
		*(*[shortCopy]byte)(out[n+gap:]) = padded
		n, from = n+gap+len(with), int(runs[1])
	}
	return append(out[:n], b[from:]...)
}
