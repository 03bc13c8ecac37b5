package parse

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/wordset"
)

// softReserved are reserved words that winnow accepts as column names where they cannot mean anything else. Columns of logs often have these names.
var softReserved = wordset.New(`date timestamp user`)

// bothReserve holds the words that both Hive and Trino reserve. Hive's other reserved words can be used as names in queries in Trino's dialect.
var bothReserve = wordset.New(`alter and as between by case cast constraint create cross cube current_date current_timestamp delete describe distinct
	drop else end except exists extract false for from full group grouping having in inner insert intersect into is join left like not null on
	or order outer right rollup select table then true union using values when where with`)

// soft reports whether t is a soft reserved word: one that is accepted as a column name wherever it cannot mean anything else.
func (p *parser) soft(t token) bool {
	return t.kind == kWord && (softReserved.Has(t.text) || p.d.TrinoWords && (!bothReserve.Has(t.text) || t.text == "cube" || t.text == "table"))
}

// beginsOperand reports whether an expression can begin with t.
func beginsOperand(t token) bool {
	switch t.kind {
	case kEOF, kBad:
		return false
	case kSym:
		return strings.Contains("(?{-+~!*", t.text)
	case kWord:
		return isName(t) || operandWords.Has(t.text)
	}
	return true
}

// operandWords are the reserved words with which an expression can begin.
var operandWords = wordset.New(`case cast cube current_date current_timestamp exists extract false grouping left not null right table true`)

// acceptModifier consumes a modifier before an expression, such as ALL in count(ALL x), and returns it. It returns "" if the next token is not one of
// words. A word that the dialect does not reserve is treated as a name if no expression follows it.
func (p *parser) acceptModifier(words ...string) string {
	if p.peek().free && !beginsOperand(p.ahead(1)) {
		return ""
	}
	return p.acceptAny(words...)
}

// acceptQuantifier consumes ANY, SOME or ALL after an operator and returns it, or "".
func (p *parser) acceptQuantifier() string {
	if p.peek().free && !p.ahead(1).is("(") {
		return ""
	}
	return p.acceptAny("any", "some", "all")
}

// acceptAll consumes the ALL of GROUP BY ALL and ORDER BY ALL, unless the statement has used the word as a name.
func (p *parser) acceptAll() bool {
	if p.peek().free && (p.allIsName || !p.endsAlias(1) && !isName(p.ahead(1))) {
		return false
	}
	return p.accept("all")
}

// clauseWords are the words that Trino does not reserve and that are ambiguous after a table or expression: they can either be an alias or begin a
// clause.
var clauseWords = wordset.New(`anti asof fetch lateral limit map match_recognize minus offset pivot qualify reduce tablesample window`)

// afterAlias are the reserved words that can follow an alias.
var afterAlias = wordset.New(`cross except from full group having inner intersect join natural on order union using where with`)

// endsAlias reports whether the token n positions ahead shows that the preceding word is an alias. That is the case if the token can follow an alias,
// but cannot continue a clause that begins with the word.
func (p *parser) endsAlias(n int) bool {
	t, next := p.ahead(n), p.ahead(n+1)
	if t.kind != kWord {
		return t.kind == kEOF || t.is(";") || t.is(")") || t.is(",")
	}
	switch t.text {
	case "left", "right":
		return !next.is("(")
	case "limit", "offset":
		return next.kind == kNumber || next.is("?") || next.is("all")
	case "fetch":
		return next.is("first") || next.is("next")
	case "window":
		return isName(next) && p.ahead(n+2).is("as")
	case "tablesample":
		return next.is("bernoulli") || next.is("system")
	}
	return afterAlias.Has(t.text)
}

// notAlias holds the words that are valid names in Hive but need AS to be used as an alias, because they can begin a clause. The words in beforeBy need
// AS only if they are followed by BY.
var (
	notAlias = wordset.New(`qualify window fetch natural minus except intersect anti limit offset tablesample for pivot match_recognize`)
	beforeBy = wordset.New(`cluster distribute sort`)
)

// unreserved are the words of the grammar that can also be names.
var unreserved = wordset.New(`add after analyze archive asc ast bucket buckets cascade cbo change cluster clustered
	collection columns comment compact compute concatenate cron data databases day dbproperties
	deallocate defined delimited dependency desc dfs directories directory disabled distribute enabled
	escape escaped every execute executed explain fields file fileformat filter first format formatted
	functions hour ignore ilike inpath inputformat items jar keys kill last lines list load location
	locks logical macros managed minute month msck nulls offset ordinality outputformat overwrite owner
	partitioned partitions plan prepare properties purge quarter query recordreader recordwriter recover
	refresh reload rename repair replace reset respect restrict schedule scheduled schema schemas second
	semi serde serdeproperties sets show skewed sort sorted source statistics stored string struct sync
	tables tblproperties temporary terminated textfile time tinyint touch try_cast undelete undrop uniontype unknown
	unload unnest unset use view views week within year zone limit`)

// Keywords returns the keywords of the grammar, sorted and in lower case, for use in auto-completion.
func Keywords() []string {
	all := append(ast.ReservedWords(), slices.Collect(unreserved.All())...)
	slices.Sort(all)
	return slices.Compact(all)
}
