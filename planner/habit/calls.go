package habit

import (
	"regexp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/warning"
)

// Call is a call of a scalar function or operator.
type Call struct {
	Dialect      dialect.Dialect
	Function     string        // as it is registered, with the prefix of its dialect
	Texts        []string      // for each argument, its value if it is a constant string, or else ""
	Integers     map[int]int64 // the arguments that are constant integers, by position
	OfTime       bool          // the first argument is a date or timestamp
	OfNumber     bool          // the first argument is a number
	HasFractions bool          // an argument is a decimal or floating-point number

	variable bool // the call stands for a run variable, whose pattern has no quotes
}

// Caret is the Function of a ^ b, as opposed to bitwise_xor(a, b), which is registered as ^.
const Caret = "operator ^"

// Check returns a warning with the right spelling if c has a constant in the syntax of another engine. Strict mode
// refuses it, unless the result is usually right.
func (c Call) Check() (w warning.Warning, found bool) {
	if len(c.Texts) < 2 {
		return w, false
	}
	for _, check := range []func() warning.Warning{
		c.timePattern, c.halfDay, c.separator, c.regex, c.wildcards, c.jsonPath, c.placeholders, c.power, c.position,
	} {
		if w := check(); w.Text != "" {
			return w, true
		}
	}
	return w, false
}

func mistake(format string, args ...any) warning.Warning {
	return warning.SuspiciousSQL.Newf(format, args...).AsMistake()
}

func (c Call) name() string {
	if c.variable {
		return "a run variable"
	}
	return dialect.PlainName(c.Function)
}

// quote returns s as the user has to type it.
func (c Call) quote(s string) string {
	if c.variable {
		return s
	}
	if c.Dialect.PlainTexts {
		return ast.StandardText(s)
	}
	return ast.Quote(s)
}

// TakesRegex reports whether the second argument of a function is a regular expression.
func TakesRegex(function string) bool {
	return strings.HasPrefix(dialect.PlainName(function), "regexp") || function == "rlike" || function == "split"
}

var (
	// bareOperator matches the separators that, as regular expressions, match everywhere or are invalid.
	bareOperator = lazyregexp.New(`^ ?(\.|\|+) ?$|^[$^?*+[()]$`)
	// escapedOperator matches their usual spellings in regular expressions.
	escapedOperator = lazyregexp.New(`^(?:\\\\?([.|?])|\[([.|?])\])$`)
	anySpaces       = lazyregexp.New(`^\\\\?s\+$`)
)

// separator checks for plain text in place of a regular expression, and the reverse.
func (c Call) separator() (none warning.Warning) {
	var regexes []string
	switch text := c.Texts[1]; {
	case c.Function == "split", c.name() == "regexp_split", c.name() == "str_to_map":
		regexes = c.Texts[1:]
	case c.name() == "regexp_replace" && len(c.Texts) == 3:
		mayMask := text == "." && !slices.Contains([]string{"_", ","}, c.Texts[2])
		if inserts := text == "^" || text == "$"; !mayMask && !inserts {
			regexes = c.Texts[1:2]
		}
	case c.name() != "split" && c.name() != "split_part":
	case escapedOperator().MatchString(text):
		plain := escapedOperator().ReplaceAllString(text, "$1$2")
		return mistake("%s takes plain text, not a regular expression: write %s", c.name(), c.quote(plain))
	case anySpaces().MatchString(text):
		return mistake("%s takes plain text, not a regular expression: write regexp_split(s, %s)",
			c.name(), c.quote(`\s+`))
	}
	for _, text := range regexes {
		if bareOperator().MatchString(text) {
			return mistake("%s takes a regular expression, in which %s has a special meaning: write %s",
				c.name(), c.quote(text), c.quote(regexp.QuoteMeta(text)))
		}
	}
	return none
}

var (
	// doubledEscape matches \\d+ and a\\.b, but not C:\\data, nor \\. for any escaped character.
	doubledEscape = lazyregexp.New(`(?:^|[^\\])\\(?:(\\[dswDSW])(?:[-+*{()\] ]|$)|(\\\.)\w|(\\\[)\()|^\\(\\[.|])$`)
	posixClass    = lazyregexp.New(`\[:(alnum|alpha|blank|digit|lower|punct|space|upper):\][^\[]*\]`)
	groupNumber   = lazyregexp.New(`(?:^|[^\\])\\([1-9])`)
	dollarNumber  = lazyregexp.New(`\$[\d{]`)
)

