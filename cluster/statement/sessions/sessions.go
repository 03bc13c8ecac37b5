// Package sessions holds the state of a client's connection: the current database, settings, variables, prepared statements and the transaction.
// It parses statements with that state, and runs those that change it, such as SET and USE. It does not plan or run queries.
//
// Read Session first.
package sessions

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Config holds the settings that a session gets from its server.
type Config struct {
	User     string
	Catalog  string            // name of the attached catalog, as in hive.db.table; "": none
	Zone     *time.Location    // default time zone
	Defaults map[string]string // the settings of the process; keys in lower case
	Now      func() time.Time
	Memory   Shared // the zero value has no limit
	// Admin reports whether the user is an administrator.
	Admin func(context.Context) (bool, error)
}

// Session is the state of one connection. Its methods may be called from several goroutines.
type Session struct {
	cfg    Config
	memory *budget.Budget // for what it stores
	scope  Scope

	mu       sync.Mutex
	database string
	zone     *time.Location
	settings map[string]string // SET k=v; keys in lower case
	vars     map[string]string // hivevar
	options  map[string]string // the settings that RESET restores
	refused  error             // error of a wrong option, which every statement returns
	pending  warning.List      // warnings about options, which the next statement returns
	prepared map[string]prepared
	added    map[string][]string // ADD FILE, JAR, ARCHIVE: the paths by kind
	run      connectors.Run      // see BeginRun
	inserts  int                 // number of INSERTs of the run into tables with a handler

	noWrites      error // see RefuseWrites
	inTransaction bool
	undecided     string   // see State
	advised       sync.Map // the topics of Once
}

// New returns a session in the default database.
func New(cfg Config) *Session {
	s := &Session{
		cfg: cfg, memory: cfg.Memory.stored.Part(0), database: catalog.DefaultDatabase, zone: cfg.Zone,
		settings: map[string]string{}, vars: map[string]string{}, options: map[string]string{},
		prepared: map[string]prepared{}, added: map[string][]string{},
	}
	for _, d := range recorded {
		if value, given := d.Text(cfg.Defaults); given {
			s.Option(d.Key, value)
		}
	}
	return s
}

// User returns the name of the session's user.
func (s *Session) User() string { return s.cfg.User }

// Dialect returns the dialect of the session's statements.
func (s *Session) Dialect() dialect.Dialect {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := dialect.Of(s.effective())
	d.Catalog, d.Database = s.cfg.Catalog, s.database
	return d
}

// Database returns the current database.
func (s *Session) Database() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.database
}

// Zone returns the session's time zone.
func (s *Session) Zone() *time.Location {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.zone
}

// ForStatement returns a snapshot of the session values (time, time zone, user, database and settings) for planning and running a statement that starts
// now.
func (s *Session) ForStatement() *funcs.Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &funcs.Session{
		Now: s.cfg.Now().In(s.zone), Zone: s.zone, User: s.cfg.User, Database: s.database,
		Settings: maps.Clone(s.effective()),
	}
}

// BeginRun makes the following statements part of the run r, until BeginRun is called again. To repeat a run, open another connection and execute the
// same statements in the same order. An INSERT that has already added its rows to a spreadsheet then does not add them again.
func (s *Session) BeginRun(r connectors.Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.run, s.inserts = r, 0
}

// MarkRun saves the session's INSERT counter (see NextRun), and returns a function that restores it. It is used when a statement is retried.
func (s *Session) MarkRun() (rewind func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	inserts := s.inserts
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.inserts = inserts
	}
}

// NextRun returns the run identifier for the next INSERT into a table with a storage handler, and advances the session's INSERT counter.
func (s *Session) NextRun() *winnowpb.Run {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.run
	if r.ID == "" {
		r.ID = settings.RunID.Get(s.settings)
	}
	if r.Time.IsZero() {
		r.Time = s.cfg.Now().In(s.zone)
	}
	s.inserts++
	r = r.Step(s.inserts)
	return &winnowpb.Run{Id: r.ID, Open: r.Open, Time: r.Time.Format(time.RFC3339Nano)}
}

// Warn adds warnings for the next statement.
func (s *Session) Warn(warnings ...warning.Warning) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.warnNext(warnings...)
}

// warnNext saves warnings to be reported with the next statement. It is for warnings that arise where the protocol cannot report them. The caller holds
// s.mu.
func (s *Session) warnNext(warnings ...warning.Warning) {
	for _, w := range warnings {
		if w.Text != "" {
			s.pending.AddNew(w)
		}
	}
}

// TakeWarnings returns the pending warnings and forgets them.
func (s *Session) TakeWarnings() warning.List {
	s.mu.Lock()
	defer s.mu.Unlock()
	pending := slices.Clip(s.pending)
	s.pending = nil
	return pending
}

// Once reports whether this is the first call for a topic of advice.
func (s *Session) Once(topic string) bool {
	_, repeated := s.advised.LoadOrStore(topic, true)
	return !repeated
}
