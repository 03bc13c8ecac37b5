package listing

import "github.com/winnowdb/winnow/connectors"

// Without returns a cache whose listings may lack unwanted folders, so that only callers with the same key share them.
// It also uses the complete listings of s, and its room.
func (s *Store) Without(key string, unwanted connectors.Unwanted) *Store {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.partial[key] == nil {
		p := newStore(unwanted.Context(s.ctx), s.Pager)
		p.complete, p.room, p.spare, p.markers = s, s.room, s.spare, s.markers
		p.overdraft, p.usual = s.overdraft, s.usual
		if isWindow := s.lists == nil; isWindow {
			p.lists, p.complete = nil, s.complete.Without(key, unwanted)
		}
		s.partial[key] = p
	}
	return s.partial[key]
}
