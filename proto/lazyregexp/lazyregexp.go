// Package lazyregexp provides regular expressions for package-level variables that are compiled on first use. Otherwise the binary would compile the
// patterns of all packages at every start, even for one short statement.
package lazyregexp

import (
	"os"
	"regexp"
	"strings"
	"sync"
)

// New returns a function that returns the compiled pattern. An invalid pattern panics at its first use, and immediately in tests.
func New(pattern string) func() *regexp.Regexp {
	get := sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
	if len(os.Args) > 0 && strings.HasSuffix(strings.TrimSuffix(os.Args[0], ".exe"), ".test") {
		get()
	}
	return get
}
