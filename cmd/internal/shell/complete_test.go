package shell

import (
	"strings"
	"testing"
)

// TestPlaceOf: what may stand at the cursor, which is at the ^.
func TestPlaceOf(t *testing.T) {
	s := &Shell{}
	for text, want := range map[string]struct {
		kind            int
		qualifier, word string
		sources         string
	}{
		"sel^":                          {anything, "", "sel", ""},
		"select ^ from t a, u":          {anything, "", "", "t a,u"},
		"select a.v^ from db.t as a":    {anything, "a", "v", "db.t a"},
		"select 1; select * from t^":    {aTable, "", "t", ""},
		"select * from t join db.^":     {aTable, "db", "", "t"},
		"select * from t, ^":            {aTable, "", "", "t"},
		"select * from 'lo^":            {aFile, "", "lo", ""},
		"select * from 'x' where ^":     {anything, "", "", "'x'"},
		"use ^":                         {aDatabase, "", "", ""},
		`\i some^`:                      {aFile, "", "some", ""},
		`\d db.t^`:                      {aTable, "db", "t", ""},
		`\ti^`:                          {aChoice, "", `\ti`, ""},
		"insert into t select ^ from u": {anything, "", "", "t,u"},
	} {
		cursor := strings.IndexByte(text, '^')
		p := s.placeOf(text[:cursor]+text[cursor+1:], cursor)
		var sources []string
		for _, from := range p.sources {
			sources = append(sources, strings.TrimSpace(from.name+" "+from.alias))
		}
		if p.kind != want.kind || p.qualifier != want.qualifier || p.word != want.word || p.kind == anything && strings.Join(sources, ",") != want.sources {
			t.Errorf("%s: got %d %q %q %q", text, p.kind, p.qualifier, p.word, sources)
		}
	}
}
