// Package bom writes the bill of materials of the running binary.
//
// Read Write first.
package bom

import (
	"encoding/json"
	"io"
	"net/url"
	"runtime/debug"
	"strings"

	"github.com/winnowdb/winnow/cluster/server/web"
	"github.com/winnowdb/winnow/proto/diag"
)

// bom is a bill of materials in CycloneDX 1.6 format. It has no timestamp or serial number, so the same binary always produces the same document.
type bom struct {
	Format     string         `json:"bomFormat"`
	Spec       string         `json:"specVersion"`
	Version    int            `json:"version"`
	Metadata   bomMetadata    `json:"metadata"`
	Components []bomComponent `json:"components"`
}

type bomMetadata struct {
	Component bomComponent `json:"component"`
}

type bomComponent struct {
	Type       string        `json:"type"`
	Ref        string        `json:"bom-ref"`
	Name       string        `json:"name"`
	Version    string        `json:"version,omitempty"`
	Purl       string        `json:"purl"`
	Properties []bomProperty `json:"properties,omitempty"`
}

type bomProperty struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

func library(kind, name, version string) bomComponent {
	parts := strings.Split(name, "/")
	for i := range parts {
		parts[i] = url.PathEscape(parts[i])
	}
	purl := "pkg:" + kind + "/" + strings.ReplaceAll(strings.Join(parts, "/"), "@", "%40") + "@" + url.PathEscape(version)
	return bomComponent{Type: "library", Ref: purl, Name: name, Version: version, Purl: purl}
}

// Write writes the components of this binary: its Go modules with their hashes, the Go standard library, and the packages of the web UI. version and
// commit identify the binary; commit may be "".
func Write(w io.Writer, version, commit string) error {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return diag.Errorf(diag.Unsupported, "this binary was built without module information").WithHint("build it with go build")
	}
	self := library("golang", info.Main.Path, version)
	self.Type = "application"
	if commit != "" {
		self.Properties = []bomProperty{{"winnow:commit", commit}}
	}
	out := bom{Format: "CycloneDX", Spec: "1.6", Version: 1, Metadata: bomMetadata{self}}
	out.Components = append(out.Components, library("golang", "std", strings.TrimPrefix(info.GoVersion, "go")))
	for _, m := range info.Deps {
		if m.Replace != nil {
			m = m.Replace
		}
		c := library("golang", m.Path, m.Version)
		if m.Sum != "" {
			c.Properties = []bomProperty{{"go:sum", m.Sum}}
		}
		out.Components = append(out.Components, c)
	}
	packages, err := web.Packages()
	if err != nil {
		return err
	}
	for _, p := range packages {
		out.Components = append(out.Components, library("npm", p.Name, p.Version))
	}
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(out)
}
