package funcs

import (
	"bytes"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// The functions behind j -> key and j ->> key. A constant path calls json_extract or json_extract_scalar instead.
const (
	JSONArrow     = "->"
	JSONTextArrow = "->>"
	// BooleanText returns true or false for the spellings of a boolean in JSON, NULL for null, and other text as it is.
	BooleanText = "$boolean_text"
)

var jsonArrows = []Scalar{
	{Name: JSONArrow, Bind: bindArrow(JSONArrow, jsonQuoted), Traits: Traits{NeverFails: always, Keeps: aJSONValue}},
	{Name: JSONTextArrow, Bind: bindArrow(JSONTextArrow, jsonScalar), Traits: Traits{NeverFails: always, Keeps: aJSONValue}},
	{Name: BooleanText, Bind: oneText(BooleanText, datatype.String, tryText(datatype.String, booleanText)),
		Traits: Traits{NeverFails: always, Cost: TextCost}},
}

func bindArrow(name string, form jsonForm) bindFunc {
	ofKey := atJSONPath(keyQuery(form), strict(name, "", datatype.String, nil, anyText, anyText))
	ofIndex := strict(name, "", datatype.String, itemKernel(form), anyText, whole)
	return func(args []Arg) (Bound, error) {
		if len(args) == 2 && !datatype.IsText(args[1].Type) {
			return ofIndex.Bind(args)
		}
		return ofKey.Bind(args)
	}
}

// keyQuery returns the parser for the strings after an arrow. A parameter or a column may hold a path too.
func keyQuery(form jsonForm) pathParser {
	return func(key string) (*JSONQuery, error) {
		if key == "$" || strings.HasPrefix(key, "$.") || strings.HasPrefix(key, "$[") {
			return hiveQuery(form)(key)
		}
		return &JSONQuery{t: datatype.String, keys: []string{key},
			inText: func(s *jsonScratch, dst, doc []byte) ([]byte, bool) {
				return s.extract(form, dst, doc, chainStep{key: key})
			},
			inMember: func(s *jsonScratch, dst, doc []byte, v span) ([]byte, bool) { return s.write(form, dst, doc, v) },
		}, nil
	}
}

func itemKernel(form jsonForm) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		docs, index, s := bytesOf(args[0]), fixedOf[int64](args[1]), newJSONScratch(c)
		return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
			return s.extract(form, dst, docs.at(i), chainStep{index: int(index.at(i)), isIndex: true})
		})
	}
}

// extract appends the value in doc to which step leads.
func (s *jsonScratch) extract(form jsonForm, dst, doc []byte, step chainStep) ([]byte, bool) {
	value := s.steps.find(step, doc)
	if isStrict := (&jsonScanner{b: value}).skip(); !isStrict { // it is missing, or has a NaN, which the writer refuses
		return append(dst, value...), value != nil
	}
	return s.write(form, dst, value, span{0, len(value)})
}

// write appends a value of doc: as JSON if form is jsonQuoted, and else as text.
func (s *jsonScratch) write(form jsonForm, dst, doc []byte, v span) ([]byte, bool) {
	if form == jsonQuoted {
		return s.writer.value(dst, doc, v), true
	}
	return s.writer.scalarText(dst, doc, v)
}

func booleanText(dst, text []byte) ([]byte, bool) {
	text = bytes.Trim(text, `"`)
	if number, isNumber := datatype.ParseDouble(text); isNumber {
		return strconv.AppendBool(dst, number != 0), true
	}
	return append(dst, text...), string(text) != "null"
}
