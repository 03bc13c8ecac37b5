package funcs

import (
	"bytes"
	"slices"
	"strconv"
	"unicode"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

const notJSON = "%[1]q is not JSON"

// athenaJSON lists Athena's JSON functions. Their arguments are strings or values of type json, which are stored as strings too.
var athenaJSON = []Scalar{
	{Name: "json_parse", Bind: failingBind(notJSON, strictBind(datatype.JSON, sortedJSON, onlyText))},
	{Name: "json_extract", Bind: bindAtPath("json_extract", datatype.JSON, func(w *jsonWriter, dst, doc []byte, v span) ([]byte, bool) {
		return w.value(dst, doc, v), true
	}), Traits: Traits{Keeps: aJSONValue}},
	{Name: "json_extract_scalar", Bind: bindAtPath("json_extract_scalar", datatype.String, func(_ *jsonWriter, dst, doc []byte, v span) ([]byte, bool) {
		return scalarAsWritten(dst, doc[v.from:v.to])
	}), Traits: Traits{NeverFails: withConstants, Keeps: aJSONValue}},
	{Name: "json_size", Bind: bindJSONSize},
	{Name: "json_array_length", Bind: strictBind(datatype.BigInt, textToFixed(datatype.BigInt, func(b []byte) (int64, bool) {
		v, ok := jsonPlace(nil).find(b)
		return jsonSize(b, v), ok && b[v.from] == '['
	}), onlyText)},
	{Name: "json_array_get", Bind: strictBind(datatype.JSON, jsonElement, onlyText, whole)},
	{Name: "json_array_contains", Bind: bindJSONContains},
	{Name: "is_json_scalar",
		Bind: failingBind(notJSON, strictBind(datatype.Bool, textToBool(isJSONScalar), onlyText))},
	{Name: "json_format", Bind: func(args []Arg) (Bound, error) {
		if len(args) == 1 && isJSON(args[0].Type) { // parsing it again would round decimals
			return Bound{Type: datatype.String, Kernel: relabelKernel(datatype.String)}, nil
		}
		return bindJSONFormat(args)
	}},
}

// isJSONScalar reports whether doc is neither an object nor an array. ok is false if it is not JSON.
func isJSONScalar(doc []byte) (yes, ok bool) {
	v, ok := jsonPlace(nil).find(doc)
	if !ok || len(bytes.TrimSpace(doc[v.to:])) > 0 {
		return false, false
	}
	return doc[v.from] != '{' && doc[v.from] != '[', true
}

// jsonPlace is a parsed json_extract path: a sequence of member names and zero-based array indexes.
type jsonPlace []string

// parseJSONPlace parses a path of steps such as $.name, $[0] and $["any name"].
func parseJSONPlace(path string) (jsonPlace, error) {
	bad := func() (jsonPlace, error) {
		return nil, diag.Errorf(diag.BadValue, "%q is not a JSON path", path).
			WithHint(`write $.name, $[0] or $["any name"]; to read all elements, UNNEST the result of CAST(… AS array(json))`)
	}
	rest, ok := bytes.CutPrefix([]byte(path), []byte("$"))
	if !ok {
		return bad()
	}
	place := jsonPlace{}
	for len(rest) > 0 {
		open := rest[0]
		rest = rest[1:]
		if open != '.' && open != '[' {
			return bad()
		}
		var name []byte
		if open == '[' && len(rest) > 0 && rest[0] == '"' {
			end := 1
			for ; end < len(rest) && rest[end] != '"'; end++ {
				if rest[end] == '\\' && end+1 < len(rest) {
					end++
				}
				name = append(name, rest[end])
			}
			rest = rest[min(end+1, len(rest)):]
		} else {
			end := bytes.IndexFunc(rest, func(r rune) bool {
				return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) && (r != ':' || open == '[')
			})
			if end < 0 {
				end = len(rest)
			}
			if name, rest = rest[:end], rest[end:]; end == 0 {
				return bad()
			}
		}
		if open == '[' {
			if len(rest) == 0 || rest[0] != ']' {
				return bad()
			}
			rest = rest[1:]
		}
		place = append(place, string(name))
	}
	return place, nil
}

