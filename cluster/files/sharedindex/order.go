package sharedindex

import (
	"slices"

	"github.com/winnowdb/winnow/connectors/stores/diskcache"
)

// This file sorts the entries of format 1 into segments by time. ANALYZE adds them in the order of the listing, so with
// a folder for each account every segment spans the whole archive, and a query for one hour would read them all.

const (
	// A sorted segment ends after segmentSeconds, unless it has fewer than leastEntries.
	segmentSeconds, leastEntries = 14 * 24 * 3600, 1024
	// Entries whose spans exceed longSeconds get segments of their own, since they would stretch those of the others.
	longSeconds = 30 * 3600
	// smallBytes is the size of a directory that costs little more than its request.
	smallBytes = 16 << 10
	// mergedAtOnce is the number of segments that a merge reads together, and holds even beyond its memory.
	mergedAtOnce = 4
)

// sortSegments merges the table's segments that overlap in time, until few have entries for any one time.
func (x *Index) sortSegments() {
	for hasWritten := x.written >= leastEntries; x.writeError() == nil; {
		if hasWritten {
			x.segments = nil
		}
		before := x.written
		for kind := range x.batches {
			for _, group := range dueForSorting(slices.DeleteFunc(slices.Clone(x.of(kind)), x.staysInPlace)) {
				x.sortGroup(group)
			}
		}
		if hasWritten = x.written > before; !hasWritten {
			return
		}
	}
}

// staysInPlace reports whether s may not be sorted, or would not gain by it.
func (x *Index) staysInPlace(s *segment) bool {
	hasStripes := s.object.Size > s.head+checksumBytes
	isShort := s.lastStart() <= s.from
	mayReplace := s.owner == x.owner && !x.givenUp[s.id()] && !s.isUnusable
	wouldGain := !isShort && s.tag() != longTag
	return !mayReplace || hasStripes || !wouldGain
}

// lastStart returns a time up to which the entries of a sorted segment certainly go on to begin.
func (n name) lastStart() int64 { return n.to - longSeconds }

// needsCutting reports whether a segment is worth sorting by itself.
func (n name) needsCutting() bool {
	return n.tag() != sortedTag && n.head > 2*smallBytes && n.to-n.from > 2*segmentSeconds
}

// dueForSorting returns groups of the segments, which are in the order of time. Those of a group share a time. The
// segments that they only overlap are left out, so a few late files do not cause the archive to be rewritten.
func dueForSorting(segments []*segment) (groups [][]*segment) {
	var open []*segment
	for _, s := range segments {
		endsBefore := func(earlier *segment) bool { return earlier.lastStart() <= s.from }
		if slices.ContainsFunc(open, endsBefore) && isDue(open) {
			groups, open = append(groups, open), nil
		}
		open = append(slices.DeleteFunc(open, endsBefore), s)
	}
	if isDue(open) {
		groups = append(groups, open)
	}
	return groups
}

// isDue reports whether segments that share a time make a query for that time read much more than it needs.
func isDue(segments []*segment) bool {
	var bytes, largest int64
	for _, s := range segments {
		if s.needsCutting() {
			return true
		}
		bytes, largest = bytes+s.head, max(largest, s.head)
	}
	return bytes > 2*max(largest, 2*smallBytes)
}

// sortGroup replaces segments with sorted ones. It merges as many at a time as fit in memory.
func (x *Index) sortGroup(group []*segment) {
	for len(group) > 0 && x.writeError() == nil {
		var inputs []*segment
		var entries []entry
		for bytes := int64(0); len(group) > 0 && bytes < x.room; {
			some := group[:min(len(group), mergedAtOnce)]
			group = group[len(some):]
			fetch(some...)
			for _, s := range some {
				if d := s.open(); d != nil {
					inputs, entries, bytes = append(inputs, s), append(entries, d.entries...), bytes+d.bytes()
				}
				s.trim()
			}
		}
		if len(inputs) > 1 || (len(inputs) == 1 && inputs[0].needsCutting()) {
			x.writeSorted(inputs[0].kind, entries)
			for _, s := range inputs {
				x.remove(&s.segmentFile)
			}
		}
	}
}

// writeSorted writes entries without their repetitions, as segments that follow each other in time.
func (x *Index) writeSorted(kind Kind, entries []entry) {
	var long []entry
	seen := make(map[diskcache.Member]bool, len(entries))
	entries = slices.DeleteFunc(entries, func(e entry) bool {
		isRepeated, isLong := seen[e.member], e.To-e.From > longSeconds
		if seen[e.member] = true; isLong && !isRepeated {
			long = append(long, e)
		}
		return isRepeated || isLong
	})
	for tag, rest := range map[uint64][]entry{sortedTag: entries, longTag: long} {
		slices.SortFunc(rest, byTime)
		for len(rest) > 0 && x.writeError() == nil {
			count := firstSegment(rest)
			x.err, rest = x.write(kind, rest[:count], tag), rest[count:]
		}
	}
}

// firstSegment returns how many of the sorted entries go into one segment.
func firstSegment(entries []entry) (count int) {
	for bytes := int64(0); count < min(len(entries), segmentEntries) && bytes < segmentBytes/2; count++ {
		leavesEnough := count >= leastEntries && len(entries)-count >= leastEntries/2
		if leavesEnough && entries[count].From-entries[0].From > segmentSeconds {
			break
		}
		bytes += entries[count].bytes()
	}
	return count
}
