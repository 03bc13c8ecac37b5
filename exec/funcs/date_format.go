package funcs

import (
	"bytes"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// dateFormats are the functions that format and parse times with patterns.
var dateFormats = []Scalar{
	{Name: "date_format", Aliases: []string{"format_datetime"}, Doc: "date_format(t, pattern): formats t with a Java DateTimeFormatter pattern; date_format('2020-01-05 13:00:00', 'hh:mm a') is '01:00 PM'", Bind: bindDateFormat,
		Traits: Traits{NeverFails: withConstants, Order: javaPatternOrder}},
	{Name: "from_unixtime", Doc: "from_unixtime(seconds[, pattern]): formats a Unix time (seconds since 1970-01-01 UTC) as a string in the session time zone", Bind: bindFromUnixtime,
		Traits: Traits{NeverFails: withConstants, Order: fromUnixOrder}},
	{Name: "unix_timestamp", Uses: AsTime.sole, Doc: "unix_timestamp([t[, pattern]]): the Unix time (seconds since 1970-01-01 UTC) of t, which is interpreted in the session time zone. Without arguments, the current Unix time", Bind: bindUnixTimestamp("unix_timestamp", 0),
		Traits: Traits{NeverFails: withConstants, Order: toUnixOrder}},
	{Name: "to_unix_timestamp", Uses: AsTime.sole, Doc: "to_unix_timestamp(t[, pattern]): like unix_timestamp, but t is required", Bind: bindUnixTimestamp("to_unix_timestamp", 1),
		Traits: Traits{Order: toUnixOrder}},
	{Name: "try_strptime", Aliases: []string{"strptime"}, Doc: "try_strptime(s, format, …): parses s as a timestamp with the first strptime format that matches, or returns NULL if none does; try_strptime('5/Jan/2020', '%Y-%m-%d', '%d/%b/%Y') is timestamp '2020-01-05 00:00:00'", Bind: bindPercentParse("try_strptime", javatime.NewPercent, -1),
		Traits: Traits{Order: strptimeOrder}},
	{Name: "date_parse", Doc: "date_parse(s, format): parses s as a timestamp with a MySQL format; date_parse('2020-01-05 10:11', '%Y-%m-%d %H:%i') is timestamp '2020-01-05 10:11:00'", Bind: bindPercentParse("date_parse", javatime.NewMySQL, 2),
		Traits: Traits{Order: patternOrder(javatime.NewMySQL)}},
	{Name: "parse_datetime", Doc: "parse_datetime(s, pattern): parses s as a timestamp with a Java pattern; parse_datetime('05.01.2020', 'dd.MM.yyyy') is timestamp '2020-01-05 00:00:00'", Bind: bindParseDatetime,
		Traits: Traits{Order: javaPatternOrder}},
	{Name: "to_timestamp", Uses: AsTime.sole, Doc: "to_timestamp(x[, pattern]): parses a string as a timestamp, with a Spark pattern if one is given. A number is interpreted as seconds since 1970; to_timestamp('05.01.2020 10', 'dd.MM.yyyy HH') is timestamp '2020-01-05 10:00:00'", Bind: bindToTimestamp,
		Traits: Traits{Order: toTimeOrder, Converts: true}},
	{Name: "strftime", Doc: "strftime(t, format): formats t with a strftime format; strftime(timestamp '2020-01-05 13:00:00', '%d.%m.%y %H') is '05.01.20 13'", Bind: bindStrftime,
		Traits: Traits{Order: patternOrder(javatime.NewPercent)}},
}

// simpleDates reports whether the session's settings select the syntax of Java's SimpleDateFormat for date patterns.
func simpleDates(c *Ctx) bool {
	return settings.DateFormatter.Get(c.Session.Settings) == "simple"
}

// patternArg compiles the pattern argument of a function. A constant pattern is compiled only once.
type patternArg struct {
	name         string
	constant     bool
	java, simple compiled
}

// compiled is the result of compiling a date pattern: a format or an error.
type compiled struct {
	f   *javatime.Format
	err error
}

func compileAs(name, pattern string, compile func(string) (*javatime.Format, error)) compiled {
	f, err := compile(pattern)
	if err != nil {
		return compiled{err: diag.Errorf(diag.BadValue, "%s: the %w", name, err).WithHint("the pattern is %q", pattern)}
	}
	return compiled{f: f}
}

// newPatternArg returns a patternArg for argument i, and compiles the pattern immediately if it is constant.
func newPatternArg(name string, args []Arg, i int) *patternArg {
	p := &patternArg{name: name}
	if s, ok := constText(args, i); ok {
		p.constant = true
		p.java, p.simple = compileAs(name, s, javatime.New), compileAs(name, s, javatime.NewSimple)
	}
	return p
}

// of returns a function that returns the compiled pattern of row i, or its error.
func (p *patternArg) of(c *Ctx, v Vec) func(i int) (*javatime.Format, error) {
	simple := simpleDates(c)
	if p.constant {
		now := p.java
		if simple {
			now = p.simple
		}
		return func(int) (*javatime.Format, error) { return now.f, now.err }
	}
	compile := javatime.New
	if simple {
		compile = javatime.NewSimple
	}
	return patternsOf(v, func(pattern string) compiled { return compileAs(p.name, pattern, compile) })
}

// orWarn turns a pattern compilation error into a warning and returns false, because Hive returns NULL for an invalid pattern. If err is nil, it returns
// f and true.
func orWarn(c *Ctx, f *javatime.Format, err error) (*javatime.Format, bool) {
	if err != nil {
		c.Warn(warning.FunctionFailed.New(err.Error()))
	}
	return f, err == nil
}

func bindDateFormat(args []Arg) (Bound, error) {
	const name = "date_format"
	casts, err := takes(name, args, []param{aMoment, onlyText})
	if err != nil {
		return Bound{}, err
	}
	p := newPatternArg(name, args, 1)
	return Bound{Casts: casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		write, pattern := momentWriter(c, args[0]), p.of(c, args[1])
		return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
			f, err := pattern(i)
			f, ok := orWarn(c, f, err)
			if !ok {
				return dst, false
			}
			return write(dst, f, i), true
		})
	}}, nil
}

