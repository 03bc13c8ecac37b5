package infer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Format returns the value of Options.Format that corresponds to the files of g.
func (g *Guess) Format() string {
	switch {
	case g.isColumnar():
		return serde.Columnar(g.SerDe).Name
	case g.Handler != "":
		return FormatXLSX
	case g.Kind() == JSONKind || g.Log == "cloudtrail":
		return FormatJSON
	case g.delimited:
		return FormatCSV
	}
	return FormatLog
}

// State updates g with the column names, types and time patterns that the user has specified. It returns an error if the files at location do not have
// the specified format or columns.
func (g *Guess) State(o Options, location string) error {
	if g.SerDe == "lines" && g.Records == 0 && o.Format != "" { // an empty text has any format
		g.stateEmpty(o)
	} else if !g.canBe(o.Format) {
		return diag.Errorf(diag.BadFile, "read_%s cannot read %s, which is %s", o.Format, location, g.What).WithHint("write read_%s, or only the path", g.Format())
	}
	if err := g.rename(o); err != nil {
		return err
	}
	if o.AllText {
		for i := range g.Columns {
			g.Columns[i].state("string")
		}
	}
	for _, t := range o.Types {
		if err := g.stateType(t, o); err != nil {
			return diag.Place(err, o.typesAt)
		}
	}
	g.stateTimes("date_format", o.DateFormat, datatype.Date)
	g.stateTimes("timestamp_format", o.TimestampFormat, datatype.Timestamp)
	g.declareEventTime()
	g.declareOrders()
	return nil
}

// canBe reports whether g is compatible with the format that the user specified. Every text format is compatible with CSV and with log.
func (g *Guess) canBe(format string) bool {
	is := g.Format()
	return format == "" || format == is || (format == FormatCSV || format == FormatLog) && !g.isColumnar() && is != FormatXLSX
}

// stateEmpty takes the columns of g from the names and types in o. It is used when the files are empty.
func (g *Guess) stateEmpty(o Options) {
	names := o.Names
	for _, t := range o.Types {
		if name := csvform.Name(t.Name); !slices.Contains(names, name) {
			names = append(slices.Clip(names), name)
		}
	}
	if len(names) == 0 {
		return
	}
	g.SerDe, g.Columns = jsonSerDe, nil // which has all types
	for _, name := range names {
		g.Columns = append(g.Columns, Column{Name: name, Type: "string"})
	}
}

// rename gives the leading columns of g the names that the user has specified.
func (g *Guess) rename(o Options) error {
	names, at := o.Names, o.namesAt
	unknown := func(t StatedType) bool { return g.find(t.Name) == nil }
	if names == nil && o.InOrder && !g.byKey() && len(o.Types) == len(g.Columns) && slices.ContainsFunc(o.Types, unknown) {
		for _, t := range o.Types {
			names = append(names, t.Name)
		}
		names, at = csvform.Names(names), o.typesAt
	}
	if len(names) > len(g.Columns) {
		return diag.At(at, diag.Config, "%d column names are given, but the files have %d columns", len(names), len(g.Columns)).WithHint("the files are read as %s", g.What)
	}
	for i, name := range names {
		if slices.ContainsFunc(slices.Concat(g.Columns[len(names):], g.Partition), func(c Column) bool { return c.Name == name }) {
			return diag.At(at, diag.Config, "the name %s is already used by a later column", name).WithHint("choose another name, or name that column too")
		}
		if c := &g.Columns[i]; c.Name != name {
			c.Name, c.Header = name, cmp.Or(c.Header, c.Name)
		}
	}
	return nil
}

// find returns the column that the user refers to as name, or nil. The name may be the column's SQL name or its spelling in the files.
func (g *Guess) find(name string) *Column {
	for _, matches := range []func(c Column) bool{
		func(c Column) bool { return strings.EqualFold(c.Name, name) },
		func(c Column) bool { return c.Header == name },
		func(c Column) bool { return g.Format() != FormatJSON && c.Name == csvform.Name(name) },
	} {
		for _, columns := range [][]Column{g.Columns, g.Partition} {
			if i := slices.IndexFunc(columns, matches); i >= 0 {
				return &columns[i]
			}
		}
	}
	return nil
}

// byKey reports whether each record contains the names of its values, as in JSON. The files can then have columns that the sample lacks.
func (g *Guess) byKey() bool {
	if l, err := FindLog(g.Log); err == nil && propOf(l.Props, property.RegexFurther.Key) != "" {
		return true
	}
	if slices.Contains(g.Props, Prop{property.Payload.Key, "logfmt"}) {
		return true
	}
	return g.Format() == FormatJSON || g.Log == "logfmt" || slices.ContainsFunc(g.Props, func(p Prop) bool { return p.Key == property.RegexFurther.Key })
}

