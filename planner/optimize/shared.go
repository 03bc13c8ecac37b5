package optimize

import "github.com/winnowdb/winnow/planner/logical"

// sharedTrees holds the shared subtrees of a plan, for rules that need to see all uses before they change a subtree.
type sharedTrees struct {
	order  []uint32 // IDs in an order in which each use is outside of all subtrees, or in a subtree that comes earlier
	inputs map[uint32]logical.Node
}

func findShared(n logical.Node) *sharedTrees {
	t := &sharedTrees{inputs: map[uint32]logical.Node{}}
	var last []uint32
	var walk func(logical.Node)
	walk = func(n logical.Node) {
		s, ok := n.(*logical.Shared)
		if ok && t.inputs[s.ID] != nil {
			return
		}
		if ok {
			t.inputs[s.ID] = s.Input
		}
		for _, in := range n.Inputs() {
			walk(in)
		}
		if ok {
			last = append(last, s.ID)
		}
	}
	walk(n)
	for i := range last {
		t.order = append(t.order, last[len(last)-1-i])
	}
	return t
}

// put returns n with the input of each Shared node replaced by the corresponding subtree of t.
func (t *sharedTrees) put(n logical.Node) logical.Node {
	done := map[uint32]logical.Node{}
	var walk func(logical.Node) logical.Node
	walk = func(n logical.Node) logical.Node {
		if s, ok := n.(*logical.Shared); ok {
			if done[s.ID] == nil {
				done[s.ID] = walk(t.inputs[s.ID])
			}
			return s.With(done[s.ID])
		}
		return overInputs(n, walk)
	}
	return walk(n)
}

// replace returns plan with another node in the place of old.
func replace(plan, old, other logical.Node) logical.Node {
	var walk func(logical.Node) logical.Node
	walk = func(n logical.Node) logical.Node {
		if n == old {
			return other
		}
		if _, ok := n.(*logical.Shared); ok {
			return n
		}
		return overInputs(n, walk)
	}
	shared := findShared(plan)
	for id, in := range shared.inputs {
		shared.inputs[id] = walk(in)
	}
	return shared.put(walk(plan))
}
