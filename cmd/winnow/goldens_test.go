package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file has the cases that are a script, with sections for the result of its last statement.

const (
	rowsSection  = "rows"
	errorSection = "error"
	statsSection = "stats"
	warnSection  = "warnings"
	codesSection = "codes"
)

var resultSections = []string{rowsSection, errorSection, statsSection, warnSection, codesSection}

// text returns the text of a section, or "".
func (c *sqlCase) text(section string) string {
	if data := c.section(section); data != nil {
		return string(*data)
	}
	return ""
}

// parseGolden makes steps that only have to succeed. checkGolden compares the result of the last one.
func (c *sqlCase) parseGolden(t *testing.T) {
	c.golden = true
	statements, rest := parse.Split(dialect.Hive, string(*c.source))
	if !parse.Blank(rest) {
		statements = append(statements, rest)
	}
	for i, sql := range statements {
		mayFail := i == len(statements)-1 && c.section(errorSection) != nil
		matches := func(_ string, got outcome) bool { return got.err == nil || mayFail }
		c.steps = append(c.steps, &step{sql: strings.TrimSpace(sql), want: succeeds, matches: matches})
	}
	for line := range strings.Lines(c.text(codesSection)) {
		number, codes, _ := strings.Cut(strings.TrimSpace(line), ": ")
		n, err := strconv.Atoi(number)
		if err != nil || n < 1 || n > len(c.steps) {
			t.Fatalf("the section %s names no statement: %s", codesSection, line)
		}
		c.steps[n-1].codes = codes
	}
}

// storeCodes writes the section with the codes of the steps, if there are any.
func (c *sqlCase) storeCodes() {
	var text []byte
	for i, s := range c.steps {
		if s.codes != "" {
			text = fmt.Appendf(text, "%d: %s\n", i+1, s.codes)
		}
	}
	c.archive.Files = slices.DeleteFunc(c.archive.Files, func(f txtar.File) bool { return f.Name == codesSection })
	if text != nil {
		c.archive.Files = append(c.archive.Files, txtar.File{Name: codesSection, Data: text})
	}
}

// checkGolden compares the sections that the case has, or updates them.
func checkGolden(t *testing.T, c *sqlCase, on *stage) {
	got := map[string]string{rowsSection: "", errorSection: "", statsSection: "", warnSection: ""}
	for _, s := range c.steps {
		if s.got.err != nil {
			got[errorSection] = s.got.text
			if d, ok := errors.AsType[*diag.Error](s.got.err); ok {
				got[errorSection] = d.Render(on.expand(s.sql)) + "\n"
			}
			continue
		}
		sum := s.got.summary
		// A statement that reads a file twice may find it in a cache the second time.
		files := sum.Stats.Files + sum.Stats.FilesSkipped + sum.Stats.FilesCached + sum.Stats.FilesReused
		got[statsSection] = fmt.Sprintf("partitions %d/%d files %d corrupt %d bad %d\n",
			sum.PartitionsKept, sum.PartitionsTotal, files, sum.Stats.BadRows, sum.Stats.BadValues)
		got[rowsSection] = s.got.text
		got[warnSection] += lines(s.got.warnings.Texts())
	}
	for name, text := range got {
		text = on.stable(text)
		switch want := c.section(name); {
		case want == nil:
		case *update:
			*want = []byte(text)
		case text != string(*want):
			t.Errorf("%s:\n%swant:\n%s", name, text, *want)
		}
	}
	checkCached(t, c.steps[len(c.steps)-1], on)
}

// checkCached repeats a query. If the result comes from the cache, it must have the same rows, counts and warnings.
func checkCached(t *testing.T, s *step, on *stage) {
	isQuery := slices.Contains([]string{"select", "with", "from"}, strings.ToLower(strings.Fields(s.sql)[0]))
	if !isQuery || s.got.err != nil {
		return
	}
	shown := func(o outcome) string {
		sum, stats := o.summary, o.summary.Stats
		return fmt.Sprintln(o.text, sum.Rows, sum.PartitionsKept, sum.PartitionsTotal,
			stats.BadRows, stats.BadValues, stats.ExtraFields, stats.LongLines, stats.BadUtf8, stats.Bad, o.warnings)
	}
	switch again := on.run(t, s.user, s.sql); {
	case again.err != nil:
		t.Errorf("the second run: %v", again.err)
	case again.summary.Cached && shown(again) != shown(s.got):
		t.Errorf("the cached result is\n%sbut the first was\n%s", shown(again), shown(s.got))
	}
}
