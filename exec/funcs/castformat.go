package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// formattedCasts implements CAST(x AS t FORMAT 'pattern').
var formattedCasts = []Scalar{
	{Name: "cast_format", Doc: "cast_format(x, pattern, type): CAST(x AS type FORMAT pattern) with an SQL:2016 datetime pattern; cast_format(date '2020-01-05', 'DD/MM/YYYY', 'string') is '05/01/2020'", Bind: bindCastFormat,
		Traits: Traits{Order: patternOrder(javatime.NewTeradata)}}, // it differs only for patterns without a full year
}

// TeradataFormat is the name of the function (x, pattern, type) that implements to_char, to_date and to_timestamp of
// the Athena dialect.
const TeradataFormat = "teradata_format"

// sqlSyntax compiles a pattern in the given year.
type sqlSyntax func(pattern string, year int) (*javatime.Format, error)

func bindCastFormat(args []Arg) (Bound, error) { return bindSQLFormat(args, javatime.NewSQL) }

func bindTeradataFormat(args []Arg) (Bound, error) {
	return bindSQLFormat(args, func(pattern string, _ int) (*javatime.Format, error) {
		return javatime.NewTeradata(pattern)
	})
}

func bindSQLFormat(args []Arg, syntax sqlSyntax) (Bound, error) {
	if err := wantArgs("cast_format", args, 3, 3); err != nil {
		return Bound{}, err
	}
	name, ok := args[2].Const.(*array.String)
	if !ok || name.IsNull(0) {
		return Bound{}, diag.Errorf(diag.Type, "cast_format takes a constant type name as argument 3")
	}
	to, err := datatype.Parse(name.Value(0))
	if err != nil {
		return Bound{}, err
	}
	from, to := args[0].Type, datatype.WithoutDigits(to)
	switch {
	case datatype.IsText(to) && (isMoment(from) || isVoid(from)):
		write := func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			return formatRows(c, args, n, syntax.of(c, args[1]))
		}
		casts := []arrow.DataType{aMoment.cast(from), datatype.String, datatype.String}
		if isLTZ(from) {
			casts[0] = datatype.TimestampTZ
		}
		return Bound{Casts: casts, Type: datatype.String, Kernel: write}, nil
	case (isDate(to) || isTimestamp(to)) && (datatype.IsText(from) || isVoid(from)):
		parse := func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			return parseRowsBy(c, args, n, syntax.of(c, args[1]))
		}
		return Bound{Casts: castsTo(datatype.String, 3), Type: to, Kernel: then(parse, castKernel(datatype.Timestamp, to))}, nil
	}
	return Bound{}, diag.Errorf(diag.Type, "CAST with FORMAT cannot convert %s to %s", datatype.Name(from), datatype.Name(to)).WithHint("FORMAT converts between strings and dates or timestamps")
}

// of returns a function that returns the compiled pattern of row i, or its error.
func (s sqlSyntax) of(c *Ctx, v Vec) func(i int) (*javatime.Format, error) {
	return patternsOf(v, func(pattern string) compiled {
		f, err := s(pattern, c.Session.Now.Year())
		if err != nil {
			err = diag.Errorf(diag.BadValue, "invalid format '%s': %w", pattern, err).
				WithHint("fields are YYYY MM DD HH24 HH12 MI SS FF AM MONTH DAY and similar ones; put other text in double quotes")
		}
		return compiled{f, err}
	})
}
