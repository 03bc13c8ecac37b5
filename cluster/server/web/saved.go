package web

import (
	"context"
	"net/http"

	"github.com/winnowdb/winnow/catalog/store"
)

// listSaved returns the saved queries of the user.
func (s *Server) listSaved(w http.ResponseWriter, r *http.Request) {
	s.withSaved(w, r, func(string) error { return nil })
}

// saveQuery saves a query by name.
func (s *Server) saveQuery(w http.ResponseWriter, r *http.Request) {
	var in struct {
		store.SavedQuery
		Replace bool `json:"replace"`
	}
	if read(w, r, &in) {
		s.withSaved(w, r, func(user string) error { return s.cfg.Saved.SaveQuery(r.Context(), user, in.SavedQuery, in.Replace) })
	}
}

func (s *Server) deleteSaved(w http.ResponseWriter, r *http.Request) {
	var in struct{ Name string }
	if read(w, r, &in) {
		s.withSaved(w, r, func(user string) error { return s.cfg.Saved.DeleteSavedQuery(r.Context(), user, in.Name) })
	}
}

// withSaved calls change with the user of r, and responds with that user's saved queries.
func (s *Server) withSaved(w http.ResponseWriter, r *http.Request, change func(user string) error) {
	user := s.user(r)
	conn := s.cfg.Coordinator.Connect(user)
	defer conn.Close(context.Background()) // it has no temporary tables
	_, err := conn.Snapshot(r.Context())   // this deletes what an earlier user of that name had
	if err == nil {
		err = change(user)
	}
	var list []store.SavedQuery
	if err == nil {
		list, err = s.cfg.Saved.SavedQueries(user)
	}
	if err != nil {
		writeError(w, err)
		return
	}
	writeJSON(w, append([]store.SavedQuery{}, list...))
}
