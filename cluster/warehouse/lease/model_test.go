package lease

import "testing"

// The model has one folder, and writers that each add one file and may replace the files that they have seen. A step is
// one request. A writer can stop for any time, or for good, and others may take it for dead at any moment. No step
// uses the reply to a conditional write, so a lost reply changes nothing; a repeated request is a step of its own.

const writers = 3

// set has a bit for each writer, and the bit oldFile.
type set uint8

const oldFile set = 1 << writers

type step uint8

const (
	putLease step = iota
	putPending
	join
	listFiles
	putFile
	putTombstone
	putClaim
	validate
	putOutcome
	readOutcome
	publish
	moveReplaced
	dropLease
	findGarbage
	dropGarbage
	ended

	undoFiles
	dropClaim
	dropPending

	// These steps settle a victim, and return to join.
	putAbort
	readAbort
	putVoid
	settleFiles
	settlePending
	settleLease
)

type modelWriter struct {
	at                           step
	victim                       uint8
	before, saw, garbage         set
	undoes, acknowledged, failed bool
}

type world struct {
	leased, pending, claimed, committed, aborted, void, files, tombstones set

	rows     set // what the commits so far must leave
	counted  set // the writes in rows
	suspects uint8
	w        [writers]modelWriter
}

// rules are the scenario, and the safeguard that it leaves out.
type rules struct {
	active, overwrites set
	suspects           uint8 // how often a writer is taken for dead
	without            string
}

func (s world) counts() set { return (^s.pending | s.committed) &^ s.void }

func (s world) visible() set {
	files := s.files & s.counts()
	for i, w := range s.w {
		if s.tombstones&s.counts()&(1<<i) != 0 {
			files &^= w.saw
		}
	}
	return files
}

func (s world) lost() set { return s.void | s.aborted&s.pending }

func (s *world) propose(r rules, outcome *set, write set) {
	if r.without == "the condition" {
		s.committed &^= write
		s.aborted &^= write
	}
	*outcome |= write &^ (s.committed | s.aborted)
}

func (s *world) undo(write set) {
	s.files &^= write
	s.tombstones &^= write
}

func (s *world) bury(i int) {
	if s.tombstones&s.counts()&(1<<i) != 0 {
		s.files &^= s.w[i].saw
		s.tombstones &^= 1 << i
	}
}

// write returns the world after the next step of writer i.
func (s world) write(r rules, i int) world {
	w, me := &s.w[i], set(1)<<i
	at := w.at
	w.at++
	expired := (s.aborted|s.void|^s.pending|^s.leased)&me != 0
	switch at {
	case putLease:
		s.leased |= me
	case putPending:
		s.pending |= me
	case join:
		w.before = s.claimed &^ s.pending
		if expired {
			w.at = undoFiles
		}
	case listFiles:
		if r.overwrites&me != 0 {
			w.saw = s.visible()
		}
	case putFile:
		s.files |= me
	case putTombstone:
		s.tombstones |= me & r.overwrites
	case putClaim:
		s.claimed |= me
	case validate:
		rivals := s.claimed & r.overwrites &^ (me | w.before | s.lost())
		if r.overwrites&me == 0 {
			rivals = 0
		}
		if expired || rivals&(s.counts()|(me-1)) != 0 {
			w.at = undoFiles
		} else if rivals != 0 && r.without != "waiting" {
			w.at = validate
		}
	case putOutcome:
		s.propose(r, &s.committed, me)
		if s.committed&^s.void&^s.counted&me != 0 {
			s.rows = s.rows&^w.saw | me
			s.counted |= me
		}
	case readOutcome:
		if s.lost()&me != 0 {
			w.at = undoFiles
		}
	case publish:
		s.pending &^= me
		w.acknowledged = true
	case moveReplaced:
		s.bury(i)
	case dropLease:
		s.leased &^= me
	case findGarbage:
		if open := s.leased & s.pending &^ s.void; open == 0 || r.without == "keeping claims" {
			w.garbage = (s.claimed | s.committed | s.aborted) &^ (s.leased | s.pending)
		}
	case dropGarbage:
		s.claimed &^= w.garbage
		s.committed &^= w.garbage
		s.aborted &^= w.garbage
		w.garbage, w.before = 0, 0
	case undoFiles:
		s.undo(me)
		w.failed, w.saw = true, 0
	case dropClaim:
		s.claimed &^= me
	case dropPending:
		s.pending &^= me
		w.at = dropLease
	}
	return s
}

