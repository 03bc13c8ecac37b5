package infer

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/planner/ast"
)

// maxXMLColumns is the number of columns in a definition for XML, which is an example for the user to extend.
const maxXMLColumns = 4

// xmlDefinition returns the columns and the format of a table for text, or "" if it is not XML.
func xmlDefinition(text []byte) string {
	record, values := xmlOutline(text[:min(len(text), kindBytes)])
	if record == "" {
		return ""
	}
	var paths, names []string
	for _, path := range values {
		below, ok := strings.CutPrefix(path, record+"/")
		if ok && len(paths) < maxXMLColumns && !slices.Contains(paths, "/*/"+below) {
			paths, names = append(paths, "/*/"+below), append(names, path[strings.LastIndexAny(path, "/@:")+1:])
		}
	}
	if paths == nil {
		paths, names = []string{"/*"}, []string{"text"}
	}
	columns := make([]string, len(paths))
	props := []string{"'xmlinput.start'=" + ast.Quote("<"+record[strings.LastIndex(record, "/")+1:])}
	for i, name := range csvform.Names(names) {
		columns[i] = ast.QuoteName(name) + " string"
		props = append(props, ast.Quote("column.xpath."+name)+"="+ast.Quote(paths[i]))
	}
	return fmt.Sprintf("(%s) row format serde 'xml' with serdeproperties (%s)",
		strings.Join(columns, ", "), strings.Join(props, ", "))
}

// xmlOutline returns the path of the outermost element that repeats, or else of the root, and the paths of all
// attributes and texts. record is "" unless text begins with a tag and some element in it is complete.
func xmlOutline(text []byte) (record string, values []string) {
	if !bytes.HasPrefix(bytes.TrimSpace(text), []byte("<")) {
		return "", nil
	}
	d := xml.NewDecoder(bytes.NewReader(text))
	d.CharsetReader = func(_ string, decoded io.Reader) (io.Reader, error) { return decoded, nil }
	d.Strict = false
	path, root, closed := "", "", map[string]bool{}
	for token, err := d.RawToken(); err == nil; token, err = d.RawToken() { // the text may be cut anywhere
		switch token := token.(type) {
		case xml.StartElement:
			path += "/" + xmlName(token.Name)
			root = cmp.Or(root, path)
			if closed[path] && (record == "" || strings.Count(path, "/") < strings.Count(record, "/")) {
				record = path
			}
			for _, a := range token.Attr {
				if name := xmlName(a.Name); !strings.HasPrefix(name, "xmlns") {
					values = append(values, path+"/@"+name)
				}
			}
		case xml.CharData:
			if len(bytes.TrimSpace(token)) > 0 {
				values = append(values, path)
			}
		case xml.EndElement:
			parent, matches := strings.CutSuffix(path, "/"+xmlName(token.Name))
			if !matches {
				return "", nil
			}
			closed[path], path = true, parent
		}
	}
	if hasOuterText := slices.Contains(values, ""); hasOuterText || len(closed) == 0 {
		return "", nil
	}
	return cmp.Or(record, root), values
}

func xmlName(n xml.Name) string { return strings.TrimPrefix(n.Space+":"+n.Local, ":") }
