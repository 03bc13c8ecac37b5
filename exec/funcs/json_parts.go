package funcs

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// This file lets plans leave out the parts of JSON documents that no function reads.

// JSONSteps returns the keys and indexes that lead to the value which a function takes from a document, given its
// constant path. Each index is datatype.IndexStep. The result is nil for other functions.
func JSONSteps(function, path string) (steps []string) {
	switch athena := dialect.Athena.Functions; function {
	case athena + "json_extract", athena + "json_extract_scalar", athena + "json_size":
		steps, _ = parseJSONPlace(path) // the call fails for an invalid path
		for i, step := range steps {
			if _, err := strconv.Atoi(step); err == nil {
				steps[i] = datatype.IndexStep
			}
		}
	case "get_json_object", "json_extract", "json_extract_scalar":
		for _, step := range parseJSONPath(path, function != "get_json_object").steps {
			if step.named {
				steps = append(steps, step.key)
			}
			steps = append(steps, slices.Repeat([]string{datatype.IndexStep}, len(step.index))...)
		}
	case JSONArrow, JSONTextArrow:
		if !strings.HasPrefix(path, "$") {
			steps = []string{path}
		}
	}
	return steps
}

// ParseJSONOnly is a function that only plans use. It is Athena's json_parse, but may leave out the members that are
// not on the paths in its further arguments. These are keys that colbuf.StepOfKey has encoded, joined by dots.
const ParseJSONOnly = "json_parse only"

func bindParseOnly(args []Arg) (Bound, error) {
	paths, err := optionsOf(ParseJSONOnly, args, max(1, len(args)-1))
	if err != nil {
		return Bound{}, err
	}
	queries := make([]*JSONQuery, len(paths))
	for i, path := range paths {
		queries[i] = &JSONQuery{}
		for step := range strings.SplitSeq(path, ".") {
			queries[i].keys = append(queries[i].keys, colbuf.KeyOfStep(step))
		}
	}
	var idle atomic.Pointer[memberFinder]
	kernel := func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		f, w := idle.Swap(nil), jsonWriter{c: c, sorted: true}
		if f == nil {
			f = newMemberFinder(queries)
		}
		f.begin(bytesOf(args[0]), n)
		out, err := textRows(c, datatype.JSON, nil, n, func(dst []byte, _ int) ([]byte, bool) {
			doc, regular := f.next()
			if regular && len(bytes.TrimSpace(f.rest)) == 0 {
				if part, ok := w.foundMembers(dst, f, 0); ok {
					return part, true
				}
			}
			return w.document(dst, doc)
		})
		f.texts = byteView{}
		idle.Store(f)
		return out, err
	}
	return Bound{Casts: []arrow.DataType{datatype.String}, Type: datatype.JSON, Kernel: kernel}, nil
}

// foundMembers appends an object with what f has found in f.members[object]. It returns false if a path leads into an
// array or a string, whose end f does not know.
func (w *jsonWriter) foundMembers(dst []byte, f *memberFinder, object int) (_ []byte, ok bool) {
	dst = append(dst, '{')
	start := len(dst)
	for _, child := range f.members[object].children {
		m := &f.members[child]
		if m.value.to == 0 {
			continue
		}
		if len(dst) > start {
			dst = append(dst, ',')
		}
		dst = append(datatype.AppendQuoted(dst, m.name), ':')
		switch kind := f.doc[m.value.from]; {
		case m.last:
			dst, ok = w.document(dst, f.doc[m.value.from:m.value.to])
		case kind == '{':
			dst, ok = w.foundMembers(dst, f, child)
		default: // keys find as little in a number as in null
			dst, ok = append(dst, "null"...), kind != '[' && kind != '"'
		}
		if !ok {
			return dst, false
		}
	}
	return append(dst, '}'), true
}
