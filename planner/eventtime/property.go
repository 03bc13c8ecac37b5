package eventtime

import (
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file reads and writes the property winnow.time.event, as in "date + time, ts; zone=UTC".

// none is the declaration of a table without an event time.
const none = "none"

func declaration(t *catalog.Table) string { return strings.TrimSpace(property.EventTime.Get(t.Props)) }

// Declared reports whether t has the property.
func Declared(t *catalog.Table) bool { return declaration(t) != "" }

// Check returns an error if t declares an event time that does not fit it.
func Check(t *catalog.Table) (err error) {
	if text := declaration(t); text != "" {
		_, err = parse(t, text)
	}
	return err
}

func parse(t *catalog.Table, text string) (*Time, error) {
	if strings.EqualFold(text, none) {
		return nil, nil
	}
	e := &Time{}
	sources, options := split(text)
	for _, names := range sources {
		var s Source
		for _, name := range names {
			f, ok := find(t, name)
			if !ok {
				return nil, wrong(name, "a column of "+t.FullName())
			}
			if isClock := len(s) > 0 && datatype.IsTimeOfDay(f.Type); !isClock && !canHoldTime(f.Type) {
				return nil, wrong(name, "a timestamp, date, string or number")
			}
			s = append(s, f)
		}
		e.Sources = append(e.Sources, s)
	}
	for options != "" {
		key, value, _ := strings.Cut(options, "=")
		key, options = strings.ToLower(strings.TrimSpace(key)), ""
		if key != "regex" { // it may contain semicolons
			value, options, _ = strings.Cut(value, ";")
		}
		if err := e.set(key, strings.TrimSpace(value)); err != nil {
			return nil, err
		}
	}
	return e, nil
}

func (e *Time) hasText() bool {
	return slices.ContainsFunc(slices.Concat(e.Sources...), func(f Field) bool { return datatype.IsText(f.Type) })
}

func (e *Time) set(option, value string) error {
	switch {
	case option == "zone":
		if _, err := javatime.LoadZone(value); err != nil {
			return wrong(value, property.TimeZone.Wanted)
		}
		e.Zone = value
	case option != "year" && option != "regex":
		return wrong(option, "one of the options zone, year and regex")
	case !e.hasText():
		return wrong(option, "an option for columns other than strings")
	case option == "year":
		year, err := strconv.Atoi(value)
		if err != nil || year < 1990 || year > 2099 {
			return wrong(value, "a year from 1990 to 2099")
		}
		e.Year = strconv.Itoa(year)
	default:
		if re, err := javaregex.Compile(value, 0); err != nil || re.NumGroups() < 1 {
			return wrong(value, "a regular expression with a group")
		}
		e.Regex = value
	}
	return nil
}

func wrong(value, want string) error {
	return diag.Errorf(diag.Config, "property %q: %q is not %s", property.EventTime.Key, value, want).
		WithHint("write it like 'ts' or 'date + time; zone=UTC', or unset the property")
}

// split returns the names of the fields of each source in a declaration, and the text of its options.
func split(text string) (sources [][]string, options string) {
	var names []string
	from, quoted := 0, false
	for i, c := range text + ";" {
		if c == '`' {
			quoted = !quoted
		}
		if quoted && i < len(text) || !strings.ContainsRune("+,;", c) {
			continue
		}
		names = append(names, strings.ReplaceAll(strings.TrimSpace(text[from:i]), "`", ""))
		from = min(i+1, len(text))
		if c != '+' {
			sources, names = append(sources, names), nil
		}
		if c == ';' {
			break
		}
	}
	return sources, text[from:]
}

// join is the inverse of split.
func join(sources [][]string, options string) string {
	texts := make([]string, len(sources))
	for i, names := range sources {
		for j, name := range names {
			if strings.ContainsAny(name, "+,; ") || name == none {
				names[j] = "`" + name + "`"
			}
		}
		texts[i] = strings.Join(names, " + ")
	}
	if options != "" {
		options = ";" + options
	}
	return strings.Join(texts, ", ") + options
}

// String returns the value of the property that declares e, which may be nil.
func (e *Time) String() string {
	if e == nil {
		return none
	}
	sources := make([][]string, len(e.Sources))
	for i, s := range e.Sources {
		for _, f := range s {
			sources[i] = append(sources[i], f.Name())
		}
	}
	var options []string
	for _, o := range [][2]string{{"zone", e.Zone}, {"year", e.Year}, {"regex", e.Regex}} {
		if o[1] != "" {
			options = append(options, " "+o[0]+"="+o[1])
		}
	}
	return join(sources, strings.Join(options, ";"))
}

// Renamed updates the declaration of t after a column has been renamed.
func Renamed(t *catalog.Table, from, to string) {
	for key, text := range t.Props {
		if !strings.EqualFold(key, property.EventTime.Key) || strings.EqualFold(declaration(t), none) {
			continue
		}
		sources, options := split(text)
		for _, names := range sources {
			for i, name := range names {
				if column, _, _ := strings.Cut(name, "."); strings.EqualFold(name, from) {
					names[i] = to
				} else if strings.EqualFold(column, from) && !t.Has(name) {
					names[i] = to + name[len(column):]
				}
			}
		}
		t.Props[key] = join(sources, options)
	}
}
