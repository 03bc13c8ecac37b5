package diskcache

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"math"
	"slices"
)

// Limits on how much an updated entry carries over from the entry that it replaces. The newest members are copied first, so members for deleted files
// are eventually dropped.
const (
	maxCopiedMembers = 8 << 10
	maxCopiedBytes   = 256 << 20
)

// Writer writes members of an entry. It is not safe for concurrent use, and it must end with Commit or Abort. If the entry cannot be written, or grows
// beyond half of the cache, it is silently discarded. A nil *Writer writes nothing.
type Writer struct {
	draft     draft
	joint     *jointEntry // nil: the writer belongs to no Team
	table     string
	seed      uint32
	extents   []extent // of the members that have ended
	inherited int      // the number of extents that other writers of the Team have written
	current   extent
	begun     bool
	header    [blockHeaderBytes]byte
}

// Update returns a writer that adds members to an entry, or replaces them. It returns nil if nothing can be written at present.
func (c *Cache) Update(k Key) *Writer {
	if !c.writable() || c.Limit() < 2*diskBlock {
		return nil
	}
	name := c.name(k)
	return &Writer{draft: draft{c: c, name: name}, table: k.Table, seed: nameSeed(name)}
}

// Revise updates an entry with members that depend on its old ones. The revisions of one process take turns.
func (c *Cache) Revise(k Key, change func(old *Entry, w *Writer)) {
	c.revising.Lock()
	defer c.revising.Unlock()
	old, w := c.Entry(k), c.Update(k)
	defer old.Close()
	change(old, w)
	w.Commit()
}

// Active reports whether the writer still stores the blocks that it is given. If not, the caller need not prepare more blocks.
func (w *Writer) Active() bool { return w != nil && !w.draft.ended }

// Begin starts a new member. If the previous member was not ended, it is dropped.
func (w *Writer) Begin(m Member) {
	if w.Drop(); w.Active() {
		w.current, w.begun = extent{Member: m, offset: w.draft.size()}, true
	}
}

// Block adds a block to the current member. It does not retain b.
func (w *Writer) Block(b []byte) {
	if !w.Active() || !w.begun {
		return
	}
	if uint64(len(b)) > math.MaxUint32 {
		w.Drop()
		return
	}
	binary.LittleEndian.PutUint32(w.header[:], uint32(len(b)))
	binary.LittleEndian.PutUint32(w.header[4:], blockSum(w.seed, w.current.Member, w.current.length, b))
	w.draft.write(w.header[:])
	w.draft.write(b)
	w.current.length += blockHeaderBytes + int64(len(b))
}

// Offset returns where the next block begins within the current member.
func (w *Writer) Offset() int64 { return w.current.length }

// End completes the current member, which may have no blocks.
func (w *Writer) End() {
	if w.Active() && w.begun {
		w.extents, w.begun = append(w.extents, w.current), false
	}
}

// Drop discards the current member.
func (w *Writer) Drop() {
	if w.Active() && w.begun {
		w.draft.cut(w.current.offset)
		w.begun = false
	}
}

// Commit stores the completed members. It also retains those members of the existing entry that they do not replace. If two writers commit the same
// entry at the same time, the members of one of them may be lost, unless both belong to one Team.
func (w *Writer) Commit() {
	w.Drop()
	if w != nil && w.joint != nil {
		w.joint.end(w)
		return
	}
	if !w.Active() || len(w.extents) == 0 {
		w.Abort()
		return
	}
	// If several members have the same name, the last one wins.
	slices.Reverse(w.extents)
	slices.SortStableFunc(w.extents, byName)
	w.extents = slices.CompactFunc(w.extents, func(a, b extent) bool { return a.Name == b.Name })
	w.copyOthers()
	w.draft.write(w.index())
	w.draft.commit()
}

// Abort discards everything that was written. It does nothing after Commit.
func (w *Writer) Abort() {
	if w == nil {
		return
	}
	if w.joint != nil && w.inherited > 0 {
		if w.Drop(); len(w.extents) > w.inherited {
			w.draft.cut(w.extents[w.inherited].offset)
		}
		w.extents = w.extents[:w.inherited]
	} else {
		w.draft.abort()
	}
	if w.joint != nil {
		w.joint.end(w)
	}
}

func byName(a, b extent) int { return cmp.Compare(a.Name, b.Name) }

// copyOthers carries over the members of the existing entry, except for those that w has replaced. Their checksums are copied too, so corruption is
// still detected when the members are read.
func (w *Writer) copyOthers() {
	old, _ := w.draft.c.openEntry(w.draft.name) // a damaged one has no members
	if old == nil {
		return
	}
	defer old.Close()
	others := slices.DeleteFunc(old.extents, func(p extent) bool {
		_, replaced := slices.BinarySearchFunc(w.extents, p, byName)
		return replaced
	})
	slices.SortFunc(others, func(a, b extent) int { return cmp.Compare(a.offset, b.offset) })
	index := int64(len(w.extents)*extentBytes + len(w.table) + trailerBytes)
	room := min(maxCopiedBytes, w.draft.c.Limit()/2-w.draft.size()-index)
	for _, p := range others[:min(len(others), maxCopiedMembers)] {
		if room -= p.length + extentBytes; room < 0 || !w.copyMember(old, p) {
			break
		}
	}
	slices.SortFunc(w.extents, byName)
}

func (w *Writer) copyMember(from *Entry, p extent) bool {
	start := w.draft.size()
	for done := int64(0); done < p.length && w.Active(); {
		b, err := from.read(p.offset+done, min(p.length-done, bufferBytes-blockHeaderBytes))
		if err != nil {
			w.draft.cut(start)
			return false
		}
		w.draft.write(b)
		done += int64(len(b))
	}
	w.extents = append(w.extents, extent{p.Member, start, p.length})
	return w.Active()
}

// index returns the encoded index, table name and trailer, which follow the blocks in the entry's file.
func (w *Writer) index() []byte {
	le := binary.LittleEndian
	b := make([]byte, 0, len(w.extents)*extentBytes+len(w.table)+trailerBytes)
	for _, p := range w.extents {
		b = le.AppendUint64(le.AppendUint64(b, p.Name), p.Version)
		b = le.AppendUint64(le.AppendUint64(b, uint64(p.offset)), uint64(p.length))
	}
	b = append(b, w.table...)
	b = le.AppendUint32(le.AppendUint32(b, uint32(len(w.extents))), uint32(len(w.table)))
	return le.AppendUint32(b, crc32.Update(w.seed, castagnoli, b))
}
