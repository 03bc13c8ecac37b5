package logfields

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"
)

func TestReordererWithReadsOfAnySize(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	o := NewReorderer(Order{Fields: []string{"a", "b"}, Separator: ' ', Null: "-", MaxLine: 1 << 20})
	buffer := make([]byte, 1<<18)
	for round := range 24 {
		var text, want, got bytes.Buffer
		swapped := false
		for line := range r.IntN(300) {
			a, b := fmt.Sprint(line, "#"), strings.Repeat("x", r.IntN(1<<r.IntN(18)))
			if r.IntN(40) == 0 {
				swapped = r.IntN(3) == 0
				directive := map[bool]string{false: "#Fields: a b", true: "#Fields: b a"}[swapped]
				fmt.Fprintln(io.MultiWriter(&text, &want), directive)
			}
			fmt.Fprintln(&want, a, b)
			if swapped {
				a, b = b, a
			}
			fmt.Fprintln(&text, a, b)
		}
		fmt.Fprint(io.MultiWriter(&text, &want), "last last")
		end := []error{io.EOF, errors.New("damaged")}[round%2]
		source := io.MultiReader(&text, iotest.ErrReader(end))
		if round%3 == 0 {
			source = iotest.DataErrReader(source)
		}
		reader := o.Reader("log", source, nil)
		var err error
		for n := 0; err == nil; got.Write(buffer[:n]) {
			n, err = reader.Read(buffer[:1+r.IntN(len(buffer))])
		}
		if !errors.Is(err, end) || !bytes.Equal(got.Bytes(), want.Bytes()) {
			t.Fatalf("round %d: got %d bytes and %v, want %d and %v", round, got.Len(), err, want.Len(), end)
		}
	}
}
