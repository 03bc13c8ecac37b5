package bom

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
)

// TestBOM: the bill names what is surely in the program, each once.
func TestBOM(t *testing.T) {
	var b, again bytes.Buffer
	if err := Write(&b, "1.0.0", ""); err != nil {
		t.Fatal(err)
	}
	if err := Write(&again, "1.0.0", ""); err != nil || again.String() != b.String() {
		t.Errorf("the same program has another bill: %v", err)
	}
	var got bom
	if err := json.Unmarshal(b.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	have := map[string]bool{}
	for _, c := range got.Components {
		if have[c.Ref] || c.Version == "" {
			t.Errorf("%s is there twice, or has no version", c.Ref)
		}
		have[c.Ref] = true
		have[strings.SplitN(c.Ref, "@", 2)[0]] = true
	}
	for _, want := range []string{"pkg:golang/std", "pkg:golang/google.golang.org/grpc", "pkg:golang/github.com/apache/arrow/go/v15", "pkg:npm/preact", "pkg:npm/%40codemirror/view"} {
		if !have[want] {
			t.Errorf("%s is missing", want)
		}
	}
	for ref := range have {
		if strings.Contains(ref, "typescript") || strings.Contains(ref, "esbuild") {
			t.Errorf("%s only builds the page", ref)
		}
	}
}
