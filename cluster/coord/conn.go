package coord

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/timezone"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Conn is a client's connection. It has the current database, settings, variables, temporary tables and macros, and prepared statements. Front
// ends must run one statement of a connection at a time.
type Conn struct {
	coord  *Coordinator
	user   string
	client string
	quiet  bool
	nextID string // see SetNextID

	mu       sync.Mutex
	database string
	zone     *time.Location
	settings map[string]string // SET k=v; keys in lower case
	vars     map[string]string // hivevar
	source   *catalog.Layered
	options  map[string]string // the settings that RESET restores
	refused  error             // error of a wrong option, which every statement returns
	pending  []string          // warnings about options, which the next statement returns
	prepared map[string]prepared
	added    map[string][]string // ADD FILE, JAR, ARCHIVE: the paths by kind
	run      connectors.Run      // see BeginRun
	inserts  int                 // number of INSERTs of the run into tables with a handler

	inTransaction bool
	scheduled     *Scheduled // set while a run of a scheduled query is executed
}

// Connect opens a connection for user in the default database.
func (c *Coordinator) Connect(user string) *Conn {
	n := &Conn{
		coord: c, user: user, database: catalog.DefaultDatabase, zone: c.cfg.Zone,
		settings: map[string]string{}, vars: map[string]string{},
		options: map[string]string{},
		source:  catalog.NewLayered(c.visible(user)), prepared: map[string]prepared{}, added: map[string][]string{},
	}
	if c.cfg.Dialect != "" {
		n.Option(settings.Dialect.Key, c.cfg.Dialect)
	}
	if c.cfg.Engine != "" {
		n.Option(settings.Engine.Key, c.cfg.Engine)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open[n] = true
	return n
}

// SetClient sets the name of the client program. It is called before the first statement.
func (n *Conn) SetClient(name string) { n.client = name }

// SetNextID gives the next statement an ID of NewID, for a front end that tells its client the ID before the statement runs.
func (n *Conn) SetNextID(id string) { n.nextID = id }

// Disconnect closes all open connections. No statement may be running.
func (c *Coordinator) Disconnect(ctx context.Context) error {
	c.mu.Lock()
	open := maps.Clone(c.open)
	c.mu.Unlock()
	var errs []error
	for n := range open {
		errs = append(errs, n.Close(ctx))
	}
	return errors.Join(errs...)
}

// Dialect returns the dialect of the connection's statements.
func (n *Conn) Dialect() dialect.Dialect {
	n.mu.Lock()
	defer n.mu.Unlock()
	d := dialect.Of(n.settings)
	d.Catalog, d.Database = n.coord.cfg.Catalog, n.database
	return d
}

// Database returns the current database.
func (n *Conn) Database() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.database
}

// Zone returns the session's time zone.
func (n *Conn) Zone() *time.Location {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.zone
}

// SetVar sets a variable for ${name} and ${hivevar:name}.
func (n *Conn) SetVar(name, value string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.vars[name] = value
}

// BeginRun makes the following statements part of run r, until the next BeginRun. To repeat a run, open another connection and execute the same
// statements in the same order: an INSERT that has already added its rows to a spreadsheet does not add them again.
func (n *Conn) BeginRun(r connectors.Run) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.run, n.inserts = r, 0
}

// countInserts returns how often nextRun was called in this run.
func (n *Conn) countInserts() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.inserts
}

// nextRun identifies the next INSERT into a table with a handler.
func (n *Conn) nextRun() *winnowpb.Run {
	n.mu.Lock()
	defer n.mu.Unlock()
	r := n.run
	if r.ID == "" {
		r.ID = settings.RunID.Get(n.settings)
	}
	if r.Time.IsZero() {
		r.Time = n.coord.cfg.Machine.Now().In(n.zone)
	}
	n.inserts++
	r = r.Step(n.inserts)
	return &winnowpb.Run{Id: r.ID, Open: r.Open, Time: r.Time.Format(time.RFC3339Nano)}
}

