package sheet

import "strings"

// Guard protects against formula injection in CSV and TSV output. If a spreadsheet program would evaluate text as a formula, Guard prefixes it with an
// apostrophe, which the program displays.
func Guard(text string) string {
	if text != "" && computed(strings.TrimLeft(text, "'")) {
		return "'" + text
	}
	return text
}

// Unguard is the inverse of Guard.
func Unguard(text string) string {
	if rest, ok := strings.CutPrefix(text, "'"); ok && computed(strings.TrimLeft(rest, "'")) {
		return rest
	}
	return text
}

// computed reports whether spreadsheet programs would treat text as a formula. East Asian versions also recognize full-width signs. Numbers, phone
// numbers and offsets such as +05:30 are not formulas.
func computed(text string) bool {
	for _, sign := range []string{"=", "@", "\t", "\r", "\n", "＝", "＠"} {
		if strings.HasPrefix(text, sign) {
			return len(text) > len(sign)
		}
	}
	for _, sign := range []string{"+", "-", "＋", "－"} {
		if rest, ok := strings.CutPrefix(text, sign); ok {
			return strings.Trim(rest, "0123456789., :%") != ""
		}
	}
	return false
}

// Splits reports whether a spreadsheet program that assumes a different delimiter would find a formula inside text. Such text must be quoted.
func Splits(text string) bool {
	for i := range len(text) {
		if strings.IndexByte(",;|\t", text[i]) >= 0 {
			if rest := strings.TrimLeft(text[i+1:min(len(text), i+9)], " "); rest != "" && strings.IndexByte("=+-@", rest[0]) >= 0 {
				return true
			}
		}
	}
	return false
}
