package querytest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/settings"
)

func (r *rig) analyzeText(table string) (filesRead int64) {
	r.Helper()
	_, sum := r.run(r.cached, "analyze table "+table+" compute statistics for columns `$raw`")
	return sum.Stats.Files
}

// fourFiles writes text into four files of the folder t, each with its number in the place of #.
func (r *rig) fourFiles(text string) {
	for _, n := range []string{"0", "1", "2", "3"} {
		r.write("t/"+n+".log", strings.ReplaceAll(text, "#", n)+"\n")
	}
}

func TestColumnsOfAllFormatsUseText(t *testing.T) {
	const (
		access = `10.1.#.1 - - [01/Mar/2024:10:00:00 +0000] "GETpage# HTTP/1.1" 200 500#`
		cri    = "2024-03-01T00:00:00Z stdout "
		serde  = "(n bigint, s string) row format serde "
	)
	for _, c := range []struct{ definition, text, where string }{ // without a definition, the path is queried
		{"stored as log 'nginx'", access, "client_ip = '10.1.2.1'"},
		{"stored as log 'nginx'", access, "path = 'page2'"},
		{"", access, "bytes = 5002"},
		{"stored as log 'syslog'", "Mar  1 10:00:00 web sshd[7]: from 10.1.#.1 port 22", "message like '% 10.1.2.1 %'"},
		{serde + "'csv'", `1,ro\bot#`, "s = 'robot2'"},
		{serde + "'csv'", `"1"x#,a`, "n = '1x2'"},
		{"", "n,s\n1,a\n\"5,00#,000\",b\n2,\"id\"\"x#\"", `s = 'id"x2'`},
		{serde + "'logfmt'", `n=1 s="a\nid#\dir"`, "search(s, 'id2')"},
		{"", "n=1 s=a\nn=2 s=b\nn=3 s=c\n" + `{"n":4,"s":"id#"}`, "s = 'id2'"},
		{serde + `'regex' with serdeproperties ('input.regex'='(\\d+)ms(.*)')`, "500#msid", "n = 5002"},
		{serde + "'grok' with serdeproperties ('input.format'='%{INT:n}%{GREEDYDATA:s}')", "7id#", "s = 'id2'"},
		{"(s string) row format delimited fields terminated by ',' escaped by '!'", "i!d#", "s = 'id2'"},
		{"", cri + `P {"u":{"s":"i` + "\n" + cri + `F d#"}}`, "u.s = 'id2'"},
		{"", `{"log":"{\"s\":\"\\u0069d#\"}\n","stream":"stdout","time":"2024-03-01T00:00:00Z"}`, "s = 'id2'"},
	} {
		r, table := newRig(t, withoutDiskCache, withIndex(t.TempDir())), "'$DIR/t'"
		r.fourFiles(c.text)
		if c.definition != "" {
			r.run(r.cached, "create external table t "+c.definition+" location '$DIR/t'")
			table = "t"
		}
		r.analyzeText(table)
		rows, sum := r.run(r.cached, "select count(*) from "+table+" where "+c.where)
		if rows != "1" || sum.Stats.FilesSkipped != 3 {
			t.Errorf("%s in %s: %s rows and %d skipped files, want 1 and 3", c.where, c.text, rows, sum.Stats.FilesSkipped)
		}
	}
}

func TestSupplementHoldsForOneDefinition(t *testing.T) {
	for _, r := range []*rig{newRig(t), newRig(t, withoutDiskCache, withIndex(t.TempDir()))} {
		r.fourFiles("userid#")
		r.run(r.cached, `create external table t (s string) row format serde 'regex'
			with serdeproperties ('input.regex'='(.*)') location '$DIR/t'`)
		r.analyzeText("t")
		r.run(r.cached, "alter table t set serdeproperties ('input.regex'='user(.*)')")
		const sql = "select s from t where search(s, 'id2')"
		got := []int64{r.skipped(sql), r.analyzeText("t"), r.skipped(sql), r.analyzeText("t")}
		if want := []int64{0, 4, 3, 0}; !slices.Equal(got, want) {
			t.Errorf("files skipped, analyzed, skipped and analyzed: got %v, want %v", got, want)
		}
	}
}

