package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// jsonText are the functions that read JSON from strings.
var jsonText = []Scalar{
	atJSONPath(hiveQuery(jsonAny), strict("get_json_object", "get_json_object(json, path): the value at a JSON path ($.key, [n], [*]) as a string, or NULL if there is none. Objects and arrays are returned as JSON; get_json_object('{\"a\":[1,{\"b\":\"x\"}]}', '$.a[1].b') is 'x'",
		datatype.String, nil, anyText, anyText)).with(Traits{NeverFails: always, Keeps: aJSONValue}),
	atJSONPath(hiveQuery(jsonQuoted), strict("json_extract", "json_extract(json, path): like get_json_object, but strings keep their quotes; json_extract('{\"a\":\"x\"}', '$.a') is '\"x\"'", datatype.String, nil, anyText, anyText)).
		with(Traits{NeverFails: withConstants, Keeps: aJSONValue}),
	atJSONPath(hiveQuery(jsonScalar), strict("json_extract_scalar json_extract_string", "json_extract_scalar(json, path): like get_json_object, but returns NULL for objects and arrays; json_extract_scalar('{\"a\":1}', '$.a') is '1'",
		datatype.String, nil, anyText, anyText)).with(Traits{NeverFails: withConstants, Keeps: aJSONValue}),
	strict("json_array_length", "json_array_length(json[, path]): the number of elements of a JSON array, else NULL; json_array_length('[1,2]') is 2", datatype.Int, jsonLength, anyText, anyText.optional()),
	strict("json_parse", "json_parse(s): s as compact JSON, NULL if it is not JSON; json_parse('{\"a\" : 1 }') is '{\"a\":1}'", datatype.String, jsonParse, anyText),
	{Name: "json_format", Aliases: []string{"to_json"}, Doc: "json_format(x): x as a JSON string; json_format(array(1, 2)) is '[1,2]'", Bind: bindJSONFormat},
	{Name: "json_read", Doc: "json_read(json, 'type'): parses a JSON string as the given Hive type, or returns NULL if it does not match the type", Bind: bindJSONRead("json_read", jsonOrNull)},
}

// ParsesJSON reports whether the first argument of a scalar or table function is JSON text.
func ParsesJSON(function string) bool {
	switch dialect.PlainName(function) {
	case "get_json_object", "json_tuple", "json_extract", "json_extract_scalar", "json_parse", "json_read", "json_size",
		"json_array_length", "json_array_get", "json_array_contains", "is_json_scalar", "json_exists", "json_value",
		"json_query", JSONByPath, JSONTable, JSONArrow, JSONTextArrow:
		return true
	}
	return false
}

type jsonForm uint8

const (
	jsonAny jsonForm = iota
	jsonQuoted
	jsonScalar
)

// hiveQuery returns the path parser for get_json_object and similar functions.
func hiveQuery(form jsonForm) pathParser {
	return func(path string) (*JSONQuery, error) {
		p := parseJSONPath(path, form != jsonAny)
		write := func(s *jsonScratch, dst []byte) ([]byte, bool) {
			f, w := &s.finder, &s.writer
			switch nested := f.list || f.doc[f.vals[0].from] == '{' || f.doc[f.vals[0].from] == '['; {
			case form == jsonScalar && nested:
				return dst, false
			case form == jsonQuoted && !nested:
				return w.value(dst, f.doc, f.vals[0]), true
			case !f.list:
				return w.scalarText(dst, f.doc, f.vals[0])
			}
			return w.list(dst, f.doc, f.vals), true
		}
		keys := p.keys()
		onlyKeys := len(keys) > 0 && len(keys) == len(p.steps) && len(p.steps[len(keys)-1].index) == 0
		return &JSONQuery{t: datatype.String, keys: keys,
			inText: func(s *jsonScratch, dst, doc []byte) ([]byte, bool) {
				if !s.finder.find(doc, p) {
					return dst, false
				}
				return write(s, dst)
			},
			inMember: func(s *jsonScratch, dst, doc []byte, v span) ([]byte, bool) {
				if kind := doc[v.from]; onlyKeys && form != jsonQuoted && kind != '{' && kind != '[' {
					return s.writer.scalarText(dst, doc, v)
				}
				if !s.finder.findFrom(doc, v, p.steps[len(keys)-1:]) {
					return dst, false
				}
				return write(s, dst)
			},
		}, nil
	}
}

// list appends values of doc as a JSON array.
func (w *jsonWriter) list(dst, doc []byte, vals []span) []byte {
	dst = append(dst, '[')
	for k, v := range vals {
		if k > 0 {
			dst = append(dst, ',')
		}
		dst = w.value(dst, doc, v)
	}
	return append(dst, ']')
}

func jsonLength(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	doc := bytesOf(args[0])
	root := []byte("$")
	path := func(int) []byte { return root }
	if len(args) > 1 {
		path = bytesReader(args[1])
	}
	o := newFixed[int32](c, datatype.Int, n, args...)
	var f jsonFinder
	var text string
	var p *jsonPath
	for i := range o.vals {
		if o.null(i) {
			continue
		}
		if p == nil || string(path(i)) != text {
			text = string(path(i))
			p = parseJSONPath(text, true)
		}
		if !f.find(doc.at(i), p) || !f.list && f.doc[f.vals[0].from] != '[' {
			o.setNull(i)
			continue
		}
		count := len(f.vals)
		if !f.list {
			count = 0
			f.at(f.vals[0]).elements(func(span) bool { count++; return true })
		}
		o.vals[i] = int32(count)
	}
	return o.finish(), nil
}

func jsonParse(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	doc := bytesOf(args[0])
	var w jsonWriter
	return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
		b := doc.at(i)
		c.willParseJSON(b)
		if !w.tree.parse(b) {
			return dst, false
		}
		if rest := w.tree.blanks(int(w.tree.nodes[0].to)); rest < len(b) && b[rest] != 0 {
			return dst, false
		}
		return w.node(dst, 0), true
	})
}

// bindJSONFormat binds a function that formats values as JSON. A string is assumed to be JSON already.
func bindJSONFormat(args []Arg) (Bound, error) {
	if err := wantArgs("json_format", args, 1, 1); err != nil {
		return Bound{}, err
	}
	if datatype.IsText(args[0].Type) {
		return Bound{Type: datatype.String, Kernel: jsonParse}, nil
	}
	return Bound{Type: datatype.String, Kernel: toJSON(datatype.String)}, nil
}
