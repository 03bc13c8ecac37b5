package infer

import (
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file finds well-known fields in a log whose layout is only partly understood. The message keeps their text.

const (
	httpMethods    = `GET|HEAD|POST|PUT|DELETE|OPTIONS|PATCH|CONNECT`
	postgresLevels = `LOG|STATEMENT|DETAIL|HINT|CONTEXT`
)

// searchedFields are patterns for fields anywhere near the start of an entry, with a column for each group.
var searchedFields = []struct{ columns, pattern string }{
	{"method string, path string, status int", `(` + httpMethods + `) ((?:/|https?:)[^\s"]*)` +
		`(?: HTTP/[\d.]+"? (\d{3})\b)?`},
	// In lower case, only punctuation tells a level from a word of the message.
	{"level string", `(` + levels + `|` + postgresLevels + `|(?<=[\[<:|])` + anyLevels + `(?=[\]>,|]))\b` + wholeWord},
}

// addSearchedFields adds the first of searchedFields that nearly all entries have and that g lacks.
func (g *Guess) addSearchedFields(entries []line) {
	if len(entries) == 0 || propOf(g.Props, property.RegexOthers.Key) != "" {
		return
	}
	entries = someOf(entries)
	for _, f := range searchedFields {
		columns := columnsOf(f.columns)
		if slices.ContainsFunc(columns, func(c LogColumn) bool { return g.index(c.Name) >= 0 }) {
			continue
		}
		pattern := `[^\n]{0,200}?\b` + f.pattern + `(.*)`
		groups, others := groupsOf(compile(pattern), entries)
		if !areFew(len(others), len(entries)) {
			continue
		}
		positions := slices.Repeat([]string{"0"}, len(groups))
		for i, c := range columns {
			if len(groups[i]) > 0 {
				positions[i] = strconv.Itoa(g.place(Column{Name: c.Name, Type: c.Type, Sure: 100}) + 1)
			}
		}
		g.set(property.RegexOthers.Key, "+"+strings.Join(positions, ",")+" "+pattern)
		return
	}
}
