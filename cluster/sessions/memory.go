package sessions

import (
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	// freeBytes of each session do not count, so that one client cannot keep the others from using SET.
	freeBytes = 256 << 10
	// treeFactor estimates the size of a syntax tree from the length of its text.
	treeFactor = 24
)

// reserveFor returns an error if there is no room for what st would store in the session.
func (s *Session) reserveFor(st ast.Statement) error {
	more := 0
	switch st := st.(type) {
	case *ast.Set:
		if st.Value != nil {
			more = len(st.Key) + len(*st.Value)
		}
	case *ast.Prepare:
		more = treeFactor * len(st.Text)
	}
	if more == 0 || s.charge(more) {
		return nil
	}
	return diag.Errorf(diag.Limit, "the variables and prepared statements of open sessions take too much memory").
		WithReason(diag.TooLarge).WithHint("use DEALLOCATE PREPARE, connect again, or raise --max-memory")
}

// charge sets the memory of the session to its present size and more bytes. It reports whether there is room for them.
func (s *Session) charge(more int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	size := more
	for _, values := range []map[string]string{s.settings, s.vars} {
		for name, value := range values {
			size += len(name) + len(value)
		}
	}
	for _, p := range s.prepared {
		size += treeFactor * len(p.text)
	}
	counted := int64(max(0, size-freeBytes))
	return s.cfg.Memory.Grow(counted-s.cfg.Memory.Used()) || counted == 0
}

// Close releases the memory of the session.
func (s *Session) Close() { s.cfg.Memory.Close() }
