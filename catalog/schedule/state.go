package schedule

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/timezone"
)

// Query is a scheduled query.
type Query struct {
	ID        uint64
	Name      string            // lower case
	Database  string            // database of names without one in its statement
	Statement string            // as written, with ${run.…}
	Verbatim  bool              `json:",omitempty"` // any other ${…} in Statement is ordinary text
	When      string            // a cron expression
	Zone      string            // of its times
	User      string            // EXECUTED AS, or the creator
	Local     bool              `json:",omitempty"` // User is the account of a process without authentication, and implies no privileges
	Settings  map[string]string // settings of the session in which Statement was checked
	Props     map[string]string // PROPERTIES, by lower-case name
	Disabled  bool
	Created   time.Time
	Assigned  time.Time `json:",omitzero"` // when User was last changed
	Entered   time.Time // executions exist for all runs up to this time
	Previous  time.Time // Clock of the newest Execution that was not skipped
	Sent      string    `json:",omitempty"` // digest of the rows that were sent last, for the property only.if.changed
	// Unrecorded is the time between a backup and its restore, if the runs of that time left no Key in their targets.
	Unrecorded Span `json:",omitzero"`
}

// Schedule returns the schedule of q.
func (q *Query) Schedule() (*Schedule, error) {
	zone, err := timezone.Load(q.Zone)
	if err != nil || q.Zone == "Local" {
		return nil, diag.Errorf(diag.Unknown, "unknown time zone %q", q.Zone).WithHint("use a name such as Europe/Berlin or UTC")
	}
	return Parse(q.When, zone)
}