// wholeSeconds drops a fraction, as Spark does, because ms / 1000 is a double.
var wholeSeconds = param{what: "a number", cast: func(t arrow.DataType) arrow.DataType {
	if datatype.IsNumeric(t) {
		return datatype.BigInt
	}
	return whole.cast(t)
}}

func bindFromUnixtime(args []Arg) (Bound, error) {
	const name = "from_unixtime"
	casts, err := takes(name, args, []param{wholeSeconds, onlyText.optional()})
	if err != nil {
		return Bound{}, err
	}
	p := newPatternArg(name, args, 1)
	standard := compileAs(name, "uuuu-MM-dd HH:mm:ss", javatime.New)
	return Bound{Casts: casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		pattern := func(int) (*javatime.Format, error) { return standard.f, standard.err }
		if len(args) == 2 {
			pattern = p.of(c, args[1])
		}
		seconds := fixedOf[int64](args[0])
		return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
			f, err := pattern(i)
			if err != nil {
				return dst, false, err
			}
			const far = 1e14 // beyond, the year has more digits than anyone meant
			sec := seconds.at(i)
			if sec > far || sec < -far {
				return dst, false, nil
			}
			return f.Append(dst, sec, 0, c.Session.Zone), true, nil
		})
	}}, nil
}

func bindUnixTimestamp(name string, least int) func(args []Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, least, 2); err != nil {
			return Bound{}, err
		}
		switch {
		case len(args) == 0:
			return Bound{Type: datatype.BigInt, Kernel: constant(datatype.BigInt, func(c *Ctx) int64 { return c.Session.Now.Unix() })}, nil
		case datatype.IsText(args[0].Type) && len(args) == 2:
			return bindParseUnix(name, args)
		case datatype.IsText(args[0].Type):
			return Bound{Type: datatype.BigInt, Kernel: unixOfText}, nil
		}
		casts, err := takes(name, args, []param{aTimestamp, onlyText.optional()})
		if err == nil && (isLTZ(args[0].Type) || isTZ(args[0].Type)) {
			casts[0] = datatype.TimestampLTZ
			return Bound{Casts: casts, Type: datatype.BigInt, Kernel: mapFixed(datatype.BigInt, func(ts decimal128.Num) int64 {
				sec, _ := datatype.SplitTimestamp(ts)
				return sec
			})}, nil
		}
		return Bound{Casts: casts, Type: datatype.BigInt, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			return mapFixed(datatype.BigInt, func(ts decimal128.Num) int64 {
				sec, _ := datatype.SplitTimestamp(ts)
				return javatime.ToUTC(sec, c.Session.Zone)
			})(c, args[:1], n)
		}}, err
	}
}

