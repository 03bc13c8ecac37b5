package serde

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/settings/property"
)

// Payloads tells which columns of a table hold a text from which other columns are parsed. Masks must cover both.
type Payloads struct {
	Texts  []string
	Fields []string // the columns that the declared format may take from one of Texts
	Shared bool     // Fields also have values that are no part of a text
	// Detected are the columns that have such a text if a file or line is of another format. It can fill any column.
	Detected []string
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
	switch e := f.envelopeOf(s.props); {
	case e != nil && s.payloadColumn(e) >= 0:
		p.Texts = []string{names[s.payloadColumn(e)]}
		if property.Payload.Get(s.props) != "" || s.props.detects(property.DetectFormat) {
			p.Fields = names[s.outerColumns(e):]
		}
		return p
	case s.props.detects(property.DetectPayload):
		p.Texts, p.Fields, p.Shared = withKey("log", "message"), names, true
	case f.Name == "regex" && s.props.parsesLastGroup():
		if re, err := compileRegex(s, ""); err == nil && re.NumGroups() > 0 && re.NumGroups() < len(names) {
			p.Texts, p.Fields = []string{names[re.NumGroups()-1]}, names[re.NumGroups():]
		}
	}
	if s.props.detects(property.DetectFormat) {
		p.Detected = withKey("log", "message", "body", "payload")
	}
	return p
}

// parsesLastGroup reports whether the last group of the pattern has the values of further columns.
func (p props) parsesLastGroup() bool {
	further := property.RegexFurther.Get(p)
	return further == property.FurtherPairs || further == property.FurtherCEF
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
