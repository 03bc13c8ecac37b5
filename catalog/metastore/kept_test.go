package metastore

import (
	"context"
	"errors"
	"testing"
	"time"
)

// TestChangedAfterFailure: what this process has changed is asked for again at once, although the metastore was away a moment before.
func TestChangedAfterFailure(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	clock := func() time.Time { return now }
	var k kept[string]
	get := func(answer string, err error) string {
		t.Helper()
		got, _ := k.get(context.Background(), clock, func(context.Context) (string, error) { return answer, err })
		return got
	}
	if got := get("before", nil); got != "before" {
		t.Fatalf("got %q", got)
	}
	now = now.Add(time.Hour)
	if got := get("", errors.New("away")); got != "before" {
		t.Fatalf("while the metastore is away: got %q, want the last answer", got)
	}
	now = now.Add(time.Second)
	k.change()
	if got := get("after", nil); got != "after" {
		t.Errorf("after a change: got %q, want the new answer", got)
	}
}

// TestChangedWhileAsked: who waits for an answer gets it, even if another statement's change keeps it from being stored.
func TestChangedWhileAsked(t *testing.T) {
	var k kept[int]
	got, err := k.get(t.Context(), time.Now, func(context.Context) (int, error) {
		k.change()
		return 7, nil
	})
	if got != 7 || err != nil {
		t.Errorf("got %d, %v", got, err)
	}
}
