package main

import (
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file runs the SQL cases of testdata, whose README describes their formats.

var (
	update      = flag.Bool("update", false, "rewrite the expected results, including the codes of warnings")
	updateCodes = flag.Bool("update-codes", false, "rewrite only the recorded codes of warnings")
)

const testdata = "../../testdata"

// suite is a set of cases that run on the same kind of engine.
type suite struct {
	files string // a pattern below testdata
	zone  string // "": UTC
	level string // of compatibility; "": the default

	skips   func(file string) bool // leaves out files; may be nil
	logins  bool                   // statements name their user, and root is the administrator
	hints   bool                   // errors are recorded with their hints
	partial bool                   // results are patterns, which -update leaves alone
	serial  bool                   // prepare changes the environment
	prepare func(*testing.T, *stage)

	cluster    instance.Cluster // its workers; the zero value has none
	overAthena bool             // statements go through Athena's API if it can run them
}

var suites = withMetastores(map[string]suite{
	"bad":         {files: "bad/*.txtar"},
	"errors":      {files: "errors/*.txtar"},
	"funcs":       {files: "funcs/*.tsv", zone: functionZone},
	"hints":       {files: "hints/*.txtar", hints: true},
	"privileges":  {files: "privileges/*.txtar", logins: true, partial: true},
	"queries":     {files: "queries/*.txtar"},
	"regressions": {files: "regressions/*/*.txtar"},
	"rights":      {files: "rights/*.txtar", logins: true, hints: true},
	"sessions":    {files: "sessions/*.txtar", prepare: allowCat},
})

func allowCat(_ *testing.T, s *stage) { s.config.AllowTransform = []string{"cat"} }

func TestBadInputSuite(t *testing.T)    { suites["bad"].test(t) }
func TestErrorTextsSuite(t *testing.T)  { suites["errors"].test(t) }
func TestFunctionsSuite(t *testing.T)   { suites["funcs"].test(t) }
func TestPrivilegesSuite(t *testing.T)  { suites["privileges"].test(t) }
func TestQueriesSuite(t *testing.T)     { suites["queries"].test(t) }
func TestRegressionsSuite(t *testing.T) { suites["regressions"].test(t) }
func TestRightsSuite(t *testing.T)      { suites["rights"].test(t) }
func TestSessionsSuite(t *testing.T)    { suites["sessions"].test(t) }
func TestHintsSuite(t *testing.T)       { suites["hints"].test(t) }

func TestMetastoreSuite(t *testing.T) {
	for name, s := range withMetastores(map[string]suite{}) {
		t.Run(name, s.test)
	}
}

// test compares the result of every statement, and the codes of its warnings, with the recorded ones.
func (s suite) test(t *testing.T) {
	if s.each(t, testdata, checkCase) == 0 {
		t.Errorf("there are no files %s", s.files)
	}
}

// each runs the cases below root, each in a subtest that ends with check. It returns their number.
func (s suite) each(t *testing.T, root string, check func(*testing.T, *sqlCase, *stage)) int {
	return s.eachFile(t, root, func(t *testing.T, file string) {
		c := s.read(t, file)
		on := s.open(t, t.TempDir(), c.data)
		on.runAll(t, c.steps)
		check(t, c, on)
	})
}

// eachFile starts a subtest for each file of s below root, and returns their number.
func (s suite) eachFile(t *testing.T, root string, run func(t *testing.T, file string)) int {
	files, err := filepath.Glob(filepath.Join(root, s.files))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if s.skips != nil && s.skips(file) {
			continue
		}
		t.Run(strings.TrimSuffix(filepath.Base(file), filepath.Ext(file)), func(t *testing.T) {
			if !s.serial {
				t.Parallel()
			}
			run(t, file)
		})
	}
	return len(files)
}

func checkCase(t *testing.T, c *sqlCase, on *stage) {
	for _, s := range c.steps {
		if *update && s.recorded && !s.holds() {
			s.want = s.got.text
		}
		if !s.holds() {
			t.Errorf("%s\ngot\n%swant\n%s", s.sql, s.got.text, s.want)
		}
		checkCodes(t, s.sql, &s.codes, s.got.warnings)
	}
	if c.golden {
		checkGolden(t, c, on)
	}
	rewrite(t, c.file, txtar.Format(c.current()))
}

// checkCodes compares the codes of warnings with the recorded ones, or records them.
func checkCodes(t *testing.T, what string, recorded *string, warnings warning.List) {
	t.Helper()
	got := codesOf(warnings)
	if *update || *updateCodes {
		*recorded = got
	}
	if got != *recorded {
		t.Errorf("%s\ngot the warnings [%s], want [%s]; -update-codes records them\n%s",
			what, got, *recorded, lines(warnings.Texts()))
	}
}

// codesOf returns the distinct codes in order, without the notes that every query by path and every removal has.
func codesOf(warnings warning.List) string {
	var codes []string
	for _, w := range warnings {
		if w.Code != warning.Inferred && !w.IsReceipt() {
			codes = append(codes, string(w.Code))
		}
	}
	slices.Sort(codes)
	return strings.Join(slices.Compact(codes), " ")
}

// rewrite replaces a file of testdata if a flag asks for that.
func rewrite(t *testing.T, file string, data []byte) {
	if !*update && !*updateCodes {
		return
	}
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}
}

// stage is the engine and the files of one case.
type stage struct {
	suite
	dir     string
	config  instance.Config
	actions map[string]func() // by the comment that stands in place of a statement
	names   []string          // pairs of a text that differs in each run, and its name in results
	engine  *instance.Engine
	conns   map[string]*coord.Conn // by user

	athena    *athenaSite     // nil unless overAthena
	inSession map[string]bool // the users whose statements depend on their sessions, which Athena's API lacks
}

