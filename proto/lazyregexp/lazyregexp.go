// Package lazyregexp provides regular expressions that are compiled on first use, for use in package-level variables. Without it, the binary would
// compile the patterns of all packages at every start, even to run one short statement.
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
