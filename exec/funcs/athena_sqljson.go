package funcs

import (
	"bytes"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// sqlJSON are the JSON functions of the SQL standard. The parser removes the words between their arguments. The first argument of json_object and
// json_array says whether NULLs are left out.
var sqlJSON = []Scalar{
	{Name: "json_object", Bind: bindJSONMade("json_object", '{', '}')},
	{Name: "json_array", Bind: bindJSONMade("json_array", '[', ']')},
	{Name: "json_exists", Bind: strictBind(datatype.Bool, func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newBools(c, n, args...)
		err := eachByPath(c, args, n, func(i int, _ []byte, found []span) {
			if len(found) > 0 {
				o.set(i)
			}
		})
		if err != nil {
			o.release()
			return nil, err
		}
		return o.finish(), nil
	}, onlyText, onlyText)},
	{Name: "json_value", Bind: bindSQLPath(true, func(_ *jsonWriter, dst, doc []byte, found []span) ([]byte, bool) {
		if len(found) != 1 {
			return dst, false
		}
		return scalarAsWritten(dst, doc[found[0].from:found[0].to])
	})},
	{Name: "json_query", Bind: bindSQLPath(true, func(w *jsonWriter, dst, doc []byte, found []span) ([]byte, bool) {
		if len(found) != 1 {
			return dst, false
		}
		return w.value(dst, doc, found[0]), true
	})},
	{Name: "json_query_array", Bind: bindSQLPath(false, func(w *jsonWriter, dst, doc []byte, found []span) ([]byte, bool) {
		return w.list(dst, doc, found), true
	})},
}

// bindJSONMade binds the making of an object of names and values in turn, or of an array of values.
func bindJSONMade(name string, open, shut byte) bindFunc {
	object := open == '{'
	return func(args []Arg) (Bound, error) {
		if object && len(args)%2 == 0 {
			return Bound{}, diag.Errorf(diag.Type, "%s takes names and values in turn", name)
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
				out, err := toJSON(args[k].DataType())(c, []Vec{{Array: args[k].Array}}, args[k].Len())
				if err != nil {
					return nil, err
				}
				defer out.Release()
				texts[k].Array = out
			}
			absent := fixedTruth(args[0])
			return textRows(c, datatype.String, nil, n, func(dst []byte, i int) ([]byte, bool) {
				dst = append(dst, open)
				step, first := 1, len(dst)
				if object {
					step = 2
				}
				for k := step; k < len(args); k += step {
					null := texts[k].DataType().ID() == arrow.NULL || texts[k].Null(i)
					if null && absent {
						continue
					}
					if len(dst) > first {
						dst = append(dst, ',')
					}
					if object {
						dst = append(datatype.AppendQuoted(dst, string(bytesReader(texts[k-1])(i))), ':')
					}
					if null {
						dst = append(dst, "null"...)
					} else {
						dst = append(dst, bytesReader(texts[k])(i)...)
					}
				}
				return append(dst, shut), true
			})
		}}, nil
	}
}

// eachByPath calls f for each text of the first argument, with the values that the path in the second argument finds in it.
func eachByPath(c *Ctx, args []Vec, n int, f func(i int, doc []byte, found []span)) error {
	docs, paths, nulls := bytesOf(args[0]), bytesOf(args[1]), strictValidity(c.Mem, n, args...)
	defer nulls.release()
	var last string
	var steps []string
	for i := range n {
		if nulls.null(i) {
			continue
		}
		if p := paths.at(i); steps == nil || string(p) != last {
			var err error
			last = string(p)
			if steps, err = sqlPath(last); err != nil {
				return err
			}
		}
		doc := docs.at(i)
		f(i, doc, alongWhole(doc, steps))
	}
	return nil
}

