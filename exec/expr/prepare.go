package expr

import (
	"fmt"
	"strconv"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// notes are annotations that let eval save work on a Call or Case. An expression without notes is evaluated naively: every subexpression for every row
// that reaches it.
type notes struct {
	of         Expr // a changed copy of this expression has the same pointer to the notes, but they are not valid for it
	shared     bool // the value is needed more than once
	volatile   bool // as IsVolatile, or it counts its rows
	connective bool // AND or OR, whose operands need not all be computed to know whether it is true
	// source is the only subexpression through which the value depends on the row: a column, a part of a column, or a function of several columns. It is
	// the expression itself if no smaller one qualifies, and nil for a constant. cost is the cost of computing the value from source.
	source  Expr
	cost    int
	repeats *repeats                     // set if the value is worth computing once for each distinct value of source
	paths   *jsonPaths                   // set if the value is read from JSON together with others
	last    atomic.Pointer[sourceValues] // see overSource
	// These hold the values for the entries of a dictionary, and for a connective whether they are true.
	values, truths atomic.Pointer[entryMemo]
}

func notesOf(e Expr) *notes {
	var n *notes
	switch e := e.(type) {
	case *Call:
		n = e.notes
	case *Case:
		n = e.notes
	}
	if n == nil || n.of != e {
		return nil
	}
	return n
}

// prepared is Prepare for one expression.
func prepared(e Expr) Expr {
	list := []Expr{e}
	Prepare(list)
	return list[0]
}

// Prepare replaces the expressions in lists with copies that are cheaper to evaluate and that share equal subexpressions. Two columns are equal if they
// have the same index and type.
func Prepare(lists ...[]Expr) {
	p := preparer{first: map[string]Expr{}, number: map[Expr]int{}, repeats: map[Expr]*repeats{}, paths: map[Expr][]*Call{}}
	used := map[Expr]bool{}
	for _, list := range lists {
		for i, e := range list {
			if _, constant := e.(*Literal); !constant {
				list[i] = Rewrite(e, p.unify)
				markShared(list[i], used)
			}
		}
	}
	for _, calls := range p.paths {
		readTogether(calls)
	}
}

// markShared records a use of e, and marks the subexpressions that occur more than once as shared. The map holds the expressions seen so far.
func markShared(e Expr, used map[Expr]bool) {
	Walk(e, func(x Expr) bool {
		n := notesOf(x)
		if n == nil {
			return false
		}
		again := used[x]
		used[x], n.shared = true, n.shared || again
		return !again || n.connective // as a condition, it is not cached but recomputed from its operands
	})
}

// preparer holds the state of Prepare. It merges equal expressions, from the leaves up, and fills in their notes.
type preparer struct {
	first   map[string]Expr // by description
	number  map[Expr]int
	repeats map[Expr]*repeats // by source
	paths   map[Expr][]*Call  // by the JSON text that they read
}

// unify returns the canonical prepared expression that is equal to e, creating it if necessary.
func (p *preparer) unify(e Expr) Expr {
	id := p.describe(e)
	if one, ok := p.first[id]; ok {
		if call, isCall := e.(*Call); isCall && call.IsWatched() {
			one.(*Call).watch = call.watch
		}
		return one
	}
	switch x := e.(type) {
	case *Call:
		call := *x
		e, call.notes = &call, &notes{of: &call, volatile: call.Volatile || call.countsRows(), cost: callCost(x)}
		p.annotate(call.notes)
		call.notes.connective = (call.Name == "and" || call.Name == "or") && !call.notes.volatile && !call.tentative
		if call.json != nil {
			p.paths[call.Args[0]] = append(p.paths[call.Args[0]], &call)
		}
	case *Case:
		choice := *x
		e, choice.notes = &choice, &notes{of: &choice, cost: funcs.CheapCost * len(x.Whens)}
		p.annotate(choice.notes)
	}
	p.number[e] = len(p.number)
	if n := notesOf(e); id != "" && (n == nil || !n.volatile) {
		p.first[id] = e
	}
	return e
}

// describe returns a key that is the same for equal expressions and different for all others. It is empty if e is equal only to itself.
func (p *preparer) describe(e Expr) string {
	var id []byte
	var encoded []Expr
	switch e := e.(type) {
	case *Column:
		return "column " + strconv.Itoa(e.Index) + " " + datatype.Name(e.T)
	case *Literal:
		id, encoded = []byte("literal"), []Expr{e}
	case *Call:
		id = fmt.Appendf(nil, "call %s %s %t %d", e.Name, datatype.Name(e.T), e.tentative, e.check)
		for _, l := range e.Lambdas {
			id, encoded = fmt.Appendf(id, " lambda %d", len(l.Params)), append(encoded, l.Body)
		}
	case *Case:
		id = []byte("case")
	}
	for _, part := range Children(e) {
		id = strconv.AppendInt(append(id, ' '), int64(p.number[part]), 10)
	}
	for _, x := range encoded {
		var err error
		if id, err = (proto.MarshalOptions{Deterministic: true}).MarshalAppend(append(id, ':'), ToProto(x)); err != nil {
			return ""
		}
	}
	return string(id)
}

// annotate completes n with information from the subexpressions. On entry, n describes only the expression's own operation.
func (p *preparer) annotate(n *notes) {
	own := n.volatile || IsTentative(n.of) // its source could fail
	counted := map[Expr]bool{}
	for i, part := range Children(n.of) {
		var source Expr
		if inner := notesOf(part); inner != nil {
			source, n.volatile = inner.source, n.volatile || inner.volatile
			if source != part && !counted[part] {
				counted[part], n.cost = true, min(n.cost+inner.cost, maxCost)
			}
		} else if _, ok := part.(*Column); ok {
			source = part
		}
		switch {
		case source == nil || source == n.source:
		case n.source != nil || i > 0 && guards(n.of): // a source is computed for all rows, so it must not be behind a guard
			own = true
		default:
			n.source = source
		}
	}
	if own || n.volatile || extracts(n.of, n.source) {
		n.source = n.of
		return
	}
	if n.source == nil || !(worthDistinct(n) || worthRuns(n)) {
		return
	}
	if p.repeats[n.source] == nil {
		p.repeats[n.source] = &repeats{}
	}
	n.repeats = p.repeats[n.source]
	n.repeats.cost = max(n.repeats.cost, n.cost)
	if inner := notesOf(n.source); inner != nil {
		inner.shared = true
	}
}

// guards reports whether e short-circuits: only its first operand is certain to be evaluated for all rows.
func guards(e Expr) bool {
	call, ok := e.(*Call)
	return !ok || call.maySkip(1)
}

// extracts reports whether e extracts a part of source, such as a field. A part may have repeated values even if the whole does not.
func extracts(e, source Expr) bool {
	call, ok := e.(*Call)
	if !ok || source == nil {
		return false
	}
	return call.json != nil || call.Args[0] == source && datatype.IsNested(source.Type())
}

// jsonPaths is a group of calls that extract different paths from the same JSON string.
type jsonPaths struct {
	calls  []*Call
	reader *funcs.JSONReader
}

// readTogether makes the calls share a single pass over their JSON text. They cannot fail, so it is harmless that some are computed for rows that do not
// need them.
func readTogether(calls []*Call) {
	if len(calls) < 2 || calls[0].notes.source == nil {
		return
	}
	paths := &jsonPaths{calls: calls}
	queries := make([]*funcs.JSONQuery, len(calls))
	for i, call := range calls {
		queries[i], call.notes.paths = call.json, paths
	}
	paths.reader = funcs.NewJSONReader(queries...)
}

// eval computes all calls, and returns the value of e, which is one of them.
func (p *jsonPaths) eval(c *funcs.Ctx, e Expr, in *input) (funcs.Vec, error) {
	text, err := eval(c, p.calls[0].Args[0], in)
	if err != nil {
		return funcs.Vec{}, err
	}
	defer text.Release()
	scratch := c.Quota.Scratch()
	arrays, err := p.reader.Read(c, text, text.Len())
	c.Quota.SetScratch(scratch)
	if err != nil {
		return funcs.Vec{}, located(err, e.Span())
	}
	for i, call := range p.calls {
		in.keep(call, funcs.Vec{Array: arrays[i], Const: text.Const})
	}
	v, _ := in.known(c, e)
	return v, nil
}
