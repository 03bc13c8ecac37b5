package funcs

import (
	"bytes"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// JSONAt is a function that only plans use. Its arguments are JSON text and constant steps. It returns the text that
// JSONAs and a lookup for each step would give, without building their structs, maps and arrays.
const JSONAt = "json at"

// The prefixes of the steps of JSONAt.
const (
	NameStep  = "." // a key in any case, as in a.b
	KeyStep   = "=" // a key as it is written, as in a['b']
	IndexStep = "#" // a position in an array, counted from 0, or from the end if it is negative
)

// chainStep is a parsed step of JSONAt.
type chainStep struct {
	key              string
	index            int
	anyCase, isIndex bool
}

func bindJSONAt(args []Arg) (Bound, error) {
	texts, err := optionsOf(JSONAt, args, max(1, len(args)-1))
	if err != nil {
		return Bound{}, err
	}
	steps := make([]chainStep, len(texts))
	for i, text := range texts {
		if key, ok := strings.CutPrefix(text, NameStep); ok {
			steps[i] = chainStep{key: key, anyCase: true}
		} else if key, ok := strings.CutPrefix(text, KeyStep); ok {
			steps[i] = chainStep{key: key}
		} else if index, err := strconv.Atoi(strings.TrimPrefix(text, IndexStep)); err == nil {
			steps[i] = chainStep{index: index, isIndex: true}
		} else {
			return Bound{}, diag.Errorf(diag.Type, "%q is not a step of %s", text, JSONAt)
		}
	}
	return Bound{Casts: []arrow.DataType{datatype.String}, Type: datatype.String, Kernel: followChain(steps)}, nil
}

func followChain(steps []chainStep) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		docs := bytesOf(args[0])
		finder := stepFinder{c: c}
		return textRows(c, datatype.String, args[:1], n, func(dst []byte, i int) ([]byte, bool) {
			text, start := docs.at(i), len(dst)
			for _, step := range steps {
				text = finder.find(step, text)
				if len(text) == 0 || text[0] == 'n' {
					return dst[:start], false
				}
				if text[0] == '"' { // a string may hold JSON for the next step
					from := len(dst)
					dst = appendUnescaped(dst, text[1:len(text)-1])
					text = dst[from:]
				}
			}
			return append(dst[:start], text...), true
		})
	}
}

// stepFinder follows steps in the rows of one batch.
type stepFinder struct {
	c         *Ctx
	keyBuffer []byte
	hasWarned bool
}

// find returns the value in doc to which the step leads. It returns nil if there is none, or if doc is not JSON.
func (f *stepFinder) find(step chainStep, doc []byte) (value []byte) {
	s := jsonScanner{b: doc, allowsNaN: true}
	var isValid bool
	if step.isIndex {
		index := 0
		if counter := s; step.index < 0 { // it counts from the end
			counter.elements(func(span) bool { index--; return true })
		}
		isValid = s.elements(func(v span) bool {
			if index == step.index {
				value = doc[v.from:v.to]
			}
			index++
			return true
		})
	} else {
		isValid = s.members(func(key []byte, escaped bool, v span) bool {
			if escaped {
				f.keyBuffer = appendUnescaped(f.keyBuffer[:0], key)
				key = f.keyBuffer
			}
			takesOtherCase := step.anyCase && value == nil
			if string(key) == step.key || (takesOtherCase && strings.EqualFold(asString(key), step.key)) {
				value = doc[v.from:v.to]
			}
			return true
		})
	}
	if !isValid || len(bytes.TrimSpace(doc[s.i:])) > 0 {
		f.warnIfMalformed(doc)
		return nil
	}
	return value
}

// warnIfMalformed warns if doc was meant as an object or array, but has single quotes or is cut, for example.
func (f *stepFinder) warnIfMalformed(doc []byte) {
	if f.hasWarned || !BeginsLikeJSON(doc) {
		return
	}
	if s := (jsonScanner{b: doc, allowsNaN: true}); !s.skip() || len(bytes.TrimSpace(doc[s.i:])) > 0 {
		const text = "text that is not valid JSON, such as %.60q, has NULL for all its keys and items: use regexp_extract"
		f.c.Warn(warning.SuspiciousSQL.Newf(text, doc).OfColumn(JSONAt)) // a list keeps one warning for each column
		f.hasWarned = true
	}
}

// BeginsLikeJSON reports whether text begins like an object, or an array of objects or strings, in any kind of quotes.
func BeginsLikeJSON(text []byte) bool {
	s := jsonScanner{b: text}
	if first := s.next(); first != '{' && first != '[' {
		return false
	}
	s.i++
	return strings.IndexByte(`"'{}]`, s.next()) >= 0
}
