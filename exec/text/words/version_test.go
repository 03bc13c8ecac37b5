package words

import (
	"encoding/binary"
	"hash/fnv"
	"strings"
	"testing"
	"unicode"
)

func TestWordCharactersAreThoseOfStoredIndexes(t *testing.T) {
	const released = 0xd1a06afbe16d11d7 // by the tables of Go 1.26, which built versions 0.3.0 and 0.4.0
	digest := fnv.New64a()
	for r := range unicode.MaxRune + 1 {
		if inWord(r) {
			digest.Write(binary.LittleEndian.AppendUint64(nil, uint64(r)|uint64(fold(r))<<32))
		}
	}
	if got := digest.Sum64(); got != released {
		t.Errorf("the characters of words or their cases have changed: got %#x", got)
	}
}

func TestEveryCaseOfAWordIsFound(t *testing.T) {
	for r := range unicode.MaxRune + 1 {
		if unicode.SimpleFold(r) == r {
			continue
		}
		text := "ab" + string(r) + "cd"
		for _, converted := range []string{strings.ToLower(text), strings.ToUpper(text)} {
			if s := (Sought{AnyOf: []Pattern{Equal(converted)}, Steps: Cased}); !s.MayComeFrom(text) {
				t.Errorf("a search for %+q skips %+q", converted, text)
			}
		}
	}
}
