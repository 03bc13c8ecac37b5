package prefetch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
)

// text is what an object holds from off to end.
func text(o connectors.Object, off, end int64) []byte {
	b := make([]byte, end-off)
	for i := range b {
		b[i] = byte((off + int64(i)) * int64(len(o.Path)+7) >> 3)
	}
	return b
}

func open(_ context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	return io.NopCloser(bytes.NewReader(text(o, off, off+n))), nil
}

// left returns what a queue still holds.
func (q *Queue) left() string {
	q.mu.Lock()
	defer q.mu.Unlock()
	return fmt.Sprint(len(q.known), " announced, ", q.held, " bytes, ", len(q.active), " active")
}

// drained waits until nothing is held.
func drained(t *testing.T, q *Queue) {
	t.Helper()
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(time.Millisecond) {
		if q.left() == "0 announced, 0 bytes, 0 active" {
			return
		}
	}
	t.Errorf("left: %s", q.left())
}

// TestRead reads what several tasks have announced, and some that nobody has, in any order and not always to the end.
func TestRead(t *testing.T) {
	q, limit := New(open), NewLimit(time.Now)
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for task := range 6 {
		rnd := rand.New(rand.NewPCG(uint64(task), 1))
		var all []connectors.Range
		for i := range 40 {
			o := connectors.Object{Path: fmt.Sprintf("s3://b/%d/%d", task, i), Size: rnd.Int64N(100_000) + 1}
			if i%20 == 7 {
				o.Size += 3 * PartSize
			}
			all = append(all, connectors.Range{Object: o, Len: o.Size})
		}
		q.Expect(ctx, limit, all, task%2 == 0)
		wg.Go(func() {
			for i, r := range all {
				if i%5 == 4 {
					continue // left out, as by a join
				}
				src, ok := q.Open(ctx, limit, r.Object, 0, r.Size)
				if !ok {
					t.Errorf("%s was announced and is not known", r.Path)
					return
				}
				maxUnread := r.Size
				if i%7 == 3 {
					maxUnread /= 2
				}
				got, err := io.ReadAll(io.LimitReader(src, maxUnread))
				if err != nil || !bytes.Equal(got, text(r.Object, 0, maxUnread)) {
					t.Errorf("%s: %d bytes, want %d: %v", r.Path, len(got), maxUnread, err)
				}
				src.Close()
			}
		})
	}
	wg.Wait()
	cancel()
	drained(t, q)
}

// TestFew asks for little where the reader may stop soon, and gives up what is not read.
func TestFew(t *testing.T) {
	q, limit := New(open), NewLimit(time.Now)
	var all []connectors.Range
	for i := range 100 {
		all = append(all, connectors.Range{Object: connectors.Object{Path: fmt.Sprint("s3://b/", i), Size: 10}, Len: 10})
	}
	ctx, cancel := context.WithCancel(t.Context())
	q.Expect(ctx, limit, all, true)
	if got := q.left(); got != "100 announced, 8192 bytes, 0 active" { // two of the smallest buffers
		t.Error(got)
	}
	cancel()
	drained(t, q)
	if _, ok := q.Open(t.Context(), limit, all[0].Object, 0, 10); ok {
		t.Error("an object was given out after its announcement ended")
	}
}

