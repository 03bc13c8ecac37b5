package parse

import (
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/proto/warning"
)

// CheckStrings returns warnings about the strings of a valid statement that lose a character by Hive's rules, as they
// would not in standard SQL. The warnings do not quote the strings, which can be secrets.
func CheckStrings(d dialect.Dialect, sql string) (all warning.List) {
	if !strings.Contains(sql, `\`) && !strings.Contains(sql, `''`) && !strings.Contains(sql, `""`) {
		return nil
	}
	tokens, _ := lex(d, sql, true) // Parse reports the error
	for i, t := range tokens {
		if !t.escapes || i == 0 {
			continue
		}
		before, quote := tokens[i-1], sql[t.start]
		if before.escapes && before.end == t.start && sql[before.start] == quote {
			all.AddNew(warning.SuspiciousSQL.Newf(
				`%[1]c%[1]c ends one string and begins the next, so the quote is dropped: write \%[1]c to keep it`, quote))
		}
		isProseOrPath := before.is("comment") || before.is("location") || before.is("file")
		if d.DoubledQuotes && isProseOrPath && hasLoneBackslash(sql[t.start:t.end]) {
			all.AddNew(warning.SuspiciousSQL.Newf(
				`after %s, a backslash escapes even with standard quoting: write \\ for each one to keep`,
				strings.ToUpper(before.text)))
			continue
		}
		isDelimiter := before.is("by") && len(t.text) == 1 // as in TERMINATED BY '\|'
		if c := droppedEscape(sql[t.start:t.end]); c != 0 && !isDelimiter {
			all.AddNew(warning.SuspiciousSQL.Newf(
				`\%[1]c in a string is read as %[1]c: write \\%[1]c to keep the backslash, as a regular expression needs`, c))
		}
	}
	return all
}

// hasLoneBackslash reports whether a string literal has an escape other than that of a backslash or a quote.
func hasLoneBackslash(literal string) bool {
	return strings.Contains(strings.NewReplacer(`\\`, "", `\'`, "", `\"`, "").Replace(literal), `\`)
}

// droppedEscape returns the first character of a string literal that loses its backslash, and that would have another
// meaning with it in a regular expression or a Windows path. It returns 0 if there is none.
func droppedEscape(s string) byte {
	for i := 0; i+1 < len(s); i++ {
		if s[i] != '\\' {
			continue
		}
		i++
		_, isUnicode := hex4(s[i:])
		known := isUnicode || isOctalEscape(s[i:]) || escaped(s[i]) != s[i:i+1]
		matters := isWord(s[i]) || strings.IndexByte(`.*+?|^$()[]{}`, s[i]) >= 0
		if matters && !known {
			return s[i]
		}
	}
	return 0
}
