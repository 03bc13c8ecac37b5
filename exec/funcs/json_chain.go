package funcs

import (
	"bytes"
	"slices"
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
	// ItemsStep gives an array of strings, as JSONAs would with the column name after it. Later steps apply to each item.
	ItemsStep = "*"
)

// chainStep is a parsed step of JSONAt.
type chainStep struct {
	key              string
	index            int
	anyCase, isIndex bool
	opening          string // the text of an object up to its first value, if that has the key
}

func keyStep(key string, anyCase bool) chainStep {
	return chainStep{key: key, anyCase: anyCase, opening: "{" + string(datatype.AppendQuoted(nil, key)) + ":"}
}

func bindJSONAt(args []Arg) (Bound, error) {
	texts, err := optionsOf(JSONAt, args, max(1, len(args)-1))
	if err != nil {
		return Bound{}, err
	}
	steps := make([]chainStep, len(texts))
	itemsAt := slices.IndexFunc(texts, func(text string) bool { return strings.HasPrefix(text, ItemsStep) })
	for i, text := range texts {
		if key, ok := strings.CutPrefix(text, NameStep); ok {
			steps[i] = keyStep(key, true)
		} else if key, ok := strings.CutPrefix(text, KeyStep); ok {
			steps[i] = keyStep(key, false)
		} else if index, err := strconv.Atoi(strings.TrimPrefix(text, IndexStep)); err == nil {
			steps[i] = chainStep{index: index, isIndex: true}
		} else if i != itemsAt {
			return Bound{}, diag.Errorf(diag.Type, "%q is not a step of %s", text, JSONAt)
		}
	}
	b := Bound{Casts: []arrow.DataType{datatype.String}, Type: datatype.String, Kernel: followChain(steps)}
	if itemsAt >= 0 {
		chain := itemsChain{before: steps[:itemsAt], after: steps[itemsAt+1:], column: texts[itemsAt][len(ItemsStep):]}
		b.Type, b.Kernel = datatype.Array(datatype.String), chain.kernel
	}
	return b, nil
}

func followChain(steps []chainStep) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		docs := bytesOf(args[0])
		finder := stepFinder{c: c}
		return textRows(c, datatype.String, args[:1], n, func(dst []byte, i int) ([]byte, bool) {
			return finder.follow(steps, dst, docs.at(i))
		})
	}
}

// follow appends the text to which steps lead, or returns false for NULL.
func (f *stepFinder) follow(steps []chainStep, dst, text []byte) ([]byte, bool) {
	start := len(dst)
	for i := range steps {
		if end := steps[i].endOfSoleString(text); end > 0 && end == len(text) {
			text = steps[i].soleString(text)
			continue
		}
		text = f.find(steps[i], text)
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
}

// opens reports whether text begins like an object whose first member has the key of s.
func (s *chainStep) opens(text []byte) bool {
	return s.opening != "" && strings.HasPrefix(asString(text), s.opening)
}

// endOfSoleString returns the length of the object {"key":"…"} with which text begins, if that string has no escapes.
// Otherwise it returns 0. A scan writes such objects if only that key is wanted.
func (s *chainStep) endOfSoleString(text []byte) int {
	from := len(s.opening) + 1
	if !s.opens(text) || len(text) <= from || text[from-1] != '"' {
		return 0
	}
	quote := from + bytes.IndexByte(text[from:len(text)-1], '"')
	if quote < from || text[quote+1] != '}' || bytes.IndexByte(text[from:quote], '\\') >= 0 {
		return 0
	}
	return quote + 2
}

// soleString returns the string in an object that endOfSoleString has found.
func (s *chainStep) soleString(object []byte) []byte { return object[len(s.opening)+1 : len(object)-2] }

// stepFinder follows steps in the rows of one batch.
type stepFinder struct {
	c          *Ctx
	keyBuffer  []byte
	itemBuffer []byte
	hasWarned  bool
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
	if !isValid || !s.isAll() {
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
	if s := (jsonScanner{b: doc, allowsNaN: true}); !s.skip() || !s.isAll() {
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
