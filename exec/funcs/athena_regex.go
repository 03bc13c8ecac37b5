package funcs

import (
	"bytes"
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
)

// In Athena's dialect, (?i) ignores the case of all letters, and in Java's only that of ASCII. The binder translates
// the pattern, so that everything that reads it later agrees: kernels, the optimizer and the filters of scans.
const (
	// JavaPattern is the function of Athena's dialect that calls AppendJavaPattern.
	JavaPattern = "java_pattern"
	// UnicodeCase begins a pattern that AppendJavaPattern has changed.
	UnicodeCase = "(?u)"
)

// TakesPattern reports whether the second argument of the function with the given name in plans is a pattern.
func TakesPattern(name string) bool {
	isRegexp := strings.HasPrefix(strings.TrimPrefix(name, dialect.Athena.Functions), "regexp_")
	return isRegexp || name == "rlike" || name == "split"
}

// AppendJavaPattern appends the Java pattern that means what the given one means in Athena.
func AppendJavaPattern(dst, pattern []byte) []byte {
	for rest := pattern; len(rest) > 0; {
		_, rest, _ = bytes.Cut(rest, []byte("(?"))
		if bytes.HasPrefix(bytes.TrimLeft(rest, "dmsx"), []byte("i")) {
			dst = append(dst, UnicodeCase...)
			break
		}
	}
	return append(dst, pattern...)
}
