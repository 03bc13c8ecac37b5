package main

import (
	"cmp"
	"flag"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
)

var releases = flag.String("releases", "", "run the cases of all released commits, which are separated by spaces")

const correctedFile = "testdata/compat/corrected.txt"

// TestReleases runs the SQL cases of each release on the present code. Every difference in what the changelog promises
// must be listed as a correction, and every listed one must exist.
func TestReleases(t *testing.T) {
	commits := strings.Fields(*releases)
	if len(commits) == 0 {
		t.Skip("needs the git history: .ci/run released_cases")
	}
	corrected, failure := corrections(t), failurePattern(t)
	var statements atomic.Int64
	for _, commit := range commits {
		root := testdataOf(t, commit)
		check := func(t *testing.T, c *sqlCase, on *stage) {
			if c.golden {
				last := c.steps[len(c.steps)-1]
				last.want = cmp.Or(c.text(errorSection), c.text(rowsSection))
				last.matches = matchesText
			}
			for _, s := range c.steps {
				statements.Add(1)
				key := strings.TrimPrefix(c.file, root+"/") + ": " + strings.Join(strings.Fields(s.sql), " ")
				switch {
				case s.holds() || on.mayDiffer(s, failure):
				case corrected[key] != nil:
					corrected[key].Store(true)
				default:
					t.Errorf("not in %s:\n%s\ngot\n%swant\n%s", correctedFile, key, s.got.text, s.want)
				}
			}
		}
		for name, s := range suites {
			t.Run(commit+"/"+name, func(t *testing.T) { s.each(t, root, check) })
		}
	}
	for key, seen := range corrected {
		if !seen.Load() {
			t.Errorf("%s lists a result that has not changed:\n%s", correctedFile, key)
		}
	}
	t.Logf("%d statements of %d releases, %d corrected results", statements.Load(), len(commits), len(corrected))
}

// mayDiffer reports whether the outcome of st differs from the released one only in what is not promised.
func (s suite) mayDiffer(st *step, failure *regexp.Regexp) bool {
	failed, sql := failure.FindStringSubmatch(st.want), strings.ToLower(st.sql)
	switch {
	case s.partial:
		return false
	case st.got.err != nil: // the wording may change, and what is supported now may have another error
		allowed := []diag.Kind{"ERROR", diag.Unsupported, diag.KindOf(st.got.err)}
		return failed != nil && slices.Contains(allowed, diag.Kind(failed[1]))
	case failed != nil: // a release may accept more, but not from users who were refused
		return !s.logins
	case st.inline:
		return strings.HasPrefix(st.want, warnsOf)
	case sql == showWarnings || strings.HasPrefix(sql, "explain "):
		return true
	}
	return !strings.Contains(sql, "order by") && enginetest.Sort(st.want) == enginetest.Sort(st.got.text)
}

// failurePattern matches an expected error and captures its code.
func failurePattern(t *testing.T) *regexp.Regexp {
	codes := []string{"ERROR"}
	for _, fields := range descriptions(t, "errors.tsv") {
		codes = append(codes, fields[0])
	}
	return regexp.MustCompile(`^(` + strings.Join(codes, "|") + `)(:? [^|]|\n?$)`)
}

// corrections returns the listed statements, each with a flag for whether its difference was seen.
func corrections(t *testing.T) map[string]*atomic.Bool {
	listed := map[string]*atomic.Bool{}
	for block := range strings.SplitSeq(strings.TrimSpace(readTree(t, correctedFile)), "\n\n") {
		if !strings.HasPrefix(block, "# ") {
			t.Errorf("%s gives no reason for\n%s", correctedFile, block)
		}
		for line := range strings.SplitSeq(block, "\n") {
			if !strings.HasPrefix(line, "# ") {
				listed[line] = new(atomic.Bool)
			}
		}
	}
	return listed
}

// testdataOf extracts the folder testdata of a commit.
func testdataOf(t *testing.T, commit string) string {
	dir := t.TempDir()
	archive := filepath.Join(dir, "cases.tar")
	for _, args := range [][]string{
		{"git", "-C", "../..", "archive", "-o", archive, commit, "testdata"},
		{"tar", "-xf", archive, "-C", dir},
	} {
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%q: %v\n%s", args, err, out)
		}
	}
	return filepath.Join(dir, "testdata")
}