// find returns the span of the JSON value at path p in doc. It returns false if there is no such value, or if doc is malformed before that value.
func (p jsonPlace) find(doc []byte) (span, bool) {
	s := jsonScanner{b: doc}
	for _, name := range p {
		found := span{}
		switch s.next() {
		case '{':
			s.members(func(key []byte, escaped bool, v span) bool {
				if keyIs(key, escaped, name) {
					found = v
				}
				return found.to == 0
			})
		case '[':
			want, err := strconv.Atoi(name)
			if err != nil || want < 0 {
				return found, false
			}
			at := 0
			s.elements(func(v span) bool {
				if at++; at > want {
					found = v
				}
				return found.to == 0
			})
		}
		if found.to == 0 {
			return found, false
		}
		s = jsonScanner{b: doc[:found.to], i: found.from}
	}
	s.blanks()
	from := s.i
	ok := s.skip()
	return span{from, s.i}, ok
}

// bindAtPath binds a function of a JSON document and a path. write appends the result for the value at that path, or returns false for NULL.
func bindAtPath(name string, t arrow.DataType, write func(w *jsonWriter, dst, doc []byte, v span) ([]byte, bool)) bindFunc {
	bind := atJSONPath(func(path string) (*JSONQuery, error) {
		place, err := parseJSONPlace(path)
		keys := 0
		for ; keys < len(place); keys++ {
			if _, err := strconv.Atoi(place[keys]); err == nil {
				break
			}
		}
		find := func(s *jsonScratch, dst, doc []byte, place jsonPlace) ([]byte, bool) {
			v, ok := place.find(doc)
			if !ok {
				return dst, false
			}
			return write(&s.writer, dst, doc, v)
		}
		return &JSONQuery{t: t, keys: place[:keys],
			inText: func(s *jsonScratch, dst, doc []byte) ([]byte, bool) { return find(s, dst, doc, place) },
			inMember: func(s *jsonScratch, dst, doc []byte, v span) ([]byte, bool) {
				if keys == len(place) {
					return write(&s.writer, dst, doc, v)
				}
				return find(s, dst, doc[v.from:v.to], place[keys:])
			},
		}, err
	}, strict(name, "", t, nil, onlyText, onlyText)).Bind
	return func(args []Arg) (Bound, error) {
		b, err := bind(args)
		if err == nil {
			_, err = newPlaceArg(args)
		}
		return b, err
	}
}

// placeArg is the JSON path argument of a function, which is its second argument. A constant path is parsed only once.
type placeArg struct {
	constant bool
	place    jsonPlace
}

func newPlaceArg(args []Arg) (p placeArg, err error) {
	if s, ok := constText(args, 1); ok {
		p.constant = true
		p.place, err = parseJSONPlace(s)
	}
	return p, err
}

// of returns a function that returns the path for row i.
func (p placeArg) of(v Vec) func(i int) (jsonPlace, error) {
	if p.constant {
		return func(int) (jsonPlace, error) { return p.place, nil }
	}
	texts, last := bytesOf(v), ""
	var place jsonPlace
	return func(i int) (jsonPlace, error) {
		b := texts.at(i)
		if place != nil && string(b) == last {
			return place, nil
		}
		var err error
		last = string(b)
		place, err = parseJSONPlace(last)
		return place, err
	}
}

// scalarAsWritten appends the JSON scalar v as plain text: a string unquoted and unescaped, and a number, true or false unchanged. It returns false for
// null, objects and arrays.
func scalarAsWritten(dst, v []byte) ([]byte, bool) {
	switch v[0] {
	case '"':
		return appendUnescaped(dst, v[1:len(v)-1]), true
	case '{', '[', 'n':
		return dst, false
	}
	return append(dst, v...), true
}

// sortedJSON computes json_parse: the compact form of a JSON document, with members sorted by name.
func sortedJSON(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	w := jsonWriter{c: c, sorted: true}
	return tryText(datatype.JSON, w.document)(c, args, n)
}

// document appends doc as JSON. It returns false if doc is not exactly one JSON value.
func (w *jsonWriter) document(dst, doc []byte) ([]byte, bool) {
	w.c.willParseJSON(doc)
	if !w.tree.parse(doc) || !w.tree.isAll() {
		return dst, false
	}
	return w.node(dst, 0), true
}