// open writes the files to dir and starts an engine there.
func (s suite) open(t *testing.T, dir string, files []txtar.File) *stage {
	on := &stage{suite: s, dir: dir, config: enginetest.Config(dir), conns: map[string]*coord.Conn{}}
	on.names = []string{dir, "$DIR"}
	on.config.Compatibility = s.level
	if s.zone != "" {
		on.config.TimeZone = s.zone
	}
	policy := &privileges.Policy{Admins: []string{"root"}}
	for _, f := range files {
		var err error
		text := strings.ReplaceAll(string(f.Data), "$DIR", dir)
		name, quoted := strings.CutSuffix(f.Name, ".quoted")
		switch {
		case quoted:
			text, err = strconv.Unquote(strings.TrimSpace(text))
		case s.logins && name == "rules.json":
			policy.Rules, err = privileges.ParseRules([]byte(text))
		}
		if err != nil {
			t.Fatalf("%s: %v", f.Name, err)
		}
		enginetest.Write(t, dir, txtar.File{Name: name, Data: []byte(text)})
	}
	cluster := s.cluster
	if s.logins {
		cluster.Rights = func() *privileges.Policy { return policy }
		cluster.Paths = []string{filepath.Join(dir, "open")}
	}
	if s.prepare != nil {
		s.prepare(t, on)
	}
	if s.overAthena {
		on.athena, on.inSession = startAthenaSite(t, dir), map[string]bool{}
		on.engine = on.athena.node.Engine()
	} else {
		on.engine = enginetest.Open(t, on.config, cluster)
	}
	if s.logins {
		t.Cleanup(func() { on.engine.Coord.Disconnect(context.Background()) })
	} else {
		on.conns[""] = enginetest.ConnectTo(t, on.engine)
	}
	return on
}

// outcome is what a statement returned.
type outcome struct {
	text     string // the rows or the error, as a session records them
	err      error
	columns  []arrow.Field
	summary  coord.Summary
	warnings warning.List

	overAthena bool
}

// showWarnings stands for the texts of the warnings of the previous statement, as in the shell.
const showWarnings = `\warnings`

// runAll runs the steps and stores their outcomes.
func (s *stage) runAll(t *testing.T, steps []*step) {
	var last outcome
	background := 0
	for _, st := range steps {
		switch {
		case s.actions[st.sql] != nil:
			s.actions[st.sql]()
		case st.sql == showWarnings:
			isFault := func(w warning.Warning) bool { return !w.IsReceipt() } // receipts have dates and random names
			st.got.text = s.stable(lines(last.warnings.Where(isFault).Texts()))
		case st.background:
			res, err := s.engine.Coord.Connect(st.user).Query(t.Context(), s.expand(st.sql))
			if err != nil {
				t.Fatalf("%s: %v", st.sql, err)
			}
			defer res.Close()
			background++
		default:
			last = s.run(t, st.user, st.sql)
			st.got = last
			if len(s.engine.Coord.Tracker.Running()) > background {
				t.Errorf("%s is still running after its end", st.sql)
			}
		}
	}
}

// run runs a statement on the connection of a user.
func (s *stage) run(t *testing.T, user, sql string) (out outcome) {
	if s.overAthena {
		if out, ok := s.runOverAthena(t, user, sql); ok {
			return out
		}
	}
	if s.conns[user] == nil {
		s.conns[user] = s.engine.Coord.Connect(user)
	}
	res, err := s.conns[user].Query(t.Context(), s.expand(sql))
	if err == nil {
		defer res.Close()
		out.text, err = enginetest.ReadRows(res)
	}
	if err == nil {
		out.columns = res.Schema.Fields()
		out.summary = res.Summary()
		out.warnings = out.summary.Stats.WarningList()
		err = res.Close()
	}
	if err != nil {
		out = outcome{err: err, text: s.errorText(err)}
		if diag.KindOf(err) == diag.Internal || goType.MatchString(err.Error()) {
			t.Errorf("%s: an internal error: %v", sql, err)
		}
	}
	out.text = s.stable(out.text)
	return out
}

var (
	goType    = regexp.MustCompile(`\*(ast|logical)\.`)
	grantTime = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d`)
)

func (s *stage) errorText(err error) string {
	d, ok := errors.AsType[*diag.Error](err)
	if !ok {
		return err.Error() + "\n"
	}
	text := string(d.Kind) + ": " + d.Msg + "\n"
	if s.hints && d.Hint != "" {
		text += "hint: " + d.Hint + "\n"
	}
	return text
}

func (s *stage) expand(sql string) string { return strings.ReplaceAll(sql, "$DIR", s.dir) }

// stable replaces the parts of a result that differ in each run.
func (s *stage) stable(text string) string {
	if s.logins {
		text = grantTime.ReplaceAllString(text, "…")
	}
	return strings.NewReplacer(s.names...).Replace(withWholeDir(text, s.dir))
}

// cutLocation matches a location whose start the note on an inferred table has left out.
var cutLocation = regexp.MustCompile(`…[^…\n]* is read as `)

// withWholeDir restores dir in such locations, so that no result depends on its length.
func withWholeDir(text, dir string) string {
	return cutLocation.ReplaceAllStringFunc(text, func(cut string) string {
		for i := range len(dir) + 1 {
			if rest, ok := strings.CutPrefix(cut, "…"+dir[i:]+"/"); ok {
				return dir + "/" + rest
			}
		}
		return cut
	})
}

func lines(texts []string) string {
	if len(texts) == 0 {
		return ""
	}
	return strings.Join(texts, "\n") + "\n"
}
