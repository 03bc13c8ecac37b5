package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// lambdas lists the higher-order functions. Their lambda is evaluated for the elements of all rows of a batch together.
var lambdas = []Scalar{
	{Name: "transform", Aliases: []string{"list_transform"}, Doc: "transform(a, x -> e): an array of e applied to each element. The form (x, i) -> e also receives the index, counted from 0; transform(array(1, 2), x -> x * 10)[1] is 20",
		Params: elementParams("transform", true), Bind: bindTransform, Traits: Traits{NeverFails: always}},
	{Name: "filter", Aliases: []string{"list_filter"}, Doc: "filter(a, x -> condition): the elements for which the condition is true. The form (x, i) -> condition also receives the index, counted from 0; filter(array(1, 5), x -> x > 2)[0] is 5",
		Params: elementParams("filter", true), Bind: bindFilter, Traits: Traits{NeverFails: always}},
	{Name: "reduce", Aliases: []string{"aggregate"}, Doc: "reduce(a, start, (s, x) -> e[, s -> result]): folds the array into one value. The state s begins as start and is replaced by e for each element x. The optional last lambda converts the final state; reduce(array(1, 2, 3), 0, (s, x) -> s + x) is 6",
		Params: reduceParams, Bind: bindReduce},
	{Name: "any_match", Doc: "any_match(a, x -> condition): whether the condition is true for any element, or NULL if it is never true but is NULL for some element; any_match(array(1, 5), x -> x > 2) is true",
		Params: elementParams("any_match", false), Bind: bindMatch("any_match", true, false),
		Traits: Traits{NeverFails: always}},
	{Name: "all_match", Doc: "all_match(a, x -> condition): whether the condition is true for all elements, or NULL if it is never false but is NULL for some element; all_match(array(1, 5), x -> x > 2) is false",
		Params: elementParams("all_match", false), Bind: bindMatch("all_match", false, false),
		Traits: Traits{NeverFails: always}},
	{Name: "none_match", Doc: "none_match(a, x -> condition): whether the condition is true for no element, or NULL if it is never true but is NULL for some element; none_match(array(1, 5), x -> x > 9) is true",
		Params: elementParams("none_match", false), Bind: bindMatch("none_match", true, true),
		Traits: Traits{NeverFails: always}},
	{Name: "zip_with", Doc: "zip_with(a, b, (x, y) -> e): an array of e applied to the elements at each position. The shorter array is padded with NULL; zip_with(array(1, 2), array(10, 20), (x, y) -> x + y)[1] is 22",
		Params: zipParams, Bind: bindZipWith},
	{Name: "map_filter", Doc: "map_filter(m, (k, v) -> condition): the entries for which the condition is true; map_filter(map('a', 1, 'b', 2), (k, v) -> v > 1)['b'] is 2",
		Params: pairParams("map_filter"), Bind: bindMapFilter},
	{Name: "transform_values", Doc: "transform_values(m, (k, v) -> e): m with each value replaced by e; transform_values(map('a', 1), (k, v) -> v + 1)['a'] is 2",
		Params: pairParams("transform_values"), Bind: bindMapTransform("transform_values", 1)},
	{Name: "transform_keys", Doc: "transform_keys(m, (k, v) -> e): m with each key replaced by e; transform_keys(map('a', 1), (k, v) -> upper(k))['A'] is 1",
		Params: pairParams("transform_keys"), Bind: bindMapTransform("transform_keys", 0)},
}

// elementParams returns the Scalar.Params function for a higher-order function of the form f(array, x -> e). If indexed is set, the lambda may also take
// the element's index: f(array, (x, i) -> e).
func elementParams(name string, indexed bool) func([]Arg, int, int) ([]arrow.DataType, error) {
	return func(args []Arg, i, given int) ([]arrow.DataType, error) {
		if i != 1 {
			return nil, diag.Errorf(diag.Type, "%s takes an array and one lambda, %s(a, x -> …)", name, name)
		}
		t, err := elementType(name, args, 0)
		if err == nil && indexed && given == 2 {
			return []arrow.DataType{t, datatype.Int}, nil
		}
		return []arrow.DataType{t}, err
	}
}