// regex checks a regular expression and its replacement. It quotes neither, because they can hold secrets.
func (c Call) regex() (none warning.Warning) {
	if !TakesRegex(c.Function) {
		return none
	}
	pattern := c.Texts[1]
	doublesAll := c.Dialect.PlainTexts && !strings.Contains(strings.ReplaceAll(pattern, `\\`, ""), `\`)
	if m := doubledEscape().FindStringSubmatch(pattern); m != nil && doublesAll {
		return mistake(`strings have no escapes in this dialect, so \%[1]s looks for a backslash: write %[1]s`,
			strings.Join(m[1:], ""))
	}
	if m := posixClass().FindStringSubmatch(pattern); m != nil && !c.Dialect.IsAthena() {
		class := `\p{` + strings.ToUpper(m[1][:1]) + m[1][1:] + "}"
		return mistake("[:%s:] matches only its own letters in Java's regular expressions: write %s",
			m[1], strings.Trim(c.quote(class), "'"))
	}
	replacesGroups := c.name() == "regexp_replace" && len(c.Texts) > 2 && strings.Contains(pattern, "(")
	if !replacesGroups || dollarNumber().MatchString(c.Texts[2]) { // $1\0 is group 1 and a digit
		return none
	}
	if m := groupNumber().FindStringSubmatch(c.Texts[2]); m != nil {
		return GroupNumber(m[1][0])
	}
	return none
}

// GroupNumber returns the warning for a backslash before a digit in the replacement of regexp_replace.
func GroupNumber(digit byte) warning.Warning {
	return mistake(`\%[1]c in a replacement is the digit %[1]c: write $%[1]c for the group`, digit)
}

var (
	// Beside %, a star or caret is probably meant literally. Without it, one would have written =.
	globInLike  = lazyregexp.New(`^\*[./-]?\w[\w ./-]*\*?$|^/?\w[\w ./-]*\*(\.\w+)?$`)
	regexInLike = lazyregexp.New(`^\^[\w/(][^%]*$|^[^%]*\.\*[^%]*$|^%?\[\^?(0-9|a-z|A-Z)+\]%?$`)
	// likeInRegex matches neither %c3% in a URL nor a variable such as %TEMP%.
	likeInRegex = lazyregexp.New(`^%/?[A-Za-z][a-z]{2}[\w /-]*%$`)
)

// wildcards checks for those of another kind of pattern.
func (c Call) wildcards() (none warning.Warning) {
	isLike := c.Function == "like" || c.Function == "ilike"
	testsRegex := c.name() == "rlike" || c.name() == "regexp_like"
	switch pattern := c.Texts[1]; {
	case isLike && globInLike().MatchString(pattern):
		return mistake("* is no wildcard in LIKE: write %% for any text, or compare with = to find a star")
	case isLike && regexInLike().MatchString(pattern):
		return mistake("LIKE takes no regular expression: write regexp_like(s, regex), or %% for any text")
	case testsRegex && likeInRegex().MatchString(pattern):
		return mistake("%% is no wildcard in a regular expression: leave it out, or write [%%] to find a percent sign")
	}
	return none
}

var keysOnly = lazyregexp.New(`^[/.]?\w[\w./\[\]-]*$`)

func (c Call) jsonPath() (none warning.Warning) {
	takesPath := slices.Contains([]string{"get_json_object", "json_extract", "json_extract_scalar"}, c.name())
	if !takesPath || !keysOnly().MatchString(c.Texts[1]) {
		return none
	}
	path := "$." + strings.ReplaceAll(strings.TrimLeft(c.Texts[1], "/."), "/", ".")
	return mistake("a JSON path begins with $: write %s", c.quote(path))
}

var braces = lazyregexp.New(`^[^%]*\{\d*(:[^}]*)?\}[^%]*$`)

func (c Call) placeholders() (none warning.Warning) {
	switch {
	case c.name() != "printf" && c.name() != "format":
	case braces().MatchString(c.Texts[0]):
		return mistake("{} is no placeholder in a format: write %%s, or %%.2f for a number")
	case c.OfNumber:
		return mistake("the first argument is the format, not a number: write format_number(x, 2) or format('%%.2f', x)")
	}
	return none
}

func (c Call) power() (none warning.Warning) {
	const text = "^ is exclusive or: write pow(a, b) for a power, or else bitwise_xor(a, b)"
	base, isConstant := c.Integers[0]
	exponent := c.Integers[1]
	isUnit := slices.Contains([]int64{10, 1000, 1024}, base) && exponent >= 2 || base == 2 && exponent >= 8
	switch {
	case c.Function != Caret:
	case c.HasFractions, isUnit && exponent <= 64:
		return mistake(text)
	case exponent == 2 && !isConstant: // it may flip a flag
		return warning.SuspiciousSQL.New(text)
	}
	return none
}

func (c Call) position() (none warning.Warning) {
	start, isConstant := c.Integers[1]
	if strings.HasPrefix(c.Function, "athena:substr") && isConstant && start == 0 {
		return mistake("%s from position 0 is always empty in this dialect: write 1 for the start", c.name())
	}
	return none
}