// Snapshot returns the catalog as this connection sees it, temporary tables included.
func (n *Conn) Snapshot(ctx context.Context) (*catalog.Snapshot, error) { return n.source.Load(ctx) }

// Source returns the catalog with this connection's temporary layer.
func (n *Conn) Source() catalog.Source { return n.source }

// session returns the session for a statement that begins now.
func (n *Conn) session() *funcs.Session {
	n.mu.Lock()
	defer n.mu.Unlock()
	return &funcs.Session{
		Now: n.coord.cfg.Machine.Now().In(n.zone), Zone: n.zone, User: n.user, Database: n.database,
		Settings: maps.Clone(n.settings),
	}
}

// State holds the settings of a client, with which it can continue on another connection or after a restart of the server. It does not have
// temporary tables, macros and prepared statements.
type State struct {
	Database string            `json:"d,omitempty"` // "": the default database
	Zone     string            `json:"z,omitempty"` // "": the server's
	Settings map[string]string `json:"s,omitempty"`
	Vars     map[string]string `json:"v,omitempty"`
	Inserts  int               `json:"i,omitempty"` // number of INSERTs so far in the run that a setting names

	InTransaction bool `json:"t,omitempty"`
}

// State returns the present settings of the client.
func (n *Conn) State() State {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := State{InTransaction: n.inTransaction}
	if settings.RunID.Get(n.settings) != "" {
		s.Inserts = n.inserts
	}
	if len(n.settings) > 0 {
		s.Settings = maps.Clone(n.settings)
	}
	if len(n.vars) > 0 {
		s.Vars = maps.Clone(n.vars)
	}
	if n.database != catalog.DefaultDatabase {
		s.Database = n.database
	}
	if zone := n.zone.String(); zone != n.coord.cfg.Zone.String() {
		s.Zone = zone
	}
	return s
}

// Shown returns s without the secrets that the client has set.
func (s State) Shown() State {
	secret := func(name, value string) bool { return redact.Setting(name, value) != value }
	s.Settings, s.Vars = maps.Clone(s.Settings), maps.Clone(s.Vars)
	maps.DeleteFunc(s.Settings, secret)
	maps.DeleteFunc(s.Vars, secret)
	return s
}

// Resume replaces the state of the connection by s, which an older release may have stored. A setting that SET would refuse is left out, with a
// warning for the next statement. So is, silently, a time zone that this machine does not know. What a client asks for now goes through Option.
func (n *Conn) Resume(s State) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.database, n.vars = cmp.Or(s.Database, catalog.DefaultDatabase), map[string]string{}
	n.resetAll()
	for _, key := range slices.Sorted(maps.Keys(s.Settings)) {
		if err := checkSetting(key, s.Settings[key]); err != nil {
			n.warnNext("the stored setting " + key + " has no effect, because SET refuses it or its value")
			continue
		}
		n.assign(key, s.Settings[key])
	}
	if zone, err := timezone.Load(s.Zone); err == nil && s.Zone != "" {
		n.zone = zone
	}
	maps.Copy(n.vars, s.Vars)
	n.inserts, n.inTransaction = s.Inserts, s.InTransaction
}

// Close ends the connection and deletes the files of its temporary tables.
func (n *Conn) Close(ctx context.Context) error {
	n.coord.mu.Lock()
	delete(n.coord.open, n)
	n.coord.mu.Unlock()
	return n.dropTemporary(ctx)
}

// dropTemporary deletes the files of the connection's temporary tables.
func (n *Conn) dropTemporary(ctx context.Context) error {
	snap, err := n.source.Temp.Load(ctx)
	if err != nil {
		return err
	}
	var errs []error
	for _, db := range snap.Databases {
		for t := range db.Tables.All() {
			errs = append(errs, n.coord.trash.RemoveTemporary(ctx, t))
		}
	}
	return errors.Join(errs...)
}
