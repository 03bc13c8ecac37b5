package funcs

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
)

// withConstantTexts returns the kernel of a function for a first argument of type t and further constant strings.
func withConstantTexts(t *testing.T, name string, first arrow.DataType, texts ...string) Kernel {
	args := []Arg{{Type: first}}
	var constants []Vec
	for _, text := range texts {
		constant := oneString(t, []byte(text))[0].Array
		args, constants = append(args, Arg{Type: datatype.String, Const: constant}), append(constants, Vec{Array: constant, Const: true})
	}
	b, err := FindScalar(name).Bind(args)
	if err != nil {
		t.Fatal(err)
	}
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		return b.Kernel(c, append(args[:1:1], constants...), n)
	}
}

// outcomeOf returns the value or error of k for text, and the codes of its warnings.
func outcomeOf(t *testing.T, k Kernel, text string) (outcome string) {
	a, err := k(&Ctx{Mem: heap, Warn: func(w warning.Warning) { outcome = string(w.Code) + " " }}, oneString(t, []byte(text)), 1)
	if err != nil {
		return err.Error()
	}
	return outcome + datatype.Text(a, 0)
}

func TestParseOnlyKeepsItsPaths(t *testing.T) {
	r := rand.New(rand.NewPCG(11, 12))
	paths := []string{"a", "b", "user", "a.b", "user.a.b", "long_name_of_a_key.a", "b.user"}
	for range 60 {
		path := paths[r.IntN(len(paths))]
		function := []string{"athena:json_extract", "athena:json_extract_scalar", "athena:json_size", "get_json_object"}[r.IntN(4)]
		read := withConstantTexts(t, function, datatype.JSON, "$."+path+"[0]"[:3*(r.IntN(4)/3)])
		whole := then(withConstantTexts(t, "athena:json_parse", datatype.String), read)
		only := then(withConstantTexts(t, ParseJSONOnly, datatype.String, path, paths[r.IntN(len(paths))]), read)
		for range 300 {
			text := randomJSONText(r)
			if got, want := outcomeOf(t, only, text), outcomeOf(t, whole, text); got != want {
				t.Fatalf("%s at %s of %q is %s, want %s", function, path, text, got, want)
			}
		}
	}
}

// randomItemsText returns a document with an array under the key a, mostly as a scan writes it.
func randomItemsText(r *rand.Rand) string {
	var items []string
	for range r.IntN(4) {
		item := []string{`{"b":"text"}`, `{"b":` + randomJSONValue(r, 1) + "}", `{"B":NaN}`, randomJSONValue(r, 2)}[r.IntN(4)]
		if r.IntN(8) == 0 {
			item = string(datatype.AppendQuoted(nil, item))
		}
		items = append(items, item)
	}
	array := "[" + strings.Join(items, ", "[:1+r.IntN(9)/8]) + "]"
	switch r.IntN(12) {
	case 0:
		array = string(datatype.AppendQuoted(nil, []string{array, "", " null "}[r.IntN(3)]))
	case 1:
		array += `,"a":` + randomJSONValue(r, 1)
	case 2:
		array = randomJSONValue(r, 2)
	}
	text := `{"a":` + array + "}"
	if at := r.IntN(5 * len(text)); at < len(text) {
		text = text[:at] + `"\{}[]:, `[r.IntN(9):][:r.IntN(2)] + text[at+r.IntN(2):]
	}
	return text
}

func TestItemsStepEqualsSeparateCalls(t *testing.T) {
	r := rand.New(rand.NewPCG(13, 14))
	plainKey := func(key string) Kernel { return followChain([]chainStep{{key: key, anyCase: true}}) }
	items := then(plainKey("a"), withConstantTexts(t, JSONAs, datatype.String, "array<string>", "c"))
	ofEach := func(k Kernel) Kernel {
		return func(c *Ctx, args []Vec, _ int) (arrow.Array, error) {
			list := args[0].Array.(interface{ ListValues() arrow.Array }).ListValues()
			values, err := k(c, []Vec{{Array: list}}, list.Len())
			return listArray(heap, args[0].DataType(), []int32{int32(list.Len())}, []bool{args[0].IsValid(0)}, values), err
		}
	}
	for steps, separate := range map[string]Kernel{
		".a":          plainKey("a"),
		".a *c":       items,
		".a *c .b":    then(items, ofEach(plainKey("b"))),
		".a *c .b .a": then(items, ofEach(then(plainKey("b"), plainKey("a")))),
	} {
		joined := withConstantTexts(t, JSONAt, datatype.String, strings.Fields(steps)...)
		for range 10_000 {
			text := randomItemsText(r)
			if got, want := outcomeOf(t, joined, text), outcomeOf(t, separate, text); got != want {
				t.Fatalf("%s of %q is %s, want %s", steps, text, got, want)
			}
		}
	}
}
