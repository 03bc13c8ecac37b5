package shell

import (
	"strings"
	"sync"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/parse"
)

// keywords are the words of the grammar, in lower case.
var keywords = sync.OnceValue(func() map[string]bool {
	all := map[string]bool{}
	for _, word := range parse.Keywords() {
		all[word] = true
	}
	return all
})

func isWord(r rune) bool {
	return r == '_' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r > 0x7f
}

// highlight colours keywords, strings, numbers and comments.
func highlight(d dialect.Dialect, text string) string {
	var b strings.Builder
	for i := 0; i < len(text); {
		j := token(d, text, i)
		word := text[i:j]
		switch c := word[0]; {
		case strings.HasPrefix(word, "--") || strings.HasPrefix(word, "/*"):
			b.WriteString("\x1b[90m" + word + "\x1b[0m")
		case c == '\'' || c == '"':
			b.WriteString("\x1b[32m" + word + "\x1b[0m")
		case c >= '0' && c <= '9':
			b.WriteString("\x1b[36m" + word + "\x1b[0m")
		case isWord(rune(c)) && keywords()[strings.ToLower(word)]:
			b.WriteString("\x1b[1;34m" + word + "\x1b[0m")
		default:
			b.WriteString(word)
		}
		i = j
	}
	return b.String()
}

// token returns the end offset of the SQL token that begins at text[i].
func token(d dialect.Dialect, text string, i int) int {
	rest := text[i:]
	switch c := text[i]; {
	case strings.HasPrefix(rest, "--"):
		if n := strings.IndexByte(rest, '\n'); n >= 0 {
			return i + n
		}
		return len(text)
	case strings.HasPrefix(rest, "/*"):
		if n := strings.Index(rest, "*/"); n >= 0 {
			return i + n + 2
		}
		return len(text)
	case c == '\'' || c == '"' || c == '`':
		for j := i + 1; j < len(text); j++ {
			if text[j] == '\\' && c != '`' && !d.PlainTexts {
				j++
			} else if text[j] == c {
				return j + 1
			}
		}
		return len(text)
	case isWord(rune(c)):
		j := i
		for j < len(text) && (isWord(rune(text[j])) || text[j] >= 0x80) {
			j++
		}
		return j
	}
	return i + 1
}
