package ast

// Walk calls f for n and then for its descendants, mostly in source order. It visits statements, queries, table references, windows and expressions, and
// descends through intermediate structs such as SelectItem. If f returns false for a node, Walk skips that node's children. n may be nil. Left-deep
// chains are visited without recursion.
func Walk(n Node, f func(Node) bool) {
	var spine []Node
	for n != nil {
		if !f(n) {
			break
		}
		left, leans := leftOf(n)
		if !leans {
			below(n, f)
			break
		}
		spine = append(spine, n)
		n = left
	}
	for i := len(spine) - 1; i >= 0; i-- {
		below(spine[i], f)
	}
}

// CountParams returns the number of values that st needs for its ? placeholders. It returns 0 for PREPARE, whose placeholders get their values from
// EXECUTE.
func CountParams(st Statement) int {
	if _, ok := st.(*Prepare); ok || st == nil {
		return 0
	}
	params := 0
	Walk(st, func(node Node) bool {
		if p, ok := node.(*Param); ok {
			params = max(params, p.Index+1)
		}
		return true
	})
	return params
}

// TableNames returns the names of the tables that st reads or changes. The result may include names that refer to CTEs.
func TableNames(st Statement) []QName {
	var names []QName
	target := func(t *InsertTarget) {
		if t.Table != nil {
			names = append(names, *t.Table)
		}
	}
	Walk(st, func(n Node) bool {
		switch n := n.(type) {
		case *Table:
			if n.Path == "" {
				names = append(names, n.Name)
			}
		case *Insert:
			target(&n.Target)
		case *MultiInsert:
			for i := range n.Inserts {
				target(&n.Inserts[i].Target)
			}
		case *Delete:
			names = append(names, n.Table)
		case *Undelete:
			names = append(names, n.Table)
		case *Load:
			names = append(names, n.Table)
		case *Truncate:
			names = append(names, n.Name)
		case *AlterTable:
			names = append(names, n.Name)
		case *DropTable:
			names = append(names, n.Name)
		}
		return true
	})
	return names
}

// leftOf returns the left child of n if n is a kind of node that can form a long left-deep chain, such as a + b + c. The caller must visit that child
// itself, because the tree-walking helper below() skips it.
func leftOf(n Node) (left Node, leans bool) {
	switch n := n.(type) {
	case *Binary:
		return n.L, true
	case *SetOp:
		return n.Left, true
	case *Join:
		return n.Left, true
	case *Pivot:
		return n.Left, true
	case *LateralView:
		if n.Left == nil {
			return nil, false
		}
		return n.Left, true
	case *Unnest:
		if n.Left == nil {
			return nil, false
		}
		return n.Left, true
	case *Index:
		return n.X, true
	case *Field:
		return n.X, true
	}
	return nil, false
}

func below(n Node, f func(Node) bool) {
	switch n := n.(type) {
	case Statement:
		belowStatement(n, f)
	case QueryExpr:
		belowQuery(n, f)
	case TableRef:
		belowTable(n, f)
	case Expr:
		belowExpr(n, f)
	case *Window:
		walkAll(n.PartitionBy, f)
		walkOrder(n.OrderBy, f)
		n.Pattern.eachPart(func(e *Expr) { walkExpr(*e, f) })
		if n.Frame != nil {
			walkExpr(n.Frame.From.Offset, f)
			walkExpr(n.Frame.To.Offset, f)
		}
	}
}

func walkExpr(e Expr, f func(Node) bool) {
	if e != nil {
		Walk(e, f)
	}
}

func walkQuery(q *Query, f func(Node) bool) {
	if q != nil {
		Walk(q, f)
	}
}

func walkAll(list []Expr, f func(Node) bool) {
	for _, e := range list {
		walkExpr(e, f)
	}
}

func walkRows(rows [][]Expr, f func(Node) bool) {
	for _, r := range rows {
		walkAll(r, f)
	}
}

func walkOrder(list []OrderItem, f func(Node) bool) {
	for _, o := range list {
		walkExpr(o.Expr, f)
	}
}

func walkWith(list []CTE, f func(Node) bool) {
	for _, c := range list {
		walkQuery(c.Query, f)
	}
}

func walkPart(p *PartSpec, f func(Node) bool) {
	if p == nil {
		return
	}
	for _, it := range p.Items {
		walkExpr(it.Value, f)
	}
}

func walkTable(t TableRef, f func(Node) bool) {
	if t != nil {
		Walk(t, f)
	}
}

func walkStatement(s Statement, f func(Node) bool) {
	if s != nil {
		Walk(s, f)
	}
}

