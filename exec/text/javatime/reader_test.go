package javatime

import (
	"math/rand"
	"testing"
	"time"

	"github.com/winnowdb/winnow/proto/scaletest"
)

// readerCases are patterns with a text that each can parse.
var readerCases = []struct {
	compile       func(string) (*Format, error)
	pattern, text string
	isDerived     bool // a Reader derives other times of that hour from the text
}{
	{New, "yyyy-MM-dd HH:mm:ss", "2024-03-31 02:30:59", true},
	{New, "yyyyMMddHHmmssSSS", "20241027023059123", true},
	{New, "yyyy-MM-dd'T'HH:mm:ss.SSSSSSXXX", "9999-12-31T23:59:59.999999+01:30", true},
	{New, "yyyy-MM-dd hh:mm:ss a z", "2024-10-27 02:30:00 AM CEST", true},
	{New, "yyyy-MM-dd HH:mm:ss", "2024-03-31 24:00:00", false},
	{New, "yyyy-MM-dd hh:mm:ss", "2024-03-31 02:00:00", false},
	{New, "yyyy-MM-dd HH:mm:ss mm", "2024-03-31 02:30:59 30", false},
	{New, "yyyy-MM-dd HH:mm:ss[.SSS]", "2024-03-31 02:30:59.100", false},
	{New, "yyyy-MM-dd HH:['1']m:ss", "2024-03-31 02:20:59", false},
	{New, "yyyy-MM-dd HH Xmm:ss", "2024-03-31 02 +013030:59", false},
	{New, "yyyy-MM-dd HH:mm:ss A", "2024-03-31 02:30:59 1000", false},
	{NewSpark, "yyyy-MM-dd HH:mm", "2024-03-31 02:30", false},
	{NewSpark, "M/d/yy H:m:s", "3/1/24 2:3:4", true},
	{NewJoda, "dd/MMM/yyyy:HH:mm:ss.SSS Z", "02/Mar/2026:10:11:12.5 -0800", true},
	{NewMySQL, "%d/%b/%Y:%H:%i:%s +0000", "02/Mar/2026:10:11:12 +0000", true},
	{NewPercent, "%b %d %H:%M:%S", "Mar  3 10:11:12", true},
	{NewSimple, "yyyy-MM-dd HH:mm:ss", "2024-03-31 02:30:59", false},
	{lenientTable, "dd/MMM/yyyy:HH:mm:ss Z", "02/Mar/2026:10:11:12 +0000", true},
	{lenientTable, "yyyy-MM-dd HH:mm:ss,S VV", "2023-10-29 02:011:12,123456789 Asia/Tokyo", true},
	{NewTeradata, "yyyy-mm-dd hh24:mi:ss", "2024-03-31 02:30:59 ", false},
}

func lenientTable(pattern string) (*Format, error) { return NewTable(pattern, false) }

func TestReaderEqualsFullParsing(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	var shared Reader
	for _, c := range readerCases {
		f, err := c.compile(c.pattern)
		if err != nil {
			t.Fatal(err)
		}
		var first Reader
		if _, _, ok := first.Parse(f, []byte(c.text), berlin); !ok || (first.format != nil) != c.isDerived {
			t.Errorf("%s: %q is parsed: %t, and remembered: %t", c.pattern, c.text, ok, first.format != nil)
		}
		r, text := rand.New(rand.NewSource(1)), []byte(c.text)
		for range scaletest.Count(t, 20000) {
			const characters = "0123456789012345 :+-.A"
			text[r.Intn(len(text))] = characters[r.Intn(len(characters))]
			shared.misses = 0 // or it would seldom derive a time
			wantSec, wantNano, wantOK := f.Parse(text, berlin)
			if sec, nano, ok := shared.Parse(f, text, berlin); sec != wantSec || nano != wantNano || ok != wantOK {
				t.Fatalf("%s: %q is %d.%09d, %t; want %d.%09d, %t", c.pattern, text, sec, nano, ok, wantSec, wantNano, wantOK)
			}
			if !wantOK {
				copy(text, c.text)
			}
		}
	}
}

func BenchmarkReader(b *testing.B) {
	f, _ := lenientTable("dd/MMM/yyyy:HH:mm:ss Z")
	texts := [][]byte{[]byte("02/Mar/2026:10:11:12 +0000"), []byte("02/Mar/2026:10:11:13 +0000")}
	var r Reader
	for i := 0; b.Loop(); i++ {
		r.Parse(f, texts[i&1], time.UTC)
	}
}
