package skipping

import (
	"cmp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file tells people why the shared index does not serve their search, and which form it would serve. A search is
// a condition on the text of records, or one that seeks an ID in a column. Other conditions get no note.

// search is such a condition, or an AND or OR that contains one. nil stands for any other condition.
type search struct {
	allOf, anyOf []*search

	inColumns []*bounds.Search // nil: word filters cannot follow its expressions
	compares  bool             // the ranges or values of a column can decide it too
}

const readsAllOnSchedule = "a run with max.bad.rows or winnow.cache=false reads every file"

// whyUnused returns a reason and a remedy if the table has an index that can serve none of its searches, or else "".
func (s *Scan) whyUnused(cfg Config, src *winnowpb.ScanSource) string {
	switch {
	case cfg.Indexes[src.ScanId] == nil:
		return ""
	case len(s.spec.FieldIds) > 0:
		return "it does not cover tables whose metadata lists their files; sort those by the column, or add a " +
			"condition on the partitions"
	case property.Strict.Get(s.spec.Properties):
		return "a strict table is read completely; unset its property strict, and set winnow.strict instead"
	case s.index == nil:
		return readsAllOnSchedule
	}
	return ""
}

// watchSearch keeps a filter for zones.advice if it has a search.
func (s *Scan) watchSearch(cond expr.Expr) {
	mayServe := s.index != nil && s.trusted != noStatistics
	if hasIndex := mayServe || s.unused != ""; s.analyze || !hasIndex {
		return
	}
	s.watched = append(s.watched, s.searchesIn([]expr.Expr{cond})...)
}

// searchesIn returns an entry for each condition, or nil if none has a search.
func (s *Scan) searchesIn(conds []expr.Expr) (all []*search) {
	for _, cond := range conds {
		all = append(all, s.searchIn(cond))
	}
	if cmp.Or(all...) == nil {
		return nil
	}
	return all
}

func (s *Scan) searchIn(cond expr.Expr) *search {
	var found search
	switch e := cond.(type) {
	case *expr.Case:
		parts := []expr.Expr{e.Else}
		for _, w := range e.Whens {
			if !expr.IsFalse(w.Then) { // which would negate its condition
				parts = append(parts, w.Cond, w.Then)
			}
		}
		found.allOf = s.searchesIn(parts)
	case *expr.Call:
		switch e.Name {
		case "and", "istrue":
			found.allOf = s.searchesIn(e.Args)
		case "or":
			found.anyOf = s.searchesIn(e.Args)
		default:
			return s.searchBy(e)
		}
	}
	if found.allOf == nil && found.anyOf == nil {
		return nil
	}
	return &found
}

func (s *Scan) searchBy(predicate *expr.Call) *search {
	found := &search{inColumns: s.memo.SearchesOf(predicate)}
	isComputed := func(in *bounds.Search) bool { return !s.columns[in.Column.Index].isStored() }
	if slices.ContainsFunc(found.inColumns, isComputed) {
		found.inColumns = nil
	}
	isSearch := slices.ContainsFunc(found.inColumns, s.isSearch)
	if hasPatterns := found.inColumns != nil && found.inColumns[0].AnyOf[0] != nil; !isSearch && !hasPatterns {
		isSearch = s.testsStoredValues(predicate) && bounds.SeemsToSeek(predicate, bounds.LooksLikeID)
	}
	if !isSearch {
		return nil
	}
	bounds.Needs(predicate, func(_ *expr.Column, need bounds.Need) {
		found.compares = found.compares || need != bounds.Words
	})
	return found
}

// isStored reports whether c is the text of records, or a column of the files other than their event time.
func (c *column) isStored() bool {
	return c.isRecord() || (c.source.Source == winnowpb.ScanColumn_DATA && !c.ofTime)
}

// testsStoredValues reports whether cond reads such a column, and computes neither a time nor a quantity.
func (s *Scan) testsStoredValues(cond expr.Expr) bool {
	var isStored, measures, joinsColumns bool
	expr.Walk(cond, func(e expr.Expr) bool {
		col, ok := e.(*expr.Column)
		isStored = isStored || (ok && s.columns[col.Index].isStored())
		measures = measures || datatype.IsMoment(e.Type()) || isQuantity(e)
		call, ok := e.(*expr.Call)
		joinsColumns = joinsColumns || (ok && call.Name == "concat_ws") // as grep and the Logs view do for columnar files
		return true
	})
	return isStored && (joinsColumns || !measures)
}

// isQuantity reports whether e is a number from arithmetic or from a function of times, which all declare an Order.
func isQuantity(e expr.Expr) bool {
	call, ok := e.(*expr.Call)
	return ok && call.Name != expr.CastName && datatype.IsNumeric(call.T) && call.Traits().Order != nil
}

func (s *Scan) isSearch(in *bounds.Search) bool {
	if s.columns[in.Column.Index].isRecord() && in.Steps&^words.Cased == 0 {
		return !isBlank(in.AnyOf[0])
	}
	hasID := func(p words.Pattern) bool {
		return slices.ContainsFunc(p, func(part words.Part) bool { return bounds.LooksLikeID(part.Text) })
	}
	return slices.ContainsFunc(in.AnyOf, hasID) || losesWordsToCase(&in.Sought)
}

// losesWordsToCase reports whether whole words are sought that a change of case hides, as it does Greek ones.
func losesWordsToCase(sought *words.Sought) bool {
	return sought.Steps&words.Cased != 0 && sought.MayHaveTerms() &&
		sought.Terms(words.Source{Edition: words.Newest}) == nil
}

// isBlank reports whether p has only wildcards, and so asks for all records.
func isBlank(p words.Pattern) bool {
	return len(p) > 0 && !slices.ContainsFunc(p, func(part words.Part) bool { return part.Text != "" })
}

// advice returns the note of the scan, at most once, if all ranges are read although the table has an index.
func (z *zones) advice() warning.List {
	s := z.s
	if s.watched == nil || len(z.files) == 0 || slices.Contains(z.excluded, true) {
		return nil
	}
	why := s.unused
	if why == "" {
		why = z.whyFirstIsRead()
	}
	if why == "" {
		return nil
	}
	s.watched = nil
	note := warning.Statistics.Newf("the index of %s cannot skip files for this search, because %s", s.spec.Table, why)
	if why == readsAllOnSchedule { // a run records advice, but no notes
		return warning.List{note.OnTable(s.spec.Table)}
	}
	return warning.List{note.OnTable(s.spec.Table).AsNote()}
}

// whyFirstIsRead returns a reason and a remedy, or "" if the first range is new or the index serves its searches.
func (z *zones) whyFirstIsRead() string {
	s := z.s
	var text *column
	if at := slices.IndexFunc(s.texts, z.isFirstIndexed); at >= 0 {
		text = s.texts[at]
	} else if serde.HasRecords(s.spec.Format) && !s.indexLacksText() || len(s.index.Warnings()) > 0 {
		return "" // the file is new, or the table was never analyzed
	}
	if s.mayFail && !slices.ContainsFunc(s.columns, func(c *column) bool { return c.used&^bounds.Range != 0 }) {
		return "strict mode must evaluate a condition that can fail in all rows; compare the column itself with a " +
			"value of its type, and wrap conditions that convert values in try()"
	}
	why, served := z.judge(&search{allOf: s.watched}, text)
	switch {
	case !served || s.trusted != ifFaultless:
		return why
	case z.soundness(0) == faulty:
		return "files such as " + z.files[0].Path + " have faults in the columns of the query; run winnow doctor, or " +
			"select fewer columns"
	case z.soundness(0) == unchecked && text != nil:
		return "it does not record that the files have no faults under this definition; run ANALYZE again in strict " +
			"mode, or with a new folder for the index"
	}
	return ""
}

func (z *zones) isFirstIndexed(text *column) bool {
	_, ok := z.indexed(text, bounds.Words, 0)
	return ok
}

// indexLacksText reports whether the table has written to the index, but no words for its present definition.
func (s *Scan) indexLacksText() bool {
	own := s.index.OwnKinds()
	return len(own) > 0 && !slices.ContainsFunc(s.texts, func(text *column) bool { return own[text.kind(bounds.Words)] })
}

// judge is whyUnserved for any condition. One that depends on more than searches has no reason and is not served.
func (z *zones) judge(cond *search, text *column) (why string, served bool) {
	if cond == nil {
		return "", false
	}
	if cond.allOf == nil && cond.anyOf == nil {
		why = z.whyUnserved(cond, text)
		return why, why == ""
	}
	served = true
	for _, part := range slices.Concat(cond.allOf, cond.anyOf) {
		reason, ok := z.judge(part, text)
		if ok && cond.allOf != nil {
			return "", true
		}
		why = cmp.Or(why, reason)
		served = served && ok
	}
	return why, served
}

// whyUnserved returns a reason and a remedy, or "" if the statistics of the first range serve a predicate. text is the
// kind of its words, or nil.
func (z *zones) whyUnserved(predicate *search, text *column) string {
	const lacksWords = "it has no words for this definition of the columns; run ANALYZE with $raw on this table or path"
	if predicate.inColumns == nil && !serde.HasRecords(z.s.spec.Format) {
		return "it looks up values only in single columns; use =, IN or search() on the column in SQL or in the " +
			"--where of grep, or COLUMN:VALUE in the Logs view"
	}
	if predicate.inColumns == nil {
		return "it cannot look up the value through this expression; compare the column itself with = or IN, or " +
			"seek whole words with grep -wF or with search() on $raw"
	}
	for _, in := range predicate.inColumns {
		c, sought := z.s.columns[in.Column.Index], &in.Sought
		switch {
		case z.columnServes(c, sought, predicate.compares):
		case !serde.HasRecords(z.s.spec.Format):
			return z.s.whyColumnUnserved(c, sought, predicate.compares)
		case text == nil && z.s.readsLikeGrep():
			return "it has no words for these files as grep reads them; run ANALYZE with $raw on this path, or if " +
				"that was done, add --where true to search only the records of their format"
		case text == nil:
			return lacksWords
		case z.s.textLookup(c, sought, text.edition) != nil:
			if z.s.isSupplemented(c) && !z.has(z.s.supplement, bounds.Words, 0) {
				return lacksWords
			}
		case z.s.textLookup(c, sought, words.Newest) != nil:
			return "an earlier version has indexed them; delete the folder _winnow-index and run ANALYZE again"
		case !sought.MayHaveTerms():
			return "the pattern has no literal whole word, UUID or ID of 32 characters; seek words, host names and " +
				"addresses with grep -wF, or with search() on $raw"
		case c.isPlain() && sought.Steps&^words.Numeric == 0 && (predicate.compares || sought.Words() != nil):
			name := z.s.spec.DataColumns[c.source.Index].Name
			return "the text may spell the values of " + name + " in other ways; name that column in ANALYZE"
		default:
			return "the text may spell the value in other ways; seek its words with search() on $raw"
		}
	}
	return ""
}

// whyColumnUnserved is whyUnserved for a column of columnar files. It returns "" if only the first range is new.
func (s *Scan) whyColumnUnserved(c *column, sought *words.Sought, compares bool) string {
	isInStruct := strings.HasPrefix(s.spec.DataColumns[c.source.Index].Type, "struct<")
	hasTerms := c.possible()&bounds.Values != 0 && (c.isPlain() || isInStruct)
	switch own := s.index.OwnKinds(); {
	case !hasTerms:
		return "it covers no arrays, maps or parts of values in columnar files; store the value in a column of its own"
	case !compares && s.lookups.OfWords(sought) == nil:
		return "in columnar files it looks up only whole values and words; use =, IN or search() on the column"
	case own[c.kind(bounds.Values)]:
		return ""
	}
	name := s.spec.DataColumns[c.source.Index].Name
	return "it has no values of " + name + " for this definition of the columns; run ANALYZE with FOR COLUMNS " + name +
		", or on a path with all columns of the query"
}

// readsLikeGrep reports whether the table is of the sort that winnow grep makes for a path to show all its lines.
func (s *Scan) readsLikeGrep() bool {
	isPlainLines := s.spec.Format == "lines" && s.spec.Properties[property.LineDelimiter.Key] != ""
	return isPlainLines || property.ShowsEveryLine(s.spec.Properties)
}

// isPlain reports whether ANALYZE can build the summaries of c, which it cannot for the entry of a map.
func (c *column) isPlain() bool { return !c.isRecord() && len(c.parts) == 0 }

// columnServes reports whether the first range has a summary of c itself for a search.
func (z *zones) columnServes(c *column, sought *words.Sought, compares bool) bool {
	if c.isRecord() {
		return false
	}
	byValues := compares && z.has(c, bounds.Values, 0)
	return byValues || (z.s.lookups.OfWords(sought) != nil && z.has(c, bounds.Words, 0))
}
