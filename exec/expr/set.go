package expr

import (
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Set numbers distinct expressions in the order in which they are added, and finds them by Equal without comparing
// all. The zero value is empty.
type Set struct {
	list   []Expr
	byHash map[uint64][]int
}

// SetOf returns the set of the expressions in list.
func SetOf(list []Expr) *Set {
	s := &Set{}
	for _, e := range list {
		s.Add(e)
	}
	return s
}

// List returns the expressions by their numbers.
func (s *Set) List() []Expr { return s.list }

// Add returns the number of e, and whether it is new.
func (s *Set) Add(e Expr) (number int, isNew bool) {
	hash := Hash(e)
	if i := s.find(e, hash); i >= 0 {
		return i, false
	}
	if s.byHash == nil {
		s.byHash = map[uint64][]int{}
	}
	s.byHash[hash] = append(s.byHash[hash], len(s.list))
	s.list = append(s.list, e)
	return len(s.list) - 1, true
}

// Index returns the number of e, or -1.
func (s *Set) Index(e Expr) int {
	if len(s.list) == 0 {
		return -1
	}
	return s.find(e, Hash(e))
}

// Has reports whether e is in s.
func (s *Set) Has(e Expr) bool { return s.Index(e) >= 0 }

func (s *Set) find(e Expr, hash uint64) int {
	for _, i := range s.byHash[hash] {
		if Equal(s.list[i], e) {
			return i
		}
	}
	return -1
}

// Hash returns a number that is the same for lists of Equal expressions. They may be nil.
func Hash(list ...Expr) (hash uint64) {
	mix := func(v uint64) { hash = (hash ^ hash>>29 + v + 1) * 0x9e3779b97f4a7c15 }
	mixText := func(text string) {
		for i := range min(len(text), 1024) {
			mix(uint64(text[i]))
		}
	}
	for _, e := range list {
		e = unlabelled(e)
		switch e := e.(type) {
		case *Column:
			mix(uint64(e.ID))
		case *Literal:
			if !IsNull(e) && !datatype.IsNested(e.Type()) {
				mixText(datatype.Text(e.Value, 0))
			}
		case *Call:
			mixText(e.Name)
		}
		mix(Hash(Children(e)...))
	}
	return hash
}