// jsonSize returns the number of members of a JSON object or elements of a JSON array, and 0 for a scalar.
func jsonSize(doc []byte, v span) int64 {
	n := int64(0)
	s := jsonScanner{b: doc[:v.to], i: v.from}
	switch s.next() {
	case '{':
		s.members(func([]byte, bool, span) bool { n++; return true })
	case '[':
		s.elements(func(span) bool { n++; return true })
	}
	return n
}

// bindJSONSize binds json_size(json, path).
func bindJSONSize(args []Arg) (Bound, error) {
	casts, err := takes("json_size", args, []param{onlyText, onlyText})
	if err != nil {
		return Bound{}, err
	}
	path, err := newPlaceArg(args)
	return Bound{Casts: casts, Type: datatype.BigInt, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newFixed[int64](c, datatype.BigInt, n, args...)
		docs, place := bytesOf(args[0]), path.of(args[1])
		for i := range o.vals {
			if o.null(i) {
				continue
			}
			p, err := place(i)
			if err != nil {
				o.discard()
				return nil, err
			}
			doc := docs.at(i)
			v, ok := p.find(doc)
			if !ok {
				o.setNull(i)
				continue
			}
			o.vals[i] = jsonSize(doc, v)
		}
		return o.finish(), nil
	}}, err
}

// jsonElement is the kernel of json_array_get(json, i). The index is zero-based, and a negative index counts from the end. As in Trino, a string element
// is returned without its quotes.
func jsonElement(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	docs, index := bytesOf(args[0]), fixedOf[int64](args[1])
	var w jsonWriter
	return textRows(c, datatype.JSON, args, n, func(dst []byte, i int) ([]byte, bool) {
		doc, want := docs.at(i), index.at(i)
		v, ok := jsonPlace(nil).find(doc)
		if !ok || doc[v.from] != '[' {
			return dst, false
		}
		if want < 0 {
			want += jsonSize(doc, v)
		}
		v, ok = jsonPlace{strconv.FormatInt(want, 10)}.find(doc)
		if !ok {
			return dst, false
		}
		if kind := doc[v.from]; kind != '{' && kind != '[' {
			return scalarAsWritten(dst, doc[v.from:v.to])
		}
		return w.value(dst, doc, v), true
	})
}

// bindJSONContains binds json_array_contains(json, x), where x is a string, number or boolean.
func bindJSONContains(args []Arg) (Bound, error) {
	if err := wantArgs("json_array_contains", args, 2, 2); err != nil {
		return Bound{}, err
	}
	x := args[1].Type
	if datatype.IsNested(x) {
		return Bound{}, badArg("json_array_contains", 1, "a string, number or boolean", x)
	}
	text, integer := datatype.IsText(x), datatype.IsInteger(x)
	same := func(v, want []byte) bool {
		if v[0] == '"' || text {
			return v[0] == '"' && text && keyIs(v[1:len(v)-1], slices.Contains(v, '\\'), string(want))
		}
		if integer || x.ID() == arrow.BOOL {
			return bytes.Equal(v, want) || string(v) == "-0" && string(want) == "0"
		}
		a, okA := datatype.ParseDouble(v)
		b, okB := datatype.ParseDouble(want)
		return okA && okB && a == b && hasFraction(v) // 1 is not 1.0
	}
	return Bound{Casts: []arrow.DataType{datatype.String, nil}, Type: datatype.Bool, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newBools(c, n, args...)
		docs := bytesOf(args[0])
		var want []byte
		for i := range n {
			if o.null(i) {
				continue
			}
			want = datatype.AppendTextIn(want[:0], args[1].Array, args[1].At(i), c.Session.Zone)
			s, found := jsonScanner{b: docs.at(i)}, false
			ok := s.elements(func(v span) bool {
				found = found || same(s.b[v.from:v.to], want)
				return true
			})
			switch {
			case found:
				o.set(i)
			case !ok:
				o.setNull(i)
			}
		}
		return o.finish(), nil
	}}, nil
}