// Version identifies the definition of q, so that an editor can tell whether someone else has changed it. It leaves out
// what runs and pauses change, because an edit keeps that.
func (q *Query) Version() string {
	text := fmt.Appendf(nil, "%d %q %q", q.ID, []string{q.Database, q.Statement, q.When, q.Zone, q.User},
		[]map[string]string{q.Settings, q.Props})
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// NeedsLogins reports whether q may only be run by a process that authenticates users and therefore knows their privileges and access rules.
func (q *Query) NeedsLogins(s State) bool { return !q.Local && s.Logins() }

// Status is the state of an Execution.
type Status string

// The statuses. A Delivering execution has saved its rows, which are being sent to their targets.
const (
	Waiting    Status = "WAITING"
	Running    Status = "EXECUTING"
	Delivering Status = "DELIVERING"
	Done       Status = "FINISHED"
	Failed     Status = "FAILED"
	Skipped    Status = "SKIPPED"
)

// Ended reports whether the execution is over.
func (s Status) Ended() bool { return s == Done || s == Failed || s == Skipped }

// Execution is one run of a scheduled query.
type Execution struct {
	ID  uint64 // increases with each execution
	Run string // identifies it to users
	// Key identifies its rows in the targets. It is derived from the times that the run covers, so a restored catalog
	// cannot write them again. In a deliberate repetition it equals Run.
	Key      string `json:",omitempty"`
	Query    uint64
	Name     string    // of the query
	Planned  time.Time // UTC; with Query and Repeat it is the key
	Repeat   int       // number of the manual rerun, or 0
	Clock    time.Time // Planned as wall-clock time in the schedule's zone
	Previous time.Time // Clock of the run before
	Extends  bool      `json:",omitempty"` // it was the latest run when it was created, and has set Query.Previous
	Status   Status
	Owner    uint64 // the process that runs it; 0: none
	Attempts int
	Lost     int       // number of attempts whose process died
	After    time.Time // earliest time of the next attempt
	Started  time.Time
	Ended    time.Time
	Rows     int64 // written
	Read     int64
	Bad      int64 // rows that could not be read
	Reason   string
	Warnings []string
	Seen     string            // fingerprint of the files that it reads
	Since    time.Time         // when this fingerprint was first seen
	Saved    string            // file with the rows to send
	Settings map[string]string `json:",omitempty"` // settings of this run only

	Incomplete bool                `json:",omitempty"` // a warning says that rows are missing or values are changed
	Deliveries map[uint64]Delivery `json:",omitempty"` // of its notifications, by Message.ID

	Inputs     []Input `json:",omitempty"` // in the order of its statement
	Definition uint32  `json:",omitempty"` // a checksum of the statement that it has run, before variables were replaced
}

// Input is how much data a table had for a run: all records of the period that the run asked for, whichever of them
// met its other conditions. It has up to two measures, Records and Bytes.
type Input struct {
	Table   string `json:",omitempty"` // "" for a path or a hidden table
	Records int64
	// Uncounted is set if Records is not known, because counting would have read files that the run did not need.
	Uncounted bool `json:",omitempty"`
	// Bytes has the size of the period's files for each format and compression. It is empty if no file is known to
	// belong to the period.
	Bytes map[string]int64 `json:",omitempty"`

	Days    int  `json:",omitempty"` // the length of the period; 0: not known, or less than a day
	AnyHour bool `json:",omitempty"` // the time of day of the run does not matter: it asked for past days, or no period
	Open    bool `json:",omitempty"` // the period may go on after the planned time, so that a late run finds more
	Endless bool `json:",omitempty"` // it even goes on for days
	Hidden  bool `json:",omitempty"` // the user of the run may not learn Records and Bytes

	Key string `json:"-"` // the same for inputs of one run that are the same records
}

// Variables returns the values of the run's ${run.…} variables.
func (e *Execution) Variables() Run {
	return Run{ID: e.Run, Name: e.Name, Time: e.Clock, Previous: e.Previous}
}

// State gives access, within one transaction, to the scheduled queries of a warehouse and their executions.
type State interface {
	// Queries returns all queries, sorted by name.
	Queries() ([]*Query, error)
	// PutQuery adds q or replaces the query with its name. It sets the ID if there is none.
	PutQuery(q *Query) error
	// DropQuery removes a query, its spans and its executions that have not begun.
	DropQuery(q *Query) error
	// Open returns the executions of a query that have not ended, oldest first.
	Open(query uint64) ([]*Execution, error)
	// History returns executions that have ended and were planned in (after, until]: the latest first, at most limit.
	History(query uint64, after, until time.Time, limit int) ([]*Execution, error)
	// Put stores e and sets its ID if there is none. It replaces an execution with the same key; use Find to check.
	Put(e *Execution) error
	// Find returns the execution that was planned for a time, open or ended, or nil.
	Find(query uint64, planned time.Time, repeat int) (*Execution, error)
	// Covered returns the spans of a query whose Until is not before since, sorted by Until. PutCovered replaces these spans.
	Covered(query uint64, since time.Time) ([]Span, error)
	PutCovered(query uint64, since time.Time, spans []Span) error
	// Logins reports whether a server with authentication has used the warehouse. SetLogins records that.
	Logins() bool
	SetLogins() error
	// Messages returns the notices that have not been delivered, oldest first.
	Messages() ([]*Message, error)
	// PutMessage adds or replaces a notice, and sets its ID if there is none. DropMessage removes it.
	PutMessage(m *Message) error
	DropMessage(id uint64) error
}

// Message is a queued notification that has not been delivered to its receiver yet.
type Message struct {
	ID       uint64
	To       string
	Attempts int
	After    time.Time // earliest time of the next attempt
	Notice   []byte    // JSON

	// The key of the execution that the notice reports. It is unset in notices queued by earlier releases.
	Query   uint64    `json:",omitempty"`
	Planned time.Time `json:",omitzero"`
	Repeat  int       `json:",omitempty"`
}

// Find returns the query called name. Names are case-insensitive.
func Find(s State, name string) (*Query, error) {
	all, err := s.Queries()
	if err != nil {
		return nil, err
	}
	names := make([]string, len(all))
	for i, q := range all {
		if names[i] = q.Name; strings.EqualFold(q.Name, name) {
			return q, nil
		}
	}
	return nil, diag.Errorf(diag.Unknown, "no scheduled query %q", name).WithHint("%s", diag.DidYouMean(strings.ToLower(name), names))
}

// FindVersion is like Find, but returns an error unless the query still has the given Version. "" accepts any.
func FindVersion(s State, name, version string) (*Query, error) {
	q, err := Find(s, name)
	switch {
	case version == "":
	case diag.KindOf(err) == diag.Unknown:
		return nil, diag.Errorf(diag.Conflict, "someone has deleted the report %q in the meantime", name)
	case err == nil && q.Version() != version:
		return nil, diag.Errorf(diag.Conflict, "someone has changed the report %q in the meantime", name).
			WithHint("look at it again, and then repeat your change")
	}
	return q, err
}

// Check returns an error if the schedule of q is invalid.
func (q *Query) Check(now time.Time) error {
	s, err := q.Schedule()
	if err != nil {
		return err
	}
	if s.Next(now).At.IsZero() {
		return diag.Errorf(diag.BadValue, "the schedule %q would never run: all its times are in the past", q.When)
	}
	return nil
}

// CheckProperties returns an error if props contains an unknown scheduled query property or an invalid value. Only the properties that a statement sets
// are checked, so that a stored query with an invalid value still runs and can be altered.
func CheckProperties(props map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(props)) {
		d := property.Schedules.Find(name)
		if d == nil {
			return diag.Errorf(diag.Unknown, "unknown scheduled query property %q", name).WithHint("%s", diag.DidYouMean(name, property.Schedules.Keys()))
		}
		if d.CheckProperty(name, props[name]) != nil {
			return diag.Errorf(diag.BadValue, "invalid property value: %s = %q", name, props[name]).WithHint("it must be %s", d.Wanted)
		}
	}
	return nil
}

// After returns the names of the queries that q waits for.
func (q *Query) After() []string {
	return property.After.Get(q.Props)
}

// Run holds the values of a run's variables. Times are wall-clock times in the schedule's zone; see Schedule.Clock.
type Run struct {
	ID, Name string
	Time     time.Time // when it was planned
	Previous time.Time // planned time of the last run before it that was not skipped
}
