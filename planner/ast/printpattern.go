package ast

import "strings"

func (p *printer) matchRecognize(t *MatchRecognize) {
	_, isChain := leftOf(t.Input)
	_, isUnnest := t.Input.(*Unnest)
	p.when(isChain || isUnnest, "(")
	p.table(t.Input)
	p.when(isChain || isUnnest, ")")
	p.WriteString(" match_recognize ")
	p.windowBody(t.Window)
	p.alias(t.Alias, t.Columns)
}

// Search returns the clauses of r that contain no expressions, as SQL.
func (r *RowPattern) Search() string {
	var p printer
	if r.Output != "" {
		p.words(string(r.Output), " ")
	}
	if r.Skip != SkipPastLast {
		p.words("after match skip ", string(r.Skip), " ")
	}
	if r.SkipTo.Name != "" {
		p.variable(r.SkipTo)
		p.WriteByte(' ')
	}
	p.when(r.Seek, "seek ")
	p.WriteString("pattern (")
	p.term(r.Term)
	p.WriteByte(')')
	p.when(len(r.Subsets) > 0, " subset ")
	sep(&p, r.Subsets, func(s Subset) {
		p.variable(s.Name)
		p.WriteString(" = ")
		parens(&p, s.Members, p.variable)
	})
	return p.String()
}

func (p *printer) define(d Define) {
	p.variable(d.Variable)
	p.WriteString(" as ")
	p.expr(d.Cond, 0)
}

func (p *printer) variable(v Variable) {
	if v.Name == strings.ToUpper(v.Name) && bare(strings.ToLower(v.Name)) && v.Name != "PERMUTE" {
		p.WriteString(v.Name)
	} else {
		p.WriteString(HiveName(v.Name))
	}
}

func (p *printer) term(t *PatternTerm) {
	switch t.Kind {
	case TermVariable:
		p.variable(t.Variable)
	case TermStart:
		p.WriteByte('^')
	case TermEnd:
		p.WriteByte('$')
	case TermPermutation:
		p.WriteString("permute")
		parens(p, t.Terms, p.term)
	case TermExclusion:
		p.WriteString("{- ")
		p.term(t.Terms[0])
		p.WriteString(" -}")
	default:
		p.when(len(t.Terms) == 0, "()")
		for i, part := range t.Terms {
			p.when(i > 0 && t.Kind == TermAlternation, " |")
			p.when(i > 0, " ")
			grouped := part.looseness() >= t.looseness()
			p.when(grouped, "(")
			p.term(part)
			p.when(grouped, ")")
		}
		if t.Kind == TermRepetition {
			p.quantifier(t)
		}
	}
}

// looseness is greater for operators that bind less tightly, and 0 for terms that need no parentheses.
func (t *PatternTerm) looseness() int {
	if len(t.Terms) == 0 {
		return 0
	}
	return map[TermKind]int{TermRepetition: 1, TermSequence: 2, TermAlternation: 3}[t.Kind]
}

func (p *printer) quantifier(t *PatternTerm) {
	switch [2]int64{t.Min, t.Max} {
	case [2]int64{0, -1}:
		p.WriteByte('*')
	case [2]int64{1, -1}:
		p.WriteByte('+')
	case [2]int64{0, 1}:
		p.WriteByte('?')
	default:
		p.when(t.Terms[0].Kind == TermEnd, " ") // ${ would begin a variable
		p.WriteByte('{')
		p.number(t.Min)
		p.when(t.Max != t.Min, ",")
		if t.Max > t.Min {
			p.number(t.Max)
		}
		p.WriteByte('}')
	}
	p.when(t.Reluctant, "?")
}
