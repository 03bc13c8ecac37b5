package sessions

import (
	"cmp"
	"maps"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/timezone"
	"github.com/winnowdb/winnow/proto/warning"
)

// State is the session state that lets a client continue on another connection or after a server restart. It does not include temporary tables, macros
// or prepared statements.
type State struct {
	Database string            `json:"d,omitempty"` // "": the default database
	Zone     string            `json:"z,omitempty"` // "": the server's
	Settings map[string]string `json:"s,omitempty"`
	Vars     map[string]string `json:"v,omitempty"`
	Inserts  int               `json:"i,omitempty"` // number of INSERTs so far in the run that a setting names

	InTransaction bool `json:"t,omitempty"`

	// Undecided names the stored definition that the session runs, if that has no compatibility level.
	Undecided string `json:"-"`
}

// Undecided returns the State.Undecided with which the session was resumed.
func (s *Session) Undecided() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.undecided
}

// State returns the current settings of the client.
func (s *Session) State() State {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := State{InTransaction: s.inTransaction}
	if settings.RunID.Get(s.settings) != "" {
		st.Inserts = s.inserts
	}
	if len(s.settings) > 0 {
		st.Settings = maps.Clone(s.settings)
	}
	if len(s.vars) > 0 {
		st.Vars = maps.Clone(s.vars)
	}
	if s.database != catalog.DefaultDatabase {
		st.Database = s.database
	}
	if zone := s.zone.String(); zone != s.cfg.Zone.String() {
		st.Zone = zone
	}
	return st
}

// Redacted returns s without the secrets that the client has set.
func (s State) Redacted() State {
	secret := func(name, value string) bool { return redact.Setting(name, value) != value }
	s.Settings, s.Vars = maps.Clone(s.Settings), maps.Clone(s.Vars)
	maps.DeleteFunc(s.Settings, secret)
	maps.DeleteFunc(s.Vars, secret)
	return s
}

// Resume replaces the state of the session with st, which an older release may have stored. A setting that SET would reject is omitted, with a warning
// for the next statement. A time zone that this machine does not know is dropped silently. For new settings from a client, use Option instead.
func (s *Session) Resume(st State) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.database, s.vars = cmp.Or(st.Database, catalog.DefaultDatabase), map[string]string{}
	s.resetAll()
	for _, key := range slices.Sorted(maps.Keys(st.Settings)) {
		if err := checkSetting(key, st.Settings[key]); err != nil {
			if settings.Compatibility.Names(key) { // at another level, statements may mean something else
				s.refused = err
			}
			s.warnNext(warning.NoEffect.New("the stored setting " + key + " has no effect, " +
				"because SET refuses it or its value"))
			continue
		}
		s.assign(key, st.Settings[key])
	}
	if zone, err := timezone.Load(st.Zone); err == nil && st.Zone != "" {
		s.zone = zone
	}
	maps.Copy(s.vars, st.Vars)
	s.inserts, s.inTransaction = st.Inserts, st.InTransaction
	s.undecided = st.Undecided
}
