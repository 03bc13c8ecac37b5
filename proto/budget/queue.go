package budget

import (
	"context"
	"time"
)

// taskBytes is a guess at the buffers of a task. Without it, any number of tasks could start before the first has
// allocated anything.
const taskBytes = 16 << 20

// A statement that is first in the queue starts after longestTurn even if memory is still short. It may well be small,
// and those that hold the memory may spill for hours, or wait for the same client.
const longestTurn = 250 * time.Millisecond

// Admit delays a new statement while memory is short.
func (p *Process) Admit(ctx context.Context) error {
	if p == nil || p.hasSpare(0) {
		return nil
	}
	return p.takeTurn(ctx, func(overdue bool) bool { return overdue || p.hasSpare(0) })
}

// StartTask waits until there is memory for another task of b's statement. While memory is short, the first task
// queues like a new statement, and the others run one at a time. A task must therefore not wait for one that has not
// started. Unless there is an error, the caller calls end when the task is over.
func (b *Budget) StartTask(ctx context.Context) (end func(), err error) {
	if b == nil || b.statement == nil {
		return func() {}, nil
	}
	s, p := b.statement, b.statement.process
	s.firstTask.Do(func() {
		err = p.takeTurn(ctx, s.tryTask)
		end = s.endTask
	})
	if end == nil {
		err = p.await(ctx, func() bool { return s.tryTask(true) })
	}
	return s.endTask, err
}

// tryTask counts a new task if there is room for it, or if the statement is entitled to one and has none.
func (s *statement) tryTask(entitled bool) bool {
	p := s.process
	p.mu.Lock()
	defer p.mu.Unlock()
	crowded := p.levels.Queue > 0 && (p.tasks*taskBytes >= p.levels.Queue || p.above(p.levels.Spill))
	mustRun := entitled && s.tasks == 0
	if crowded && !mustRun {
		return false
	}
	s.tasks++
	p.tasks++
	return true
}

func (s *statement) endTask() {
	p := s.process
	p.mu.Lock()
	defer p.mu.Unlock()
	s.tasks--
	p.tasks--
	close(p.taskEnded)
	p.taskEnded = make(chan struct{})
}

// takeTurn waits to be first in the queue, and then until try succeeds.
func (p *Process) takeTurn(ctx context.Context, try func(overdue bool) bool) error {
	select {
	case p.entrance <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-p.entrance }()
	began := time.Now()
	return p.await(ctx, func() bool { return try(time.Since(began) >= longestTurn) })
}

// retryEvery is how soon waiters notice memory that was released in the middle of a task.
const retryEvery = 25 * time.Millisecond

func (p *Process) await(ctx context.Context, try func() bool) error {
	for {
		p.mu.Lock()
		taskEnded := p.taskEnded
		p.mu.Unlock()
		if try() {
			return nil
		}
		select {
		case <-taskEnded:
		case <-time.After(retryEvery):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
