package funcs

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// JSONByPath is the function into which the parser rewrites JSON_EXISTS, JSON_VALUE and JSON_QUERY when they have clauses.
const JSONByPath = "json_by_path"

// The argument positions of JSONByPath. Each clause is passed as a constant string of its keywords in lower case, which is empty if the clause is
// omitted.
const (
	ByPathDocument     = iota
	ByPathPath         //
	ByPathFunction     // json_exists, json_value or json_query
	ByPathType         // any value of the type of the result
	ByPathShape        // with array wrapper, with conditional array wrapper, or omit quotes
	ByPathOnEmpty      // null, error, default, empty array or empty object
	ByPathOnError      // the same, or true, false or unknown
	ByPathEmptyDefault // the value of DEFAULT … ON EMPTY
	ByPathErrorDefault // the value of DEFAULT … ON ERROR
	ByPathPassing      // from here on, for each variable: its name, its format (json or empty) and its value
)

// pathCall is JSON_EXISTS, JSON_VALUE or JSON_QUERY with its clauses.
type pathCall struct {
	function, shape  string
	onEmpty, onError string
	t                arrow.DataType
	variables        []string
	isJSON           []bool // for each variable, whether its text is JSON
}

// pathOutcome identifies which clause decides the result of a row.
type pathOutcome uint8

const (
	pathFound pathOutcome = iota
	pathFoundNull
	pathEmpty
	pathFailed
)

// bindPlainPath binds JSON_VALUE or JSON_QUERY without clauses. A JSONReader can evaluate such a call together with other calls on the same document.
func bindPlainPath(function string) bindFunc {
	call := &pathCall{function: function, t: datatype.String}
	return atJSONPath(func(text string) (*JSONQuery, error) {
		path, err := parseSQLPath(text, nil)
		if err != nil {
			return nil, err
		}
		write := func(s *jsonScratch, dst []byte, items [][]byte, fault pathFault) ([]byte, bool) {
			dst, outcome, _ := call.write(&s.writer, dst, items, fault)
			return dst, outcome == pathFound
		}
		inText := func(s *jsonScratch, dst, doc []byte) ([]byte, bool) {
			items, fault := s.path.run(path, doc)
			return write(s, dst, items, fault)
		}
		return &JSONQuery{t: datatype.String, keys: path.keys, inText: inText,
			inMember: func(s *jsonScratch, dst, doc []byte, v span) ([]byte, bool) {
				if len(path.keys) == 0 {
					return inText(s, dst, doc)
				}
				items, fault := s.path.runBelowKeys(path, doc, doc[v.from:v.to])
				return write(s, dst, items, fault)
			},
		}, nil
	}, strict(function, "", datatype.String, nil, onlyText, onlyText)).Bind
}

// bindJSONExists binds JSON_EXISTS without clauses.
func bindJSONExists(args []Arg) (Bound, error) {
	casts, err := takes("json_exists", args, []param{onlyText, onlyText})
	if err != nil {
		return Bound{}, err
	}
	return (&pathCall{function: "json_exists", t: datatype.Bool}).bind(args, casts)
}

func bindJSONByPath(args []Arg) (Bound, error) {
	word := func(i int) string { s, _ := constText(args, i); return s }
	call := &pathCall{function: word(ByPathFunction), shape: word(ByPathShape), onEmpty: word(ByPathOnEmpty), onError: word(ByPathOnError)}
	if len(args) < ByPathPassing || (len(args)-ByPathPassing)%3 != 0 || isVoid(args[ByPathType].Type) {
		return Bound{}, diag.Errorf(diag.Type, "%s cannot be called directly", JSONByPath).WithHint("write json_value, json_query or json_exists")
	}
	casts, err := takes(call.function, args[:2], []param{onlyBytes, onlyText})
	if err != nil {
		return Bound{}, err
	}
	call.t = args[ByPathType].Type
	if datatype.IsNested(call.t) || call.function == "json_query" && onlyBytes.cast(call.t) == nil && !isJSON(call.t) {
		return Bound{}, diag.Errorf(diag.Type, "%s cannot return %s", call.function, athenaName(call.t)).
			WithHint("write CAST(json_parse(json_query(j, path)) AS %s)", athenaName(call.t))
	}
	casts = append(casts, make([]arrow.DataType, len(args)-2)...)
	casts[ByPathEmptyDefault], casts[ByPathErrorDefault] = call.t, call.t
	for k := ByPathPassing; k < len(args); k += 3 {
		t, json := args[k+2].Type, word(k+1) == "json"
		if json || isVoid(t) {
			if casts[k+2] = onlyBytes.cast(t); casts[k+2] == nil {
				return Bound{}, diag.Errorf(diag.Type, "FORMAT JSON takes a string, not %s", athenaName(t)).WithHint("leave out FORMAT JSON")
			}
		}
		call.variables, call.isJSON = append(call.variables, word(k)), append(call.isJSON, json || isJSON(t))
	}
	return call.bind(args, casts)
}

