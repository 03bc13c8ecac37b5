package deparse

import (
	"strconv"
	"strings"
)

// These markers delimit the column references in the text of an expression. They are needed because it is not known until the SELECT is complete whether
// column names must be qualified with a table.
const (
	columnStart = "\x01" // then the name of the table
	columnName  = "\x02" // then that of the column
	columnEnd   = "\x03"
)

// column returns the text of a column of the FROM item called table. Both names are quoted as needed.
func column(table, name string) string { return columnStart + table + columnName + name + columnEnd }

// isColumn reports whether text is one column and nothing else.
func isColumn(text string) bool {
	return strings.HasPrefix(text, columnStart) && strings.Index(text, columnEnd) == len(text)-len(columnEnd)
}

// isPosition reports whether text is an integer, which as a key of GROUP BY or ORDER BY would mean a column of the select list.
func isPosition(text string) bool {
	_, err := strconv.ParseInt(text, 10, 64)
	return err == nil
}

// unmark replaces the column markers in text with column names, prefixed with their table names if qualified is set.
func unmark(text string, qualified bool) string {
	if !strings.Contains(text, columnStart) {
		return text
	}
	var b strings.Builder
	for text != "" {
		before, rest, found := strings.Cut(text, columnStart)
		b.WriteString(before)
		if !found {
			break
		}
		table, rest, _ := strings.Cut(rest, columnName)
		name, rest, _ := strings.Cut(rest, columnEnd)
		if qualified && table != "" {
			b.WriteString(table + ".")
		}
		b.WriteString(name)
		text = rest
	}
	return b.String()
}

// binding is the operator precedence of an SQL fragment.
type binding int

const (
	loose       binding = iota // it has an OR outside of parentheses
	conjunction                // it has an AND
	operator                   // it has another operator or word
	atom                       // a name, literal, call, or an expression in parentheses
)

// bindingOf returns the operator precedence of an SQL expression. It considers only the words outside quotes, parentheses and CASE.
func bindingOf(text string) binding {
	least := atom
	depth, cases, between := 0, 0, false
	literal := false // the text so far is one word and a quoted string, such as DATE '2020-01-01'
	for i := 0; i < len(text); {
		c := text[i]
		switch {
		case c == '\'' || c == '"' || c == '`':
			end := i + 1
			for end < len(text) && text[end] != c {
				end++
			}
			i = end + 1
			continue
		case c == '(' || c == '[':
			depth++
		case c == ')' || c == ']':
			depth--
		case isWord(c):
			end := i
			for end < len(text) && isWord(text[end]) {
				end++
			}
			word := text[i:end]
			if i == 0 && end+1 < len(text) && text[end:end+2] == " '" && strings.Count(text[end+2:], "'") == 1 && text[len(text)-1] == '\'' {
				literal = true
			}
			switch {
			case depth > 0:
			case word == "CASE":
				cases++
			case word == "END":
				cases--
			case cases > 0:
			case word == "OR":
				return loose
			case word == "BETWEEN":
				between = true
			case word == "AND" && between:
				between = false
			case word == "AND":
				least = min(least, conjunction)
			}
			i = end
			continue
		case depth == 0 && cases == 0:
			least = min(least, operator)
		}
		i++
	}
	if literal {
		return atom
	}
	return least
}

func isWord(c byte) bool {
	return c == '_' || c == '.' || c == '@' || c < 4 || c >= 0x80 || c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
}

// enclosed wraps text in parentheses if its precedence is lower than the required one.
func enclosed(text string, want binding) string {
	if bindingOf(text) >= want {
		return text
	}
	return "(" + text + ")"
}

// plain returns the name of a column without the table qualifier that plans add to some names.
func plain(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

// unique returns a name that is not in the given set of used names, and adds it to the set. The result is name, with a numeric suffix if necessary.
func unique(name string, taken map[string]bool) string {
	found := name
	for i := 2; taken[found]; i++ {
		found = name + "_" + strconv.Itoa(i)
	}
	taken[found] = true
	return found
}
