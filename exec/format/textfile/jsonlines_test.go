package textfile

import (
	"bytes"
	stdjson "encoding/json"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/winnowdb/winnow/proto/diag"
)

func TestArrayLines(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{`{"Records":[{"a":1},{"a":"x}]\"{"}]}`, "{\"a\":1}\n{\"a\":\"x}]\\\"{\"}\n"},
		{"{ \"Records\" : [\n {\"a\": [1,\n{\"b\":2}]} ,\r\n {} ] }\n", "{\"a\": [1, {\"b\":2}]}\n{}\n"},
		{`{"Records":[]}`, ""},
		{`{"x":[{"a":1}],"y":{"Records":[{"a":2}]},"Records":[{"a":3}],"z":1}`, "{\"a\":3}\n"},
		{`{"Records":[{"a":1}]}{"Records":[{"a":2}]}`, "{\"a\":1}\n{\"a\":2}\n"},
		{`{"Records":[{"a":1},{"a":`, "{\"a\":1}\n{\"a\":"},
		{"{\"Records\":[{\"a\":\"x\ny\"}]}", "{\"a\":\"x y\"}\n"},
		{"", ""},
	} {
		for _, src := range []io.Reader{strings.NewReader(c.text), iotest.OneByteReader(strings.NewReader(c.text)), iotest.DataErrReader(strings.NewReader(c.text))} {
			got, err := io.ReadAll(ArrayLines("f", "Records", src))
			if err != nil || string(got) != c.want {
				t.Errorf("%s: got %q, %v; want %q", c.text, got, err, c.want)
			}
		}
	}
	for _, text := range []string{`{"a":1}`, "{\"Record\":[{}]}\n", `{"Records":{"a":1}}`} {
		if _, err := io.ReadAll(ArrayLines("f", "Records", strings.NewReader(text))); diag.KindOf(err) != diag.BadFile || !strings.Contains(err.Error(), "f:") {
			t.Errorf("%s: got %v, want BAD_FILE", text, err)
		}
	}
}

func TestObjectLines(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"{\n  \"a\": 1\n}\n{\n \"a\": {\"b\": [\n1]}}", "{   \"a\": 1 }\n{  \"a\": {\"b\": [ 1]}}\n"},
		{`[{"a":1},{"a":"}{"}]`, "{\"a\":1}\n{\"a\":\"}{\"}\n"},
		{"[\n{\"a\":1},\n{\"a\":2}\n]\n", "{\"a\":1}\n{\"a\":2}\n"},
		{`{"a":1}{"a":2} {"a":3}`, "{\"a\":1}\n{\"a\":2}\n{\"a\":3}\n"},
		{"{\"a\":1}{\"a\":2\n{\"a\":3}\n", "{\"a\":1}\n{\"a\":2 \n{\"a\":3}\n"}, // one is cut
		{"{\"a\":\n1}\noops\n{\"a\":2}\n", "{\"a\": 1}\noops\n{\"a\":2}\n"},
	} {
		if !NeedsObjectLines([]byte(c.text)) {
			t.Errorf("%s: taken for lines", c.text)
		}
		for _, src := range []io.Reader{strings.NewReader(c.text), iotest.OneByteReader(strings.NewReader(c.text))} {
			got, err := io.ReadAll(ObjectLines(src))
			if err != nil || strings.TrimSuffix(string(got), "\n") != strings.TrimSuffix(c.want, "\n") {
				t.Errorf("%s: got %q, %v; want %q", c.text, got, err, c.want)
			}
		}
	}
	for _, lines := range []string{
		"", "{}", "{\"a\":1}\n{\"a\":2}\n", "{\"a\":\"} {\"}\n{\"a\":2}", "{\"a\":1} x\n", "{\"a\":1\n{\"a\":2}\n", "{\"a\":1,\n{\"a\":2}\n",
		"[1,{\"a\":2}]\n", "oops\n{\n}", "{\"a\":\"x\ny\"}\n", "{\"a\":1},\n{\"a\":2},\n", "\n\n{\"a\":1}\n\n{\"a\":2}", "{'a':1}\n",
	} {
		if NeedsObjectLines([]byte(lines)) {
			t.Errorf("%q: not taken for lines", lines)
		}
	}
}

// A source that yields one byte at a time is never copied in blocks.
func TestJSONLinesByBlocksAndByBytes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	members := []string{`"a":"x}]\"{\\",`, "\"b\": [\r\n  {\"c\": 1},\n{}],\n", `"é":{"d":[[1],2]},`, "\t", `"e":1},{`,
		"\"f\":2\n},\r\n\t {", `"g":3} ,{`}
	damage := []string{`"`, `\`, "\n", "\n{", "\r", "}", "]", "[", "#", `]}{"Records":[{`}
	records := func(src io.Reader) io.Reader { return ArrayLines("f", "Records", src) }
	for range 1000 {
		text := []string{`{"Records":[{`, "[{", "{"}[r.IntN(3)]
		for range r.IntN(80) {
			text += members[r.IntN(len(members))]
		}
		for range r.IntN(4) {
			at := r.IntN(len(text))
			text = text[:at] + damage[r.IntN(len(damage))] + text[at:]
		}
		for _, lines := range []func(io.Reader) io.Reader{records, ObjectLines, ValueLines} {
			got := bytes.NewBuffer(make([]byte, 0, r.IntN(4000)))
			_, err := got.ReadFrom(lines(strings.NewReader(text)))
			want, wantErr := io.ReadAll(iotest.OneByteReader(lines(strings.NewReader(text))))
			if !bytes.Equal(got.Bytes(), want) || (err == nil) != (wantErr == nil) {
				t.Fatalf("%q:\n got %q, %v\nwant %q, %v", text, got, err, want, wantErr)
			}
		}
	}
}

// FuzzArrayLines: the lines of a good file are its events, however they are written, and no text upsets the reader.
func FuzzArrayLines(f *testing.F) {
	f.Add(`{"Records":[{"a":1},{"b":"}"}]}`)
	f.Add(`{"Records":[{"a":[{"c":"\\\""}]}],"x":[{}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		got, err := io.ReadAll(ArrayLines("f", "Records", iotest.HalfReader(strings.NewReader(text))))
		var file map[string]stdjson.RawMessage
		var events []map[string]stdjson.RawMessage
		if stdjson.Unmarshal([]byte(text), &file) != nil || strings.Count(text, "Records") != 1 || strings.Contains(text, `\u`) ||
			stdjson.Unmarshal(file["Records"], &events) != nil || events == nil || slices.ContainsFunc(events, func(e map[string]stdjson.RawMessage) bool { return e == nil }) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		lines := bytes.Split(got, []byte("\n"))
		if len(lines) != len(events)+1 {
			t.Fatalf("%d lines of %d events: %q", len(lines)-1, len(events), got)
		}
		for i, want := range events {
			var event map[string]stdjson.RawMessage
			if err := stdjson.Unmarshal(lines[i], &event); err != nil || len(event) != len(want) {
				t.Errorf("line %q is not event %d: %v", lines[i], i, err)
			}
		}
	})
}
