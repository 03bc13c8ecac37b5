package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// regexGroups holds regexp_groups, an internal function used only in plans.
var regexGroups = []Scalar{
	{Name: "regexp_groups", Doc: "regexp_groups(s, re, group, …): a struct of several capturing groups from a single match, each as regexp_extract returns it; regexp_groups('a=1', '(.)=(.)', 2, 1).col1 is '1'", Bind: bindRegexGroups(true),
		Traits: Traits{Cost: PatternCost}},
}

// bindRegexGroups returns the bind function of regexp_groups. If the pattern does not match, the fields of the result are empty strings if orEmpty is
// set, and NULL otherwise.
func bindRegexGroups(orEmpty bool) bindFunc {
	return func(args []Arg) (Bound, error) {
		casts, err := takes("regexp_groups", args, []param{anyText, anyText, whole, whole.repeated()})
		if err != nil {
			return Bound{}, err
		}
		re, err := newRegexArg(args, 1)
		if err != nil {
			return Bound{}, err
		}
		var groups []int
		var fields []arrow.Field
		for k, a := range args[2:] {
			if re.fixed == nil || a.Const == nil || !datatype.IsInteger(a.Type) || a.Const.IsNull(0) {
				return Bound{}, diag.Errorf(diag.Type, "regexp_groups takes a constant pattern and constant groups")
			}
			g, _ := datatype.ParseInt([]byte(datatype.Text(a.Const, 0)), false)
			if err := groupInRange("regexp_groups", re.fixed, g); err != nil {
				return Bound{}, err
			}
			groups, fields = append(groups, int(g)), append(fields, arrow.Field{Name: "col" + itoa(k+1), Type: datatype.String, Nullable: true})
		}
		t := arrow.StructOf(fields...)
		return Bound{Casts: casts, Type: t, Kernel: re.kernel(func(c *Ctx, re *searchers, args []Vec, n int) (arrow.Array, error) {
			s, nulls, find := stringsOf(args[0]), nullsOf(args[0]), re.findGroups(c, args[0], n, groups...)
			columns := make([]textItems, len(groups))
			for k := range columns {
				columns[k] = sizedTextItems(c, n, 0)
			}
			for i := range n {
				var m []int
				valid := !nulls.at(i)
				if valid {
					var err error
					m, err = find(re.at(c, ""), i)
					if err != nil {
						releaseItems(columns)
						return nil, err
					}
				}
				for k, g := range groups {
					if m != nil && m[2*g] >= 0 {
						columns[k].add(s.at(i)[m[2*g]:m[2*g+1]])
					} else {
						columns[k].end(valid && m == nil && orEmpty)
					}
				}
			}
			arrays, err := finishAll(columns)
			if err != nil {
				return nil, err
			}
			return structArray(t, n, arrays...), nil
		})}, nil
	}
}