func pairParams(name string) func([]Arg, int, int) ([]arrow.DataType, error) {
	return func(args []Arg, i, _ int) ([]arrow.DataType, error) {
		if i != 1 {
			return nil, diag.Errorf(diag.Type, "%s takes a map and one lambda, %s(m, (k, v) -> …)", name, name)
		}
		m, ok := args[0].Type.(*arrow.MapType)
		if !ok {
			return nil, badArg(name, 0, "a map", args[0].Type)
		}
		return []arrow.DataType{m.KeyType(), m.ItemType()}, nil
	}
}

func zipParams(args []Arg, i, _ int) ([]arrow.DataType, error) {
	if i != 2 {
		return nil, diag.Errorf(diag.Type, "zip_with takes two arrays and one lambda, zip_with(a, b, (x, y) -> …)")
	}
	x, err := elementType("zip_with", args, 0)
	if err != nil {
		return nil, err
	}
	y, err := elementType("zip_with", args, 1)
	return []arrow.DataType{x, y}, err
}

// wantLambdas checks that args consists of ordinary arguments followed by lambdas. The parameter plain is the required number of ordinary arguments, and
// the number of lambdas must be in the range [least, most].
func wantLambdas(name string, args []Arg, plain, least, most int) error {
	if err := wantArgs(name, args, plain+least, plain+most); err != nil {
		return err
	}
	for i, a := range args {
		if (a.Lambda != nil) != (i >= plain) {
			return diag.Errorf(diag.Type, "%s takes a lambda (x -> …) as argument %d", name, plain+1)
		}
	}
	return nil
}

// wantCondition checks that lambda i returns a boolean.
func wantCondition(name string, args []Arg, i int) error {
	if t := args[i].Type; !datatype.Equal(t, datatype.Bool) && !isVoid(t) {
		return diag.Errorf(diag.Type, "argument %[2]d of %[1]s must be a lambda that returns a boolean, not %[3]s", name, i+1, datatype.Name(t))
	}
	return nil
}

// exploded represents a column of lists or maps with one row per element.
type exploded struct {
	elem, row []int32 // of each element: where it is among the values, and the row that it is of
	ends      []int32 // of each row: the end of its elements in elem
	valid     []bool  // per row: whether it is not NULL
}

func explodeLists(list Vec, n int) exploded {
	x := exploded{ends: make([]int32, n), valid: make([]bool, n)}
	nulls := nullsOf(list)
	if _, ok := list.Array.(array.ListLike); ok {
		offsets := offsetsOf(list.Array)
		x.elem, x.row = make([]int32, 0, storedElements(list)), make([]int32, 0, storedElements(list))
		for i := range n {
			if x.valid[i] = !nulls.at(i); x.valid[i] {
				at := list.At(i)
				for j := offsets[at]; j < offsets[at+1]; j++ {
					x.elem, x.row = append(x.elem, j), append(x.row, int32(i))
				}
			}
			x.ends[i] = int32(len(x.elem))
		}
	}
	return x
}

// storedElements returns the total number of elements stored for the lists or maps in v. It is the distance from the start offset of the first row to
// the end offset of the last row.
func storedElements(v Vec) int {
	if v.Len() == 0 {
		return 0
	}
	_, offset := listOf(v.Array)
	from, _ := offset(0)
	_, to := offset(v.Len() - 1)
	return to - from
}

// take returns the entries of the given child array that correspond to the elements of x. The caller must release the result.
func (x exploded) take(c *Ctx, values arrow.Array) Vec {
	return Vec{Array: takeElements(c.Mem, values, x.elem)}
}

// takeElements is like vec.Take, but does not copy if elem selects all values.
func takeElements(mem memory.Allocator, values arrow.Array, elem []int32) arrow.Array {
	if len(elem) == values.Len() && vec.InSequence(elem) {
		values.Retain()
		return values
	}
	return vec.Take(mem, values, elem)
}

