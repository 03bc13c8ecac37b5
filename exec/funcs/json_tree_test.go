package funcs

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// randomJSONText returns JSON that is sometimes damaged, and sometimes has many keys that begin alike.
func randomJSONText(r *rand.Rand) string {
	text := randomJSONValue(r, 3-r.IntN(8)/7)
	switch at := r.IntN(len(text)); r.IntN(16) {
	case 0:
		return text[:at]
	case 1:
		return text[:at] + string(`"\{}[]:, 0`[r.IntN(10)]) + text[at+r.IntN(2):]
	case 2:
		return text + " x"
	case 3:
		var members []string
		for range r.IntN(120) {
			members = append(members, fmt.Sprintf(`"%s%d":%d`, "a_long_key"[:r.IntN(3)*4], r.IntN(40), r.IntN(9)))
		}
		return "{" + strings.Join(members, ",") + "}"
	}
	return text
}

// writeByScanner is a model of jsonWriter for v, a valid value.
func writeByScanner(v []byte, sorted bool) string {
	s := jsonScanner{b: v}
	var parts []string
	switch v[0] {
	case '"':
		return string(datatype.AppendQuoted(nil, string(appendUnescaped(nil, v[1:len(v)-1]))))
	case '[':
		s.elements(func(e span) bool { parts = append(parts, writeByScanner(v[e.from:e.to], sorted)); return true })
		return "[" + strings.Join(parts, ",") + "]"
	case '{':
		values := map[string]string{}
		s.members(func(key []byte, _ bool, e span) bool {
			name := string(appendQuotedInside(key))
			if !slices.Contains(parts, name) {
				parts = append(parts, name)
			}
			values[name] = writeByScanner(v[e.from:e.to], sorted)
			return true
		})
		if sorted {
			slices.Sort(parts)
		}
		for i, name := range parts {
			parts[i] = `"` + name + `":` + values[name]
		}
		return "{" + strings.Join(parts, ",") + "}"
	}
	return string(appendJSONScalar(nil, v))
}

func TestJSONTreeEqualsScanner(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	texts := []string{"", " ", `"`, `"\`, "[", "{", `{"a"`, "1", "[1,]", `{"a":1,}`}
	for _, depth := range []int{63, 64, 65, 127, 128, maxJSONDepth, maxJSONDepth + 1} {
		objects := strings.Repeat(`{"a":`, depth-1) + "[1]" + strings.Repeat(`,"b":2}`, depth-1)
		texts = append(texts, strings.Repeat("[", depth)+strings.Repeat("]", depth), objects, objects[:len(objects)-1]+"]")
	}
	for range 10_000 {
		texts = append(texts, randomJSONText(r))
	}
	var w jsonWriter
	for i, text := range texts {
		doc := slices.Clip([]byte(text))
		v, ok := jsonPlace(nil).find(doc)
		if w.tree.parse(doc) != ok {
			t.Fatalf("%q is valid for the scanner: %v", text, ok)
		}
		if w.sorted = i%2 == 0; ok {
			if got, want := string(w.node(nil, 0)), writeByScanner(doc[v.from:v.to], w.sorted); got != want {
				t.Fatalf("%q is written as\n%s, want\n%s", text, got, want)
			}
		}
	}
}

func oneString(t *testing.T, text []byte) []Vec {
	a, err := bytesArray(heap, datatype.String, [][]byte{[]byte("before"), text}, []bool{true, true})
	if err != nil {
		t.Fatal(err)
	}
	return []Vec{{Array: array.NewSlice(a, 1, 2)}}
}

func TestParseJSONAsEqualsTwoSteps(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	c := &Ctx{Mem: heap}
	show := func(a arrow.Array, err error) string {
		if err != nil {
			return "error"
		}
		return datatype.Text(a, 0)
	}
	for _, name := range []string{"map<string,json>", "map<string,bigint>", "struct<a:json,user:map<string,json>>", "struct<b:array<json>,a:string>"} {
		typ, err := datatype.Parse(name)
		if err != nil {
			t.Fatal(err)
		}
		one, two, values := readJSON(typ, afterJSONParse), then(orFail(sortedJSON, "not JSON"), FromJSON(typ)), 0
		for range 2500 {
			text := randomJSONText(r)
			args := oneString(t, []byte(text))
			got, want := show(one(c, args, 1)), show(two(c, args, 1))
			if got != want {
				t.Fatalf("%q as %s is %s, want %s", text, name, got, want)
			}
			if got != "error" {
				values++
			}
		}
		if values < 100 {
			t.Errorf("only %d texts fitted %s", values, name)
		}
	}
}

func TestJSONMemberEqualsNestedTuples(t *testing.T) {
	r := rand.New(rand.NewPCG(9, 10))
	c, found := &Ctx{Mem: heap}, 0
	user, a := membersQuery([]string{"user"}).kernel(), membersQuery([]string{"a"}).kernel()
	one, two := membersQuery([]string{"user", "a"}).kernel(), then(user, a)
	for i := range 6000 {
		text := []byte(randomJSONText(r))
		if i%4 == 0 { // JSON within a string
			text = append(datatype.AppendQuoted([]byte(`{"user":`), string(text)), '}')
		} else if i%4 == 1 {
			text = bytes.Join([][]byte{[]byte(`{"b":1,"user":`), text, []byte("}")}, nil)
		}
		got, err := one(c, oneString(t, text), 1)
		if err != nil {
			t.Fatal(err)
		}
		want, err := two(c, oneString(t, text), 1)
		if err != nil {
			t.Fatal(err)
		}
		if found += 1 - want.NullN(); !array.Equal(got, want) {
			t.Fatalf("%q gives %v, want %v", text, got, want)
		}
	}
	if found < 500 {
		t.Errorf("only %d texts had the member", found)
	}
}
