package serde

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Payloads tells which columns of a table hold a text from which other columns are parsed. Masks must cover both.
type Payloads struct {
	Texts  []string
	Fields []string // the columns that the declared format may take from one of Texts
	Shared bool     // Fields also have values that are no part of a text
	// Detected are the columns that have such a text if a file or line is of another format. It can fill any column.
	Detected []string
	// Holders are all string columns that can have the text of other columns in some row.
	Holders []string
	// Originals have the key event.original, under which Logstash and Beats copy a payload. Events may have it nested.
	Originals, Events []string
	// Keys has the name in the files of each column that such a text can fill.
	Keys map[string]string
	// Origins has, for a column that a declared pattern cuts out of the text of other columns, those columns.
	Origins map[string][]string
}

// PayloadsOf returns the payloads of a table. An invalid definition has none, since it cannot be read.
func PayloadsOf(format string, in Spec) (p Payloads) {
	f, err := Lookup(format)
	if err != nil {
		return p
	}
	s := &spec{Spec: in, props: newProps(in.Props)}
	names := s.names()
	withKey := func(keys ...string) []string {
		return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			return !slices.Contains(keys, strings.ToLower(writtenKey(s.props, name)))
		})
	}
	messages := withKey("log", "message", "body", "payload")
	holders := slices.Concat(messages, withKey("extension")) // which has the pairs of a CEF event
	p.Originals, p.Events = withKey("event.original"), withKey("event")
	switch e := f.envelopeOf(s.props); {
	case e != nil && s.payloadColumn(e) >= 0:
		p.Texts = []string{names[s.payloadColumn(e)]}
		if property.Payload.Get(s.props) != "" || s.props.detects(property.DetectFormat) {
			p.Fields = names[s.outerColumns(e):]
		}
		p.setHolders(s, holders, p.Fields) // a payload can have a message of its own
		return p
	case s.props.detects(property.DetectPayload):
		p.Texts, p.Fields, p.Shared = withKey("log", "message"), names, true
	case f.Name == "regex" && s.props.parsesLastGroup():
		if re, err := compileRegex(s, ""); err == nil && re.NumGroups() > 0 && re.NumGroups() < len(names) {
			p.Texts, p.Fields = []string{names[re.NumGroups()-1]}, names[re.NumGroups():]
		}
	case ReadsObjects(s.props):
		p.Texts, p.Fields = []string{names[s.objectField()]}, names[s.fields():]
	}
	if s.props.detects(property.DetectFormat) {
		p.Detected = messages
	} else {
		holders = nil
	}
	p.setHolders(s, holders, names)
	return p
}

// LinesWith returns patterns for the payloads that fill a column although its name is not in them.
func LinesWith(column string) (patterns []string) {
	if inference == nil {
		return nil
	}
	const criPrefix = `(?:\S+ std(?:out|err) \S+ )?` // a shipper may leave it in the line
	for _, start := range inference.LinesWith(column) {
		patterns = append(patterns, `(?s)^`+criPrefix+`(?:`+start+`)`)
	}
	return patterns
}

// setHolders sets Holders, Keys and Origins. fields are the columns that do not belong to an envelope.
func (p *Payloads) setHolders(s *spec, messages, fields []string) {
	rest := restColumn(s)
	for i, c := range s.Columns {
		holdsFields := i == rest || slices.Contains(p.Texts, c.Name) || slices.Contains(messages, c.Name)
		if holdsFields && datatype.IsText(c.Type) {
			p.Holders = append(p.Holders, c.Name)
		}
	}
	p.Origins = originsOf(s, fields)
	p.Keys = map[string]string{}
	for _, name := range fields {
		p.Keys[name] = writtenKey(s.props, name)
	}
}

// originsOf returns Payloads.Origins. The groups of the table's pattern, if it has one, fill the given columns.
func originsOf(s *spec, columns []string) map[string][]string {
	origins := map[string][]string{}
	columnOf := map[int]string{} // by the number of the group
	re, groups, err := compileGrok(s)
	if err == nil {
		for i, c := range s.Columns {
			for _, group := range groups[i] {
				columnOf[group] = c.Name
			}
		}
	} else if re, err = compileRegex(s, ""); err == nil {
		for i, name := range columns[:min(len(columns), re.NumGroups())] {
			columnOf[i+1] = name
		}
		for i := re.NumGroups(); i > 0 && i < len(columns); i++ {
			if s.props.parsesLastGroup() || s.refines(i) {
				origins[columns[i]] = []string{columnOf[re.NumGroups()]}
			}
		}
	} else {
		return nil
	}
	parents := re.Parents()
	for group, name := range columnOf {
		for outer := parents[group]; outer > 0; outer = parents[outer] {
			if around, ok := columnOf[outer]; ok {
				origins[name] = append(origins[name], around)
			}
		}
	}
	return origins
}

// refines reports whether a pattern searches the messages for the value of a column.
func (s *spec) refines(column int) bool {
	others, _ := otherPatterns(s) // a table with an invalid pattern cannot be read
	return slices.ContainsFunc(others, func(p eventPattern) bool { return p.refines && slices.Contains(p.columns, column) })
}

// parsesLastGroup reports whether the last group of the pattern has the values of further columns.
func (p props) parsesLastGroup() bool {
	further := property.RegexFurther.Get(p)
	return further == property.FurtherPairs || further == property.FurtherCEF || ReadsObjects(p)
}

// SkipFrom returns the item of property.PayloadSkip by which column is not filled from the text of one other column.
func SkipFrom(text, column string) string {
	return property.StatedName(text) + "/" + property.StatedName(column)
}

// skips reports whether a column must not be filled from the last of a pattern's groups, or from its message.
func (s *spec) skips(groups, column int) bool {
	for text, c := range s.Columns {
		if (text == groups-1 || c.Name == "message") && slices.Contains(s.skippedFrom[s.origin(text)], s.origin(column)) {
			return true
		}
	}
	return slices.Contains(s.skipped, s.origin(column))
}

// setSkipped reads property.PayloadSkip.
func (s *spec) setSkipped() {
	items := property.PayloadSkip.Get(s.props)
	if len(items) == 0 {
		return
	}
	places := map[string]int{}
	for i, c := range s.Columns {
		places[property.StatedName(c.Name)] = i
	}
	s.skippedFrom = map[int][]int{}
	for _, item := range items {
		text, name, _ := strings.Cut(item, "/")
		from, hasText := places[text]
		if column, ok := places[item]; ok {
			s.skipped = append(s.skipped, column)
		} else if column, ok := places[name]; ok && hasText {
			s.skippedFrom[from] = append(s.skippedFrom[from], column)
		}
	}
}

// skippedIn returns the places in need.Columns of the columns that no payload fills.
func (s *spec) skippedIn(need Need) (places []int) {
	for place, column := range need.Columns {
		if slices.Contains(s.skipped, s.origin(column)) {
			places = append(places, place)
		}
	}
	return places
}