// belowStatement walks the queries and expressions that the statement s contains, if any.
func belowStatement(s Statement, f func(Node) bool) {
	switch s := s.(type) {
	case *Query:
		belowQuery(s, f)
	case *Insert:
		walkWith(s.With, f)
		walkPart(s.Target.Partition, f)
		walkQuery(s.Query, f)
	case *MultiInsert:
		walkWith(s.With, f)
		walkTable(s.From, f)
		for _, b := range s.Inserts {
			walkPart(b.Target.Partition, f)
			walkQuery(b.Query, f)
		}
	case *Delete:
		walkExpr(s.Where, f)
	case *Describe:
		walkQuery(s.Query, f)
	case *Unload:
		walkQuery(s.Query, f)
	case *CreateTable:
		walkQuery(s.As, f)
	case *CreateView:
		walkQuery(s.Query, f)
	case *AlterViewAs:
		walkQuery(s.Query, f)
	case *CreateMacro:
		walkExpr(s.Body, f)
	case *Show:
		walkQuery(s.Query, f)
		walkPart(s.Partition, f)
		walkExpr(s.Where, f)
		walkOrder(s.OrderBy, f)
	case *Analyze:
		if s.Files != nil {
			Walk(s.Files, f)
		}
	case *Tail:
		walkQuery(s.Query, f)
	case *Explain:
		walkStatement(s.Statement, f)
	case *Prepare:
		walkStatement(s.Statement, f)
	case *Execute:
		walkAll(s.Args, f)
	}
}

func belowQuery(q QueryExpr, f func(Node) bool) {
	switch q := q.(type) {
	case *Query:
		walkWith(q.With, f)
		if q.Body != nil {
			Walk(q.Body, f)
		}
		walkOrder(q.OrderBy, f)
		walkAll(q.DistributeBy, f)
		walkOrder(q.SortBy, f)
		walkAll(q.ClusterBy, f)
		walkExpr(q.Limit, f)
		walkExpr(q.Offset, f)
	case *Select:
		for _, it := range q.Items {
			walkExpr(it.Expr, f)
		}
		if q.Transform != nil {
			walkAll(q.Transform.Args, f)
		}
		walkTable(q.From, f)
		walkExpr(q.Where, f)
		if q.GroupBy != nil {
			walkAll(q.GroupBy.Exprs, f)
		}
		walkExpr(q.Having, f)
		for _, w := range q.Windows {
			Walk(w.Window, f)
		}
		walkExpr(q.Qualify, f)
	case *SetOp:
		Walk(q.Right, f)
	case *Summarize:
		walkQuery(q.Query, f)
	case *Values:
		walkRows(q.Rows, f)
	}
}

func belowTable(t TableRef, f func(Node) bool) {
	switch t := t.(type) {
	case *Table:
		walkSample(t.Sample, f)
	case *SubqueryTable:
		walkQuery(t.Query, f)
		walkSample(t.Sample, f)
	case *FuncTable:
		Walk(t.Call, f)
	case *Unnest:
		walkAll(t.Exprs, f)
	case *LateralView:
		Walk(t.Call, f)
	case *Join:
		Walk(t.Right, f)
		walkExpr(t.On, f)
	case *Pivot:
		for _, list := range [][]SelectItem{t.Aggregates, t.Values} {
			for _, it := range list {
				walkExpr(it.Expr, f)
			}
		}
		walkAll(t.By, f)
		walkAll(t.GroupBy, f)
	case *MatchRecognize:
		walkTable(t.Input, f)
		Walk(t.Window, f)
	case *UniqueJoin:
		for _, s := range t.Sources {
			walkTable(s.Table, f)
			walkAll(s.Keys, f)
		}
	}
}

func walkSample(s *Sample, f func(Node) bool) {
	if s != nil {
		walkAll(s.On, f)
	}
}

func belowExpr(e Expr, f func(Node) bool) {
	switch e := e.(type) {
	case *Exists:
		walkQuery(e.Query, f)
	case *Subquery:
		walkQuery(e.Query, f)
	case *InQuery:
		walkExpr(e.X, f)
		walkQuery(e.Query, f)
	case *Quantified:
		walkExpr(e.X, f)
		walkQuery(e.Query, f)
	case *Call:
		walkAll(e.Args, f)
		walkOrder(e.OrderBy, f)
		walkOrder(e.WithinGroup, f)
		walkExpr(e.Filter, f)
		if e.Over != nil {
			Walk(e.Over, f)
		}
	case *Binary:
		walkExpr(e.R, f)
	case *Index:
		walkExpr(e.I, f)
	case *Field:
	default:
		eachPart(e, func(p *Expr) { walkExpr(*p, f) })
	}
}