// stateType applies a type that the user has specified to the column that t names.
func (g *Guess) stateType(t StatedType, o Options) error {
	if typ, err := datatype.ParseStored(t.Type); err != nil {
		return err
	} else if datatype.IsNested(typ) && g.Format() != FormatJSON {
		return diag.Errorf(diag.Type, "column %s cannot be of type %s: only JSON has nested values", t.Name, t.Type).WithHint("read it as a string, and split that")
	}
	c := g.find(t.Name)
	if c == nil && g.byKey() {
		name := strings.ToLower(t.Name)
		if g.Format() != FormatJSON {
			name = csvform.Name(name)
		}
		g.Columns = append(g.Columns, Column{Name: name})
		c = &g.Columns[len(g.Columns)-1]
	}
	if c == nil {
		var names []string
		for _, c := range slices.Concat(g.Columns, g.Partition) {
			names = append(names, c.Name)
		}
		return diag.Errorf(diag.Unknown, "a type is given for %q, but there is no such column", t.Name).
			WithHint("%s", cmp.Or(diag.DidYouMean(t.Name, names), "the columns are "+strings.Join(names, ", ")))
	}
	c.state(t.Type)
	return nil
}

// state sets a type that the user has chosen.
func (c *Column) state(typ string) {
	if !isTime(typ) {
		c.Formats = nil
	} else if c.mostly != nil && len(c.Formats) == 0 {
		c.Formats = c.mostly.Formats
	}
	c.Type, c.Stated, c.Sure, c.Note, c.Tell, c.Misfits = typ, true, 100, "", false, nil
}

// stateTimes applies a pattern to the columns that the user declared as type t. Other columns get the pattern and the type if all their values match the
// pattern.
func (g *Guess) stateTimes(option, pattern string, t arrow.DataType) {
	if pattern == "" {
		return
	}
	p, err := textvalue.NewTimePattern(pattern)
	if err != nil {
		panic(err) // OptionsOf has checked it
	}
	written := func(text string) bool {
		_, _, ok := p.ParseExact([]byte(text))
		return ok
	}
	typ, used := datatype.Name(t), false
	for i := range g.Columns {
		c := &g.Columns[i]
		some := !p.IsCount() && slices.ContainsFunc(c.values, func(v cell) bool { return written(v.text) })
		switch {
		case c.Stated && (c.Type == typ || isTime(c.Type) && some):
		case !c.Stated && some && firstUnread(t, []textvalue.TimePattern{p}, []part{{cells: c.values}}) == nil && !(c.patterned && c.Type == "date"):
			c.Type, c.Note, c.Tell = typ, "", false
		default:
			continue
		}
		if used = true; !c.patterned && (some || p.IsCount()) { // inferred patterns could read the day as the month
			c.Formats = nil
		}
		c.Formats, c.patterned = append([]string{pattern}, c.Formats...), true
	}
	if !used {
		g.Notes = slices.Insert(g.Notes, 0, warning.NoEffect.Newf("%s has no effect: no column has only values of the form %s", option, pattern))
	}
}

// statedLog returns the table for a sample that the user has declared to be a log. name is the name of the log format, or "".
func statedLog(s Sample, name string) *Guess {
	asJSON := func(s Sample) *Guess { return jsonTable([]Sample{s}, false) }
	readers := []func(Sample) *Guess{asJSON, directives, knownLog, pairs, plainLog, fieldsLog, messageLog}
	l, _ := FindLog(name) // OptionsOf has refused other names
	if l != nil && l.pattern != "" {
		readers = []func(Sample) *Guess{s.format(l.Names[0]).guess}
	}
	for _, reader := range readers {
		if g := reader(s); g != nil && len(g.Columns) > 0 && (l == nil || l.pattern != "" || g.Log == l.Names[0]) {
			if l != nil && g.start() == "" { // the lines of other formats are bad rows, with a warning
				return g
			}
			return withOtherFormats(g, s)
		}
	}
	if l == nil {
		return lines(s.Text)
	}
	g := &Guess{What: l.What, Family: l.family(), Log: l.Names[0], Records: len(linesOf(s.Text))}
	for _, c := range l.Columns {
		g.Columns = append(g.Columns, Column{Name: c.Name, Type: c.Type, Sure: 100})
	}
	return g
}
