package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Finding describes a problem with a table. Mend is the SQL that fixes it, or "" if there is none.
type Finding struct{ What, Mend string }

// Doctor checks t and its files. It stops looking for parse errors after MaxFaults of them. If t has a time column, it reads all files regardless.
func (t Table) Doctor(ctx context.Context) ([]Finding, error) {
	files, err := t.Files(ctx)
	if err != nil {
		return nil, err
	}
	d := &doctor{t: t, name: ast.QuoteTable(t.Database, t.Name)}
	if t.Version != nil {
		err := d.listed(ctx, files)
		return d.found, err
	}
	if err := d.partitions(ctx, files); err != nil {
		return nil, err
	}
	if len(files) == 0 {
		d.find("", "there is no data file at %s", t.Location)
		return d.found, nil
	}
	own := infer.Options{Exclude: connectors.SplitPatterns(property.Exclude.Get(t.Props))}
	if guess, err := sample.Infer(ctx, t.Set, t.Location, own); err == nil { // damaged files are reported below
		if err := d.format(ctx, guess.Guess, files); err != nil {
			return nil, err
		}
		if err := d.appearedInText(ctx, guess, files); err != nil {
			return nil, err
		}
	}
	if serde.HasRecords(t.Format.Reader()) { // its values have types, so none is misread
		if err := d.faults(ctx); err != nil {
			return nil, err
		}
	}
	if readable, err := d.footers(ctx, files); !readable {
		return d.found, err
	}
	if err := d.times(ctx, files); err != nil {
		return d.found, err
	}
	err = d.sizes(ctx, files) // last, because its statement reads the table as the other statements have defined it
	return d.found, err
}

type doctor struct {
	t     Table
	name  string // for statements
	found []Finding

	headerLines   int64 // the number of lines that the statement of found[headerFinding] skips; 0 if there is no such finding
	headerFinding int
}

func (d *doctor) find(mend, format string, args ...any) {
	d.found = append(d.found, Finding{fmt.Sprintf(format, args...), mend})
}

func (d *doctor) set(what, key, value string) string {
	return "alter table " + d.name + " set " + what + " (" + ast.Quote(key) + " = " + ast.Quote(value) + ")"
}

// partitions reports folders that are not registered as partitions, and missing days.
func (d *doctor) partitions(ctx context.Context, files []File) error {
	if !d.t.IsPartitioned() {
		return nil
	}
	have := map[string]bool{}
	for _, f := range files {
		have[f.Partition] = true
	}
	if !d.t.PathPartitioned() {
		walked, err := discover.Walk(ctx, d.t.Set, d.t.Table, nil)
		if err != nil {
			return err
		}
		missing := 0
		for _, p := range walked.Partitions {
			if !have[d.t.PartitionName(p.Values)] {
				missing++
			}
		}
		if missing > 0 {
			d.find("msck repair table "+d.name, "%d folders look like partitions but are not read", missing)
		}
	}
	var days []time.Time
	for name := range have {
		if day, ok := dayOf(name); ok {
			days = append(days, day)
		}
	}
	slices.SortFunc(days, time.Time.Compare)
	days = slices.Compact(days)
	var gaps []string
	for i := 1; i < len(days); i++ {
		for day := days[i-1].AddDate(0, 0, 1); day.Before(days[i]) && len(gaps) <= 5; day = day.AddDate(0, 0, 1) {
			gaps = append(gaps, day.Format(time.DateOnly))
		}
	}
	if len(gaps) > 5 {
		gaps[5] = "…"
	}
	if len(gaps) > 0 {
		d.find("", "partitions are missing between the first and the last: %s", strings.Join(gaps, ", "))
	}
	return nil
}

// dayOf parses the day in a partition's name, such as day=2024-05-01 or year=2024/month=5/day=1.
func dayOf(name string) (time.Time, bool) {
	parts := map[string]string{}
	for p := range strings.SplitSeq(name, "/") {
		key, value, _ := strings.Cut(p, "=")
		if day, err := time.Parse(time.DateOnly, value); err == nil {
			return day, true
		}
		parts[key] = value
	}
	day, err := time.Parse("2006-1-2", parts["year"]+"-"+parts["month"]+"-"+parts["day"])
	return day, err == nil
}

