package iceberg

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file finds the current metadata of a table without a catalog.

const (
	hintFile = "version-hint.text"
	beExact  = "read the table through its catalog, or declare it with a metadata file as its LOCATION"
)

// isMetadataFile reports whether a location has the name of a metadata file in the folder of a table.
func isMetadataFile(location string) bool {
	_, pattern := connectors.Glob(location)
	_, numbered := numberOf(path.Base(location))
	return numbered && pattern == nil && path.Base(path.Dir(location)) == "metadata"
}

// numberOf returns the version in a name such as v3.metadata.json or 00003-UUID.gz.metadata.json.
func numberOf(name string) (uint64, bool) {
	if !strings.HasSuffix(strings.TrimSuffix(name, ".gz"), ".metadata.json") {
		return 0, false
	}
	n, err := strconv.ParseUint(strings.TrimPrefix(name[:strings.IndexAny(name, "-.")], "v"), 10, 64)
	// A writer without a catalog prepares a commit under a bare UUID, whose first eight digits can all be decimal.
	prepared := strings.Count(name, "-") == 4
	return n, err == nil && !prepared
}

// candidate is a metadata file in the folder of a table.
type candidate struct {
	connectors.Object
	name   string
	number uint64
}

// committed reports whether the name proves a commit, as it does in tables without a catalog.
func (c candidate) committed() bool { return strings.HasPrefix(c.name, "v") }

// Find reads the metadata at a location, which is a metadata file or the folder of a table.
func (s Storage) Find(ctx context.Context, location string) (*Metadata, error) {
	if isMetadataFile(location) {
		return s.Read(ctx, location)
	}
	root := strings.TrimSuffix(plain(location), "/")
	all, hint, err := s.candidates(ctx, root+"/metadata/")
	if err != nil {
		return nil, err
	}
	chosen, err := s.choose(all, hint)
	if err != nil {
		return nil, err
	}
	m, err := s.Read(ctx, chosen.Path)
	if err != nil {
		return nil, err
	}
	last := all[len(all)-1]
	byCatalog := slices.ContainsFunc(all, func(c candidate) bool { return !c.committed() })
	switch {
	case chosen.number < last.number:
		m.doubt("%s is read as of %s, which %s names, though there is also %s: %s", s.Table, chosen.name, hintFile, last.name, beExact)
	case byCatalog && !chosen.isNamedBy(hint):
		m.doubt("%s is read as of its last metadata file, number %d; only its catalog knows whether that was committed",
			s.Table, chosen.number)
		err = s.checkOneTable(ctx, m, all)
	}
	var resolver catalog.Resolver
	if resolver.Folder(m.location) != resolver.Folder(root) {
		m.doubt("%s seems to be a copy: its metadata names the files of %s, and those are read", s.Table, m.location)
	}
	return m, err
}

func (m *Metadata) doubt(format string, args ...any) {
	m.Warnings.Add(warning.TableVersion.Newf(format, args...))
}

// candidates returns the metadata files in a folder by ascending version, and the text of the version hint.
func (s Storage) candidates(ctx context.Context, folder string) (all []candidate, hint string, err error) {
	store, err := s.Set.Store(folder)
	if err != nil {
		return nil, "", err
	}
	hinted := false
	for o, err := range store.List(ctx, folder) {
		if err != nil {
			return nil, "", err
		}
		name := strings.TrimPrefix(o.Path, folder)
		if n, ok := numberOf(name); ok && !strings.Contains(name, "/") {
			all = append(all, candidate{o, name, n})
		}
		hinted = hinted || name == hintFile
	}
	if all == nil {
		return nil, "", diag.Errorf(diag.NotFound, "the Iceberg table %s has no metadata file in %s", s.Table, folder).
			WithHint("winnow reads Iceberg tables that another engine has created: check the location")
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.number, b.number) })
	if hinted {
		err = s.parse(ctx, file{what: "version hint", location: folder + hintFile}, func(data []byte, _ *budget.Budget) error {
			hint = strings.TrimSpace(string(data))
			return nil
		})
	}
	return all, hint, err
}

// isNamedBy reports whether a version hint has the number of c, its name, or that without the extension.
func (c candidate) isNamedBy(hint string) bool {
	if n, err := strconv.ParseUint(hint, 10, 64); err == nil {
		return n == c.number
	}
	return strings.HasPrefix(c.name+".", hint+".")
}

func (s Storage) choose(all []candidate, hint string) (candidate, error) {
	last := all[len(all)-1]
	n, err := strconv.ParseUint(hint, 10, 64)
	behind := err == nil && n <= last.number && last.committed() // the hint is written after the commit
	if hint == "" || behind {
		hint = strconv.FormatUint(last.number, 10)
	}
	named := slices.DeleteFunc(slices.Clone(all), func(c candidate) bool { return !c.isNamedBy(hint) })
	switch len(named) {
	case 0: // a commit can also have come between the listing and the hint, so the statement starts again
		return last, diag.Errorf(diag.Changed, "%s of the Iceberg table %s names the version %.80q, which is missing",
			hintFile, s.Table, hint).WithHint(beExact)
	case 1:
		return named[0], nil
	}
	return last, s.ambiguous(named[0].name, named[1].name, "have the same number")
}

// checkOneTable detects a table that was dropped and created again in its folder. The numbers then begin anew, and the
// highest can belong to the dropped table.
func (s Storage) checkOneTable(ctx context.Context, m *Metadata, all []candidate) error {
	rivals := []candidate{slices.MaxFunc(all, func(a, b candidate) int {
		return cmp.Or(a.ModTime.Compare(b.ModTime), cmp.Compare(a.number, b.number))
	})}
	if len(all) > 1 && all[0].number == all[1].number {
		rivals = append(rivals, all[:2]...)
	}
	for _, c := range rivals {
		if c.Path == m.Path {
			continue
		}
		other, err := s.Read(ctx, c.Path)
		if err != nil {
			return err
		}
		if other.uuid != m.uuid {
			return s.ambiguous(c.name, path.Base(m.Path), "belong to different tables")
		}
	}
	return nil
}

func (s Storage) ambiguous(a, b, why string) error {
	return diag.Errorf(diag.Conflict, "the current version of the Iceberg table %s is ambiguous: %s and %s %s", s.Table, a, b, why).
		WithHint(beExact)
}
