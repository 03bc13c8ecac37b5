package textscan

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestQuotedScansAgree(t *testing.T) {
	values := []string{"", "", "a", "some more text", `""`, `"a,b"`, `a\b`, `"a""b"`, `"\\\""`, "\"\r\n\"", `a"`, "\x00"}
	delimiters := []string{"\n", "\r\n", "\r", ";"}
	r := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		var text []byte
		own := ";\n\r"[r.IntN(3)]
		ends := []Terminators{LineBreaks(true), LineBreaks(false), {One: own, Other: own}}[r.IntN(3)]
		kinds, width := 1+r.IntN(len(values)), 1<<r.IntN(8)
		for range r.IntN(1 << r.IntN(12)) {
			delimiter := ","
			if r.IntN(width) == 0 {
				delimiter = delimiters[r.IntN(len(delimiters))]
				if ends.One == ends.Other && r.IntN(20) > 0 {
					delimiter = string(own)
				}
			}
			text = append(text, values[r.IntN(1+r.IntN(kinds))]+delimiter...)
		}
		q := Quoting{Sep: ',', Quote: '"', Escape: "\\\x00"[r.IntN(2)], Doubled: r.IntN(4) > 0}
		fields := slices.Sorted(slices.Values(r.Perm(width)[:r.IntN(width+1)]))
		got, want := NewQuotedScanner(q, ends, fields), NewQuotedScanner(q, ends, fields)
		words := want.scanPortable(want.begin(text))
		if got.scan(got.begin(text)) != words || !slices.Equal(definedWords(got, words, fields), definedWords(want, words, fields)) {
			t.Fatalf("%+v, %+v, fields %v: the records of %q differ", q, ends, fields, text)
		}
		blocks := (want.records[words+recordBefore] + BlockSize) / BlockSize
		if !slices.Equal(got.special[:blocks], want.special[:blocks]) {
			t.Fatalf("%+v, %+v: the special bytes of %q differ", q, ends, text)
		}
	}
}

// definedWords returns the words of the records of s, without those for missing fields.
func definedWords(s *QuotedScanner, words int, fields []int) (defined []uint32) {
	for record := range slices.Chunk(s.records[:words], s.stride) {
		defined = append(defined, record[:recordHeader]...)
		for _, field := range fields {
			if field < int(record[recordFields]) {
				defined = append(defined, record[s.slots[field]:][:2]...)
			}
		}
	}
	return append(defined, s.records[words+recordBefore])
}

func TestQuotedRunHasInnerBreaks(t *testing.T) {
	q := Quoting{Sep: ',', Quote: '"', FoldsBreaks: true}
	s := NewQuotedScanner(q, Terminators{One: '|', Other: '|'}, []int{1})
	if records, _, _ := s.Scan([]byte("1,a|2,b\nc|")); records != 1 {
		t.Errorf("%d records, but the second has a line break outside quotes", records)
	}
	if records, _, _ := s.Scan([]byte("1,\"a\nb\"|2,\"c\r\nd\"|3,\"e|f\"|")); records != 2 {
		t.Fatalf("%d records, want 2", records)
	}
	from, to := []uint32{0}, []uint32{0}
	if text, _ := s.Values(1, []uint32{1}, from, to); string(text[from[0]:to[0]]) != "c\nd" {
		t.Errorf("the second value is %q", text[from[0]:to[0]])
	}
}

func TestQuotedRunEnds(t *testing.T) {
	s := NewQuotedScanner(Quoting{Sep: ',', Quote: '"', Escape: '\\', Doubled: true}, LineBreaks(false), []int{1})
	for _, c := range []struct {
		run, rest string
		records   int
	}{
		{"a,\"b,\"\"\\\"\"\r\n\nc\r1,2,3\n", "", 4},
		{"a\r\n", "no terminator", 1},
		{"a\r\n", "5\" disk\nb\n", 1},
		{"", "\"two\nlines\"\n", 0},
		{strings.Repeat("a\r\n", runRecords), "b\r\n", runRecords},
	} {
		records, size, full := s.Scan([]byte(c.run + c.rest))
		if records != c.records || size != len(c.run) || full != (records == runRecords) {
			t.Errorf("%q: %d records of %d bytes, full: %t", c.run+c.rest, records, size, full)
		}
	}
}
