package enginetest_test

import (
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

// A grammar maps each name to its equivalent texts. testdata/spellings.txtar explains the notation.
type grammar map[string][]string

// grammars holds the sections of that file by their titles.
type grammars map[string]grammar

var (
	grammarName   = regexp.MustCompile(`\$([A-Z]+)(?:\(([^()]*)\))?`)
	dialectChoice = regexp.MustCompile(`«(?P<hive>.*?)¦(?P<athena>.*?)»`)
)

func readGrammars(t *testing.T) grammars {
	file, err := txtar.ParseFile("../../../testdata/spellings.txtar")
	if err != nil {
		t.Fatal(err)
	}
	sections := grammars{}
	for _, f := range file.Files {
		g := grammar{}
		for line := range strings.Lines(strings.ReplaceAll(string(f.Data), "\n ", "")) {
			name, text, _ := strings.Cut(strings.TrimSpace(line), " ")
			g[name] = append(g[name], text)
		}
		sections[f.Name] = g
	}
	return sections
}

// ofKind returns the sections with a title "KIND REST". Each defines its kind as REST, for messages.
func (all grammars) ofKind(kind string) (list []grammar) {
	for _, title := range slices.Sorted(maps.Keys(all)) {
		if rest, ok := strings.CutPrefix(title, kind+" "); ok {
			list = append(list, all[title].with(grammar{kind: {rest}}))
		}
	}
	return list
}

// with returns a copy of g in which the definitions of others replace its own.
func (g grammar) with(others ...grammar) grammar {
	g = maps.Clone(g)
	for _, other := range others {
		maps.Copy(g, other)
	}
	return g
}

// spell expands the names in text. It returns "" if every attempt meets an undefined name.
func (g grammar) spell(r *rand.Rand, dialect, text string) string {
	for range 50 {
		if sql := g.expand(r, text, map[string]string{}); !strings.Contains(sql, "$") {
			return dialectChoice.ReplaceAllString(sql, "$"+dialect)
		}
	}
	return ""
}

// expand keeps one choice for each name in chosen, because a GROUP BY must repeat the selected expression.
func (g grammar) expand(r *rand.Rand, text string, chosen map[string]string) string {
	return grammarName.ReplaceAllStringFunc(text, func(use string) string {
		match := grammarName.FindStringSubmatch(use)
		name, argument := match[1], match[2]
		if g[name] == nil {
			return use
		}
		if chosen[name] == "" {
			chosen[name] = oneOf(r, g[name]...)
		}
		return g.expand(r, strings.ReplaceAll(chosen[name], "@", argument), chosen)
	})
}
