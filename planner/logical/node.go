package logical

func (n *Scan) Fields() []Field {
	out := make([]Field, len(n.Columns))
	for i, c := range n.Columns {
		out[i] = c.Field
	}
	return out
}
func (n *Values) Fields() []Field    { return n.Out }
func (n *Filter) Fields() []Field    { return n.Input.Fields() }
func (n *Project) Fields() []Field   { return n.Out }
func (n *Sort) Fields() []Field      { return n.Input.Fields() }
func (n *Limit) Fields() []Field     { return n.Input.Fields() }
func (n *Union) Fields() []Field     { return n.Out }
func (n *SetOp) Fields() []Field     { return n.Out }
func (n *Transform) Fields() []Field { return n.Out }
func (n *Shared) Fields() []Field    { return n.Out }
func (n *Write) Fields() []Field     { return n.Out }

func (n *EnforceSingleRow) Fields() []Field { return n.Input.Fields() }
func (n *SampleRows) Fields() []Field       { return n.Input.Fields() }

func (n *Aggregate) Fields() []Field {
	out := append(make([]Field, 0, len(n.Out)+len(n.Calls)), n.Out...)
	for _, c := range n.Calls {
		out = append(out, c.Out)
	}
	return out
}

func (n *GroupingSets) Fields() []Field {
	in := Output(n.Input)
	out := append(in.Fields(), n.ID)
	for k, id := range n.Keys {
		if i := in.Index(id); i >= 0 {
			out[i] = n.Out[k]
		}
	}
	return out
}

func (n *Join) Fields() []Field     { return Output(n).Fields() }
func (n *Window) Fields() []Field   { return Output(n).Fields() }
func (n *Generate) Fields() []Field { return Output(n).Fields() }

// added returns the columns that n adds to its input.
func (n *Window) added() (out []Field) {
	for _, c := range n.Calls {
		out = append(out, c.Out)
	}
	if n.Pattern != nil {
		for _, v := range n.Pattern.Measures {
			out = append(out, v.Out)
		}
	}
	return out
}

func (n *Scan) Inputs() []Node             { return nil }
func (n *Values) Inputs() []Node           { return nil }
func (n *Filter) Inputs() []Node           { return []Node{n.Input} }
func (n *Project) Inputs() []Node          { return []Node{n.Input} }
func (n *Aggregate) Inputs() []Node        { return []Node{n.Input} }
func (n *GroupingSets) Inputs() []Node     { return []Node{n.Input} }
func (n *Join) Inputs() []Node             { return []Node{n.Left, n.Right} }
func (n *Sort) Inputs() []Node             { return []Node{n.Input} }
func (n *Limit) Inputs() []Node            { return []Node{n.Input} }
func (n *Window) Inputs() []Node           { return []Node{n.Input} }
func (n *Union) Inputs() []Node            { return n.In }
func (n *SetOp) Inputs() []Node            { return []Node{n.Left, n.Right} }
func (n *Generate) Inputs() []Node         { return []Node{n.Input} }
func (n *Transform) Inputs() []Node        { return []Node{n.Input} }
func (n *EnforceSingleRow) Inputs() []Node { return []Node{n.Input} }
func (n *SampleRows) Inputs() []Node       { return []Node{n.Input} }
func (n *Shared) Inputs() []Node           { return []Node{n.Input} }
func (n *Write) Inputs() []Node            { return []Node{n.Input} }

func (n *Scan) With(...Node) Node                { c := *n; return &c }
func (n *Values) With(...Node) Node              { c := *n; return &c }
func (n *Filter) With(in ...Node) Node           { c := *n; c.Input = in[0]; return &c }
func (n *Project) With(in ...Node) Node          { c := *n; c.Input = in[0]; return &c }
func (n *Aggregate) With(in ...Node) Node        { c := *n; c.Input = in[0]; return &c }
func (n *GroupingSets) With(in ...Node) Node     { c := *n; c.Input = in[0]; return &c }
func (n *Sort) With(in ...Node) Node             { c := *n; c.Input = in[0]; return &c }
func (n *Limit) With(in ...Node) Node            { c := *n; c.Input = in[0]; return &c }
func (n *Union) With(in ...Node) Node            { c := *n; c.In = in; return &c }
func (n *SetOp) With(in ...Node) Node            { c := *n; c.Left, c.Right = in[0], in[1]; return &c }
func (n *Transform) With(in ...Node) Node        { c := *n; c.Input = in[0]; return &c }
func (n *EnforceSingleRow) With(in ...Node) Node { c := *n; c.Input = in[0]; return &c }
func (n *SampleRows) With(in ...Node) Node       { c := *n; c.Input = in[0]; return &c }
func (n *Shared) With(in ...Node) Node           { c := *n; c.Input = in[0]; return &c }
func (n *Write) With(in ...Node) Node            { c := *n; c.Input = in[0]; return &c }

// These drop their memos, which would keep the earlier plans alive.

func (n *Window) With(in ...Node) Node { c := *n; c.Input, c.memo = in[0], extensionMemo{}; return &c }
func (n *Generate) With(in ...Node) Node {
	c := *n
	c.Input, c.memo = in[0], extensionMemo{}
	return &c
}
func (n *Join) With(in ...Node) Node {
	c := *n
	c.Left, c.Right, c.memo = in[0], in[1], joinMemo{}
	return &c
}

func (*Scan) sealed()             {}
func (*Values) sealed()           {}
func (*Filter) sealed()           {}
func (*Project) sealed()          {}
func (*Aggregate) sealed()        {}
func (*GroupingSets) sealed()     {}
func (*Join) sealed()             {}
func (*Sort) sealed()             {}
func (*Limit) sealed()            {}
func (*Window) sealed()           {}
func (*Union) sealed()            {}
func (*SetOp) sealed()            {}
func (*Generate) sealed()         {}
func (*Transform) sealed()        {}
func (*EnforceSingleRow) sealed() {}
func (*SampleRows) sealed()       {}
func (*Shared) sealed()           {}
func (*Write) sealed()            {}

// Walk calls f for n, and for its inputs if f returns true. It visits the input of a shared subtree once.
func Walk(n Node, f func(Node) bool) {
	seen := map[uint32]bool{}
	var walk func(Node)
	walk = func(n Node) {
		if !f(n) {
			return
		}
		if s, ok := n.(*Shared); ok {
			if seen[s.ID] {
				return
			}
			seen[s.ID] = true
		}
		for _, in := range n.Inputs() {
			walk(in)
		}
	}
	walk(n)
}
