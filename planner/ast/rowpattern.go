package ast

import (
	"cmp"
	"strings"
)

// MatchRecognize is Input MATCH_RECOGNIZE (…) [AS alias (columns)].
type MatchRecognize struct {
	Pos
	Input   TableRef
	Window  *Window // has a Pattern, and neither Base nor Frame
	Alias   Ident
	Columns []Ident
}

// RowPattern holds the clauses of row pattern recognition, in MATCH_RECOGNIZE or in a window.
type RowPattern struct {
	Pos
	Measures []SelectItem
	Output   MatchOutput // "" in a window
	Skip     MatchSkip
	SkipTo   Variable // for SkipToFirst and SkipToLast
	Seek     bool
	Term     *PatternTerm
	Subsets  []Subset
	Defines  []Define
}

// MatchOutput says which rows MATCH_RECOGNIZE returns.
type MatchOutput string

// The kinds of MatchOutput.
const (
	OneRow        MatchOutput = "one row per match"
	AllRows       MatchOutput = "all rows per match"
	OmitEmpty     MatchOutput = "all rows per match omit empty matches"
	WithUnmatched MatchOutput = "all rows per match with unmatched rows"
)

// MatchSkip says where the search continues after a match.
type MatchSkip string

// The kinds of MatchSkip.
const (
	SkipPastLast MatchSkip = "past last row"
	SkipToNext   MatchSkip = "to next row"
	SkipToFirst  MatchSkip = "to first"
	SkipToLast   MatchSkip = "to last"
)

// Variable is a pattern variable or a subset.
type Variable struct {
	Pos
	Name string // see Ident.Standard
}

// Standard returns the name as the SQL standard reads it: as typed if it is quoted, and in upper case otherwise.
func (i Ident) Standard() string {
	if i.Quoted {
		return cmp.Or(i.Typed, i.Name)
	}
	return strings.ToUpper(i.Name)
}

// Subset is name = (members).
type Subset struct {
	Name    Variable
	Members []Variable
}

// Define is variable AS condition.
type Define struct {
	Variable Variable
	Cond     Expr
}

// TermKind is the kind of a PatternTerm. The values are those of winnowpb.PatternTerm_Kind.
type TermKind int32

// The kinds of PatternTerm.
const (
	TermSequence TermKind = iota
	TermVariable
	TermAlternation
	TermPermutation
	TermRepetition
	TermExclusion
	TermStart
	TermEnd
)

// PatternTerm is a row pattern or a part of one.
type PatternTerm struct {
	Pos
	Kind      TermKind
	Variable  Variable
	Terms     []*PatternTerm
	Min, Max  int64 // of a repetition; Max is -1 if there is no limit
	Reluctant bool
}

// eachPart calls g with the address of every expression of r, which may be nil.
func (r *RowPattern) eachPart(g func(*Expr)) {
	if r == nil {
		return
	}
	for i := range r.Measures {
		g(&r.Measures[i].Expr)
	}
	for i := range r.Defines {
		g(&r.Defines[i].Cond)
	}
}

func (r *RowPattern) clone() *RowPattern {
	if r == nil {
		return nil
	}
	c := *r
	c.Measures, c.Defines = copyOf(r.Measures), copyOf(r.Defines)
	return &c
}