func TestFileThatCorrectsGuessIsRead(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	r.fourFiles("n=1 s=a")
	usual := strings.Repeat("n=1 s="+strings.Repeat("a", 200)+"\n", 20_000)
	r.write("t/4.log.gz", gzipped(usual+"n=4999.99999999999999999999 s=b\n"))
	r.analyzeText("'$DIR/t'")
	_, sum := r.run(r.cached, "select s from '$DIR/t' where n = 5000")
	if sum.Stats.Files == 0 {
		t.Error("the file with a value that is no integer was skipped")
	}
}

func TestFileOfOtherFormatIsRead(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	r.fourFiles("n=1 s=id#")
	r.run(r.cached, "create external table t like file '$DIR/t'")
	r.write("t/4.log", `{"n":1,"s":"a"}`+"\n")
	r.analyzeText("t")
	if got := r.skipped("select n from t where s = 'id2'"); got != 3 {
		t.Errorf("skipped %d files, want all but the match and the JSON", got)
	}
}

// sampleLogs returns the logs with which inference and the built-in formats are tested.
func sampleLogs(t *testing.T) (texts []string) {
	for _, path := range []string{
		"planner/infer/testdata/logs", "testdata/sessions/log-mixtures", "testdata/sessions/log-lines",
		"testdata/sessions/log-fields", "testdata/sessions/envelopes", "testdata/sessions/csv-by-path",
	} {
		archive, err := txtar.ParseFile("../../../" + path + ".txtar")
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range archive.Files {
			isResult := f.Name == "session" || strings.HasSuffix(f.Name, ".want")
			if !isResult && len(f.Data) > 0 {
				texts = append(texts, string(f.Data))
			}
		}
	}
	return texts
}

// mutated inserts and deletes a few bytes, so that words are joined, cut and escaped.
func mutated(rnd *rand.Rand, text string) string {
	pieces := []string{"", "", `"`, `\`, `\n`, `\\u0041`, "%41", `\x41`, "é", "\xe9", "00", "7123", "zq"}
	for range 3 {
		at := rnd.IntN(len(text))
		if gap := strings.IndexAny(text[at:], " ,:"); gap >= 0 && rnd.IntN(2) == 0 {
			at += gap
		}
		text = text[:at] + pieces[rnd.IntN(len(pieces))] + text[min(at+rnd.IntN(2), len(text)-1):]
	}
	return text
}

// equalities returns a condition for each string and each integer in a table.
func (r *rig) equalities(table string) (all []string) {
	columns, _ := r.run(r.plain, "describe "+table)
	for column := range strings.SplitSeq(columns, "\n") {
		cells := strings.Split(column, " | ")
		name, typ := "`"+cells[0]+"`", cells[1]
		hasTerms := typ == "string" || strings.HasSuffix(typ, "int")
		if comparesAsTime := strings.Contains(name, "time"); comparesAsTime || !hasTerms {
			continue
		}
		values, _ := r.run(r.plain, fmt.Sprintf("select distinct %s from %s where %[1]s is not null", name, table))
		for value := range strings.Lines(strings.ToValidUTF8(values, "?")) {
			all = append(all, fmt.Sprintf("%s = cast(%s as %s)", name, ast.Quote(strings.TrimSuffix(value, "\n")), typ))
		}
	}
	return all
}

func TestSupplementsKeepRows(t *testing.T) {
	const stride = 1009 // a prime, so that few seeds get different formats, and many get all
	samples := sampleLogs(t)
	for seed := range scaletest.Count(t, 4) {
		r, rnd := newRig(t, withoutDiskCache, withIndex(t.TempDir())), rand.New(rand.NewPCG(uint64(seed), 5))
		sample := samples[seed*stride%len(samples)]
		r.write("t/0.log", sample)
		r.run(r.cached, "create external table t like file '$DIR/t'")
		for i := range 4 {
			r.write(fmt.Sprintf("t/%d.log", i+1), mutated(rnd, sample))
		}
		r.write("t/other.log", samples[rnd.IntN(len(samples))])
		r.write("t/strays.log", sample+samples[rnd.IntN(len(samples))])
		r.run(r.cached, fmt.Sprintf("set %s=%d", settings.BlockBytes.Key, 256<<rnd.IntN(5)))
		r.analyzeText("t")
		conds := r.equalities("t")
		rnd.Shuffle(len(conds), func(i, k int) { conds[i], conds[k] = conds[k], conds[i] })
		for _, cond := range conds[:min(len(conds), 20)] {
			r.skipped("select `$path` from t where " + cond)
		}
	}
}
