package diskcache

import "sync"

// Team combines writers that update the same entry at the same time, such as those of the tasks of one query. The
// last of them to end publishes the members of all. The zero value is ready for use, and is safe for concurrent use.
type Team struct {
	mu      sync.Mutex
	entries map[string]*jointEntry
}

// jointEntry is an entry that a Team is writing.
type jointEntry struct {
	team  *Team
	users int // writers that have not left yet; guarded by team.mu

	mu        sync.Mutex
	open      int     // writers that have not ended
	collector *Writer // has the members of those that have ended; nil: there are none
}

// Update is like Cache.Update. If other writers have ended, the new one continues their file, which saves a copy.
func (t *Team) Update(c *Cache, k Key) *Writer {
	w := c.Update(k)
	if w == nil {
		return nil
	}
	j := t.join(w.draft.name)
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.collector.Active() {
		w, j.collector = j.collector, nil
		w.inherited = len(w.extents)
	}
	w.joint = j
	j.open++
	return w
}

func (t *Team) join(name string) *jointEntry {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.entries == nil {
		t.entries = map[string]*jointEntry{}
	}
	if t.entries[name] == nil {
		t.entries[name] = &jointEntry{team: t}
	}
	t.entries[name].users++
	return t.entries[name]
}

func (t *Team) leave(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.entries[name].users--
	if t.entries[name].users == 0 {
		delete(t.entries, name)
	}
}

// end takes over the completed members of w, which is unusable afterwards.
func (j *jointEntry) end(w *Writer) {
	defer j.team.leave(w.draft.name)
	own := *w
	own.joint = nil
	*w = Writer{draft: draft{ended: true}}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.collector = merged(j.collector, &own)
	j.open--
	if j.open == 0 {
		j.collector.Commit()
		j.collector = nil
	}
}

// merged returns a writer with the members of a and b. It copies the smaller of the two.
func merged(a, b *Writer) *Writer {
	switch {
	case !a.Active():
		return b
	case !b.Active():
		return a
	case a.draft.size() < b.draft.size():
		a, b = b, a
	}
	start := a.draft.size()
	a.draft.failIf(b.draft.copyTo(&a.draft))
	for _, p := range b.extents {
		a.extents = append(a.extents, extent{p.Member, start + p.offset, p.length})
	}
	b.Abort()
	return a
}
