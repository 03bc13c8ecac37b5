package parse

import (
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
)

// blanks are the whitespace bytes that the lexer skips. Other Unicode whitespace is left in place, so that the lexer can name the character in its
// error.
const blanks = " \t\r\n"

// Split splits sql into statements at each semicolon outside quotes and comments. d is the session's dialect. The statements exclude the semicolon and
// surrounding whitespace, and those with only comments are omitted. As in Hive's shell, \; is a semicolon within a statement. For SET and similar
// commands, the rules of passText apply.
//
// rest is the text after the last semicolon, including its whitespace. A shell reads more lines while rest contains anything but whitespace and
// comments.
//
// Split never fails: an unterminated quote or comment extends to the end.
func Split(d dialect.Dialect, sql string) (statements []string, rest string) {
	for {
		statement, rest, ended := First(d, sql)
		if !ended {
			return statements, sql
		}
		if statement != "" {
			statements = append(statements, statement)
		}
		sql = rest
	}
}

// First returns the first statement of sql as Split would, and the text after its semicolon. The statement is "" if it has only comments. ended is false
// if there is no semicolon. First is used for scripts, in which a statement can change the dialect of those that follow.
func First(d dialect.Dialect, sql string) (statement, rest string, ended bool) {
	end := statementEnd(reading(d, sql), sql, 0)
	if end >= len(sql) {
		return "", sql, false
	}
	if !onlyComments(sql[:end]) {
		statement = strings.Trim(sql[:end], blanks)
		if at := rawStart(statement); at < 0 || statement[at] == '!' { // the parser reads the \; of the others
			statement = semicolons(d, statement)
		}
	}
	return statement, sql[end+1:], true
}

// Command returns the offset of the first shell command in sql. A shell command is a backslash outside quotes and comments, followed by a letter, ? or
// !. The result is -1 if there is none, or if a semicolon comes first.
func Command(d dialect.Dialect, sql string) int {
	if rawStart(sql) >= 0 {
		return -1
	}
	d = reading(d, sql)
	for i := 0; i < len(sql) && sql[i] != ';'; {
		if sql[i] == '\\' && i+1 < len(sql) && (wordEnd(sql, i+1) > i+1 || sql[i+1] == '?' || sql[i+1] == '!') {
			return i
		}
		i = pass(d, sql, i)
	}
	return -1
}

// semicolons replaces \; by ; outside quotes and comments.
func semicolons(d dialect.Dialect, s string) string {
	if !strings.Contains(s, `\;`) {
		return s
	}
	d = reading(d, s)
	var b strings.Builder
	step := passer(s, 0)
	for i := 0; i < len(s); {
		if strings.HasPrefix(s[i:], `\;`) {
			b.WriteByte(';')
			i += 2
			continue
		}
		n := step(d, s, i)
		b.WriteString(s[i:n])
		i = n
	}
	return b.String()
}

// Blank reports whether sql contains only whitespace and comments. An unterminated comment is not blank.
func Blank(sql string) bool { return onlyComments(sql) }

func onlyComments(s string) bool {
	for i := skipBlanks(s, 0); i < len(s); i = skipBlanks(s, i) {
		switch {
		case strings.HasPrefix(s[i:], "--"):
			i = pass(dialect.Hive, s, i)
		case strings.HasPrefix(s[i:], "/*"):
			if commentEnd(s, i) < 0 {
				return false
			}
			i = pass(dialect.Hive, s, i)
		default:
			return false
		}
	}
	return true
}

// statementEnd returns the offset of the ; that ends the statement at s[i], or len(s); d is the dialect in which it is read.
func statementEnd(d dialect.Dialect, s string, i int) int {
	if at := rawStart(s[i:]); at >= 0 {
		i += at
	}
	for step := passer(s, i); i < len(s); i = step(d, s, i) {
		if s[i] == ';' {
			return i
		}
	}
	return len(s)
}

// rawStart returns the offset of the first word of s, after whitespace and comments, if s is a raw-text statement such as SET (see isRaw). Otherwise it
// returns -1.
func rawStart(s string) int {
	i := skipBlanks(s, 0)
	for strings.HasPrefix(s[i:], "--") || strings.HasPrefix(s[i:], "/*") {
		i = skipBlanks(s, pass(dialect.Hive, s, i))
	}
	if i == len(s) || !isRaw(s[i:]) {
		return -1
	}
	return i
}

// passer returns the function with which to scan the statement that begins at s[start]: pass for ordinary SQL, or a function based on passText for a
// raw-text statement such as SET.
func passer(s string, start int) func(d dialect.Dialect, s string, i int) int {
	if start = skipBlanks(s, start); start == len(s) || !isRaw(s[start:]) {
		return pass
	}
	verb := wordEnd(s, start)
	if _, sign := setKey(s, verb); lower(s[start:verb]) == "set" && strings.HasPrefix(s[sign:], "=") {
		return func(d dialect.Dialect, s string, i int) int {
			if i < sign { // around the key, every comment is recognized
				return sign
			}
			return passText(d, s, i)
		}
	}
	return passText
}

