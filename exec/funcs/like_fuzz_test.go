package funcs

import "testing"

// FuzzLike: no pattern makes a panic, and a text always fits itself when its wild cards are escaped.
func FuzzLike(f *testing.F) {
	f.Add("a%b_c", "axxbyc")
	f.Add(`\%\_\\`, "%_")
	f.Fuzz(func(t *testing.T, pattern, text string) {
		new(likePattern).compile([]byte(pattern), '\\').matches([]byte(text))
		var escaped []byte
		for i := range len(text) {
			if c := text[i]; c == '%' || c == '_' || c == '!' {
				escaped = append(escaped, '!')
			}
			escaped = append(escaped, text[i])
		}
		if !new(likePattern).compile(escaped, '!').matches([]byte(text)) {
			t.Errorf("%q does not fit %q", text, escaped)
		}
	})
}
