package backoff

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loop := New(func(err error) bool { return err == io.EOF }, func(_ error, attempts int) time.Duration {
			return Delay(2*time.Second, 6*time.Second, attempts, 0)
		})
		for _, last := range []error{nil, io.ErrClosedPipe} {
			var seconds []float64
			err := loop(t.Context(), func(p Progress) error {
				if seconds = append(seconds, p.ElapsedTime().Seconds()); p.Attempts() < 5 {
					return io.EOF
				}
				return last
			})
			if err != last || !slices.Equal(seconds, []float64{0, 1, 3, 6, 9}) {
				t.Errorf("%v after attempts at %v, want %v", err, seconds, last)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		started := time.Now()
		if err := loop(ctx, func(Progress) error { return io.EOF }); !errors.Is(err, context.DeadlineExceeded) || time.Since(started) != 2*time.Second {
			t.Errorf("%v after %v", err, time.Since(started))
		}
	})
}

func TestWatchShowsAFailureDuringALongPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w Watch
		pauses := []time.Duration{1: lasting / 2, 2: time.Minute}
		loop := New(func(error) bool { return true }, func(_ error, attempts int) time.Duration { return pauses[attempts] })
		ctx, cancel := context.WithCancel(w.Context(t.Context()))
		ended := make(chan error)
		go func() { ended <- loop(ctx, func(Progress) error { return io.EOF }) }()
		for _, want := range []error{nil, io.EOF} {
			time.Sleep(lasting / 3)
			if got := w.Failure(); !errors.Is(got, want) {
				t.Errorf("the failure is %v, want %v", got, want)
			}
		}
		cancel()
		if err := <-ended; w.Failure() != nil {
			t.Errorf("after %v, the failure is still %v", err, w.Failure())
		}
	})
}
