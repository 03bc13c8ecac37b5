package metadata

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/warning"
)

// Pattern is a JDBC search pattern in lower case, with % and _. The empty one matches every name.
type Pattern string

// PatternOf returns the pattern that a client has sent, if any.
func PatternOf(text *string) Pattern {
	if text == nil {
		return ""
	}
	return Pattern(strings.ToLower(*text))
}

// Matches reports whether p matches a name in lower case.
func (p Pattern) Matches(name string) bool { return p == "" || like(string(p), name) }

// names returns the only name that p matches, or nil if it has wildcards.
func (p Pattern) names() []string {
	var name []byte
	for i := 0; i < len(p); i++ {
		if p[i] == '%' || p[i] == '_' {
			return nil
		}
		if p[i] == '\\' && i+1 < len(p) {
			i++
		}
		name = append(name, p[i])
	}
	if name == nil {
		return nil
	}
	return []string{string(name)}
}

func (p Pattern) filter(names []string) (kept []string) {
	// Tools leave the _ in a name unescaped. The end of the pattern rejects most names at less cost than like.
	end := string(p[strings.LastIndexAny(string(p), `%_\`)+1:])
	for _, name := range names {
		if strings.HasSuffix(name, end) && p.Matches(name) {
			kept = append(kept, name)
		}
	}
	return kept
}

// Databases returns the sorted names of the databases that match, and warnings about what the list lacks.
func Databases(snap *catalog.Snapshot, p Pattern) ([]string, warning.List) {
	return p.filter(slices.Sorted(maps.Keys(snap.Databases))), snap.Unlisted(p.names())
}

// Tables is like Databases, for the definitions of tables. It reads no others.
func Tables(ctx context.Context, snap *catalog.Snapshot, database, table Pattern) ([]*catalog.Table, warning.List, error) {
	names, lacks := Databases(snap, database)
	wanted := make([]catalog.Selection, len(names))
	for i, name := range names {
		wanted[i] = catalog.Selection{Database: snap.Databases[name], Names: table.names(), Filter: table.filter}
	}
	tables, refused, err := catalog.Select(ctx, wanted)
	return tables, slices.Concat(lacks, refused, catalog.UnlistedColumns(tables)), err
}

func like(p, s string) bool {
	for p != "" {
		switch p[0] {
		case '%':
			for i := range len(s) + 1 {
				if like(p[1:], s[i:]) {
					return true
				}
			}
			return false
		case '\\':
			if len(p) > 1 {
				p = p[1:]
			}
		case '_':
			if s == "" {
				return false
			}
			p, s = p[1:], s[1:]
			continue
		}
		if s == "" || s[0] != p[0] {
			return false
		}
		p, s = p[1:], s[1:]
	}
	return s == ""
}
