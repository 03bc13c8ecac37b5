package infer

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func examples(t *testing.T) (samples []Sample) {
	paths, _ := filepath.Glob("../../testdata/inference/*/*")
	deeper, _ := filepath.Glob("../../testdata/inference/*/*/*")
	for _, path := range append(append(paths, deeper...), "testdata/logs.txtar") {
		if text, err := os.ReadFile(path); err == nil && bytes.IndexByte(text, 0) < 0 { // no folder, not compressed
			samples = append(samples, Sample{Path: path, Text: text, Whole: true})
		}
	}
	if len(samples) < 30 {
		t.Fatalf("only %d examples", len(samples))
	}
	return samples
}

func TestOutlinesCoverPatterns(t *testing.T) {
	for _, s := range examples(t) {
		lines := someOf(linesOf(s.Text))
		for _, formats := range [][]Log{currentFormats(), plainFormats()} {
			for _, l := range formats {
				_, excluded := divide(lines, l.outline().fits)
				_, others := groupsOf(l.usual(), excluded)
				if len(others) < len(excluded) {
					t.Errorf("%s: the outline of %s excludes a line that matches", s.Path, l.What)
				}
			}
		}
	}
}

func TestEncodingKeepsTheDefinition(t *testing.T) {
	for _, s := range examples(t) {
		g := Infer([]Sample{Glance(s)}, Options{})
		b, err := g.Encode()
		if err != nil {
			t.Fatal(err)
		}
		back, err := Decode(b)
		if err != nil || back.DDL("t", "/", false) != g.DDL("t", "/", false) || back.Kind() != g.Kind() {
			t.Errorf("%s: the definition has changed (%v)", s.Path, err)
		}
	}
}
