package logsearch

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// FileFilter selects files by their names, with the wildcards of a Unix shell. The zero value selects all.
type FileFilter struct {
	Include, Exclude, ExcludeFolders []string
	// Roots are the folders whose own paths ExcludeFolders does not apply to. The location of a table is one too.
	Roots []string
}

// fileTest is a regular expression that the path of a selected file matches, or does not match.
type fileTest struct {
	pattern string
	matches bool
}

func (f FileFilter) tests(location string) (tests []fileTest) {
	if len(f.Include) > 0 {
		tests = append(tests, fileTest{"/" + fromGlobs(f.Include) + "$", true})
	}
	if len(f.Exclude) > 0 {
		tests = append(tests, fileTest{"/" + fromGlobs(f.Exclude) + "$", false})
	}
	if len(f.ExcludeFolders) > 0 {
		for _, root := range f.Roots {
			if strings.HasPrefix(location, root) {
				location = root
			}
		}
		root := regexp.QuoteMeta(strings.TrimSuffix(location, "/"))
		tests = append(tests, fileTest{"^" + root + "/(?:.*/)?" + fromGlobs(f.ExcludeFolders) + "/", false})
	}
	return tests
}

// FolderExclusions returns ExcludeFolders as patterns for property.Exclude, so that those folders are not listed. It
// leaves out the names that mean something else in that notation, which only the conditions of a search exclude.
func (f FileFilter) FolderExclusions() (patterns []string) {
	for _, glob := range f.ExcludeFolders {
		name := strings.TrimSuffix(glob, "/")
		if name != "" && !strings.ContainsAny(name, `[\{},/`) && !strings.Contains(name, "**") {
			patterns = append(patterns, "**/"+name+"/")
		}
	}
	return patterns
}

// Select returns the paths that f selects among those at a location.
func (f FileFilter) Select(location string, paths []string) ([]string, error) {
	for _, test := range f.tests(location) {
		re, err := javaregex.Compile(test.pattern, 0)
		if err != nil {
			return nil, err
		}
		var kept []string
		searcher := re.Searcher()
		for _, path := range paths {
			if found, err := searcher.Match(path); err != nil {
				return nil, err
			} else if found == test.matches {
				kept = append(kept, path)
			}
		}
		paths = kept
	}
	return paths, nil
}

// SelectsName reports whether f selects a file, if it selects its folder.
func (f FileFilter) SelectsName(path string) (bool, error) {
	f.ExcludeFolders = nil
	selected, err := f.Select("", []string{path})
	return len(selected) > 0, err
}

// conditions returns the SQL that selects the files of t.
func (f FileFilter) conditions(t *Table) (all []string, err error) {
	for _, test := range f.tests(t.Location()) {
		condition := "regexp_like(`$path`, " + t.Quote(test.pattern) + ")"
		if !test.matches {
			condition = "not " + condition
		}
		all = append(all, condition)
	}
	if all != nil && !t.columnar {
		err = t.NeedRecords("select the files")
	}
	if len(t.Omitted) > 0 {
		all = append(all, "`$path` not in "+t.list(t.Omitted))
	}
	return all, err
}

// fromGlobs returns a regular expression for the names that match one of globs.
func fromGlobs(globs []string) string {
	var names []string
	for _, glob := range globs {
		t := &translator{rest: strings.ReplaceAll(strings.TrimSuffix(glob, "/"), "[!", "[^")}
		for t.rest != "" {
			switch {
			case t.accept("*"):
				t.add("[^/]*")
			case t.accept("?"):
				t.add("[^/]")
			case strings.Contains(t.rest, "]") && t.accept("["):
				t.add(t.bracket(false))
			default:
				if len(t.rest) > 1 {
					t.accept(`\`)
				}
				t.add(regexp.QuoteMeta(t.rest[:1]))
				t.rest = t.rest[1:]
			}
		}
		names = append(names, t.out)
	}
	return "(?:" + strings.Join(names, "|") + ")"
}

// list returns texts as a list for IN.
func (t *Table) list(texts []string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = t.Quote(text)
	}
	return "(" + strings.Join(quoted, ", ") + ")"
}

// NeedRecords returns an error about the given purpose unless t.Records is true.
func (t *Table) NeedRecords(purpose string) error {
	if t.Records {
		return nil
	}
	return diag.Errorf(diag.Unsupported,
		"cannot %s of %s: it is not a table of text files, or you may read only some of its values", purpose, t.Name)
}

// Location returns the location of t, or "".
func (t *Table) Location() string { return t.location }

// Excluded returns the patterns of the files at its location that t does not read, or "".
func (t *Table) Excluded() string { return t.props[property.Exclude.Key] }

// Index returns the folder of the shared index that t names, or "".
func (t *Table) Index() string { return t.props[property.Index.Key] }

// Files returns the paths of the files of t that are not empty. t.Records must be true.
func (t *Table) Files(ctx context.Context, c client.Client) (paths []string, err error) {
	res, err := run(ctx, c, "select path from "+t.files+" order by path")
	for _, row := range res.rows {
		paths = append(paths, row[0])
	}
	return paths, err
}

// Lines returns a statement that creates a temporary table of the physical lines in the files of t, and a query for
// those in paths, between two offsets. Its columns are path, offset and the number of bytes.
func (t *Table) Lines(name string, paths []string, first, last int64) (create, query string) {
	props := map[string]string{
		property.Recursive.Key: "true", property.LineDelimiter.Key: "10", property.OnBadFile.Key: "salvage",
	}
	if t.props[property.RecordDelimiter.Key] == "10" { // its records keep their CR
		props[property.RecordDelimiter.Key] = "10"
	}
	for _, key := range []string{property.Encoding.Key, property.Exclude.Key, property.MaxLine.Key} {
		if t.props[key] != "" {
			props[key] = t.props[key]
		}
	}
	if strings.Contains(t.props[property.Detect.Key], property.DetectEncoding) {
		props[property.Detect.Key] = property.DetectEncoding
	}
	var entries []string
	for key, value := range props {
		entries = append(entries, ast.Quote(key)+"="+ast.Quote(value))
	}
	create = fmt.Sprintf("create temporary external table %s (line string) row format serde 'lines' location %s "+
		"tblproperties (%s)", name, ast.Quote(t.Location()), strings.Join(entries, ", "))
	query = fmt.Sprintf("select `$path`, `$offset`, octet_length(`$raw`) from %s where `$offset` between %d and %d",
		name, first, last)
	if len(paths) <= mostListed {
		query += " and `$path` in " + t.list(paths)
	}
	return create, query
}
