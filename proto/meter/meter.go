// Package meter counts the requests that a statement sends to stores, and their bytes, by purpose. The stores count
// where a request leaves, so the meter also sees retries, data that was read ahead in vain, and abandoned attempts. The
// meter travels in the statement's context, and decides no result.
//
// Read Meter first.
package meter

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"strings"
	"sync"
)

// Purpose says why a request was sent. Its values are stored in the query history, and sent between nodes.
type Purpose string

// A store knows which requests are for Listing and Write. For a read, the caller names the purpose with For.
const (
	Listing   Purpose = "listing"   // lists a folder, or asks for the size and version of a file
	Index     Purpose = "index"     // reads a shared index
	Sample    Purpose = "sample"    // reads parts of files to infer, check or estimate something
	Scan      Purpose = "scan"      // reads files for their rows
	Abandoned Purpose = "abandoned" // read files for rows that were then dropped; see Meter.Abandon
	Other     Purpose = "other"     // reads anything else, such as markers or the metadata of a table
	Write     Purpose = "write"     // creates, copies, moves or removes a file
)

// Count is a number of requests, with the bytes of their bodies in both directions.
type Count struct {
	Requests int64 `json:"requests"`
	Bytes    int64 `json:"bytes"`
}

func (c Count) plus(d Count) Count { return Count{c.Requests + d.Requests, c.Bytes + d.Bytes} }

func (c Count) minus(d Count) Count { return Count{c.Requests - d.Requests, c.Bytes - d.Bytes} }

// Usage has a Count for each purpose that has had a request.
type Usage map[Purpose]Count

// Total returns the sum of all purposes.
func (u Usage) Total() (total Count) {
	for _, c := range u {
		total = total.plus(c)
	}
	return total
}

// BesidesScan returns the reads that a statement has made in addition to those of its scans.
func (u Usage) BesidesScan() Count { return u.Total().minus(u[Scan]).minus(u[Listing]).minus(u[Write]) }

// All yields the purposes that have had a request, in the order in which a statement usually needs them.
func (u Usage) All() iter.Seq2[Purpose, Count] {
	return func(yield func(Purpose, Count) bool) {
		for _, p := range [...]Purpose{Listing, Index, Sample, Scan, Abandoned, Other, Write} {
			if u[p] != (Count{}) && !yield(p, u[p]) {
				return
			}
		}
	}
}

// String returns a text such as "listing requests 2 (900 bytes), scan requests 20 (51200 bytes)".
func (u Usage) String() string {
	var parts []string
	for p, c := range u.All() {
		parts = append(parts, fmt.Sprintf("%s requests %d (%d bytes)", p, c.Requests, c.Bytes))
	}
	return strings.Join(parts, ", ")
}

// Meter holds the Usage of one statement. It is safe for concurrent use. The zero value is ready, and a nil *Meter
// counts nothing.
type Meter struct {
	// Outer also gets all counts. It is the meter of a task that runs several statements, and may be nil.
	Outer *Meter

	mu    sync.Mutex
	usage Usage
}

// Add counts requests and bytes.
func (m *Meter) Add(p Purpose, c Count) {
	if m == nil {
		return
	}
	m.Outer.Add(p, c)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.usage == nil {
		m.usage = Usage{}
	}
	m.usage[p] = m.usage[p].plus(c)
}

// Usage returns a copy of the counts so far.
func (m *Meter) Usage() Usage {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.usage)
}

// Take returns the counts so far, and resets them. A worker sends them to its coordinator.
func (m *Meter) Take() (taken Usage) {
	m.mu.Lock()
	defer m.mu.Unlock()
	taken, m.usage = m.usage, nil
	return taken
}

// Abandon moves the count of Scan to Abandoned, except for the part kept, whose rows the statement still uses.
func (m *Meter) Abandon(kept Count) {
	if dropped := m.Usage()[Scan].minus(kept); dropped != (Count{}) {
		m.Add(Scan, Count{}.minus(dropped))
		m.Add(Abandoned, dropped)
	}
}

// Account is the place where requests of one purpose are counted. The zero value counts nothing.
type Account struct {
	meter   *Meter
	purpose Purpose
}

// Add counts requests and bytes.
func (a Account) Add(c Count) { a.meter.Add(a.purpose, c) }

// Request counts one request.
func (a Account) Request() { a.meter.Add(a.purpose, Count{Requests: 1}) }

// Bytes counts n bytes that were sent or received.
func (a Account) Bytes(n int64) {
	if n > 0 {
		a.meter.Add(a.purpose, Count{Bytes: n})
	}
}

type contextKey struct{}

// NewContext returns a copy of ctx whose requests m counts. Its reads have the purpose Other.
func NewContext(ctx context.Context, m *Meter) context.Context {
	return context.WithValue(ctx, contextKey{}, Account{m, Other})
}

// For returns a copy of ctx whose reads have the purpose p.
func For(ctx context.Context, p Purpose) context.Context {
	if a := Reads(ctx); a.meter == nil || a.purpose == p {
		return ctx
	}
	return context.WithValue(ctx, contextKey{}, Of(ctx, p))
}

// FromContext returns the meter of ctx, or nil.
func FromContext(ctx context.Context) *Meter { return Reads(ctx).meter }

// Reads returns the account for the reads of ctx.
func Reads(ctx context.Context) Account {
	a, _ := ctx.Value(contextKey{}).(Account)
	return a
}

// Of returns the account of p in the meter of ctx.
func Of(ctx context.Context, p Purpose) Account { return Account{FromContext(ctx), p} }
