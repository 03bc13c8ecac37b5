package web

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

//go:embed page/package-lock.json
var lock []byte

// Package is an npm package that is part of the web UI.
type Package struct{ Name, Version string }

// Packages returns the packages that the web UI is built from, without the build tools.
func Packages() ([]Package, error) {
	var list struct {
		Packages map[string]struct {
			Version       string
			Dev, Optional bool
		}
	}
	if err := json.Unmarshal(lock, &list); err != nil {
		return nil, fmt.Errorf("cannot list the packages of the web UI: %w", err)
	}
	var out []Package
	for path, p := range list.Packages {
		if name, ok := strings.CutPrefix(path, "node_modules/"); ok && !p.Dev && !p.Optional {
			out = append(out, Package{name, p.Version})
		}
	}
	slices.SortFunc(out, func(a, b Package) int { return strings.Compare(a.Name, b.Name) })
	return out, nil
}
