// Package progress counts the work that a statement does outside of tasks: listing folders, and changing the partitions of an external catalog. The
// counters travel in the statement's context.
//
// Read Counters first.
package progress

import (
	"context"
	"sync/atomic"
)

// Counters holds the progress counters of one statement. Several goroutines may use them. A nil *Counters counts nothing.
type Counters struct{ listed, sent atomic.Int64 }

// Counts are the values of Counters at one moment.
type Counts struct {
	Listed         int64 `json:"listed,omitempty"`          // files and folders that stores have returned
	PartitionsSent int64 `json:"partitions_sent,omitempty"` // to a metastore, to be added or dropped
}

type contextKey struct{}

// NewContext returns ctx with c.
func NewContext(ctx context.Context, c *Counters) context.Context {
	return context.WithValue(ctx, contextKey{}, c)
}

// FromContext returns the counters of ctx, or nil.
func FromContext(ctx context.Context) *Counters {
	c, _ := ctx.Value(contextKey{}).(*Counters)
	return c
}

// Listed counts n files or folders.
func (c *Counters) Listed(n int) {
	if c != nil {
		c.listed.Add(int64(n))
	}
}

// PartitionsSent counts n partitions that were sent to a metastore to be added or dropped, and for which it has responded.
func (c *Counters) PartitionsSent(n int) {
	if c != nil {
		c.sent.Add(int64(n))
	}
}

// Counts returns the current values.
func (c *Counters) Counts() Counts { return Counts{c.listed.Load(), c.sent.Load()} }
