package diskcache

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"math"
	"slices"
)

// A new entry takes over at most this much from the one that it replaces, the newest members first. Members about deleted files fall out that way.
const (
	mostKeptMembers = 8 << 10
	mostKeptBytes   = 256 << 20
)

// Writer writes members of an entry. It is for one goroutine, and it must end with Commit or Abort. If the entry cannot be written, or grows beyond
// half of the cache, it is given up silently. A nil *Writer writes nothing.
type Writer struct {
	draft   draft
	table   string
	seed    uint32
	places  []place // of the members that have ended
	current place
	begun   bool
	header  [blockHeaderBytes]byte
}

// Update returns a writer that adds members to an entry, or replaces them. It returns nil if nothing can be written at present.
func (c *Cache) Update(k Key) *Writer {
	if !c.writable() || c.Limit() < 2*diskBlock {
		return nil
	}
	name := c.name(k)
	return &Writer{draft: draft{c: c, name: name}, table: k.Table, seed: nameSeed(name)}
}

// Active reports whether the writer still stores what it is given. If not, the caller need not prepare more blocks.
func (w *Writer) Active() bool { return w != nil && !w.draft.ended }

// Begin begins a member. One that was begun and has not ended is dropped.
func (w *Writer) Begin(m Member) {
	if w.Drop(); w.Active() {
		w.current, w.begun = place{Member: m, offset: w.draft.size()}, true
	}
}

// Block adds a block to the member that was begun. It does not keep b.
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

// End ends the member that was begun. It may have no blocks.
func (w *Writer) End() {
	if w.Active() && w.begun {
		w.places, w.begun = append(w.places, w.current), false
	}
}

// Drop takes back the member that was begun.
func (w *Writer) Drop() {
	if w.Active() && w.begun {
		w.draft.cut(w.current.offset)
		w.begun = false
	}
}

// Commit stores the members that have ended, together with those of the present entry that have other names. If two writers of an entry commit at
// the same time, the members of one of them may be lost.
func (w *Writer) Commit() {
	if w.Drop(); !w.Active() || len(w.places) == 0 {
		w.Abort()
		return
	}
	// Of members with the same name, the last one counts.
	slices.Reverse(w.places)
	slices.SortStableFunc(w.places, byName)
	w.places = slices.CompactFunc(w.places, func(a, b place) bool { return a.Name == b.Name })
	w.keepOthers()
	w.draft.write(w.index())
	w.draft.commit()
}

// Abort stores nothing. It does nothing after Commit.
func (w *Writer) Abort() {
	if w != nil {
		w.draft.abort()
	}
}

func byName(a, b place) int { return cmp.Compare(a.Name, b.Name) }

// keepOthers copies the members of the present entry that the writer has not replaced. Their checksums are copied with them, so damage is still
// found when they are read.
func (w *Writer) keepOthers() {
	old, _ := w.draft.c.openEntry(w.draft.name) // a damaged one has no members
	if old == nil {
		return
	}
	defer old.Close()
	others := slices.DeleteFunc(old.places, func(p place) bool {
		_, replaced := slices.BinarySearchFunc(w.places, p, byName)
		return replaced
	})
	slices.SortFunc(others, func(a, b place) int { return cmp.Compare(a.offset, b.offset) })
	index := int64(len(w.places)*placeBytes + len(w.table) + trailerBytes)
	room := min(mostKeptBytes, w.draft.c.Limit()/2-w.draft.size()-index)
	for _, p := range others[:min(len(others), mostKeptMembers)] {
		if room -= p.length + placeBytes; room < 0 || !w.copyMember(old, p) {
			break
		}
	}
	slices.SortFunc(w.places, byName)
}

func (w *Writer) copyMember(from *Entry, p place) bool {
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
	w.places = append(w.places, place{p.Member, start, p.length})
	return w.Active()
}

// index returns the parts of the file that follow the blocks.
func (w *Writer) index() []byte {
	le := binary.LittleEndian
	b := make([]byte, 0, len(w.places)*placeBytes+len(w.table)+trailerBytes)
	for _, p := range w.places {
		b = le.AppendUint64(le.AppendUint64(b, p.Name), p.Version)
		b = le.AppendUint64(le.AppendUint64(b, uint64(p.offset)), uint64(p.length))
	}
	b = append(b, w.table...)
	b = le.AppendUint32(le.AppendUint32(b, uint32(len(w.places))), uint32(len(w.table)))
	return le.AppendUint32(b, crc32.Update(w.seed, castagnoli, b))
}
