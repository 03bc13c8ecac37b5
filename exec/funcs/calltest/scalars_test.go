package calltest

import (
	"iter"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/funcs"
)

// wrongCount matches the error of a function that takes another number of arguments.
var wrongCount = regexp.MustCompile(`arguments?, not \d`)

// allScalars yields the scalar functions of both dialects and of plans, with the titles of their families.
func allScalars(t *testing.T) iter.Seq2[*funcs.Scalar, string] {
	unlisted, err := os.ReadFile("../testdata/unlisted_scalars.txt")
	if err != nil {
		t.Fatal(err)
	}
	return func(yield func(*funcs.Scalar, string) bool) {
		for d := range funcs.Docs() {
			if f := funcs.FindScalar(d.Name); d.Kind == "scalar" && f != nil && !yield(f, d.Family) {
				return
			}
		}
		for name := range strings.Lines(string(unlisted)) {
			if !yield(funcs.FindScalar(strings.TrimSuffix(name, "\n")), "") {
				return
			}
		}
	}
}

// mayKeepOrder reports whether f declares another order than second(), which is unordered.
func mayKeepOrder(f *funcs.Scalar) bool {
	unordered := reflect.ValueOf(funcs.FindScalar("second").Traits.Order).Pointer()
	return f.Traits.Order != nil && reflect.ValueOf(f.Traits.Order).Pointer() != unordered
}
