// Package model predicts the rows of tables after a history (a sequence of statements), without using any of winnow's code. It also generates the
// statements.
//
// Rows are stored in folders, and tables point to folders. A killed statement or two concurrent statements can have several correct outcomes, so the
// model is a set of possible states. Each query result eliminates the states that contradict it. The history is incorrect when no state is left. Steps
// whose outcome the manual leaves unspecified are not run.
//
// Read States first, then Step.
package model

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// The numbers of the warehouses. Steps run in First and Second. Observer only has one table over each shared folder.
const (
	First = iota
	Second
	Observer
	Warehouses
)

// Command is the action that a step performs.
type Command string

// The commands. PutFile and those after it act on the warehouse from outside winnow.
const (
	SQL      Command = ""
	Vacuum   Command = "vacuum"
	RunNow   Command = "report run"
	RunDue   Command = "report run-due"
	Backfill Command = "report backfill"
	Backup   Command = "backup"
	Restore  Command = "restore"
	Adopt    Command = "restore --adopt"

	PutFile     Command = "another program writes a file"
	NextDay     Command = "a day passes"
	Copy        Command = "cp -r of the first warehouse"
	SaveCatalog Command = "the catalog is copied"
	PutBack     Command = "the copy of the catalog is put back"
	BeginRead   Command = "a slow query begins"
	EndRead     Command = "the slow query ends"
)

// Step is a statement or a command.
type Step struct {
	Warehouse int
	User      string
	Kind      string // one of Kinds
	Command   Command
	// Text holds the statements, with SharedRoot and FolderOf for paths. For PutFile it is the content, for BeginRead the table.
	Text     string
	Path     string // of PutFile, Backup and Restore, below SharedRoot
	From, To int    // days of Backfill, counted from the beginning of the history

	Killable   bool // it has one commit, or can be resumed
	Concurrent bool // it may run beside another step

	number  int
	uses    []string // tables and shared folders
	appends bool     // it only adds rows that it does not read
	apply   func(*effect) verdict
}

// Number returns what tells the step from the others of its history.
func (s *Step) Number() int { return s.number }

// Describe returns the step's command and its arguments as text.
func (s *Step) Describe() string {
	switch s.Command {
	case PutFile:
		return fmt.Sprintf("%s %s %q", s.Command, s.Path, s.Text)
	case Backfill:
		return fmt.Sprintf("%s of days %d to %d", s.Command, s.From, s.To)
	}
	return strings.TrimSpace(string(s.Command) + " " + s.Text + s.Path)
}

// Exports reports whether the step writes to a folder that is given by its path and not through a table.
func (s *Step) Exports() bool {
	return s.Kind == "unload" || strings.Contains(s.Text, "overwrite directory")
}

// Resumption returns the step that completes s after s has been killed, or nil if s is atomic.
func (s *Step) Resumption() *Step {
	if s.Command != RunNow && s.Command != RunDue && s.Command != Backfill {
		return nil
	}
	next := *s
	next.Command, next.apply = RunDue, (*effect).runDue
	return &next
}

// FollowsDirectly reports whether s can run directly after the given killed step. That requires the model to be valid for s even if no cleanup has
// happened in between.
func (s *Step) FollowsDirectly(killed *Step) bool {
	hasPlaceholder := strings.Contains(s.Text, folderMark) || strings.Contains(s.Text, EntryMark)
	return s.Warehouse == killed.Warehouse && s.Killable && !hasPlaceholder
}

// SharedRoot is the placeholder in Step.Text for the folder that all warehouses share.
const SharedRoot = "$SHARED"

// FolderOf returns the placeholder in Step.Text for the current location of a table.
func FolderOf(table string) string { return folderMark + "(" + table + ")" }

const folderMark = "$FOLDER"

// verdict is the required outcome of a step. When verdicts on parts of a step are combined, the greater one wins.
type verdict int

const (
	succeeds verdict = iota
	mayFail
	fails
	unspecified
)

// when returns v if the condition holds.
func when(condition bool, v verdict) verdict {
	if condition {
		return v
	}
	return succeeds
}

// effect holds the context for applying one step to one state.
type effect struct {
	scope
	number         int
	killed         bool
	exporter       string   // of the files that it writes from now on
	output         string   // likewise
	divided        bool     // likewise
	written        []string // folders
	choices, asked uint
}

// either returns the branch to take at a point where two behaviours are both correct. The step is applied once for each combination of such choices.
func (e *effect) either() bool {
	e.asked++
	return e.choices>>(e.asked-1)&1 == 1
}

// outcomes calls f with each state that the step can lead to. The state is meaningless if the verdict says that the step must fail.
func (s *state) outcomes(step *Step, killed bool, f func(*state, verdict)) {
	for choices, asked := uint(0), uint(0); choices < 1<<asked; choices++ {
		e := &effect{scope: s.clone().scope(step.Warehouse, step.User), number: step.number, killed: killed, choices: choices}
		var v verdict
		if e.borrows && slices.ContainsFunc(step.uses, inDatabase) {
			v = onBorrowed(step)
		} else if v = step.apply(e); v < fails && !e.defined() {
			v = unspecified
		}
		asked = max(asked, e.asked)
		f(e.state, v)
	}
}

// without returns the state that results from s if a step does not commit. Such a step may still leave empty folders behind. The argument next is the
// state that a commit would have produced.
func (s *state) without(next *state) *state {
	out := s.clone()
	touch := func(have, wanted folders) {
		for folder := range wanted {
			if _, ok := have[folder]; !ok {
				have[folder] = nil
			}
		}
	}
	touch(out.shared, next.shared)
	for i := range out.warehouses {
		touch(out.warehouses[i].inside, next.warehouses[i].inside)
	}
	return out
}

