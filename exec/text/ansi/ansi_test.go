package ansi

import (
	"bytes"
	"regexp"
	"testing"
)

func TestLocate(t *testing.T) {
	for _, c := range []struct{ written, part, want string }{
		{"\x1b[31merror\x1b[0m: x", "error", "\x1b[31merror\x1b[0m"},
		{"[\x1b[1m\x1b[38;5;9mwarn \x1b[m]", "warn", "\x1b[1m\x1b[38;5;9mwarn"},
		{"a \x1b[1mb\x1b[0m c\x1b(B\x1b[m", "a b", "a \x1b[1mb\x1b[0m"},
		{"\x1b[2Ka\x1b[1mb", "b", "\x1b[1mb"},
		{"\x1b[1ma\x1b]b\x1b[3", "\x1b]b\x1b[3", "\x1b]b\x1b[3"},
		{"\x1b[1m\x1b[0ma", "", "\x1b[1m\x1b[0m"},
	} {
		at := bytes.Index(Strip([]byte(c.written)), []byte(c.part))
		if from, to := Locate([]byte(c.written), at, at+len(c.part)); at < 0 || c.written[from:to] != c.want {
			t.Errorf("%q in %q is at %d to %d, want %q", c.part, c.written, from, to, c.want)
		}
	}
}

func FuzzStrip(f *testing.F) {
	code := regexp.MustCompile(`\x1b(?:\[[0-?]*[A-Za-z]|\(B)`)
	for _, seed := range []string{"", "a", "\x1b", "\x1b[", "\x1b\x1b[m", "a\x1b[1;31mb\x1b[0m\x1b[Kc", "\x1b[1 m\x1b(B"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, written []byte) {
		plain := Strip(written)
		if want := code.ReplaceAll(written, nil); !bytes.Equal(plain, want) {
			t.Fatalf("%q gives %q, want %q", written, plain, want)
		}
		if from, to := Locate(written, 0, len(plain)); from != 0 || to != len(written) {
			t.Fatalf("all of %q is at %d to %d", written, from, to)
		}
		for i := range plain {
			if from, to := Locate(written, i, i+1); !bytes.Equal(Strip(written[from:to]), plain[i:i+1]) {
				t.Fatalf("byte %d of %q is at %d to %d of %q", i, plain, from, to, written)
			}
		}
	})
}
