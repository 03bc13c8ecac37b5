package main

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTemplates(t *testing.T) {
	for template, want := range map[string]string{
		`$rep(3|3|,|f($n(7|7)))`:         `f(7),f(7),f(7)`,
		`$obj(a:|b:1|:"c":2|d:$p(0|3|))`: `{"b":1,"c":2}`,
		`$mix(\s|$many(2|a#|b#))`:        `a0 b0 a1 b1`,
		`$q("$runes(233|233|2|2)"\n)`:    `"\"éé\"\n"`,
		"one\n    line":                  `oneline`,
	} {
		lib, err := parseLibrary("$part " + template)
		if err != nil {
			t.Fatal(err)
		}
		if got := newGenerator(lib.parts, "", 1, 0).compile("$part")(nil); string(got) != want {
			t.Errorf("%s gives %s, want %s", template, got, want)
		}
	}
}

func TestInvalidLibrary(t *testing.T) {
	for _, text := range []string{"rows 1", "shape a\nrows x", "shape a\nrow 1", "$a $many(x|y)"} {
		if _, err := parseLibrary(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

// Figures of different releases are comparable only while the data stays the same.
func TestDataIsPinned(t *testing.T) {
	out := t.TempDir()
	if err := run(out, "", 0.001, 0); err != nil {
		t.Fatal(err)
	}
	hash := sha256.New()
	err := filepath.WalkDir(out, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := readText(path)
		hash.Write(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprintf("%.8x", hash.Sum(nil)), "4314d09c5c1ee8e9"; got != want {
		t.Errorf("the hash of the data is %s, want %s", got, want)
	}
}

func readText(path string) ([]byte, error) {
	stored, err := os.ReadFile(path)
	if err != nil || !strings.HasSuffix(path, ".gz") {
		return stored, err
	}
	text, err := gzip.NewReader(bytes.NewReader(stored))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(text)
}