// settle is like write, for a writer that has a victim.
func (s world) settle(r rules, i int) world {
	w := &s.w[i]
	at, victim := w.at, set(1)<<w.victim
	w.at++
	switch at {
	case putAbort:
		s.propose(r, &s.aborted, victim)
	case readAbort:
		w.undoes = s.lost()&victim != 0
		if r.without == "the second look" {
			w.undoes = s.aborted&victim != 0
		}
		if !w.undoes {
			w.at = settleFiles
		}
	case putVoid:
		if r.without != "the void" {
			s.void |= victim
		}
	case settleFiles:
		if w.undoes {
			s.undo(victim)
		} else {
			s.bury(int(w.victim))
		}
	case settlePending:
		s.pending &^= victim
	case settleLease:
		s.leased &^= victim
		w.at, w.victim, w.undoes = join, 0, false
	}
	return s
}

func (s world) successors(r rules, each func(world)) {
	for i, w := range s.w {
		switch {
		case r.active&(1<<i) == 0, w.at == ended:
		case w.at >= putAbort:
			each(s.settle(r, i))
		default:
			each(s.write(r, i))
		}
		if w.at == readOutcome || w.at == readAbort {
			repeated := s
			repeated.w[i].at--
			each(repeated)
		}
		if beats := w.at > join && w.at <= dropLease; beats {
			renewed := s
			renewed.leased |= 1 << i
			each(renewed)
		}
		for victim := range writers {
			if w.at == join && victim != i && s.leased&(1<<victim) != 0 && s.suspects < r.suspects {
				next := s
				next.w[i].at, next.w[i].victim = putAbort, uint8(victim)
				next.suspects++
				each(next)
			}
		}
	}
}

// violation returns the invariant that s breaks, or "".
func (s world) violation(r rules) string {
	if s.visible() != s.rows {
		return "readers do not see the committed rows"
	}
	if versions := s.rows & (r.overwrites | oldFile); versions&(versions-1) != 0 {
		return "the rows are doubled"
	}
	var done, failed set
	for i, w := range s.w {
		if counted := s.counted&(1<<i) != 0; w.acknowledged && !counted || w.failed && counted {
			return "a writer reports the wrong outcome"
		}
		if w.at == ended {
			done |= 1 << i
		}
		if w.failed {
			failed |= 1 << i
		}
	}
	needless := failed&^r.overwrites != 0 || failed != 0 && failed == r.overwrites
	switch {
	case needless && s.suspects == 0:
		return "a writer fails without a conflict"
	case done == r.active && (s.files != s.rows || s.leased|s.pending|s.claimed|s.tombstones != 0):
		return "files are left behind"
	}
	return ""
}

func explore(r rules) (states int, violation string) {
	todo := []world{{files: oldFile, rows: oldFile}}
	seen := map[world]bool{}
	for len(todo) > 0 && violation == "" {
		s := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		violation = s.violation(r)
		s.successors(r, func(next world) {
			if !seen[next] {
				seen[next] = true
				todo = append(todo, next)
			}
		})
	}
	return len(seen), violation
}

func TestModel(t *testing.T) {
	for _, r := range []rules{
		{0b011, 0b011, 4, ""}, {0b011, 0b001, 4, ""}, {0b011, 0, 4, ""}, {0b111, 0b111, 1, ""}, {0b111, 0b011, 1, ""},
		{0b011, 0b011, 1, "the condition"}, {0b011, 0b011, 1, "the void"}, {0b011, 0b011, 2, "the second look"},
		{0b011, 0b011, 0, "waiting"}, {0b011, 0b011, 0, "keeping claims"},
	} {
		states, violation := explore(r)
		t.Logf("%+v: %d states; %s", r, states, violation)
		if (violation == "") != (r.without == "") {
			t.Errorf("%+v: the violation is %q", r, violation)
		}
	}
}