// bind returns the Bound for the call. Its kernel writes the result of each row as a string, casts the strings to the result type, and fills in the
// DEFAULT values of ON EMPTY and ON ERROR.
func (p *pathCall) bind(args []Arg, casts []arrow.DataType) (_ Bound, err error) {
	var constant *sqlPath
	if text, ok := constText(args, ByPathPath); ok {
		if constant, err = parseSQLPath(text, p.variables); err != nil {
			return Bound{}, err
		}
	}
	cast := athenaCast(datatype.String, p.t)
	if isJSON(p.t) && p.function == "json_query" {
		cast = relabelKernel(p.t)
	} else if cast == nil {
		if cast, err = CastKernel(datatype.String, p.t); err != nil {
			return Bound{}, err
		}
	}
	if p.onError != "error" {
		cast = Guarded(p.t, cast)
	}
	return Bound{Casts: casts, Type: p.t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		outcomes := make([]pathOutcome, n)
		texts, err := p.texts(c, args, constant, outcomes)
		if err != nil {
			return nil, err
		}
		defer texts.Release()
		out, err := cast(c, []Vec{{Array: texts}}, n)
		if err != nil || p.onEmpty != "default" && p.onError != "default" {
			return out, err
		}
		defer out.Release()
		empty, failed := args[ByPathEmptyDefault], args[ByPathErrorDefault]
		refs := make([]vec.Ref, n)
		for i, outcome := range outcomes {
			switch refs[i].Row = int32(i); {
			case outcome == pathEmpty:
				refs[i] = vec.Ref{Batch: 1, Row: int32(empty.At(i))}
			case outcome == pathFailed, texts.IsValid(i) && out.IsNull(i):
				refs[i] = vec.Ref{Batch: 2, Row: int32(failed.At(i))}
			}
		}
		return vec.Interleave(c.Mem, p.t, []arrow.Array{out, empty.Array, failed.Array}, refs), nil
	}}, nil
}

// texts returns the results as strings and sets their outcomes. path is nil if it differs from row to row.
func (p *pathCall) texts(c *Ctx, args []Vec, path *sqlPath, outcomes []pathOutcome) (arrow.Array, error) {
	values := make([]Vec, len(p.variables))
	for k := range values {
		if values[k] = args[ByPathPassing+3*k+2]; p.isJSON[k] {
			continue
		}
		out, err := toJSON(datatype.JSON)(c, []Vec{{Array: values[k].Array}}, values[k].Len())
		if err != nil {
			return nil, err
		}
		defer out.Release()
		values[k].Array = out
	}
	views := make([]byteView, len(values))
	for k, v := range values {
		views[k] = bytesOf(v)
	}
	docs, paths, constant, last := bytesOf(args[ByPathDocument]), bytesOf(args[ByPathPath]), path != nil, ""
	s := jsonScratch{path: pathRun{variables: make([][]byte, len(values))}}
	return tryTextRows(c, datatype.String, args[:2], len(outcomes), func(dst []byte, i int) (_ []byte, _ bool, err error) {
		if text := paths.at(i); !constant && (path == nil || string(text) != last) {
			last = string(text)
			if path, err = parseSQLPath(last, p.variables); err != nil {
				return dst, false, err
			}
		}
		var items [][]byte
		fault := p.pass(s.path.variables, views, i)
		if fault == "" {
			items, fault = s.path.run(path, docs.at(i))
		}
		dst, outcomes[i], fault = p.write(&s.writer, dst, items, fault)
		switch outcomes[i] {
		case pathEmpty:
			return p.otherwise(dst, p.onEmpty, "the path finds nothing")
		case pathFailed:
			return p.otherwise(dst, p.onError, fault)
		}
		return dst, outcomes[i] == pathFound, nil
	})
}

