package words

import (
	"unicode"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// This file reveals the terms that a text gets by a change of case, as Straße becomes STRASSE.

// asciiCase returns the ASCII letters in the other cases of r, a character beyond ASCII.
func asciiCase(r rune) string {
	switch r {
	case 'ß', 'ẞ':
		return "ss"
	case 'İ', 'ı':
		return "i"
	case 'ŉ':
		return "n"
	case 'ſ':
		return "s"
	case 'ǰ':
		return "j"
	case '\u212a': // the Kelvin sign
		return "k"
	case 'ẖ', 'ẗ', 'ẘ', 'ẙ', 'ẚ':
		return "htwya"[r-'ẖ':][:1]
	case 'ﬀ', 'ﬁ', 'ﬂ', 'ﬃ', 'ﬄ', 'ﬅ', 'ﬆ':
		return [...]string{"ff", "fi", "fl", "ffi", "ffl", "st", "st"}[r-'ﬀ']
	}
	return ""
}

// mayBeExpansion reports whether r can be one of several characters, not all in ASCII, that are the other case of a
// single one, as ΑΙ is of ᾳ. No term records those spellings.
func mayBeExpansion(r rune) bool {
	return r >= utf8.RuneSelf && (r == 'ʼ' || r == 'ʾ' || unicode.In(r, unicode.Mn, unicode.Greek, unicode.Armenian))
}

// inAnyCase returns a pattern whose terms a text has if it matches p after changes of case.
func (p Pattern) inAnyCase() Pattern {
	p = p.without(mayBeExpansion).without(hasLaterCase)
	for i := range p {
		p[i].Text = string(appendRespelled(nil, []byte(p[i].Text)))
	}
	return p
}

// respell returns the runs that have such characters, with their letters in ASCII. text is the last text.
func (w *Hasher) respell(text []byte) []byte {
	w.respelled = w.respelled[:0]
	find := func(from int) int { return textscan.Find(w.blocks, foreignClass, from, len(text)) }
	for at := find(0); at < len(text); at = find(at) {
		r, size := utf8.DecodeRune(text[at:])
		if asciiCase(r) == "" {
			at += size
			continue
		}
		end := EndOfRun(text, at)
		w.respelled = append(appendRespelled(w.respelled, text[startOfRun(text, at):end]), ' ')
		at = end
	}
	return w.respelled
}

func appendRespelled(dst, run []byte) []byte {
	for len(run) > 0 {
		r, size := utf8.DecodeRune(run)
		if letters := asciiCase(r); letters != "" {
			dst = append(dst, letters...)
		} else {
			dst = append(dst, run[:size]...)
		}
		run = run[size:]
	}
	return dst
}
