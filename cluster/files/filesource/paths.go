package filesource

import (
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// mostPathStarts limits the listings of one folder. It is low because a list of paths often names most files of a
// folder that a single request would list.
const mostPathStarts = 4

// paths returns the prefixes to which the query restricts $path.
func (r Request) paths() catalog.Prefixes {
	if r.Filter.Asked == nil || r.Links {
		return nil
	}
	return r.Filter.Asked.AskedPaths
}

// starts returns the texts with which the names in folder must begin to satisfy both the location and the query.
func (n names) starts(folder string) (both []string) {
	ofLocation, _ := n.selector.Starts(folder)
	for _, a := range connectors.FewStarts(n.paths.Starts(folder), mostPathStarts) {
		for _, b := range ofLocation {
			if strings.HasPrefix(a, b) || strings.HasPrefix(b, a) {
				both = append(both, max(a, b))
			}
		}
	}
	return both
}
