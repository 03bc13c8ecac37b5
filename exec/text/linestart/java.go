package linestart

import (
	"strings"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/winnowdb/winnow/exec/text/javaregex"
)

// javaPattern is a pattern that needs Java's syntax. It is safe for concurrent use.
type javaPattern struct {
	searchers sync.Pool // of *javaregex.Searcher
	failure   atomic.Pointer[error]
}

func compileJava(written string) (*javaPattern, error) {
	expr := written
	if rest, ok := strings.CutPrefix(expr, "(?P<"); ok { // how a heading is marked, in either syntax
		expr = "(?<" + rest
	}
	if _, err := javaregex.Compile(expr, 0); err != nil { // the parentheses below could mend it, and shift positions
		return nil, err
	}
	var re *javaregex.Regexp
	var err error
	for _, end := range []string{")", "\n)", `\E)`} { // expr may end within a comment or a quotation
		if re, err = javaregex.Compile("^(?:"+expr+end, 0); err == nil {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	re.Written = written
	return &javaPattern{searchers: sync.Pool{New: func() any { return re.Searcher() }}}, nil
}

// match lets all lines match after a failure, so that a reader soon returns to where Err is checked.
func (p *javaPattern) match(line []byte) bool {
	if p.failure.Load() != nil {
		return true
	}
	s := p.searchers.Get().(*javaregex.Searcher)
	defer p.searchers.Put(s)
	found, err := s.Match(unsafe.String(unsafe.SliceData(line), len(line)))
	if err != nil {
		failure := err // only this copy is allocated
		p.failure.Store(&failure)
		return true
	}
	return found
}

// Err returns an error if a line has needed too many steps. The answers of Match since then are meaningless.
func (p *Pattern) Err() error {
	if p.java == nil || p.java.failure.Load() == nil {
		return nil
	}
	return *p.java.failure.Load()
}
