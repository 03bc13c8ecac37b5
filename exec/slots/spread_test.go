package slots

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
)

func TestSpread(t *testing.T) {
	p := NewPool(1)
	p.cores = 7
	var together sync.WaitGroup
	together.Add(8)
	meet := func(int) error {
		together.Done()
		together.Wait()
		return nil
	}
	if err := p.Slot("", "").Spread(8, meet); err != nil {
		t.Error(err)
	}
	for _, s := range []*Slot{nil, p.Slot("", "")} {
		calls := make([]int, 100)
		err := s.Spread(10, func(i int) error {
			return s.Spread(10, func(j int) error { calls[10*i+j]++; return nil })
		})
		if err != nil || slices.Min(calls) != 1 || slices.Max(calls) != 1 {
			t.Errorf("calls: %v, %v", calls, err)
		}
		if err := s.Spread(100, func(i int) error { return errors.New(fmt.Sprint(i)) }); fmt.Sprint(err) != "0" {
			t.Errorf("the error is %v", err)
		}
		func() {
			defer func() {
				if caught := recover(); caught != 0 {
					t.Errorf("the panic is %v", caught)
				}
			}()
			t.Error(s.Spread(100, func(i int) error { panic(i) }))
		}()
	}
	if p.borrowed != 0 {
		t.Errorf("%d cores were not returned", p.borrowed)
	}
}
