package serde

import (
	"bytes"
	"io"
	"strconv"
	"strings"

	"github.com/antchfx/xmlquery"
	"github.com/antchfx/xpath"

	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// xml is a Decoder for records that are XML elements. The value of a column is the result of its XPath expression. A column without an XPath reads the
// child element or attribute with the same name.
type xml struct {
	*textRow
	paths []*xpath.Expr
	buf   []byte
}

// xmlTags returns the start tag, without its >, and the end tag of records.
func xmlTags(p props) (start, end string, err error) {
	start = strings.TrimRight(strings.TrimSpace(p[property.XMLStart.Key]), "> ")
	name, ok := strings.CutPrefix(start, "<")
	if !ok || name == "" || strings.ContainsAny(name, " <>/") {
		return "", "", diag.Errorf(diag.Config, "format xml needs the property '%s', the tag that begins a record: '<page>'", property.XMLStart.Key)
	}
	if end = strings.TrimSpace(p[property.XMLEnd.Key]); end == "" {
		end = "</" + name + ">"
	}
	return start, end, nil
}

func checkXML(s *spec) error {
	if _, _, err := xmlTags(s.props); err != nil {
		return err
	}
	if err := checkPrimitive(s, "format xml"); err != nil {
		return err
	}
	_, err := xmlPaths(s)
	return err
}

// xmlPaths compiles the XPath of each column.
func xmlPaths(s *spec) ([]*xpath.Expr, error) {
	out := make([]*xpath.Expr, len(s.Columns))
	for i, c := range s.Columns {
		text := property.XPath.For(c.Name).Get(s.props)
		if text == "" {
			text = "/*/" + c.Name + " | /*/@" + c.Name
		}
		path, err := xpath.Compile(text)
		if err != nil {
			return nil, diag.Errorf(diag.Config, "column %q: %q is not a valid XPath: %v", c.Name, text, err)
		}
		out[i] = path
	}
	return out, nil
}

func newXML(s *spec, need Need) (Decoder, error) {
	r, err := newTextRow(s, need)
	if err != nil {
		return nil, err
	}
	r.texts.Null = ""
	d := &xml{textRow: r}
	d.paths, err = xmlPaths(s)
	return d, err
}

// elements extracts the XML records from the text of a file and returns them one per line.
func elements(p props, path string, text io.Reader) io.Reader {
	start, end, _ := xmlTags(p) // checked when the table was made
	return textfile.ElementLines(path, start, end, text)
}

// Decode implements Decoder. A record that is not XML is a row of NULLs.
func (d *xml) Decode(rec []byte, out *colbuf.Columns) error {
	d.begin(out)
	root, err := xmlquery.ParseWithOptions(bytes.NewReader(rec), xmlquery.ParserOptions{Decoder: &xmlquery.DecoderOptions{Strict: true}})
	if err != nil {
		d.end(nil, false, out)
		return nil
	}
	d.buf = d.buf[:0]
	for i, path := range d.paths {
		from := len(d.buf)
		if text, found := xpathText(path.Evaluate(xmlquery.CreateXPathNavigator(root))); found {
			d.buf = append(d.buf, strings.TrimSpace(text)...)
			d.set(i, from, len(d.buf))
		}
	}
	d.end(d.buf, true, out)
	return nil
}

// xpathText returns the value of an XPath as a string. For a node set, it returns the text of the first node.
func xpathText(v any) (text string, found bool) {
	switch v := v.(type) {
	case string:
		return v, true
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64), true
	case bool:
		return strconv.FormatBool(v), true
	case *xpath.NodeIterator:
		if v.MoveNext() {
			return v.Current().Value(), true
		}
	}
	return "", false
}