// skipComments returns the offset of the first byte from s[i] on that is neither whitespace nor in a comment. An unterminated comment is not skipped.
func skipComments(s string, i int) int {
	i = skipBlanks(s, i)
	for strings.HasPrefix(s[i:], "--") || strings.HasPrefix(s[i:], "/*") && commentEnd(s, i) >= 0 {
		i = skipBlanks(s, pass(dialect.Hive, s, i))
	}
	return i
}

// passText is like pass, but for a raw-text statement such as SET. In such text, paths can contain /*, options can contain -- and prose can contain
// apostrophes, and none of these may hide the semicolon that ends the statement. Therefore isRemark decides what is a comment. Quotes are recognized
// only as a pair around whole words, and only if no line between them ends with a semicolon.
func passText(d dialect.Dialect, s string, i int) int {
	switch c := s[i]; {
	case c == '\\':
		return pass(d, s, i)
	case isRemark(s, i):
		return pass(d, s, i)
	case (c == '\'' || c == '"' || c == '`') && i > 0 && wordEnd(s, i-1) == i-1:
		end := pass(d, s, i)
		closed := end > i+1 && s[end-1] == c && (end == len(s) || strings.IndexByte(blanks+";,.:=|+)]}", s[end]) >= 0 || s[end] == c)
		if closed && !endsLine(s[i:end]) {
			return end
		}
	}
	return i + 1
}

// isRemark reports whether a comment begins at s[i] in a raw-text statement such as SET. A comment must follow whitespace. A line that begins with -- is
// always a comment, and so is /* … */ with a space after the /*. Any other -- or /* begins a comment only if the comment would not hide the end of the
// statement. Each semicolon in it must be followed, on the same line, by a word that does not begin a statement.
func isRemark(s string, i int) bool {
	line, block := strings.HasPrefix(s[i:], "--"), strings.HasPrefix(s[i:], "/*")
	if !line && !block || i == 0 || skipBlanks(s, i-1) == i-1 || block && commentEnd(s, i) < 0 {
		return false
	}
	text := s[i+2 : pass(dialect.Hive, s, i)]
	if line && strings.HasSuffix(strings.TrimRight(s[:i], " \t"), "\n") || block && skipBlanks(text, 0) > 0 && !strings.Contains(text, "/*") {
		return true
	}
	for _, after := range strings.Split(text, ";")[1:] {
		if after = strings.TrimLeft(after, " \t"); wordEnd(after, 0) == 0 || beginsStatement(after) {
			return false
		}
	}
	return !strings.Contains(text, `\;`)
}

// endsLine reports whether a line of s ends with a ;.
func endsLine(s string) bool {
	for line := range strings.Lines(s) {
		if strings.HasSuffix(strings.TrimRight(line, blanks), ";") {
			return true
		}
	}
	return false
}

// pass returns the offset after the quoted text, comment, escaped character, clause of hiveClauses or single byte at s[i].
func pass(d dialect.Dialect, s string, i int) int {
	end := i + 1
	switch c := s[i]; {
	case c == '`' || c == '"' && d.QuotedNames:
		end = quotedEnd(s, i)
	case c == '\'' || c == '"':
		end = stringEnd(d, s, i)
	case strings.HasPrefix(s[i:], "--"):
		if n := strings.IndexByte(s[i:], '\n'); n >= 0 {
			end = i + n + 1
		} else {
			end = -1
		}
	case strings.HasPrefix(s[i:], "/*"):
		end = commentEnd(s, i)
	case c == '\\':
		end = i + 2 // \; does not end the statement
	case isWord(c):
		end = max(end, hiveClauseEnd(d, s, i))
	}
	if end < 0 || end > len(s) {
		return len(s)
	}
	return end
}

// isRaw reports whether s begins with a command word such as SET. After such a word, Hive's shell reads the rest of the statement as raw text.
func isRaw(s string) bool {
	if s[0] == '!' {
		return true
	}
	n := wordEnd(s, 0)
	if n == 0 || n < len(s) && strings.IndexByte(blanks+";", s[n]) < 0 {
		return false
	}
	switch lower(s[:n]) {
	case "set", "reset":
		return !setInWords(s)
	case "dfs", "source":
		return true
	case "add", "list", "delete":
		rest := s[skipBlanks(s, n):]
		return resourceKind(lower(rest[:wordEnd(rest, 0)])) != ""
	}
	return false
}

// resourceKind returns jar, file or archive for these words and their plurals, or "".
func resourceKind(word string) string {
	switch w := strings.TrimSuffix(word, "s"); w {
	case "jar", "file", "archive":
		return w
	}
	return ""
}