// constant returns the kernel of a function without arguments. The kernel calls f once and repeats the result for every row.
func constant[R arrow.FixedWidthType](t arrow.DataType, f func(c *Ctx) R) Kernel {
	return func(c *Ctx, _ []Vec, n int) (arrow.Array, error) {
		o := newFixed[R](c, t, n)
		v := f(c)
		for i := range o.vals {
			o.vals[i] = v
		}
		return o.finish(), nil
	}
}

// unixOfText converts strings of the form y-M-d H:m:s to Unix time. As in Hive, the seconds are required and a time zone is not allowed.
func unixOfText(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	return textToFixed(datatype.BigInt, func(b []byte) (int64, bool) {
		ts, zoned, ok := datatype.ParseTimestampLazy(datatype.TrimBlanks(b))
		sec, _ := datatype.SplitTimestamp(ts)
		return javatime.ToUTC(sec, c.Session.Zone), ok && !zoned && bytes.Count(b, []byte(":")) == 2
	})(c, args, n)
}

func bindParseUnix(name string, args []Arg) (Bound, error) {
	casts, err := takes(name, args, []param{onlyText, onlyText})
	if err != nil {
		return Bound{}, err
	}
	p := newPatternArg(name, args, 1)
	return Bound{Casts: casts, Type: datatype.BigInt, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		texts, pattern := bytesOf(args[0]), p.of(c, args[1])
		var century centuryCheck
		var times javatime.Reader
		o := newFixed[int64](c, datatype.BigInt, n, args...)
		for i := range o.vals {
			if o.null(i) {
				continue
			}
			f, err := pattern(i)
			f, ok := orWarn(c, f, err)
			if ok {
				o.vals[i], _, ok = times.Parse(f, texts.at(i), c.Session.Zone)
			}
			if ok {
				century.note(c, f, o.vals[i], c.Session.Zone)
			} else {
				o.setNull(i)
			}
		}
		return o.finish(), nil
	}}, nil
}

func bindParseDatetime(args []Arg) (Bound, error) {
	const name = "parse_datetime"
	casts, err := takes(name, args, []param{onlyText, onlyText})
	if err != nil {
		return Bound{}, err
	}
	p := newPatternArg(name, args, 1)
	return Bound{Casts: casts, Type: datatype.Timestamp, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		return parseRowsBy(c, args, n, p.of(c, args[1]))
	}}, nil
}

// formatRows formats the timestamps in args[0], with or without time zone, with one format for each row.
func formatRows(c *Ctx, args []Vec, n int, format func(i int) (*javatime.Format, error)) (arrow.Array, error) {
	write := momentWriter(c, args[0])
	return tryTextRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool, error) {
		f, err := format(i)
		if err != nil {
			return dst, false, err
		}
		return write(dst, f, i), true, nil
	})
}

