package expr

import "slices"

// Conjuncts splits nested ANDs. The AND of the result is equivalent to the AND of es.
func Conjuncts(es ...Expr) []Expr { return flat("and", es) }

// Disjuncts splits nested ORs. The OR of the result is equivalent to the OR of es.
func Disjuncts(es ...Expr) []Expr { return flat("or", es) }

func flat(op string, es []Expr) []Expr {
	var out []Expr
	for _, e := range es {
		c, ok := e.(*Call)
		if !ok || c.Name != op {
			out = append(out, e)
			continue
		}
		for _, part := range flat(op, c.Args) {
			if c.tentative {
				part = Tentative(part)
			}
			out = append(out, part)
		}
	}
	return out
}

// Factor returns conjuncts whose AND is equivalent to e, even in three-valued logic. A conjunct that occurs in all branches of an OR is factored out: (a
// AND x) OR (a AND y) becomes the two conjuncts a and (x OR y). If one branch consists only of such conjuncts, the OR is dropped: a OR (a AND x) becomes
// a.
func Factor(e Expr) []Expr {
	var out []Expr
	for _, c := range Conjuncts(e) {
		out = append(out, factorOr(c)...)
	}
	return out
}

func factorOr(e Expr) []Expr {
	branches := Disjuncts(e)
	if len(branches) < 2 {
		return []Expr{e}
	}
	parts := make([][]Expr, len(branches))
	for i, b := range branches {
		parts[i] = Factor(b)
	}
	common := slices.DeleteFunc(SetOf(parts[0]).List(), IsVolatile)
	for i := 1; i < len(parts) && len(common) > 0; i++ {
		branch := SetOf(parts[i])
		common = slices.DeleteFunc(common, func(c Expr) bool { return !branch.Has(c) })
	}
	if len(common) == 0 {
		return []Expr{e}
	}
	rest, isCommon := make([]Expr, len(parts)), SetOf(common).Has
	for i, p := range parts {
		own := slices.DeleteFunc(p, isCommon)
		if len(own) == 0 {
			return common
		}
		rest[i] = All(own)
	}
	return append(common, Any(rest))
}

// Contains reports whether an expression of list is Equal to e.
func Contains(list []Expr, e Expr) bool {
	return slices.ContainsFunc(list, func(x Expr) bool { return Equal(x, e) })
}

// All returns the AND of conds. There must be at least one condition, and all must be boolean.
func All(conds []Expr) Expr { return logic("and", conds) }

// Any returns the OR of conds. There must be at least one condition, and all must be boolean.
func Any(conds []Expr) Expr { return logic("or", conds) }

func logic(op string, conds []Expr) Expr {
	if len(conds) == 1 {
		return conds[0]
	}
	return mustCall(op, conds)
}

// mustCall returns a call of a function that accepts any conditions.
func mustCall(op string, conds []Expr) Expr {
	e, err := NewCall(op, conds, conds[0].Span())
	if err != nil {
		panic("expr: " + op + " of conditions: " + err.Error())
	}
	return e
}
