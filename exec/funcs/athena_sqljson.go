package funcs

import (
	"bytes"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// sqlJSON are the JSON functions of the SQL standard. The parser removes the keywords between their arguments. The first argument of json_object and
// json_array says whether NULLs are left out.
var sqlJSON = []Scalar{
	{Name: "json_object", Bind: bindJSONMade("json_object", '{', '}', false)},
	{Name: JSONUniqueObject, Bind: bindJSONMade("json_object", '{', '}', true)},
	{Name: "json_array", Bind: bindJSONMade("json_array", '[', ']', false)},
	{Name: "json_exists", Bind: bindJSONExists},
	{Name: "json_value", Bind: bindPlainPath("json_value"), Traits: Traits{Keeps: selectedJSON}},
	{Name: "json_query", Bind: bindPlainPath("json_query")},
	{Name: JSONByPath, Bind: bindJSONByPath},
}

// JSONUniqueObject is JSON_OBJECT(… WITH UNIQUE KEYS).
const JSONUniqueObject = "json_unique_object"

// bindJSONMade binds json_object, which takes alternating names and values, or json_array, which takes values. open and shut are the brackets that
// enclose the result. If unique is set, a repeated name is an error.
func bindJSONMade(name string, open, shut byte, unique bool) bindFunc {
	object := open == '{'
	return func(args []Arg) (Bound, error) {
		if object && len(args)%2 == 0 {
			return Bound{}, diag.Errorf(diag.Type, "%s takes alternating names and values", name)
		}
		for i, a := range args {
			if datatype.IsSketch(a.Type) {
				return Bound{}, badArg(name, i-1, "a value that JSON can hold", a.Type)
			}
		}
		casts := make([]arrow.DataType, len(args))
		for i := 1; i < len(args) && object; i += 2 {
			casts[i] = datatype.String
		}
		return Bound{Casts: casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			texts := make([]Vec, len(args))
			for k := 1; k < len(args); k++ {
				texts[k] = args[k]
				if object && k%2 == 1 || isJSON(args[k].DataType()) {
					continue
				}
				out, err := asItems(c, args[k].Array)
				if err != nil {
					return nil, err
				}
				defer out.Release()
				texts[k].Array = out
			}
			absent := fixedTruth(args[0])
			var keys [][]byte
			return tryTextRows(c, datatype.String, nil, n, func(dst []byte, i int) ([]byte, bool, error) {
				keys = keys[:0]
				dst = append(dst, open)
				step, first := 1, len(dst)
				if object {
					step = 2
				}
				for k := step; k < len(args); k += step {
					if object && texts[k-1].Null(i) {
						return dst, false, diag.Errorf(diag.BadValue, "a key of json_object is NULL")
					}
					null := texts[k].DataType().ID() == arrow.NULL || texts[k].Null(i)
					if null && absent {
						continue
					}
					if len(dst) > first {
						dst = append(dst, ',')
					}
					if object {
						key := bytesReader(texts[k-1])(i)
						if unique && slices.ContainsFunc(keys, func(other []byte) bool { return bytes.Equal(other, key) }) {
							return dst, false, diag.Errorf(diag.BadValue, "json_object has the key %q twice", key)
						}
						keys = append(keys, key)
						dst = append(datatype.AppendJSONString(dst, string(key)), ':')
					}
					if null {
						dst = append(dst, "null"...)
					} else {
						dst = append(dst, bytesReader(texts[k])(i)...)
					}
				}
				return append(dst, shut), true, nil
			})
		}}, nil
	}
}

// asItems converts SQL values to JSON.
func asItems(c *Ctx, a arrow.Array) (_ arrow.Array, err error) {
	if t := a.DataType(); datatype.Equal(t, datatype.DayTime) { // Hive writes it with more digits
		if a, err = athenaCast(t, datatype.String)(c, []Vec{{Array: a}}, a.Len()); err != nil {
			return nil, err
		}
		defer a.Release()
	}
	return toJSON(datatype.JSON)(c, []Vec{{Array: a}}, a.Len())
}

// fixedTruth returns the value of a constant boolean.
func fixedTruth(v Vec) bool {
	return v.Len() > 0 && bytes.Equal(datatype.AppendText(nil, v.Array, 0), []byte("true"))
}
