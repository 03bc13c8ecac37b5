package main

import (
	"bytes"
	"cmp"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
)

var releases = flag.String("releases", "", "run the cases of releases, given as COMMIT=LEVEL and separated by spaces")

const correctedFile = "testdata/compat/corrected.txt"

// TestReleases runs the SQL cases and the manual of each release on the present code, at the compatibility level of
// that release. Every difference in what the changelog promises must be listed as a correction, and every
// listed one must exist. That includes the files and cells that the examples leave; see traces_test.go.
func TestReleases(t *testing.T) {
	commits := strings.Fields(*releases)
	if len(commits) == 0 {
		t.Skip("needs the git history: .ci/run released_cases")
	}
	corrected, failure := corrections(t), failurePattern(t)
	var statements, examples, traces atomic.Int64
	for _, release := range commits {
		commit, level, _ := strings.Cut(release, "=")
		differs := func(t *testing.T, file, input, got, want string) {
			key := level + " " + file + ": " + strings.Join(strings.Fields(input), " ")
			if corrected[key] == nil {
				t.Errorf("not in %s:\n%s\ngot\n%swant\n%s", correctedFile, key, got, want)
				return
			}
			corrected[key].Store(true)
		}
		tree := treeOf(t, commit)
		root := filepath.Join(tree, "testdata")
		check := func(t *testing.T, c *sqlCase, on *stage) {
			if c.golden {
				last := c.steps[len(c.steps)-1]
				last.want = cmp.Or(c.text(errorSection), c.text(rowsSection))
				last.matches = matchesText
			}
			for _, s := range c.steps {
				statements.Add(1)
				if !s.holds() && !on.mayDiffer(s, failure) {
					differs(t, strings.TrimPrefix(c.file, root+"/"), s.sql, s.got.text, s.want)
				}
			}
		}
		for name, s := range suites {
			s.level = level
			if compat.Level(level) == compat.Default { // go test runs the present cases at this level
				s.skips = func(file string) bool { return isUnchanged(tree, file) }
			}
			t.Run(commit+"/"+name, func(t *testing.T) { s.each(t, root, check) })
		}
		if _, err := os.Stat(filepath.Join(tree, "docs", "upgrade.md")); err != nil {
			continue // a development build
		}
		recorded := readTraces(t, commit)
		for _, page := range pagesOf(t, tree) {
			file := strings.TrimPrefix(page, tree+"/")
			t.Run(commit+"/"+file, func(t *testing.T) {
				t.Setenv(compat.Variable, level)
				w := newWorkspace(t)
				w.replay(t, page, recorded[file+sequelSuffix], func(input, got, want string) {
					examples.Add(1)
					if !showsPlan.MatchString(input) && promised(got) != promised(want) {
						firstLine, _, _ := strings.Cut(input, "\n")
						differs(t, file, firstLine, got, want)
					}
				})
				if want, isRecorded := recorded[file]; isRecorded {
					got := w.traces(t)
					traces.Add(int64(strings.Count(want, "\n")))
					for _, difference := range changedTraces(got, want) {
						differs(t, file, difference, got, want)
					}
				}
			})
		}
	}
	for key, seen := range corrected {
		if !seen.Load() {
			t.Errorf("%s lists a result that has not changed:\n%s", correctedFile, key)
		}
	}
	t.Logf("%d statements, %d examples and %d files and cells of %d releases, %d corrected results",
		statements.Load(), examples.Load(), traces.Load(), len(commits), len(corrected))
}

var (
	showsPlan = regexp.MustCompile(`(?im)^explain `)
	advice    = regexp.MustCompile(`(?m)^ *(warning|note|hint): .*\n`)
	errorText = regexp.MustCompile(`(?m)^(winnow: [A-Z_]+)\b.*`)
)

// promised returns the output of an example without the texts whose wording may change.
func promised(output string) string {
	return errorText.ReplaceAllString(advice.ReplaceAllString(output, ""), "$1")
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
		if !strings.HasPrefix(block, "# ") || !strings.Contains(block, "\n# Evidence: ") {
			t.Errorf("%s lacks the reason or the evidence for\n%s", correctedFile, block)
		}
		for line := range strings.SplitSeq(block, "\n") {
			if !strings.HasPrefix(line, "# ") {
				listed[line] = new(atomic.Bool)
			}
		}
	}
	return listed
}

// isUnchanged reports whether a file in the tree of a release is known to be the same in the present one.
func isUnchanged(tree, file string) bool {
	released, noReleased := os.ReadFile(file)
	present, noPresent := os.ReadFile("../.." + strings.TrimPrefix(file, tree))
	return noReleased == nil && noPresent == nil && bytes.Equal(released, present)
}

// treeOf extracts the cases and the manual of a commit.
func treeOf(t *testing.T, commit string) string {
	dir := t.TempDir()
	archive := filepath.Join(dir, "cases.tar")
	for _, args := range [][]string{
		{"git", "-C", "../..", "archive", "-o", archive, commit, "testdata", "*.md"},
		{"tar", "-xf", archive, "-C", dir},
	} {
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%q: %v\n%s", args, err, out)
		}
	}
	return dir
}
