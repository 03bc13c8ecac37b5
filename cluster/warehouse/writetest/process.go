package writetest

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// stallTime is how long a stalled process stands still. Others take it for dead meanwhile.
const stallTime = 12 * time.Second

var errCutOff = diag.Errorf(diag.Unavailable, "the process is killed or stalled")

// Process is the bucket as one process reaches it. It is a connectors.Store that behaves like S3.
//
// A request has two steps, the way there and the way back, and each takes time. The exceptions are heartbeats, ListDir
// and the lookup of one object: their callers hold a mutex, and synctest's clock stops while a goroutine waits for one.
type Process struct {
	Name string
	Set  *connectors.Set // has only this store

	world *World
	seed  uint64

	// The mutex of the world guards these.
	steps        int
	faults       map[int]func() // by the step at which they occur
	killed       bool
	stalledUntil time.Time
}

// Process returns a new process without faults.
func (w *World) Process(name string) *Process {
	p := &Process{Name: name, world: w, seed: w.Rand.Uint64(), faults: map[int]func(){}}
	p.Set = visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"s3": p}})
	return p
}

// PlanFaults may stall the process, kill it, or both, within the given number of steps.
func (p *Process) PlanFaults(steps int) {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	rnd := p.world.Rand
	stall := func() { p.stalledUntil = time.Now().Add(stallTime) }
	kill := func() { p.killed = true }
	for _, fault := range []func(){stall, stall, kill} {
		if rnd.IntN(3) == 0 {
			p.faults[p.steps+rnd.IntN(steps)] = fault
		}
	}
}

// Revive ends the faults of the process.
func (p *Process) Revive() {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	p.killed = false
	clear(p.faults)
}

// Err returns an error if the process has been killed.
func (p *Process) Err() error {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	if p.killed {
		return errCutOff
	}
	return nil
}

// step waits for 1 to 64 ms, and until the end of a stall.
func (p *Process) step() {
	p.world.mu.Lock()
	if fault := p.faults[p.steps]; fault != nil {
		fault()
	}
	p.steps++
	stall := max(0, time.Until(p.stalledUntil))
	p.world.mu.Unlock()
	// A generator that the goroutines of the process shared would make the delays depend on Go's scheduler.
	rnd := rand.New(rand.NewPCG(p.seed, uint64(time.Now().UnixNano())))
	least := int64(time.Millisecond) << rnd.IntN(6)
	time.Sleep(stall + time.Duration(least+rnd.Int64N(least)))
}

// request calls serve atomically, between two steps. A kill in the second step loses the reply.
func (p *Process) request(ctx context.Context, what string, serve func() error) error {
	p.step()
	if err := p.instantRequest(ctx, what, serve); err != nil {
		return err
	}
	p.step()
	return p.Err()
}

func (p *Process) instantRequest(ctx context.Context, what string, serve func() error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	if p.killed {
		return errCutOff
	}
	p.world.logf("%s: %s", p.Name, what)
	return serve()
}

// heartbeat is a request that is lost during a stall.
func (p *Process) heartbeat(ctx context.Context, what string, serve func() error) error {
	return p.instantRequest(ctx, what+" (heartbeat)", func() error {
		if time.Now().Before(p.stalledUntil) {
			return errCutOff
		}
		return serve()
	})
}