var nullItem = []byte("null")

// pass sets the PASSING variables to their values in row i. An SQL NULL becomes JSON null, or an empty sequence if the variable is declared with FORMAT
// JSON.
func (p *pathCall) pass(variables [][]byte, values []byteView, i int) pathFault {
	for k := range values {
		if values[k].nulls.at(i) {
			if variables[k] = nullItem; p.isJSON[k] {
				variables[k] = nil
			}
			continue
		}
		text := values[k].at(i)
		v, ok := jsonPlace(nil).find(text)
		if !ok {
			return "a value of PASSING is not JSON"
		}
		variables[k] = text[v.from:v.to]
	}
	return ""
}

// otherwise appends the result that ON EMPTY or ON ERROR specifies.
func (p *pathCall) otherwise(dst []byte, clause string, why pathFault) ([]byte, bool, error) {
	if p.function == "json_exists" {
		clause = cmp.Or(clause, "false")
	}
	switch clause {
	case "error":
		return dst, false, diag.Errorf(diag.BadValue, "%s has no result: %s", p.function, why)
	case "empty array":
		return append(dst, "[]"...), true, nil
	case "empty object":
		return append(dst, "{}"...), true, nil
	case "true", "false":
		return append(dst, clause...), true, nil
	}
	return dst, false, nil
}

// write appends the function's result for one row. items and fault are the outcome of evaluating the path.
func (p *pathCall) write(w *jsonWriter, dst []byte, items [][]byte, fault pathFault) ([]byte, pathOutcome, pathFault) {
	switch {
	case fault != "":
		return dst, pathFailed, fault
	case p.function == "json_exists":
		return strconv.AppendBool(dst, len(items) > 0), pathFound, ""
	case len(items) == 0:
		return dst, pathEmpty, ""
	}
	item := items[0]
	nested := item[0] == '[' || item[0] == '{'
	switch {
	case p.shape == "with array wrapper", strings.HasSuffix(p.shape, "wrapper") && (len(items) > 1 || !nested):
		before := byte('[')
		for _, item := range items {
			dst, before = w.value(append(dst, before), item, span{0, len(item)}), ','
		}
		return append(dst, ']'), pathFound, ""
	case len(items) > 1:
		return dst, pathFailed, "the path finds several items"
	case p.function == "json_query" && (p.shape != "omit quotes" || item[0] != '"'):
		return w.value(dst, item, span{0, len(item)}), pathFound, ""
	case nested:
		return dst, pathFailed, "the item is an array or an object"
	case item[0] == 'n':
		return dst, pathFoundNull, ""
	}
	return appendScalarFor(dst, item, p.t), pathFound, ""
}

// appendScalarFor appends a JSON string, number or boolean as text. Casting that text to t gives the same result as casting the value itself.
func appendScalarFor(dst, item []byte, t arrow.DataType) []byte {
	switch number := isNumberItem(item); {
	case number && t.ID() == arrow.BOOL:
		return strconv.AppendBool(dst, numberOfItem(item).real != 0)
	case number && datatype.IsInteger(t) && hasFraction(item):
		return strconv.AppendFloat(dst, math.Round(numberOfItem(item).real), 'f', 0, 64)
	case item[0] == 't' && datatype.IsNumeric(t):
		return append(dst, '1')
	case item[0] == 'f' && datatype.IsNumeric(t):
		return append(dst, '0')
	}
	dst, _ = scalarAsWritten(dst, item)
	return dst
}
