package funcs

import (
	"cmp"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/proto/warning"
)

// regexArg is the pattern argument of one bound function call. A constant pattern is compiled when the call is bound; other patterns are compiled as
// they are encountered in the rows. Because a kernel may run in several goroutines, it borrows a set of searchers for each batch.
type regexArg struct {
	fixed *javaregex.Regexp
	group int       // the third argument of the call if that is a constant integer, and otherwise 0
	idle  sync.Pool // of *searchers
}

// newRegexArg compiles argument i if it is constant. The error is that of javaregex.Compile.
func newRegexArg(args []Arg, i int) (*regexArg, error) {
	text, ok := constText(args, i)
	if !ok {
		return &regexArg{}, nil
	}
	re, err := javaregex.Compile(text, 0)
	return &regexArg{fixed: re}, err
}

// borrow returns searchers that the caller must return with release.
func (r *regexArg) borrow() *searchers {
	s, ok := r.idle.Get().(*searchers)
	if ok {
		return s
	}
	s = &searchers{owner: r, byPattern: map[string]*javaregex.Searcher{}}
	if r.fixed != nil {
		s.fixed = s.searcher(r.fixed)
	}
	return s
}

// regexKernel is a Kernel whose second argument is a pattern.
type regexKernel func(c *Ctx, re *searchers, args []Vec, n int) (arrow.Array, error)

// kernel returns a Kernel that calls k with the searchers of r.
func (r *regexArg) kernel(k regexKernel) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		re := r.borrow()
		defer re.release()
		return k(c, re, args, n)
	}
}

// maxSearcherBytes limits the memory used to cache compiled patterns when the pattern argument is not constant.
const maxSearcherBytes = 64 << 20

// searchers caches a searcher for each recent pattern of a regexArg.
type searchers struct {
	owner     *regexArg
	c         *Ctx // of the borrower
	fixed     *javaregex.Searcher
	byPattern map[string]*javaregex.Searcher // nil value: the pattern is bad
	last      *javaregex.Searcher
	lastSize  int // when last was returned; it grows while it is used
	bytes     int
	extractor *javaregex.Extractor // the extractor of a constant pattern, built on first use
	spans     []javaregex.Span     // buffer
}

func (s *searchers) release() {
	s.c = nil
	if s.extractor != nil {
		s.extractor.Begin(nil, nil) // it must not keep the batch alive
	}
	if used := cmp.Or(s.fixed, s.last); used != nil {
		used.Trim()
	}
	s.owner.idle.Put(s)
}

// searcher returns a searcher whose long searches end with the query.
func (s *searchers) searcher(re *javaregex.Regexp) *javaregex.Searcher {
	made := re.Searcher()
	made.Pause = func() {
		s.c.Alive()
		s.charge(2 * made.Size()) // its stack is copied as it grows
	}
	return made
}

// charge accounts for the cache and n more bytes. The matcher has limits of its own, which must not depend on --memory.
func (s *searchers) charge(n int) {
	s.c.Quota.Workspace(min(int64(s.bytes+n), s.c.Quota.MaxWorkspace()))
}

// at returns the searcher for pattern. If the pattern is invalid, it records a warning and returns nil.
func (s *searchers) at(c *Ctx, pattern string) *javaregex.Searcher {
	c.Alive()
	s.c = c
	if s.fixed != nil {
		return s.fixed
	}
	if s.last != nil {
		if s.last.String() == pattern {
			return s.last
		}
		s.last.Trim()
		s.bytes += s.last.Size() - s.lastSize
	}
	s.charge(0)
	if int64(s.bytes) > min(maxSearcherBytes, c.Quota.MaxWorkspace()/8) {
		clear(s.byPattern)
		s.bytes = 0
	}
	found, ok := s.byPattern[pattern]
	if !ok {
		pattern = strings.Clone(pattern)
		const entryBytes = 256
		s.bytes += entryBytes + len(pattern)
		if re, err := javaregex.Compile(pattern, 0); err != nil {
			c.Warn(warning.FunctionFailed.New(err.Error()))
		} else {
			found = s.searcher(re)
			s.bytes += found.Size()
		}
		s.byPattern[pattern] = found
	}
	if s.last = found; found != nil {
		s.lastSize = found.Size()
	}
	return found
}
