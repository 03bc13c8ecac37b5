package infer

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
)

// jsonType describes the values at one place of JSON records.
type jsonType struct {
	texts   []cell // of strings
	whole   bool   // numbers
	real    bool
	boolean bool
	item    *jsonType // of arrays
	names   []string  // of objects, in the order met
	fields  map[string]*jsonType
	objects int
	total   int // fields of all objects
}

// jsonValues reads files of JSON objects: one per line, one after the other, or in an array.
func jsonValues(s Sample) *Guess {
	text := bytes.TrimLeft(s.Text, " \t\r\n")
	if len(text) == 0 || text[0] != '{' && text[0] != '[' {
		return nil
	}
	top, bad := &jsonType{}, 0
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if text[0] == '[' {
		if _, err := d.Token(); err != nil {
			return nil
		}
	}
	for d.More() {
		line := 1 + bytes.Count(s.Text[:min(len(s.Text), int(d.InputOffset())+1)], []byte{'\n'})
		v := &jsonType{}
		if err := v.read(d, line); err != nil {
			if !errors.Is(err, io.ErrUnexpectedEOF) { // the sample ends within a value
				bad++
			}
			break
		}
		if v.objects == 0 {
			return nil
		}
		top.merge(v)
	}
	if top.objects == 0 || bad > 0 && top.objects < 2 {
		return nil
	}
	g := &Guess{What: "JSON", SerDe: jsonSerDe, Records: top.objects}
	if records := top.fields["records"]; len(top.names) == 1 && records != nil && records.item != nil && records.item.fields["eventname"] != nil {
		g.What, g.Log, g.SerDe, top = "CloudTrail's log", "cloudtrail", "", records.item
		g.Records = top.objects
	}
	if bad > 0 {
		g.Notes = append(g.Notes, "unsure: not all of the text is JSON")
	}
	for _, name := range top.names {
		c := Column{Name: name, Sure: 100}
		f := top.fields[name]
		if f.onlyTexts() {
			if c = typed(name, f.texts); !isTime(c.Type) {
				c = Column{Name: name, Type: "string", Sure: 100, values: c.values} // what stands in quotes is meant as text
			}
		} else {
			c.Type, c.Note = f.sql()
		}
		g.Columns = append(g.Columns, c)
	}
	return g
}

// read reads one value.
func (t *jsonType) read(d *json.Decoder, line int) error {
	token, err := d.Token()
	if err != nil {
		return err
	}
	switch v := token.(type) {
	case json.Delim:
		if v == '[' {
			t.item = &jsonType{}
		} else {
			t.objects, t.fields = 1, map[string]*jsonType{}
		}
		for d.More() {
			if v == '[' {
				item := &jsonType{}
				if err := item.read(d, line); err != nil {
					return err
				}
				t.item.merge(item)
				continue
			}
			key, err := d.Token()
			if err != nil {
				return err
			}
			f := &jsonType{}
			if err := f.read(d, line); err != nil {
				return err
			}
			t.total++
			t.field(strings.ToLower(key.(string))).merge(f)
		}
		_, err = d.Token()
		return err
	case string:
		t.texts = append(t.texts, cell{v, line})
	case bool:
		t.boolean = true
	case json.Number:
		t.real = t.real || !wholeNumber().MatchString(v.String())
		t.whole = true
	}
	return nil
}

func (t *jsonType) field(name string) *jsonType {
	f := t.fields[name]
	if f == nil {
		f = &jsonType{}
		if t.fields == nil {
			t.fields = map[string]*jsonType{}
		}
		t.fields[name] = f
		t.names = append(t.names, name)
	}
	return f
}

// merge adds the observations of o.
func (t *jsonType) merge(o *jsonType) {
	t.texts = append(t.texts, o.texts...)
	t.whole, t.real, t.boolean = t.whole || o.whole, t.real || o.real, t.boolean || o.boolean
	t.objects, t.total = t.objects+o.objects, t.total+o.total
	if o.item != nil {
		if t.item == nil {
			t.item = &jsonType{}
		}
		t.item.merge(o.item)
	}
	for _, name := range o.names {
		t.field(name).merge(o.fields[name])
	}
}

func (t *jsonType) onlyTexts() bool {
	return len(t.texts) > 0 && !t.whole && !t.boolean && t.item == nil && t.objects == 0
}

// sql returns the type in SQL, and a note if it may be another.
func (t *jsonType) sql() (typ, note string) {
	kinds := 0
	for _, is := range []bool{len(t.texts) > 0, t.whole, t.boolean, t.item != nil, t.objects > 0} {
		if is {
			kinds++
		}
	}
	switch {
	case kinds == 0:
		return "string", "unsure: the sample has no value"
	case kinds > 1:
		return "string", "unsure: values of several types"
	case t.real:
		return "double", ""
	case t.whole:
		return "bigint", ""
	case t.boolean:
		return "boolean", ""
	case t.item != nil:
		item, note := t.item.sql()
		return "array<" + item + ">", note
	case t.objects > 0:
		return t.object()
	}
	return "string", ""
}

// object returns a struct, or a map if the names are more like data: each record has a few of many.
func (t *jsonType) object() (typ, note string) {
	if len(t.names) == 0 {
		return "map<string,string>", "unsure: the sample has empty objects only"
	}
	value := &jsonType{}
	for _, n := range t.names {
		value.merge(t.fields[n])
	}
	item, _ := value.sql()
	if average := t.total / t.objects; len(t.names) > 3 && len(t.names) >= 3*max(1, average) && !strings.HasPrefix(item, "struct") {
		return "map<string," + item + ">", "unsure: might be a struct"
	}
	fields := make([]string, len(t.names))
	for i, n := range t.names {
		f, fnote := t.fields[n].sql()
		if fields[i] = ast.QuoteName(n) + ":" + f; fnote != "" && note == "" && !strings.Contains(fnote, "no value") {
			note = n + ": " + fnote
		}
	}
	return "struct<" + strings.Join(fields, ",") + ">", note
}
