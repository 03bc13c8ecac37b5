package ast

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/wordset"
)

// Reserved reports whether word, in lower case, must be in backticks to be used as a name.
func Reserved(word string) bool { return reserved.Has(word) }

// Callable reports whether word, in lower case, is both reserved and the name of a function.
func Callable(word string) bool { return callable.Has(word) }

// ReservedWords returns the reserved words, in no order.
func ReservedWords() []string { return slices.Collect(reserved.All()) }

// reserved is the set of reserved words of Hive 4. Hive's grammar defines them indirectly, by listing the keywords that are not reserved.
var reserved = wordset.New(`all alter and any array as authorization between bigint binary boolean both by
	case cast char column commit conf constraint create cross cube current current_date
	current_timestamp cursor database date decimal delete describe distinct double drop else end
	exchange except exists extended external extract false fetch float following for foreign from
	full function grant group grouping having if import in inner insert int integer intersect
	interval into is join lateral leading left less like local macro map merge minus more none not
	null of on only or order out outer over partialscan partition percent preceding precision
	preserve primary procedure qualify range reads reduce references regexp revoke right rlike
	rollback rollup row rows select set smallint some start table tablesample then timestamp
	timestamplocaltz to trailing transform trigger true truncate unbounded union unique uniquejoin
	update user using values varchar when where window with`)

var callable = wordset.New(`if array map bigint binary boolean current_date current_timestamp date double float grouping
	int integer smallint timestamp decimal char varchar user left right floor current any some transform reduce merge`)

// shy is the set of non-reserved words that Print quotes anyway, because they can begin a clause, a call or a literal.
var shy = wordset.New(`anti cluster column distribute escape fetch filter for ignore ilike limit match_recognize natural nulls
	offset pivot position recursive respect semi sort try_cast unnest within _utf8
	year quarter month week day hour minute second years quarters months weeks days hours minutes seconds`)

// bare reports whether name needs no backticks.
func bare(name string) bool {
	return datatype.IsWord(name) && name == strings.ToLower(name) && !reserved.Has(name) && !shy.Has(name)
}

// Quotable reports whether a statement can contain name at all, if need be in backticks.
func Quotable(name string) bool {
	return name != "" && !strings.ContainsRune(name, 0) && utf8.ValidString(name)
}

// IdentOf returns the identifier that the parser makes of QuoteName(name).
func IdentOf(name string) Ident {
	id := Ident{Name: strings.ToLower(name), Quoted: !bare(name)}
	if name != id.Name {
		id.Typed = name
	}
	return id
}
