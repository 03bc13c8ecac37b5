package querytest

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors"
)

// This file reads the segments of an index of one small file. Package sharedindex describes their formats, which never
// change once they are released.

const segmentChecksumBytes = 8

// digestsOfIndex returns a digest of the kinds in an index, and one of its summaries without the names of their files.
func digestsOfIndex(t *testing.T, folder string) string {
	folder = filepath.Join(folder, connectors.IndexFolder)
	segments, err := os.ReadDir(folder)
	if err != nil {
		t.Fatal(err)
	}
	var kinds, summaries []string
	for _, segment := range segments {
		var format, headBytes int
		var kind []byte
		var skipped string
		name := strings.ReplaceAll(segment.Name(), "_", " ")
		_, err := fmt.Sscanf(name, "%d %x %s %s %s %s %d", &format, &kind, &skipped, &skipped, &skipped, &skipped, &headBytes)
		if err != nil {
			t.Fatalf("%s: %v", segment.Name(), err)
		}
		data, err := os.ReadFile(filepath.Join(folder, segment.Name()))
		if err != nil {
			t.Fatal(err)
		}
		read := firstEntry
		if format == 2 {
			read = firstTerms
		}
		if summary, ok := read(t, data, headBytes); ok {
			kinds, summaries = append(kinds, fmt.Sprint(sharedindex.Kind(kind))), append(summaries, summary)
		}
	}
	if len(kinds) == 0 {
		t.Fatal("the index has no summaries")
	}
	slices.Sort(kinds)
	slices.Sort(summaries)
	digest := func(all []string) uint32 { return uint32(xxh3.HashString(fmt.Sprint(all))) }
	return fmt.Sprintf("%08x %08x", digest(kinds), digest(summaries))
}

// firstEntry returns the data of the first entry in a segment of format 1. It leaves out those of package timeindex,
// which have paths in them and no version.
func firstEntry(t *testing.T, segment []byte, directoryBytes int) (summary string, ok bool) {
	directory := decompressedVarints(t, segment[:directoryBytes-segmentChecksumBytes])
	directory.skip(directory.number()) // the stripes
	directory.skip(1)                  // the name of the file
	version := directory.number()
	directory.skip(3) // the span and the size of the filter
	return fmt.Sprint(directory.bytes()), version != 0
}

// firstTerms returns the notes of the first block in a segment of format 2, and its only page of terms.
func firstTerms(t *testing.T, segment []byte, headBytes int) (summary string, ok bool) {
	headStart := len(segment) - headBytes
	head := varints(segment[headStart : len(segment)-segmentChecksumBytes])
	roster := decompressedVarints(t, head.bytes())
	if len(head) != 4 {
		t.Fatalf("the head has the lengths of %d pages of terms, want 1", len(head)/4)
	}
	page := segment[headStart-int(binary.LittleEndian.Uint32(head)) : headStart-segmentChecksumBytes]
	roster.skip(1 + 6 + 2 + 4) // the number of files, their page, the counts of the first run, and the place of its block
	return fmt.Sprint(string(roster.bytes()), page), true
}

// varints is the unread part of a sequence of numbers and of byte strings with their lengths.
type varints []byte

func decompressedVarints(t *testing.T, compressed []byte) varints {
	data, err := s2.Decode(nil, compressed)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func (v *varints) number() uint64 {
	n, size := binary.Uvarint(*v)
	*v = (*v)[size:]
	return n
}

func (v *varints) skip(count uint64) {
	for range count {
		v.number()
	}
}

func (v *varints) bytes() []byte {
	length := v.number()
	data := (*v)[:length]
	*v = (*v)[length:]
	return data
}