// format reports where the table's delimiter, header or encoding differs from g, the definition inferred from its files.
func (d *doctor) format(ctx context.Context, g *infer.Guess, files []File) error {
	key, have := "field.delim", d.t.Format.Props[property.FieldDelimiter.Key]
	if strings.HasSuffix(d.t.Format.SerDe, "OpenCSVSerde") {
		key, have = "separatorChar", d.t.Format.Props[property.SeparatorChar.Key]
		if have == "" {
			have = ","
		}
	} else if !strings.HasSuffix(d.t.Format.SerDe, "LazySimpleSerDe") {
		return nil
	} else if have == "" {
		have = "\x01"
	}
	guessed := guessedProperties(g)
	is := guessed[property.FieldDelimiter.Key] + guessed[property.SeparatorChar.Key]
	detected := func(what string) bool { return slices.Contains(property.Detect.Get(d.t.Properties()), what) }
	if is != "" && is != have && len(g.Columns) > 1 && !detected(property.DetectDelimiter) {
		d.find(d.set("serdeproperties", key, is), "the table's field delimiter is %q, but the files use %q", have, is)
	}
	if err := d.header(ctx, g, files); err != nil {
		return err
	}
	if g.Recoded && d.t.Format.Props[property.Encoding.Key] == "" && !detected(property.DetectEncoding) {
		d.find(d.set("serdeproperties", "serialization.encoding", "windows-1252"), "the text is not UTF-8")
	}
	return nil
}

// guessedProperties returns the SerDe and table properties of g, with their keys in lower case.
func guessedProperties(g *infer.Guess) map[string]string {
	out := map[string]string{}
	for _, p := range slices.Concat(g.Props, g.Table) {
		out[strings.ToLower(p.Key)] = p.Value
	}
	return out
}

// hasOwnFinding reports whether the checks of the format cover e.
func (d *doctor) hasOwnFinding(e Fault) bool {
	switch e.Code {
	case warning.RowAsHeader, warning.WrongDelimiter:
		return true
	case warning.HeaderAsData:
		return e.Line <= max(1, d.headerLines)
	case warning.CommentLines: // each of them is a bad record
		return true
	}
	return e.Column != "" && e.Line > 0 && e.Line <= d.headerLines
}

// footers reports the columnar files that cannot be opened, and returns true if there are none. It also reports
// what the table lacks for the others.
func (d *doctor) footers(ctx context.Context, files []File) (readable bool, err error) {
	failed, first, extended := 0, "", d.t.Clone()
	for i, c := range d.t.Columns {
		extended.Columns[i].Type = meaning.SeenType(d.t.Table, c)
	}
	for _, f := range files {
		own := d.t
		if own.Table, err = f.spec.Defined(d.t.Table); err != nil {
			return false, err
		}
		if f.Size == 0 || serde.HasRecords(own.Format.Reader()) {
			continue
		}
		footer, err := own.Footer(ctx, f.Object)
		if fault, ok := errors.AsType[*diag.Error](err); ok && (fault.Kind == diag.BadFile || fault.Kind == diag.Unsupported) {
			failed++
			first = cmp.Or(first, fault.Msg)
		} else if err != nil {
			return false, err
		} else {
			d.extendByFooter(extended, footer)
		}
	}
	if d.t.Version == nil { // else its metadata defines the columns
		d.appeared(extended)
	}
	if failed > 0 {
		d.find("", "a file cannot be read, %d×, first %s", failed, first)
	}
	return failed == 0, nil
}

// faults reads the files and reports each kind of error once.
func (d *doctor) faults(ctx context.Context) error {
	type kind struct{ column, reason string }
	type group struct {
		n     int
		first string
		mend  string
	}
	repeated := kind{"", "a header is repeated among the data"}
	groups, order := map[kind]*group{}, []kind{}
	var header string // the first that is repeated
	all, err := d.t.Faults(ctx, func(f File, e Fault, _ int) {
		k := kind{e.Column, e.Reason}
		mend := "select * from " + ast.QuoteName(d.t.Database) + "." + "`" + d.t.Name + "$errors`"
		switch {
		case d.hasOwnFinding(e):
			return
		case e.Column != "" && strings.EqualFold(strings.TrimSpace(e.Text), e.Column):
			k, header = repeated, cmp.Or(header, e.Record)
		case e.Code == warning.BlankLines:
			mend = d.set("tblproperties", property.SkipBlank.Key, "true")
		case e.Code == warning.DamagedFile:
			if how := property.OnBadFile.Get(d.t.Properties()); how != "skip" && how != "salvage" {
				mend = d.set("tblproperties", "on_bad_file", "salvage")
			}
		}
		if groups[k] == nil {
			groups[k] = &group{first: fmt.Sprintf("%s line %d, byte %d: %q", f.Path, e.Line, e.Offset, e.Text), mend: mend}
			if e.Line == 0 && e.Text != "" {
				groups[k].first = f.Path
			}
			order = append(order, k)
		}
		groups[k].n++
	})
	if g := groups[repeated]; g != nil && all {
		var skip string
		skip, err = d.skipRepeatedHeader(ctx, header)
		g.mend = cmp.Or(skip, g.mend)
	}
	for _, k := range order {
		of := ""
		if k.column != "" {
			of = "column " + k.column + ": "
		}
		d.find(groups[k].mend, "%s%s, %d×, first in %s", of, k.reason, groups[k].n, groups[k].first)
	}
	return err
}
