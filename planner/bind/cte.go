package bind

import (
	"slices"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// ctes holds the CTEs of a WITH clause and of the enclosing WITH clauses.
type ctes struct {
	list  []*cte
	outer *ctes
	whole *ctes // for the query of a name: all names of its WITH clause, also later ones
}

// cte is one common table expression. Its query is bound at the first use, once for all uses.
type cte struct {
	def  *ast.CTE
	with *ctes // the CTEs that its query can use: the preceding ones
	// outer has the columns of the enclosing queries, if the WITH is part of a subquery.
	outer *scope
	id    uint32
	node  logical.Node
	busy  bool // its query is being bound
	// withheld are the columns of its query's tables that the user may not read.
	withheld []string
}

// find returns the innermost CTE called name, or nil. The lookup is case-insensitive: names in the tree are in lower case.
func (w *ctes) find(name string) *cte {
	for ; w != nil; w = w.outer {
		for i := len(w.list) - 1; i >= 0; i-- {
			if w.list[i].def.Name.Name == name {
				return w.list[i]
			}
		}
	}
	return nil
}

// later returns the CTE called name if it is declared after the CTE whose query is being bound, or nil. Hive resolves such a forward reference if no
// table has that name.
func (w *ctes) later(name string) *cte {
	for ; w != nil; w = w.outer {
		if w.whole == nil {
			continue
		}
		for _, c := range w.whole.list {
			if c.def.Name.Name == name && !c.busy {
				return c
			}
		}
	}
	return nil
}

// declare returns a CTE scope with the definitions of a WITH clause, nested inside the scope outer.
func (b *binder) declare(defs []ast.CTE, outer *ctes) (*ctes, error) {
	if len(defs) == 0 {
		return outer, nil
	}
	w, taken := &ctes{outer: outer}, map[string]bool{}
	for i := range defs {
		def := &defs[i]
		if taken[def.Name.Name] {
			return nil, diag.At(def.Name.Span(), diag.Exists, "WITH defines %q twice", def.Name.Name)
		}
		taken[def.Name.Name] = true
		w.list = append(w.list, &cte{def: def, with: &ctes{list: w.list[:i:i], outer: outer, whole: w}, id: b.id()})
	}
	return w, nil
}

// readCTE returns the relation for one reference to the CTE c. Each reference gets its own column IDs.
func (b *binder) readCTE(c *cte, alias string) (relation, error) {
	if c.node == nil {
		before := len(b.withheld)
		c.busy = true
		defer func() { c.busy = false }()
		var n logical.Node
		var err error
		if union := recursiveUnion(c); union != nil {
			n, err = b.stepwise(c, union)
		} else {
			n, err = b.query(c.def.Query, queryCtx{outer: c.outer, with: c.with})
		}
		if err != nil {
			return relation{}, err
		}
		for _, w := range b.withheld[before:] {
			if !slices.Contains(c.withheld, w.name) {
				c.withheld = append(c.withheld, w.name)
			}
		}
		c.node, b.withheld = n, b.withheld[:before]
	}
	for _, name := range c.withheld {
		b.withheld = append(b.withheld, withheldColumn{name, b.id()})
	}
	s := b.share(c.node, c.id)
	cols := columnsOf(s, alias)
	// As in Hive, columns without a name in the list keep their own.
	if err := b.rename(cols[:min(len(cols), len(c.def.Columns))], c.def.Columns, c.def.Span()); err != nil {
		return relation{}, err
	}
	unlike(cols, listedAliases(c.def.Columns, c.def.Query))
	return relation{node: s, cols: cols}, nil
}

// share returns a Shared node for another reference to the subtree n, with new column IDs.
func (b *binder) share(n logical.Node, id uint32) *logical.Shared {
	s := &logical.Shared{Input: n, ID: id}
	for _, f := range n.Fields() {
		f.ID = b.id()
		s.Out = append(s.Out, f)
	}
	return s
}

// maxExpanded is the maximum number of nodes in a plan, counting a shared subtree once per use. Each CTE can double that number.
const maxExpanded = 100_000

// finish inlines the subtree of each Shared node that is referenced only once.
func (b *binder) finish(n logical.Node) (logical.Node, error) {
	plans, err := b.finishAll([]logical.Node{n})
	if err != nil {
		return nil, err
	}
	return plans[0], nil
}

// finishAll is finish for several plans that share subtrees.
func (b *binder) finishAll(plans []logical.Node) ([]logical.Node, error) {
	if b.meanings {
		plans = meaning.Erase(plans)
	}
	readers := map[uint32]int{}
	for _, n := range plans {
		b.trustFallbacks(n)
		countReaders(n, readers)
	}
	in := inliner{readers: readers, done: map[uint32]logical.Node{}}
	sizes := map[uint32]int{}
	out := make([]logical.Node, len(plans))
	for i, n := range plans {
		out[i] = in.rewrite(n)
		if expandedSize(out[i], sizes) > maxExpanded {
			return nil, diag.Errorf(diag.Limit, "the plan has more than %d nodes", maxExpanded).
				WithHint("the WITH queries refer to each other too many times")
		}
	}
	return out, nil
}

func countReaders(n logical.Node, readers map[uint32]int) {
	if s, ok := n.(*logical.Shared); ok {
		if readers[s.ID]++; readers[s.ID] > 1 {
			return
		}
	}
	for _, in := range n.Inputs() {
		countReaders(in, readers)
	}
}

func expandedSize(n logical.Node, sizes map[uint32]int) int {
	s, shared := n.(*logical.Shared)
	if shared && sizes[s.ID] > 0 {
		return sizes[s.ID]
	}
	total := 1
	for _, in := range n.Inputs() {
		if total += expandedSize(in, sizes); total > maxExpanded {
			total = maxExpanded + 1
		}
	}
	if shared {
		sizes[s.ID] = total
	}
	return total
}

// inliner inlines the subtree of each Shared node that is referenced only once.
type inliner struct {
	readers map[uint32]int
	done    map[uint32]logical.Node // the rewritten inputs of the other Shared nodes
}

func (in *inliner) rewrite(n logical.Node) logical.Node {
	s, ok := n.(*logical.Shared)
	if !ok {
		inputs := n.Inputs()
		if len(inputs) == 0 {
			return n
		}
		out := make([]logical.Node, len(inputs))
		changed := false
		for i, x := range inputs {
			out[i] = in.rewrite(x)
			changed = changed || out[i] != x
		}
		if !changed {
			return n
		}
		return n.With(out...)
	}
	input, known := in.done[s.ID]
	if !known {
		input = in.rewrite(s.Input)
		in.done[s.ID] = input
	}
	if in.readers[s.ID] > 1 {
		return s.With(input)
	}
	p := &logical.Project{Input: input, Out: s.Out}
	for _, f := range input.Fields() {
		p.Exprs = append(p.Exprs, f.Column(diag.Span{}))
	}
	return p
}
