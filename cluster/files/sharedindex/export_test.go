package sharedindex

import (
	"fmt"
	"slices"
	"testing"

	"github.com/zeebo/xxh3"
)

// Digests returns a digest of the kinds in an index, and one of its summaries without the names of their files.
func Digests(t *testing.T, folder string) string {
	s := newSite(t)
	s.Folder = folder
	x := s.open()
	x.of(Kind{})
	var kinds, summaries []string
	for kind, segments := range x.segments {
		if e := segments[0].open().entries[0]; e.member.Version != 0 { // the entries of package timeindex have paths in them
			kinds = append(kinds, fmt.Sprint(kind))
			summaries = append(summaries, fmt.Sprint(e.data))
		}
	}
	for kind, segments := range x.terms {
		if !segments[0].open() {
			t.Fatal(segments[0].err)
		}
		page, err := segments[0].read(segments[0].termPages[0])
		s.check(err)
		kinds = append(kinds, fmt.Sprint(kind))
		summaries = append(summaries, fmt.Sprint(segments[0].roster.runs[0].blocks[0].notes, page))
	}
	if len(kinds) == 0 {
		t.Fatal("the index has no summaries")
	}
	slices.Sort(kinds)
	slices.Sort(summaries)
	digest := func(all []string) uint32 { return uint32(xxh3.HashString(fmt.Sprint(all))) }
	return fmt.Sprintf("%08x %08x", digest(kinds), digest(summaries))
}