// parseRowsBy is parseRows with one format for each row.
func parseRowsBy(c *Ctx, args []Vec, n int, format func(i int) (*javatime.Format, error)) (arrow.Array, error) {
	one := make([]*javatime.Format, 1)
	return parseRows(c, args, n, func(i int) (_ []*javatime.Format, err error) {
		one[0], err = format(i)
		return one, err
	})
}

// bindToDate binds Hive's to_date(x) and Spark's to_date(s, pattern).
func bindToDate(args []Arg) (Bound, error) {
	const name = "to_date"
	if err := wantArgs(name, args, 1, 2); err != nil {
		return Bound{}, err
	}
	if len(args) == 1 || isMoment(args[0].Type) { // Spark applies the pattern only to strings
		casts, err := takes(name, args, []param{aDay, onlyText.optional()})
		return Bound{Casts: casts, Type: datatype.Date, Kernel: sameKernel}, err
	}
	b, err := bindSparkPattern(name, args)
	b.Type, b.Kernel = datatype.Date, then(b.Kernel, mapFixed(datatype.Date, dayOf))
	return b, err
}

// bindToTimestamp binds Spark's to_timestamp(x[, pattern]). The result is a local time in the session's zone.
func bindToTimestamp(args []Arg) (Bound, error) {
	const name = "to_timestamp"
	if err := wantArgs(name, args, 1, 2); err != nil {
		return Bound{}, err
	}
	local := zonedKernel(datatype.Timestamp, toLocal)
	switch t := args[0].Type; {
	case len(args) == 2 && !isMoment(t):
		return bindSparkPattern(name, args)
	case datatype.IsText(t):
		return Bound{Type: datatype.Timestamp, Kernel: then(textToInstant(datatype.TimestampLTZ), local)}, nil
	case datatype.IsNumeric(t):
		seconds := datatype.Decimal(datatype.MaxPrecision, 9) // stored as nanoseconds
		return Bound{Casts: []arrow.DataType{seconds}, Type: datatype.Timestamp, Kernel: then(tryFixed(datatype.TimestampLTZ, inRange), local)}, nil
	}
	casts, err := takes(name, args, []param{aTimestamp, onlyText.optional()})
	return Bound{Casts: casts, Type: datatype.Timestamp, Kernel: sameKernel}, err
}

// bindSparkPattern binds a function that parses a string with a Spark pattern. Integers such as 20200105 are parsed as strings.
func bindSparkPattern(name string, args []Arg) (Bound, error) {
	casts, err := takes(name, args, []param{anyText, onlyText})
	if err != nil {
		return Bound{}, err
	}
	patterns, err := newFormatArg(name, args, javatime.NewSpark)
	return Bound{Casts: casts, Type: datatype.Timestamp, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		return parseRowsBy(c, args, n, patterns.of(args[1]))
	}}, err
}

// formatArg is the date pattern in the second argument of a function. Unlike with patternArg, its syntax does not depend on a setting. A constant
// pattern is compiled only once.
type formatArg struct {
	name     string
	compile  func(string) (*javatime.Format, error)
	constant bool
	known    compiled
}

func newFormatArg(name string, args []Arg, compile func(string) (*javatime.Format, error)) (*formatArg, error) {
	p := &formatArg{name: name, compile: compile}
	if s, ok := constText(args, 1); ok {
		p.constant, p.known = true, compileAs(name, s, compile)
	}
	return p, p.known.err
}

// of returns a function that returns the compiled pattern of row i, or its error.
func (p *formatArg) of(v Vec) func(i int) (*javatime.Format, error) {
	if p.constant {
		return func(int) (*javatime.Format, error) { return p.known.f, nil }
	}
	return patternsOf(v, func(pattern string) compiled { return compileAs(p.name, pattern, p.compile) })
}

