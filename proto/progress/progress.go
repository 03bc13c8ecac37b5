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

// NewContext returns a copy of ctx that carries c.
func NewContext(ctx context.Context, c *Counters) context.Context {
	return context.WithValue(ctx, contextKey{}, c)
}

// FromContext returns the counters of ctx, or nil.
func FromContext(ctx context.Context) *Counters {
	c, _ := ctx.Value(contextKey{}).(*Counters)
	return c
}

// Listed adds n to the number of files and folders that have been listed.
func (c *Counters) Listed(n int) {
	if c != nil {
		c.listed.Add(int64(n))
	}
}

// PartitionsSent adds n to the number of partitions for which a metastore has answered a request to add or drop them.
func (c *Counters) PartitionsSent(n int) {
	if c != nil {
		c.sent.Add(int64(n))
	}
}

// Counts returns the current values.
func (c *Counters) Counts() Counts { return Counts{c.listed.Load(), c.sent.Load()} }
