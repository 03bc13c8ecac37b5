package scan

import (
	"bytes"
	"errors"
	"io"
	"runtime"
	"testing"
	"testing/iotest"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/slots"
)

func readAheadOf(src io.Reader) *readAhead {
	return newReadAhead(src, &rangeReader{env: &op.Env{Slots: slots.NewPool(1)}})
}

// TestReadAheadGivesWay loses no byte when tasks take the spare cores and give them back.
func TestReadAheadGivesWay(t *testing.T) {
	text := bytes.Repeat([]byte("0123456789"), 3*aheadSize)
	pool := slots.NewPool(runtime.NumCPU())
	r := newReadAhead(bytes.NewReader(text), &rangeReader{env: &op.Env{Slots: pool}})
	defer r.close()
	var got bytes.Buffer
	for _, tasks := range []int{0, runtime.NumCPU(), 0, runtime.NumCPU()} {
		var held []*slots.Slot
		for range tasks {
			s := pool.Slot("ann", "q")
			if err := s.Acquire(t.Context()); err != nil {
				t.Fatal(err)
			}
			held = append(held, s)
		}
		if _, err := io.CopyN(&got, r, 7*aheadSize+1); err != nil || (r.full != nil) != (tasks == 0) {
			t.Errorf("beside %d tasks: reads ahead %v, error %v", tasks, r.full != nil, err)
		}
		for _, s := range held {
			s.Release()
		}
	}
	if _, err := io.Copy(&got, r); err != nil || !bytes.Equal(got.Bytes(), text) {
		t.Errorf("%d of %d bytes, %v", got.Len(), len(text), err)
	}
}

// TestReadAhead gives what the source gives, its error last.
func TestReadAhead(t *testing.T) {
	text := bytes.Repeat([]byte("0123456789"), aheadSize) // more than all buffers
	lost := errors.New("lost")
	for _, c := range []struct {
		name string
		src  io.Reader
		want error
	}{
		{"whole", bytes.NewReader(text), nil},
		{"halves", iotest.HalfReader(bytes.NewReader(text)), nil},
		{"error", io.MultiReader(bytes.NewReader(text), iotest.ErrReader(lost)), lost},
	} {
		r := readAheadOf(c.src)
		got, err := io.ReadAll(r)
		if !bytes.Equal(got, text) || err != c.want {
			t.Errorf("%s: %d bytes, %v", c.name, len(got), err)
		}
		if _, err := r.Read(make([]byte, 1)); err == nil {
			t.Errorf("%s: no error after the end", c.name)
		}
		r.close()
	}
}

// endless never ends.
type endless struct{ reads int }

func (e *endless) Read(p []byte) (int, error) { e.reads++; return len(p), nil }

// TestReadAheadClose stops in the middle; after it nobody reads.
func TestReadAheadClose(t *testing.T) {
	for _, taken := range []int{0, 1, 3 * aheadSize} {
		src := &endless{}
		r := readAheadOf(src)
		if _, err := io.CopyN(io.Discard, r, int64(taken)); err != nil {
			t.Fatal(err)
		}
		r.close()
		if n := src.reads; n > 3+aheadBuffers+1 { // not a race: nobody writes it any more
			t.Errorf("%d reads ahead of %d bytes", n, taken)
		}
	}
}

type panics struct{}

func (panics) Read([]byte) (int, error) { panic("broken promise") }

// TestReadAheadPanic has a panic of the source in the reader's goroutine.
func TestReadAheadPanic(t *testing.T) {
	r := readAheadOf(panics{})
	defer r.close()
	defer func() {
		if p := recover(); p != "broken promise" {
			t.Errorf("recovered %v", p)
		}
	}()
	_, err := r.Read(make([]byte, 1))
	t.Errorf("no panic, %v", err)
}
