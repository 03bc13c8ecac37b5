package funcs

import (
	"bytes"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// athenaTimes are the functions for times that differ from Hive's functions of the same name.
var athenaTimes = []Scalar{
	{Name: "date_format", Bind: bindAthenaFormat("date_format", aTimestamp, javatime.NewMySQL),
		Traits: Traits{Order: patternOrder(javatime.NewMySQL)}},
	{Name: "date_parse", Bind: failingBind(mismatch, bindAthenaDateParse),
		Traits: Traits{Order: patternOrder(javatime.NewMySQL)}},
	{Name: "from_iso8601_date", Bind: failingBind(`"%[1]s" is not an ISO 8601 date`,
		strictBind(datatype.Date, textToFixed(datatype.Date, wholeISODay), onlyText)),
		Traits: Traits{Order: orderedAs(Order{NeedsISO: true})}},
	{Name: "human_readable_seconds", Bind: failingBind("%[1]s is not a number of seconds", hiveBind("human_readable_seconds"))},
	{Name: TeradataFormat, Bind: failingBind(mismatch, bindTeradataFormat),
		Traits: Traits{Order: patternOrder(javatime.NewTeradata)}},
	{Name: "date", Uses: AsTime.Each, Bind: func(args []Arg) (Bound, error) {
		if err := wantArgs("date", args, 1, 1); err != nil {
			return Bound{}, err
		}
		k := athenaCast(args[0].Type, datatype.Date)
		if k == nil {
			return Bound{}, badArg("date", 0, "a date, timestamp or string", args[0].Type)
		}
		return Bound{Type: datatype.Date, Kernel: k}, nil
	}, Traits: Traits{Order: castOrder}},
}

const (
	mismatch     = `"%[1]s" does not match the format "%[2]s"`
	outsideYears = "is outside the years 1 to 9999"
)

// bindAthenaFormat binds a function that formats a time with a pattern.
func bindAthenaFormat(name string, aTime param, compile func(string) (*javatime.Format, error)) bindFunc {
	return func(args []Arg) (Bound, error) {
		casts, err := takes(name, args, []param{aTime, onlyText})
		if err != nil {
			return Bound{}, err
		}
		patterns, err := newFormatArg(name, args, compile)
		b := Bound{Casts: casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			return formatRows(c, args, n, patterns.of(args[1]))
		}}
		if err != nil || digitsOr(args[0].Type) <= usualDigits {
			return b, err
		}
		casts[0] = datatype.WithDigits(casts[0], usualDigits) // Trino formats milliseconds
		return castInside(b, args, 1)
	}
}

// bindAthenaDateParse binds date_parse(s, format), which reads milliseconds.
func bindAthenaDateParse(args []Arg) (Bound, error) {
	const name = "date_parse"
	casts, err := takes(name, args, []param{onlyText, onlyText})
	if err != nil {
		return Bound{}, err
	}
	patterns, err := newFormatArg(name, args, javatime.NewMySQL)
	parse := func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		return parseRowsBy(c, args, n, patterns.of(args[1]))
	}
	millis := mapFixed(datatype.Timestamp, func(v decimal128.Num) decimal128.Num {
		sec, nano := datatype.SplitTimestamp(v)
		return datatype.TimestampOf(sec, nano/1e6*1e6)
	})
	return Bound{Casts: casts, Type: datatype.Timestamp, Kernel: then(parse, millis)}, err
}

// athenaDate parses a string for CAST. The year may have a plus sign and leading zeros, and nothing may follow the day.
func athenaDate(b []byte) (int32, bool) {
	b = bytes.TrimPrefix(datatype.TrimBlanks(bytes.TrimSpace(b)), []byte("+"))
	day, ok := datatype.ParseDate(bytes.TrimLeft(b, "0"))
	return day, ok && len(bytes.Trim(b, "0123456789-")) == 0 && bytes.Count(b, []byte("-")) == 2
}