// TestOutlives reads on after who announced the object is gone, as when two scans of a query read the same file.
func TestOutlives(t *testing.T) {
	more := make(chan struct{})
	q := New(func(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
		select {
		case <-more:
			return open(ctx, o, off, n)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	})
	limit, o := NewLimit(time.Now), connectors.Object{Path: "s3://b/a", Size: 5000}
	ctx, cancel := context.WithCancel(t.Context())
	q.Expect(ctx, limit, []connectors.Range{{Object: o, Len: o.Size}}, false)
	r, ok := q.Open(t.Context(), limit, o, 0, o.Size)
	if !ok {
		t.Fatal("not known")
	}
	cancel()
	close(more)
	if got, err := io.ReadAll(r); err != nil || len(got) != 5000 {
		t.Errorf("%d bytes, %v", len(got), err)
	}
	r.Close()
	drained(t, q)
}

// TestCancel ends a Read whose object does not come.
func TestCancel(t *testing.T) {
	q := New(func(ctx context.Context, _ connectors.Object, _, _ int64) (io.ReadCloser, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})
	ctx, cancel := context.WithCancel(t.Context())
	r, ok := q.Open(ctx, NewLimit(time.Now), connectors.Object{Path: "s3://b/a", Size: 5 * PartSize}, 0, 5*PartSize)
	if !ok {
		t.Fatal("a long range is read by parts")
	}
	time.AfterFunc(time.Millisecond, cancel)
	if _, err := r.Read(make([]byte, 1)); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	r.Close()
	drained(t, q)
}

// TestLimit follows the places from the first on.
func TestLimit(t *testing.T) {
	now := time.Unix(0, 0)
	l := NewLimit(func() time.Time { return now })
	trip := func(refused int) { // as many requests as there are places, a reader waiting
		n := int(l.slots)
		for range n {
			if err := l.Enter(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		l.Want(1)
		defer l.Want(-1)
		for i := range n {
			if i < refused {
				l.Refused()
			}
			l.Leave(i >= refused)
		}
	}
	want := func(what string, least, maxUnread float64) {
		t.Helper()
		if l.slots < least || l.slots > maxUnread {
			t.Errorf("%s: %v places, want %v to %v", what, l.slots, least, maxUnread)
		}
	}
	trip(0)
	want("good answers", usualSlots, usualSlots)
	for range 5 {
		trip(0)
	}
	want("for long", maxSlots, maxSlots)
	trip(maxSlots)
	want("all refused", maxSlots/2, maxSlots/2)
	trip(0)
	want("soon after", maxSlots/2+1, maxSlots/2+3)
	now = now.Add(calm)
	trip(0)
	want("later", maxSlots, maxSlots)
	for range 20 {
		trip(int(l.slots))
	}
	want("refused for long", minSlots, minSlots)

	for range minSlots {
		if err := l.Enter(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(time.Millisecond, cancel)
	if err := l.Enter(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("a request beyond the places: %v", err)
	}
	l.Leave(true)
	if err := l.Enter(t.Context()); err != nil {
		t.Error(err)
	}
}

// With room for no part or for one, a reader still gets all bytes.
func TestShortMemory(t *testing.T) {
	o := connectors.Object{Path: "s3://b/x", Size: 2*PartSize + 100}
	want := text(o, 5, o.Size)
	for room, peak := range map[int64]int64{1: 0, PartSize: PartSize} {
		statement := budget.NewProcess(budget.Levels{Queue: room}, nil).Statement(nil)
		ctx := budget.NewContext(t.Context(), statement)
		q, limit := New(open), NewLimit(time.Now)
		q.Expect(ctx, limit, []connectors.Range{{Object: o, Len: o.Size}}, false)
		src, _ := q.Open(ctx, limit, o, 5, o.Size-5)
		got, err := io.ReadAll(src)
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d bytes, %v", len(got), err)
		}
		src.Close()
		drained(t, q)
		if statement.Peak() != peak || statement.Used() != 0 {
			t.Errorf("room for %d bytes: %d were used, and %d are left", room, statement.Peak(), statement.Used())
		}
	}
}

func TestFetchStaysWithinMemory(t *testing.T) {
	const size = 1 << 16
	o := connectors.Object{Path: "s3://b/x", Size: 2 * size}
	statement := budget.NewProcess(budget.Levels{Queue: size}, nil).Statement(nil)
	ctx := budget.NewContext(t.Context(), statement)
	q, limit := New(open), NewLimit(time.Now)
	first := q.Fetch(ctx, limit, connectors.Range{Object: o, Len: size})
	second := q.Fetch(ctx, limit, connectors.Range{Object: o, Off: size, Len: size})
	if !first.Start() || second.Start() {
		t.Fatal("there is room for exactly one part")
	}
	for _, off := range []int64{size - 1, 5} {
		if got, err := first.Bytes(ctx, off); err != nil || !bytes.Equal(got, text(o, off, size)) {
			t.Errorf("%d bytes from %d: %v", len(got), off, err)
		}
	}
	if unsent, sent := second.Release(), first.Release(); unsent != 0 || sent != size {
		t.Errorf("%d and %d bytes have arrived", sent, unsent)
	}
	drained(t, q)
	if statement.Peak() != size || statement.Used() != 0 {
		t.Errorf("%d bytes were used, and %d are left", statement.Peak(), statement.Used())
	}
}
