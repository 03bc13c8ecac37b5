package sharedindex

import (
	"slices"

	"github.com/winnowdb/winnow/exec/prune/summary"
)

// This file asks the index which files have a term, without a listing of the table.

// CountMatches returns the number of files, including deleted ones, that a lookup in a kind of terms may match. ok is
// false if a segment cannot tell.
func (x *Index) CountMatches(kind Kind, l *summary.Lookup) (count int, ok bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	isForeign := func(s *termSegment) bool { return !s.isAbove(x.rootPath) }
	_, count, ok = x.matches(slices.DeleteFunc(slices.Clone(x.termsOf(kind)), isForeign), l)
	return count, ok
}

// matches returns the numbers of the files that a lookup may match in each of the segments, and how many they are.
func (x *Index) matches(segments []*termSegment, l *summary.Lookup) (_ map[*termSegment][]int, count int, ok bool) {
	for _, s := range segments {
		s.isAnnounced, s.listedBytes = true, max(s.listedBytes, s.object.Size) // all its files are wanted
	}
	files := map[*termSegment][]int{}
	for _, s := range segments {
		a := x.answerOf(s, l)
		if a == nil || s.err != nil {
			return nil, 0, false
		}
		files[s] = s.filesOf(a)
		count += len(files[s])
	}
	return files, count, true
}

// Candidates returns the FileHash of each covered file of r that a lookup in a kind of terms may match, among others.
// ok is false if there are more than most, or if a segment cannot tell, as when it has been merged since r was written.
func (x *Index) Candidates(r *KeyRanges, kind Kind, l *summary.Lookup, most int) (hashes []uint64, ok bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	var segments []*termSegment
	for _, name := range r.terms {
		if name.kind != kind {
			continue
		}
		at := slices.IndexFunc(x.terms[kind], func(s *termSegment) bool { return s.unique == name.unique })
		if at < 0 {
			return nil, false
		}
		segments = append(segments, x.terms[kind][at])
	}
	files, count, ok := x.matches(segments, l)
	if !ok || count > most {
		return nil, false
	}
	x.inAll(segments, func(s *termSegment) {
		var pages []int
		for _, file := range files[s] {
			pages = append(pages, file/filesPerPage)
		}
		s.readFiles(slices.Compact(pages)...)
	})
	for _, s := range segments {
		if s.err != nil {
			return nil, false
		}
		for _, file := range files[s] {
			hashes = append(hashes, s.roster.pages[file/filesPerPage].ids[file%filesPerPage].hash)
		}
	}
	return hashes, true
}

// filesOf returns the numbers of the files for which blockFilter.MayMatch can be true.
func (s *termSegment) filesOf(a *answer) (files []int) {
	for _, run := range s.roster.runs {
		number := run.firstBlock
		for file := range run.files {
			mayMatch := false
			for _, b := range run.blocks {
				mayMatch = mayMatch || b.overfull || a.matching.has(number) || (b.Count > 1 && a.touched.has(number))
				number++
			}
			if mayMatch {
				files = append(files, run.firstFile+file)
			}
		}
	}
	return files
}