// States are the states that agree with all query results so far.
type States []*state

// Or returns the union of the receiver and the given states.
func (all States) Or(more ...*state) States {
	for _, s := range more {
		if !slices.ContainsFunc(all, func(have *state) bool { return reflect.DeepEqual(have, s) }) {
			all = append(slices.Clip(all), s)
		}
	}
	return all
}

// Outcome is how a step has ended.
type Outcome int

// The outcomes.
const (
	Succeeded Outcome = iota
	Refused
	Conflicted // refused because of a concurrent step
	Killed
)

// After returns the states that are possible after step has finished with the given outcome.
func (all States) After(step *Step, outcome Outcome) (out States) {
	for _, s := range all {
		s.outcomes(step, outcome == Killed, func(next *state, v verdict) {
			if v < fails && (outcome == Succeeded || outcome == Killed) {
				out = out.Or(next)
			}
			if outcome == Refused && v != succeeds || outcome == Conflicted || outcome == Killed {
				out = out.Or(s.without(next))
			}
		})
	}
	return out
}

// AfterBoth returns the possible states after the concurrent steps a and b have ended with the outcomes ofA and ofB. These are the states after running
// the steps serially in either order. A step may fail with a conflict only if the other step succeeds and uses the same rows.
func (all States) AfterBoth(a, b *Step, ofA, ofB Outcome) States {
	if ofA == Conflicted && (ofB != Succeeded || !all.meet(a, b)) {
		ofA = Refused
	}
	if ofB == Conflicted && (ofA != Succeeded || !all.meet(a, b)) {
		ofB = Refused
	}
	return all.After(a, ofA).After(b, ofB).Or(all.After(b, ofB).After(a, ofA)...)
}

// meet reports whether two steps use the same table or folder, other than by both appending to it.
func (all States) meet(a, b *Step) bool {
	used := func(step *Step) []string {
		names := slices.Clone(step.uses)
		for _, s := range all {
			for _, name := range step.uses {
				if t, ok := s.warehouses[step.Warehouse].tables[name]; ok {
					names = append(names, t.folders()...)
				}
			}
		}
		return names
	}
	ofB := used(b)
	return !(a.appends && b.appends) && slices.ContainsFunc(used(a), func(x string) bool {
		return slices.ContainsFunc(ofB, func(y string) bool { return overlap(x, y) })
	})
}

// Specifies reports whether the manual specifies the outcome of step. If a concurrent step is passed as other, the outcomes of both must be specified
// regardless of which runs first.
func (all States) Specifies(step, other *Step) bool {
	if other != nil {
		return all.Specifies(step, nil) && all.Specifies(other, nil) &&
			all.After(step, Killed).Specifies(other, nil) && all.After(other, Killed).Specifies(step, nil)
	}
	return all.worst(step) != unspecified
}

// Refuses reports whether the step must fail in some state.
func (all States) Refuses(step *Step) bool { return all.worst(step) == fails }

func (all States) worst(step *Step) (worst verdict) {
	for _, s := range all {
		s.outcomes(step, false, func(_ *state, v verdict) { worst = max(worst, v) })
	}
	return worst
}

// Query is SELECT * from a table.
type Query struct {
	Warehouse   int
	User, Table string
}

// Failure is the result of a query that fails.
const Failure = "an error"

// Answer returns the canonical form of a query result with the given rows. The values within a row are separated by |.
func Answer(rows []string) string { return fmt.Sprintf("%q", slices.Sorted(slices.Values(rows))) }

func (s *state) answer(q Query) string {
	in := s.scope(q.Warehouse, q.User)
	t, ok := in.tables[q.Table]
	if !ok || !in.may(t, selecting) || in.stranded(t) {
		return Failure
	}
	var lines []string
	for _, r := range in.rows(q.Table, t) {
		cells := []string{fmt.Sprint(r.id), r.text}
		if t.extra {
			cells = append(cells, "NULL")
		}
		if t.partitioned {
			cells = append(cells, partitionValues[r.p:r.p+1])
		}
		lines = append(lines, strings.Join(cells, "|"))
	}
	return Answer(lines)
}

// Answers returns the possible results of q.
func (all States) Answers(q Query) (answers []string) {
	for _, s := range all {
		answers = append(answers, s.answer(q))
	}
	slices.Sort(answers)
	return slices.Compact(answers)
}

// Answering returns the states in which q returns the given result.
func (all States) Answering(q Query, answer string) States {
	return slices.DeleteFunc(slices.Clone(all), func(s *state) bool { return s.answer(q) != answer })
}

// Queries returns a query for each table, with the administrator's queries first.
func (all States) Queries(warehouse int) (queries []Query) {
	names, users := tableNames[:], []string{Admin, ann, bob}
	if warehouse == Observer {
		names, users = observedNames(), users[:1]
	}
	borrows := slices.ContainsFunc(all, func(s *state) bool { return s.warehouses[warehouse].borrows })
	for _, user := range users {
		for _, name := range names {
			if !borrows || !inDatabase(name) {
				queries = append(queries, Query{warehouse, user, name})
			}
		}
	}
	return queries
}

// Begin returns the initial state, which has no tables, and the steps that prepare the warehouses.
func Begin() (States, []*Step) {
	s := &state{shared: folders{}, backups: map[string]warehouse{}}
	var steps []*Step
	for i := range s.warehouses {
		s.warehouses[i] = warehouse{catalog: catalog{tag: i + 1, known: map[int]bool{}, tables: map[string]table{}}, inside: folders{}}
		step := &Step{Warehouse: i, User: Admin, Text: createRole, apply: func(*effect) verdict { return succeeds }}
		if i == Observer {
			step = observe()
		}
		steps = append(steps, step)
	}
	return States{s}, steps
}
