package bind

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/warning"
)

// A timestamp has one text, however its file spells it. This file warns of searches for another spelling, such as
// time LIKE '2024-05-01T11%', which find nothing.

// timeShape is the longest text of a timestamp, with zeros for its digits. That of a date is its beginning.
const timeShape = "0000-00-00 00:00:00.000000000"

// checkTimeText warns if call looks for a constant in the text of a date or timestamp, where it cannot occur.
func (b *binder) checkTimeText(call *expr.Call) {
	time, sought := call.Args[0], call.Args[1:]
	var canOccur func(string) bool
	name := dialect.PlainName(call.Name)
	switch name {
	case "like", "ilike":
		canOccur, sought = likeFitsTime, sought[:1]
	case "likeany", "likeall":
		canOccur = likeFitsTime
	case "rlike", "regexp_like", "regexp_extract", "split":
		canOccur, sought = regexpFitsTime, sought[:1]
	case "instr", "strpos", "contains", "starts_with", "ends_with", "split_part", "substring_index":
		canOccur = occursInTime
	case "locate", "position":
		canOccur, time, sought = occursInTime, call.Args[1], call.Args[:1]
	case "=", "<>", "<=>", "<", "<=", ">", ">=", "in", "between":
		isBound := name == "<" || name == "<=" || name == ">" || name == "between"
		canOccur = func(s string) bool {
			endsDay := isBound && strings.Contains(s, "T23:59:59") // it sorts after all times of its day, as intended
			return endsDay || !otherSpelling().MatchString(s)
		}
		if len(sought) == 1 && isTimeText(sought[0]) {
			time, sought = sought[0], call.Args[:1]
		}
	}
	if canOccur == nil || !isTimeText(time) {
		return
	}
	for _, x := range sought {
		lit := b.quietConstant(x)
		if lit == nil {
			continue
		}
		text, ok := expr.LiteralText(lit)
		if !ok || canOccur(text) {
			continue
		}
		w := warning.SuspiciousSQL.Newf(
			"%s does not fit the text of a date or timestamp, which is like '%s' however its file spells it",
			ast.Quote(text), sampleTime)
		if !cutsSuffix(name, time, text) {
			w = b.asMistake(w, text)
		}
		b.warn(w)
	}
}

// cutsSuffix reports whether a function splits a time where its text ends anyway, so that the first part is right.
func cutsSuffix(function string, time expr.Expr, separator string) bool {
	suffixes := []string{"Z", "+", " +", ",", " UTC"}
	if beforeText(time).Type().ID() == arrow.DATE32 {
		suffixes = append(suffixes, "T")
	}
	splits := function == "split" || function == "split_part" || function == "substring_index"
	return splits && slices.Contains(suffixes, separator)
}

// isTimeText reports whether x is the text of a date or of a timestamp without a zone, or a part of that text.
func isTimeText(x expr.Expr) bool {
	if call, ok := x.(*expr.Call); ok && slices.Contains([]string{"substr", "substring"}, dialect.PlainName(call.Name)) {
		return isTimeText(call.Args[0])
	}
	from := beforeText(x).Type()
	return datatype.IsText(x.Type()) && (from.ID() == arrow.DATE32 || datatype.IsTimestamp(from))
}

var (
	anyDigit = lazyregexp.New(`\d`)
	// otherSpelling matches times such as 2024-05-01T11, 01/May and May  1, but no bound such as 2024-05-01~.
	otherSpelling = lazyregexp.New(`[A-Za-z/] *\d|\d/|:\d\d(\.\d+)?[Z+]`)
	// intricateRegexp matches alternatives, flags, optional groups, nested classes and escapes of several characters.
	intricateRegexp = lazyregexp.New(`\||\(\?|\)[?*{]|\[[^\]]*[\[\\]|\[\^?\]|\\[pPxuck]`)
	// unsureAtom matches the parts of other regular expressions that require no certain character.
	unsureAtom = lazyregexp.New(`\\.|\[.*?\]|\{.*?\}|.(\?|\*|\{0.*?\})`)
)

func occursInTime(s string) bool {
	return strings.Contains(timeShape, anyDigit().ReplaceAllString(s, "0"))
}

func likeFitsTime(pattern string) bool {
	for part := range strings.FieldsFuncSeq(pattern, func(r rune) bool { return strings.ContainsRune(`%_\`, r) }) {
		if !occursInTime(part) {
			return false
		}
	}
	return true
}

// regexpFitsTime returns false only for a simple pattern that requires a character which no time has.
func regexpFitsTime(pattern string) bool {
	const harmless = "0123456789-:. ^$()?*+"
	pattern, _ = javaregex.ToTrino(pattern) // its flags add no characters
	return intricateRegexp().MatchString(pattern) || strings.Trim(unsureAtom().ReplaceAllString(pattern, ""), harmless) == ""
}
