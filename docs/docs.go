// Package docs embeds the manual, which winnow help prints.
package docs

import (
	"cmp"
	"embed"
	"io/fs"
	"slices"
	"strings"
)

//go:embed *.md
var files embed.FS

// renamed maps the names that pages had in earlier releases to their current names.
var renamed = map[string]string{"page": "web-ui", "skipping": "pruning"}

// Names returns the names of the pages in alphabetical order, such as "functions". It omits the table of contents.
func Names() (names []string) {
	found, _ := fs.Glob(files, "[a-z]*.md") // the only possible error is a malformed pattern
	for _, file := range found {
		names = append(names, strings.TrimSuffix(file, ".md"))
	}
	return names
}

// Page returns the Markdown text of the named page, and whether the page exists. The name "manual" is the table of contents.
func Page(name string) (text string, ok bool) {
	if name == "manual" {
		name = "README"
	}
	data, err := files.ReadFile(cmp.Or(renamed[name], name) + ".md")
	return string(data), err == nil
}

// Search returns the names of the pages that match the given words, ignoring case. A page matches if all the words occur in one of its headings, or in
// its entry in the table of contents.
func Search(words string) (names []string) {
	wanted := strings.Fields(strings.ToLower(words))
	matches := func(title string) bool {
		return !slices.ContainsFunc(wanted, func(word string) bool { return !strings.Contains(strings.ToLower(title), word) })
	}
	for _, name := range Names() {
		if slices.ContainsFunc(titles(name), matches) {
			names = append(names, name)
		}
	}
	return names
}

// titles returns the headings of a page and its entry in the table of contents.
func titles(name string) (lines []string) {
	page, _ := Page(name)
	inCode := false
	for line := range strings.Lines(page) {
		if strings.HasPrefix(line, "```") {
			inCode = !inCode
		} else if !inCode && strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	contents, _ := Page("manual")
	for line := range strings.Lines(contents) {
		if strings.Contains(line, "]("+name+".md): ") {
			lines = append(lines, line)
		}
	}
	return lines
}
