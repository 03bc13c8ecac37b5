package catalog

import (
	"context"
	"maps"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"
)

// Memory is an in-memory Source, used for temporary tables and in tests.
type Memory struct {
	mu    sync.Mutex
	snap  *Snapshot
	parts map[[2]string]*Registry // by database and table
}

// NewMemory returns a Source that begins with snap.
func NewMemory(snap *Snapshot) *Memory {
	return &Memory{snap: snap, parts: map[[2]string]*Registry{}}
}

// Load returns the snapshot.
func (m *Memory) Load(context.Context) (*Snapshot, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.snap, nil
}

// Partitions returns all registered partitions. It ignores the pruner.
func (m *Memory) Partitions(_ context.Context, t *Table, _ Pruner) (arrow.Record, int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	parts := m.registry(t).Parts()
	return PartitionRecord(t, parts), len(parts), nil
}

// Partition returns the registered partition with these values, or nil.
func (m *Memory) Partition(_ context.Context, t *Table, values []Value) (*PartitionSpec, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.registry(t).Get(values), nil
}

func nameOf(t *Table) [2]string { return [2]string{t.Database, t.Name} }

func (m *Memory) registry(t *Table) *Registry {
	if r := m.parts[nameOf(t)]; r != nil {
		return r
	}
	return NewRegistry(nil)
}

// Apply applies the changes in order and stops at the first error.
func (m *Memory) Apply(_ context.Context, changes ...Change) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range changes {
		if err := m.apply(c); err != nil {
			return err
		}
	}
	return nil
}

func (m *Memory) apply(c Change) error {
	next, err := m.snap.Apply(c)
	if err != nil {
		return err
	}
	if t := TableOf(m.snap, c); t != nil {
		r := m.registry(t)
		put, drop, err := ChangePartitions(t, r.Get, c)
		if err != nil {
			return err
		}
		m.parts[nameOf(t)] = r.with(put, drop)
	}
	renamed := maps.Clone(m.parts)
	if c, ok := c.(ReplaceTable); ok && c.Old.FullName() != c.New.FullName() {
		renamed[nameOf(c.New)] = Relocate(c.Old, c.New, m.registry(c.Old))
		delete(renamed, nameOf(c.Old))
	}
	if c, ok := c.(CreateTable); ok && c.Replace {
		delete(renamed, nameOf(c.Table))
	}
	for name := range m.parts {
		if next.Table(name[0], name[1]) == nil {
			delete(renamed, name)
		}
	}
	m.snap, m.parts = next, renamed
	return nil
}

// TableOf returns the table whose partitions c changes, or nil if c is not a change to partitions.
func TableOf(s *Snapshot, c Change) *Table {
	switch c := c.(type) {
	case AddPartitions:
		return s.Table(c.Database, c.Name)
	case DropPartitions:
		return s.Table(c.Database, c.Name)
	case ReplacePartition:
		return s.Table(c.Database, c.Name)
	}
	return nil
}

// Relocate updates the partitions in r after a table was renamed and its folder was moved. old and t are the table before and after the rename. A
// partition that was in its default folder under old gets the default folder under t.
func Relocate(old, t *Table, r *Registry) *Registry {
	if old.Location == t.Location {
		return r
	}
	parts := make([]PartitionSpec, len(r.Parts()))
	for i, p := range r.Parts() {
		if p.Location == old.PartitionLocation(p.Values) {
			p.Location = t.PartitionLocation(p.Values)
		}
		parts[i] = p
	}
	return NewRegistry(parts)
}
