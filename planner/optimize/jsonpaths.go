package optimize

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// This file follows the used paths of a JSON value back through the JSON functions that compute it, so that scans and
// json_parse can leave out the rest of a document.

// countedItems is the path for a function that only counts the items of an array. Any key would do, since it only
// stops the scan from copying the others.
const countedItems = datatype.IndexStep + ".-"

// pathsInDocument is pathsOfArgument for a call whose first argument is a string or JSON.
func pathsInDocument(call *expr.Call, paths []string) []string {
	path, isConstant := constantName(call)
	if strings.Contains(path, datatype.IndexStep+`"`) || strings.Contains(path, datatype.IndexStep+"'") {
		return nil // a scan would take that key for an index
	}
	var steps []string
	if isConstant {
		steps = funcs.JSONSteps(call.Name, path)
	}
	switch athena := dialect.Athena.Functions; call.Name {
	case athena + "json_parse", funcs.ParseJSONOnly:
		return paths
	case athena + "json_array_length":
		return []string{countedItems}
	case athena + "json_size":
		return pathsThrough(steps, []string{countedItems})
	case athena + "cast", athena + "try_cast": // to other types, a cast can fail for an unused part
		if list, ok := call.T.(*arrow.ListType); ok && datatype.Equal(list.Elem(), datatype.JSON) && paths != nil {
			return extended(datatype.IndexStep, ".", paths)
		}
	case athena + "json_extract", funcs.JSONArrow:
		if steps != nil {
			return pathsThrough(steps, paths)
		}
	case "get_json_object", "json_extract":
		if steps != nil && !slices.Contains(steps, datatype.IndexStep) { // [*] can put a value into a new array
			return pathsThrough(steps, paths)
		}
	}
	if steps == nil {
		steps = call.JSONKeys()
	}
	return pathsThrough(steps, nil)
}

// pathsThrough returns the paths that lead through steps and then on to paths. It returns nil if there are none.
func pathsThrough(steps, paths []string) []string {
	if len(steps) == 0 || slices.Contains(steps, "") {
		return nil
	}
	encoded := make([]string, len(steps))
	for i, step := range steps {
		encoded[i] = colbuf.StepOfKey(step)
	}
	return extended(strings.Join(encoded, "."), ".", paths)
}

// parseUse is a call of Athena's json_parse with the paths of keys that are used of it. The path "" is all of it.
type parseUse struct {
	call  *expr.Call
	paths []string
}

// narrowParses replaces each json_parse in n of which only some members are used by funcs.ParseJSONOnly. Equal calls
// get equal replacements, so that they are still computed once.
func (u uses) narrowParses(n logical.Node) logical.Node {
	var parses []parseUse
	if p, ok := n.(*logical.Project); ok {
		for i, e := range p.Exprs {
			parses = appendParses(parses, e, u.below(p.Out[i]))
		}
	} else {
		logical.MapExprs(n, func(e expr.Expr) expr.Expr { parses = appendParses(parses, e, nil); return e })
	}
	if parses == nil {
		return n
	}
	return logical.MapExprs(n, func(e expr.Expr) expr.Expr {
		return expr.Rewrite(e, func(e expr.Expr) expr.Expr { return narrowParse(e, parses) })
	})
}

// appendParses appends the calls of json_parse in e, of which the given paths are used.
func appendParses(parses []parseUse, e expr.Expr, paths []string) []parseUse {
	call, isCall := e.(*expr.Call)
	if isCall && call.Name == dialect.Athena.Functions+"json_parse" {
		use := parseUse{call: call}
		for _, path := range paths {
			keys, _, _ := strings.Cut("."+path+".", "."+datatype.IndexStep+".")
			use.paths = append(use.paths, strings.Trim(keys, "."))
		}
		if paths == nil {
			use.paths = []string{""}
		}
		parses = append(parses, use)
	}
	for i, child := range expr.Children(e) {
		var used []string
		if isCall && i == 0 {
			used = pathsOfArgument(call, paths)
		}
		parses = appendParses(parses, child, used)
	}
	return parses
}

func narrowParse(e expr.Expr, parses []parseUse) expr.Expr {
	var paths []string
	for _, use := range parses {
		if expr.Equal(use.call, e) {
			paths = append(paths, use.paths...)
		}
	}
	if slices.Sort(paths); paths == nil || paths[0] == "" {
		return e
	}
	call := e.(*expr.Call)
	b, args := expr.Builder{At: call.At}, slices.Clip(call.Args)
	for _, path := range slices.Compact(paths) {
		args = append(args, expr.String(path))
	}
	if narrow := b.Call(funcs.ParseJSONOnly, args...); b.Err == nil {
		return narrow
	}
	return e
}