// bindSQLPath binds a function whose result write appends, given the values that its path finds. needsValue says that it is NULL if there are none.
func bindSQLPath(needsValue bool, write func(w *jsonWriter, dst, doc []byte, found []span) ([]byte, bool)) bindFunc {
	return atJSONPath(func(path string) (*JSONQuery, error) {
		steps, err := sqlPath(path)
		var keys []string
		for _, step := range steps {
			if !needsValue || step[0] != '.' || step == ".*" {
				break
			}
			keys = append(keys, step[1:])
		}
		return &JSONQuery{t: datatype.String, keys: keys,
			inText: func(s *jsonScratch, dst, doc []byte) ([]byte, bool) {
				return write(&s.writer, dst, doc, alongWhole(doc, steps))
			},
			inMember: func(s *jsonScratch, dst, doc []byte, v span) ([]byte, bool) {
				if s.finder.vals = append(s.finder.vals[:0], v); len(keys) == len(steps) {
					return write(&s.writer, dst, doc, s.finder.vals)
				}
				return write(&s.writer, dst, doc, alongPath(doc, v, steps[len(keys):]))
			},
		}, err
	}, strict("function", "", datatype.String, nil, onlyText, onlyText)).Bind
}

// sqlPath cuts a path of the standard into steps: ".name", "[n]" and "[*]"; a name in quotes loses them.
func sqlPath(text string) ([]string, error) {
	path := strings.TrimSpace(text)
	path = strings.TrimSpace(strings.TrimPrefix(strings.TrimPrefix(path, "strict "), "lax "))
	rest, ok := strings.CutPrefix(path, "$")
	steps := []string{}
	for ok && rest != "" {
		switch {
		case strings.HasPrefix(rest, `."`):
			name, after, closed := strings.Cut(rest[2:], `"`)
			steps, rest, ok = append(steps, "."+name), after, closed
		case rest[0] == '.':
			end := strings.IndexAny(rest[1:], `.[ "()?@`) + 1
			if end == 0 {
				end = len(rest)
			}
			steps, ok = append(steps, rest[:end]), end > 1
			rest = rest[end:]
		case rest[0] == '[':
			index, after, closed := strings.Cut(rest, "]")
			index = "[" + strings.TrimSpace(index[1:])
			steps, rest = append(steps, index), after
			ok = closed && (index == "[*" || index == "[last" || len(index) > 1 && strings.Trim(index[1:], "0123456789") == "")
		default:
			ok = false
		}
	}
	if !ok {
		return nil, diag.Errorf(diag.BadValue, "%q is not a supported JSON path", text).WithHint(`write 'lax $.name[0]."any name"[*]'`)
	}
	return steps, nil
}

// alongWhole returns the values to which steps lead in doc; none if it is malformed.
func alongWhole(doc []byte, steps []string) []span {
	v, ok := jsonPlace(nil).find(doc)
	if !ok {
		return nil
	}
	return alongPath(doc, v, steps)
}

// alongPath returns the values to which steps lead from v. Like the lax mode of the standard, it applies a name to each element of an array.
func alongPath(doc []byte, v span, steps []string) []span {
	found := []span{v}
	for _, step := range steps {
		var next []span
		for _, v := range found {
			if doc[v.from] != '[' && step[0] == '[' {
				if step == "[*" || step == "[0" || step == "[last" {
					next = append(next, v)
				}
				continue
			}
			if doc[v.from] == '[' && step[0] == '.' {
				next = append(next, alongPath(doc, v, []string{"[*", step})...)
				continue
			}
			s := jsonScanner{b: doc[:v.to], i: v.from}
			var all []span
			if step[0] == '.' {
				s.members(func(key []byte, escaped bool, m span) bool {
					if step == ".*" || keyIs(key, escaped, step[1:]) {
						all = append(all, m)
					}
					return true
				})
			} else {
				s.elements(func(e span) bool { all = append(all, e); return true })
				all = oneOf(all, step[1:])
			}
			next = append(next, all...)
		}
		found = next
	}
	return found
}

// oneOf returns the element of all that index names: a number from 0, last, or * for all.
func oneOf(all []span, index string) []span {
	at := len(all) - 1
	switch index {
	case "*":
		return all
	case "last":
	default:
		at = 0
		for _, c := range []byte(index) {
			at = min(at*10+int(c-'0'), 1<<30)
		}
	}
	if at < 0 || at >= len(all) {
		return nil
	}
	return all[at : at+1]
}

// fixedTruth returns the value of a constant boolean.
func fixedTruth(v Vec) bool {
	return v.Len() > 0 && bytes.Equal(datatype.AppendText(nil, v.Array, 0), []byte("true"))
}
