package catalog

import (
	"path"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
)

var (
	templateVariable = lazyregexp.New(`\$\{[^}]*\}`)
	plainValues      = lazyregexp.New(`^[\w-]+(,[\w-]+)*$`)
)

// ChangeTemplate replaces the location template of t, if it has one, by the result of f.
func (t *Table) ChangeTemplate(f func(string) string) {
	for _, props := range []map[string]string{t.Props, t.Format.Props} {
		for key, template := range props {
			if strings.EqualFold(key, property.Template.Key) {
				props[key] = f(template)
			}
		}
	}
}

// Moved updates t after its folder has been moved to location. wanted is the destination of a further pending move, or "". A location template that
// points inside the folder is updated too.
func (t *Table) Moved(location, wanted string) {
	from := Canonical(t.Location) + "/"
	t.ChangeTemplate(func(template string) string {
		if rest, ok := strings.CutPrefix(Canonical(template), from); ok && location != t.Location {
			return location + "/" + rest
		}
		return template
	})
	t.Location, t.Wanted = location, wanted
}

// templateValues returns a regular expression for the part of a file path that follows the folder of o. It matches if each variable in the location
// template has a value that is valid for its projection type. The result is nil if o is not a template, or if the template has wildcards or is not a
// clean path.
func (o Owner) templateValues() *regexp.Regexp {
	if o.Kind != OfTemplate {
		return nil
	}
	props := o.Table.Properties()
	template := strings.TrimSuffix(props[property.Template.Key], "/")
	fixed, _, _ := strings.Cut(template, "${")
	rest := template[max(0, strings.LastIndexByte(fixed, '/')):]
	if strings.ContainsAny(templateVariable().ReplaceAllString(template, ""), `*?[{\`) || rest != path.Clean(rest) || !utf8.ValidString(rest) {
		return nil
	}
	pattern, end := "^", 0
	for _, at := range templateVariable().FindAllStringIndex(rest, -1) {
		key := "projection." + strings.ToLower(rest[at[0]+len("${"):at[1]-len("}")]) + "."
		pattern += regexp.QuoteMeta(rest[end:at[0]]) + valuePattern(func(what string) string { return props[key+what] })
		end = at[1]
	}
	return regexp.MustCompile(pattern + regexp.QuoteMeta(rest[end:]) + "(/|$)")
}

// valuePattern returns a regular expression that matches all values of a projected column, and possibly other strings. property looks up the column's
// projection properties.
func valuePattern(property func(what string) string) string {
	switch strings.ToLower(property("type")) {
	case "integer":
		return `-?\d+`
	case "date":
		if format := property("format"); strings.HasPrefix(format, "yy") {
			return `\d\d.*`
		}
	case "enum":
		if values := property("values"); plainValues().MatchString(values) {
			return "(" + strings.ReplaceAll(values, ",", "|") + ")"
		}
	}
	return ".*"
}