// patternsOf returns a function that compiles the pattern in row i of v, unless it is that of the row before.
func patternsOf(v Vec, compile func(pattern string) compiled) func(i int) (*javatime.Format, error) {
	texts, last, known := bytesOf(v), "", compiled{}
	return func(i int) (*javatime.Format, error) {
		if b := texts.at(i); known == (compiled{}) || string(b) != last {
			last = string(b)
			known = compile(last)
		}
		return known.f, known.err
	}
}

// bindPercentParse binds a function that parses a string with %-style formats. The parameter most is the maximum number of arguments, or -1 for no
// limit.
func bindPercentParse(name string, compile func(string) (*javatime.Format, error), most int) func(args []Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, 2, most); err != nil {
			return Bound{}, err
		}
		casts, err := takes(name, args, []param{onlyText, onlyText, onlyText.repeated()})
		if err != nil {
			return Bound{}, err
		}
		var formats []*javatime.Format
		for i := 1; i < len(args); i++ {
			s, ok := constText(args, i)
			if !ok {
				return Bound{}, diag.Errorf(diag.Type, "%s takes a constant as argument %d", name, i+1)
			}
			f := compileAs(name, s, compile)
			if f.err != nil {
				return Bound{}, f.err
			}
			formats = append(formats, f.f)
		}
		return Bound{Casts: casts, Type: datatype.Timestamp, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			return parseRows(c, args, n, func(int) ([]*javatime.Format, error) { return formats, nil })
		}}, nil
	}
}

// parseRows parses the strings in args[0] as timestamps in the session's zone. Each row can have several formats, and the first one that matches is
// used.
func parseRows(c *Ctx, args []Vec, n int, formats func(i int) ([]*javatime.Format, error)) (arrow.Array, error) {
	o := newFixed[decimal128.Num](c, datatype.Timestamp, n, args...)
	texts := bytesOf(args[0])
	var century centuryCheck
	var times javatime.Reader
	for i := range o.vals {
		if o.null(i) {
			continue
		}
		list, err := formats(i)
		if err != nil {
			o.discard()
			return nil, err
		}
		found := false
		for _, f := range list {
			if sec, nano, ok := times.ParseLocal(f, texts.at(i), c.Session.Zone); ok {
				o.vals[i] = datatype.TimestampOf(sec, nano)
				century.note(c, f, sec, time.UTC)
				found = true
				break
			}
		}
		if !found {
			o.setNull(i)
		}
	}
	return o.finish(), nil
}

func bindStrftime(args []Arg) (Bound, error) {
	casts, err := takes("strftime", args, []param{aMoment, onlyText})
	if err != nil {
		return Bound{}, err
	}
	s, ok := constText(args, 1)
	if !ok {
		return Bound{}, diag.Errorf(diag.Type, "strftime takes a constant as argument 2")
	}
	f := compileAs("strftime", s, javatime.NewPercent)
	return Bound{Casts: casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		write := momentWriter(c, args[0])
		return textRows(c, datatype.String, args, n, func(dst []byte, i int) ([]byte, bool) {
			return write(dst, f.f, i), true
		})
	}}, f.err
}

// periodText formats local times. It keeps the text of the last, because the next row of a log is mostly in the same
// day, hour or minute.
type periodText struct {
	zone     *time.Location
	format   *javatime.Format
	period   int64 // the Period of format
	from, to int64 // the range of seconds that have text
	text     []byte
}

func (p *periodText) append(dst []byte, f *javatime.Format, ts decimal128.Num) []byte {
	if f != p.format {
		p.format, p.period, p.to = f, f.Period(), p.from
	}
	sec, nano := datatype.SplitTimestamp(ts)
	if p.period == 0 || sec < 0 {
		return f.AppendLocal(dst, sec, nano, p.zone)
	}
	if sec < p.from || sec >= p.to {
		p.from = sec - int64(uint32(sec%secondsInDay)%uint32(p.period))
		p.to = p.from + p.period
		p.text = f.AppendLocal(p.text[:0], sec, nano, p.zone)
	}
	return append(dst, p.text...)
}
