package gsheets

import (
	"context"
	"strconv"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

// The service has no conditional update, but a batch that names rows by their numbers is right only for the sheet that
// its writer has read. Such a batch therefore takes a turn: it creates a metadata entry whose ID derives from the
// number after the highest one that the writer found before reading. Of two writers with the same number the service
// accepts one, and the other reads again. Turns cover the whole spreadsheet, as formulas do.
const (
	turnKey   = "winnow-turn"
	keptTurns = 100 // how far a writer may fall behind and still be stopped
	turnTries = 30
	turnPause = 100 * time.Millisecond // is added to the longest pause after each try
)

var errOvertaken = diag.Errorf(diag.Conflict, "other statements keep changing the spreadsheet").
	WithHint("run the statement again")

// turns is what a writer knows of the turns so far.
type turns struct {
	next  int
	taken map[int]bool
}

func (a *appender) readTurns(ctx context.Context) (turns, error) {
	entries, err := a.search(ctx, metadataLookup{Key: turnKey})
	t := turns{taken: map[int]bool{}}
	for _, e := range entries {
		if n, err := strconv.Atoi(e.Value); err == nil {
			t.taken[n] = true
			t.next = max(t.next, n+1)
		}
	}
	return t, err
}

// take returns the ID of the entry of the next turn, and the requests that take it.
func (t *turns) take() (id int64, requests []update) {
	id = chunkID(turnKey, t.next, 0)
	requests = []update{createEntry(id, turnKey, strconv.Itoa(t.next))}
	if oldest := t.next - keptTurns; t.taken[oldest] {
		requests = append(requests, deleteMark(chunkID(turnKey, oldest, 0)))
	}
	return id, requests
}

// advance records that the service has accepted the requests of take.
func (t *turns) advance() {
	t.taken[t.next] = true
	t.next++
}

// checkTurn returns errOvertaken if another writer has taken the turn of p.
func (a *appender) checkTurn(ctx context.Context, p *placement) error {
	if p.turn == 0 {
		return nil
	}
	entries, err := a.search(ctx, metadataLookup{ID: p.turn})
	if len(entries) > 0 {
		return errOvertaken
	}
	return err
}

// giveWay waits for a random time, so that writers do not meet again.
func (a *appender) giveWay(ctx context.Context, try int) error {
	select {
	case <-time.After(time.Duration(a.c.machine.Rand() % uint64(time.Duration(try)*turnPause))):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
