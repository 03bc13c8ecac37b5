package infer

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/text/ansi"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file infers the columns that are decoded from the payload of an envelope.

// payloadLines returns payloads as the text of a file, in which a JSON object takes one line.
func payloadLines(payloads []cell) (text []byte) {
	for _, p := range payloads {
		if isObject(p.text) {
			p.text = strings.ReplaceAll(strings.TrimSpace(p.text), "\n", " ")
		}
		if strings.TrimSpace(p.text) != "" {
			text = append(append(text, strings.TrimRight(p.text, "\r\n")...), '\n')
		}
	}
	return text
}

func isObject(text string) bool { return serde.MayBeObject([]byte(text)) }

// areObjects reports whether enough payloads are JSON for that to be their format. The share is low because platforms
// add text: Lambda writes three lines for each call.
func areObjects(objects, payloads int) bool { return objects > 0 && 5*objects >= payloads }

// objectLines returns the lines of text that are JSON objects and are not indented.
func objectLines(text []byte) (out []byte) {
	for _, r := range readJSONLines(text, true).good {
		if r.text[0] == '{' {
			out = append(out, r.text...)
		}
	}
	return out
}

// objectTable returns the columns for samples that consist of results of objectLines, or nil if they are empty.
func objectTable(samples []Sample) *Guess {
	files := make([]jsonFile, len(samples))
	for i, s := range samples {
		files[i] = jsonFile{Sample: s, jsonLines: readJSONLines(s.Text, s.Whole)}
	}
	t := &jsonTyper{g: &Guess{What: "JSON", Family: JSONKind, SerDe: "json"}}
	top := t.survey(files)
	if len(top.fields) == 0 || t.g.Log != "" {
		return nil
	}
	t.columns(top)
	return t.g
}

// addPayload adds the columns that are decoded from the payloads of e, if they have a format.
func (g *Guess) addPayload(e *envelope.Format, samples []Sample, o Options) {
	name := e.Payload
	at := slices.IndexFunc(g.Columns, func(c Column) bool { return c.Name == name })
	if at < 0 {
		return
	}
	p := declaredBy(payloadTable, samples, o)
	if p == nil {
		return
	}
	whole := Column{Name: name, Type: "string", Sure: 100}
	// Such lines can also be read as a log without an envelope, and message must mean the same in both forms.
	if isLogLine := !e.Rewrites() && p.SerDe != "json"; isLogLine && p.find(name) != nil {
		whole.Name, whole.Header = "payload", name
	}
	g.Columns[at] = whole
	if e.Prefix == "" {
		g.endEnvelope(e, at, p)
	}
	g.nested = p.SerDe == "json"
	g.addColumnsOf(p)
}

// addColumnsOf makes p the format of the payloads of g.
func (g *Guess) addColumnsOf(p *Guess) {
	g.What += " with " + p.What
	g.Notes = append(g.Notes, p.Notes...)
	g.detect = append(g.detect, p.detect...)
	g.set(property.Payload.Key, p.SerDe)
	for _, prop := range p.Props { // the last value of a key counts
		g.Props = append(slices.DeleteFunc(g.Props, func(old Prop) bool { return old.Key == prop.Key }), prop)
	}
	for _, c := range p.Columns {
		key := c.Name
		if slices.ContainsFunc(g.Columns, func(old Column) bool { return old.Name == key }) {
			for n := 2; g.find(c.Name) != nil || p.find(c.Name) != nil; n++ {
				c.Name = fmt.Sprintf("%s_%d", key, n)
			}
			c.Header = key
		}
		g.Columns = append(g.Columns, c)
	}
}

// endEnvelope makes sure that the SerDe can tell the columns of e from those of its payload p. It takes only e.Fields
// for fields of the envelope after the payload's own column, which has the index at.
func (g *Guess) endEnvelope(e *envelope.Format, at int, p *Guess) {
	isOther := func(c Column) bool { return !slices.Contains(e.Fields, c.Name) }
	if whole := g.Columns[at]; slices.ContainsFunc(g.Columns[at+1:], isOther) {
		g.Columns = append(slices.Delete(g.Columns, at, at+1), whole)
	}
	for _, name := range e.Fields {
		if g.find(name) == nil && p.find(name) != nil {
			g.Columns = append(g.Columns, Column{Name: name, Type: "string", Sure: 100})
		}
	}
}

// payloadTable returns the table for samples of payloads, or nil. Its SerDe is a value of property.Payload.
func payloadTable(samples []Sample) *Guess {
	objects, all := 0, 0 // later parts do not count, so that adding to a sample does not change the format
	inJSON := mapParts(samples, func(part []byte, isStart bool) []byte {
		found := objectLines(part)
		if isStart {
			objects += bytes.Count(found, []byte("\n"))
			all += len(unindented(linesOf(part)))
		}
		return found
	})
	if all > 0 && !areObjects(objects, all) {
		if g := textPayload(joined(samples)); g != nil {
			return g
		}
	}
	return objectTable(inJSON)
}

// textPayload is payloadTable for formats of lines.
func textPayload(s Sample) *Guess {
	s.Text = ansi.Strip(s.Text)
	for _, reader := range []func(Sample) *Guess{flowRecords, knownLog, pairs, plainLog, messageLog} {
		g := reader(s)
		if g == nil {
			continue
		}
		g = withOtherFormats(g, s)
		if l, err := FindLog(g.Log); err == nil {
			g.SerDe, g.Props = l.SerDe, slices.Concat(l.Props, g.Props)
		}
		if g.SerDe == regexSerDe {
			g.SerDe = "regex"
		}
		if g.SerDe == "regex" || g.SerDe == "logfmt" {
			return g
		}
	}
	return nil
}

// flowRecords returns the table for VPC flow records in the default format, which CloudWatch delivers without a header.
func flowRecords(s Sample) *Guess {
	pattern := `(2) (\d{12}|unknown) (eni-\S+)` + strings.Repeat(` (?:-|(\S+))`, 11)
	if !bytes.HasPrefix(s.Text, []byte("2 ")) {
		return nil
	}
	lines := someOf(linesOf(s.Text))
	if _, others := groupsOf(compile(pattern), lines); 2*len(others) >= len(lines) {
		return nil
	}
	l, _ := FindLog("vpcflow") // a name of this package
	g := &Guess{What: l.What, Family: l.family(), SerDe: regexSerDe, Props: []Prop{{property.Regex.Key, pattern}}}
	for _, c := range l.Columns {
		g.Columns = append(g.Columns, Column{Name: c.Name, Type: c.Type, Sure: 100})
	}
	return g
}