// eval evaluates the lambda l. It passes params, followed by the captured values of the given rows. It releases params.
func (l *Lambda) eval(c *Ctx, params []Vec, captures []Vec, rows []int32) (arrow.Array, error) {
	args := append([]Vec{}, params...)
	for _, v := range captures {
		if v.Const {
			v.Retain()
		} else {
			v = Vec{Array: vec.Take(c.Mem, v.Array, rows)}
		}
		args = append(args, v)
	}
	defer func() {
		for _, v := range args {
			v.Release()
		}
	}()
	return l.Body(c, args, len(rows))
}

// over evaluates l for each element of the lists in args[0]. The remaining args are the values that l captures.
func (l *Lambda) over(c *Ctx, args []Vec, n int) (exploded, arrow.Array, error) {
	x := explodeLists(args[0], n)
	values, _ := listOf(args[0].Array)
	params := []Vec{x.take(c, values)}
	if len(l.Params) > 1 {
		params = append(params, Vec{Array: positions(c, x.row)})
	}
	out, err := l.eval(c, params, args[1:], x.row)
	return x, out, err
}

func bindTransform(args []Arg) (Bound, error) {
	if err := wantLambdas("transform", args, 1, 1, 1); err != nil {
		return Bound{}, err
	}
	l, t := args[1].Lambda, datatype.Array(args[1].Type)
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x, out, err := l.over(c, args, n)
		if err != nil {
			return nil, err
		}
		return listArray(c.Mem, t, x.ends, x.valid, out), nil
	}}, nil
}

// isTrue returns a function that reports whether row i of a, a boolean or void column, is true.
func isTrue(a arrow.Array) func(i int) bool {
	b, ok := a.(*array.Boolean)
	return func(i int) bool { return ok && b.IsValid(i) && b.Value(i) }
}

// kept returns x with only the elements for which cond is true. It releases cond.
func (x exploded) kept(cond arrow.Array) exploded {
	defer cond.Release()
	yes := isTrue(cond)
	out := exploded{ends: make([]int32, len(x.ends)), valid: x.valid, elem: make([]int32, 0, len(x.elem)), row: make([]int32, 0, len(x.elem))}
	from := int32(0)
	for i, end := range x.ends {
		for j := from; j < end; j++ {
			if yes(int(j)) {
				out.elem, out.row = append(out.elem, x.elem[j]), append(out.row, x.row[j])
			}
		}
		out.ends[i], from = int32(len(out.elem)), end
	}
	return out
}

func bindFilter(args []Arg) (Bound, error) {
	if err := wantLambdas("filter", args, 1, 1, 1); err != nil {
		return Bound{}, err
	}
	l, t := args[1].Lambda, args[0].Type
	return Bound{Type: t, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		x, cond, err := l.over(c, args, n)
		if err != nil {
			return nil, err
		}
		x = x.kept(cond)
		values, _ := listOf(args[0].Array)
		return listArray(c.Mem, t, x.ends, x.valid, x.take(c, values).Array), nil
	}}, wantCondition("filter", args, 1)
}

// bindMatch binds a function that tests a lambda condition on the elements of an array. The function reports whether the condition equals the parameter
// sought for any element. If the last parameter is true, the result is negated.
func bindMatch(name string, sought, not bool) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantLambdas(name, args, 1, 1, 1); err != nil {
			return Bound{}, err
		}
		l := args[1].Lambda
		return Bound{Type: datatype.Bool, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			x, cond, err := l.over(c, args, n)
			if err != nil {
				return nil, err
			}
			defer cond.Release()
			yes := isTrue(cond)
			o := newBools(c, n, args[0])
			from := int32(0)
			for i, end := range x.ends {
				found, unknown := false, false
				for j := from; j < end && !found; j++ {
					null := cond.DataType().ID() == arrow.NULL || cond.IsNull(int(j))
					unknown = unknown || null
					found = !null && yes(int(j)) == sought
				}
				from = end
				switch {
				case o.null(i):
				case !found && unknown:
					o.setNull(i)
				case found == (sought && !not):
					o.set(i)
				}
			}
			return o.finish(), nil
		}}, wantCondition(name, args, 1)
	}
}
