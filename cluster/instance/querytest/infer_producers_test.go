package querytest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/text/ansi"
)

var (
	loggedEvent = regexp.MustCompile(`order (\d+) as (\w+)`)
	writtenTime = regexp.MustCompile(`^.*(?:\d:\d\d[:AP]|"time":1)`)
	// shortLevels has the levels of zerolog, tint and pino, and the first four letters of their names.
	shortLevels = "map('trc', 'trac', 'dbg', 'debu', 'inf', 'info', 'wrn', 'warn', 'err', 'erro', 'ftl', 'fata', " +
		"'pnc', 'pani', '10', 'trac', '20', 'debu', '30', 'info', '40', 'warn', '50', 'erro', '60', 'fata')"
)

// TestProducers reads the output of real logging libraries: each event is one row, with its level and its time.
func TestProducers(t *testing.T) {
	paths, err := filepath.Glob("../../../testdata/producers/*.log")
	if err != nil || len(paths) == 0 {
		t.Fatalf("found no samples: %v", err)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			tr := newTree(t, false)
			tr.put("app.log", string(text))
			var want []string
			for _, event := range loggedEvent.FindAllStringSubmatch(string(text), -1) {
				want = append(want, fmt.Sprintf("%s %.4s", event[1], event[2]))
			}
			condition := "true"
			if writtenTime.Match(ansi.Strip(text)) {
				condition = "time is not null"
			}
			query := strings.NewReplacer("SHORT", shortLevels, "CONDITION", condition).Replace(`
				select concat(n, ' ', coalesce(SHORT[level], substr(level, 1, 4))) from (
					select regexp_extract(` + "`$raw`" + `, 'order (\\d+) as') as n, lower(cast(level as string)) as level
					from TABLE where CONDITION) events
				order by cast(n as int)`)
			tr.want(strings.Replace(query, "TABLE", "'ROOT/app.log'", 1), want...)
			tr.run("set winnow.strict=true")
			tr.run("create external table app like file 'ROOT/app.log'")
			if warnings := tr.want(strings.Replace(query, "TABLE", "app", 1), want...); warnings != "" {
				t.Errorf("the table gives the warnings %s", warnings)
			}
		})
	}
}
