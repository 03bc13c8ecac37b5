package budget

import (
	"context"
	"time"
)

// These are a guess at the buffers of a task, and at what each column adds to them. Without it, any number of tasks
// could start before the first has allocated anything.
const taskBytes, columnBytes = 16 << 20, 32 << 10

// The columns of a task are charged at most 1/widestPart of the memory, since there may be few rows.
const widestPart = 4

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
// started. columns is the width of its widest rows. Unless there is an error, the caller calls end after the task.
func (b *Budget) StartTask(ctx context.Context, columns int) (end func(), err error) {
	if b == nil || b.statement == nil {
		return func() {}, nil
	}
	s, p := b.statement, b.statement.process
	bytes := min(int64(columns)*columnBytes, p.levels.Fail/widestPart)
	isFirst := false
	s.firstTask.Do(func() {
		isFirst = true
		err = p.takeTurn(ctx, func(overdue bool) bool { return s.tryTask(bytes, overdue) })
	})
	if !isFirst {
		err = p.await(ctx, func() bool { return s.tryTask(bytes, true) })
	}
	if err != nil {
		return nil, err
	}
	p.relieve(s)
	return func() { s.endTask(bytes) }, nil
}

// tryTask counts a new task if there is room for it, or if the statement is entitled to one and has none.
func (s *statement) tryTask(bytes int64, entitled bool) bool {
	p := s.process
	p.mu.Lock()
	defer p.mu.Unlock()
	crowded := p.levels.Queue > 0 && (p.tasks*taskBytes >= p.levels.Queue || p.load()+bytes > p.levels.Spill)
	mustRun := entitled && s.tasks == 0
	if crowded && !mustRun {
		return false
	}
	s.tasks++
	p.tasks++
	s.budget.add(bytes)
	return true
}

func (s *statement) endTask(bytes int64) {
	s.budget.add(-bytes)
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
