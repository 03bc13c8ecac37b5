package javaregex

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// TestClassesFollowSets checks that two characters share a class exactly if every set treats them alike.
func TestClassesFollowSets(t *testing.T) {
	const alphabet = 60
	r := rand.New(rand.NewPCG(5, 5))
	for range 300 {
		var a nfa
		var sets []set
		for range r.IntN(6) {
			var s set
			for range r.IntN(12) {
				first := r.Int32N(alphabet)
				s = s.union(set{first, first + r.Int32N(3)})
			}
			sets = append(sets, s)
			a.add(nfaState{node: setNode(s)})
		}
		a.classify()
		for x := range rune(alphabet + 4) {
			for y := range x {
				differ := slices.ContainsFunc(sets, func(s set) bool { return s.has(x) != s.has(y) })
				if differ == (a.classOf(x) == a.classOf(y)) {
					t.Fatalf("%v: %d is in class %d, and %d in class %d", sets, x, a.classOf(x), y, a.classOf(y))
				}
			}
		}
	}
}
