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

// Moved notes that the folder of t is now at location, and will be moved to wanted unless that is "". A location template inside the folder moves with
// it.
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

// templateValues returns an expression that matches the paths, after the folder of o, in which the variables of its template have values of their types.
// It is nil if o is not a template, or if the template has wildcards or an unusual spelling.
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

// valuePattern returns an expression that matches at least the values of a projected column with these properties.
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
