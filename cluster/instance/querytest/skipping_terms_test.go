package querytest

import (
	"crypto/md5"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/warning"
)

// These tests cover the forms in which people seek an ID.

func traceOf(n int) string { return fmt.Sprintf("%x", md5.Sum(fmt.Append(nil, n))) }

// uuidOf returns UUIDs that share their inner groups.
func uuidOf(n int) string { return traceOf(n)[:8] + "-12e4-4b1e-9c07-" + traceOf(n)[20:] }

// orders creates and indexes a table with 4 files.
func (r *rig) orders() {
	for n := range 4 {
		r.write(fmt.Sprintf("orders/%d", n), fmt.Sprintf(`{"trace":"%s","msg":"wrote x%sy for 10.1.2.%d5","n":7000000%[3]d,`+
			`"items":["sku%[3]d"],"parts":[{"k":500%[3]d}],"tags":{"a":"t%[3]d"},"body":"{\"k\":\"a\\nw%[3]d\"}",`+
			`"short":"customer%[3]d","file":"C:\\bob\\tool%[3]d.exe","name":"Jos\u00e9%[3]d","why":"Größe\t99887%[3]d"}`+"\n",
			traceOf(n), uuidOf(n), n+1))
	}
	r.run(r.cached, `create external table orders (trace string, msg string, n bigint, items array<string>,
		parts array<struct<k:int>>, tags map<string,string>, body string, short varchar(9),
		file string, name string, why string)
		stored as jsonfile location '$DIR/orders'`)
	r.run(r.cached, "analyze table orders compute statistics for columns `$raw`")
}

func TestTypedFormsUseTheIndex(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	r.orders()
	fill := strings.NewReplacer("$ID", traceOf(1), "$UUID", uuidOf(1), "$UPPER", strings.ToUpper(traceOf(1)))
	common := []string{
		"`$raw` like '%$ID%'", "msg like '%$UUID%'", "trace ilike '%$UPPER%'", "strpos(msg, '$UUID') > 0",
		"position('$ID' in trace) <> 0", "regexp_like(trace, '(?i).*$UPPER')", "msg like '%10.1.2.2%'",
		"msg like '%$ID%' or msg like '%$UUID%'", "n = 70000002", "n in (70000002, 80000000, null)",
		"contains(items, 'sku2')", "array_contains(items, 'sku2')", "element_at(items, 1) = 'sku2'",
		"any_match(parts, p -> p.k = 5002)", "contains(map_values(tags), 't2')", "upper(trim(trace)) = '$UPPER'",
		"json_extract_scalar(`$raw`, '$.n') = '70000002'", "json_extract_scalar(`$raw`, '$.tags.a') = 't2'",
		"split_part(json_extract_scalar(body, '$.k'), chr(10), 2) = 'w2'", "substr(msg, 8, 36) = '$UUID'",
		"trace in (" + strings.Repeat("'absent', ", 300) + "'$ID')",
		"name = 'José2'", "upper(name) = 'JOSÉ2'", "why = 'Größe\t998872'", "lower(why) = 'größe\t998872'",
		"'$ID' in (msg, trace)", "70000002 in (n, element_at(parts, 1).k)", "coalesce(trace, lower(msg)) = '$ID'",
		"regexp_like(msg, 'x$UUID[a-z] for [0-9]+')", "regexp_like(msg, '(?i)(wrote|read) x($UUID)y( for)? [0-9.]{7,}')",
		"regexp_like(name, '^Jos(é|e)2[ :]*$')",
		"coalesce(msg, '') like '%$UUID%'", "coalesce(n, 0) = 70000002", "if(n > 5, trace, 'none') = '$ID'",
	}
	for _, c := range []struct {
		dialect, quote string
		own            []string
	}{
		{"hive", "`", []string{
			grep(false, traceOf(1), traceOf(9)), "instr(trace, '$ID') >= 1", "locate('$ID', trace) > 0",
			"items[0] = 'sku2'", "array_contains(parts.k, 5002)", "get_json_object(`$raw`, '$.trace') = '$ID'",
			`file = 'C:\\bob\\tool2.exe'`, `file like '%\\tool2.exe'`, `file rlike '\\btool2\\b'`,
			"nvl(trace, msg) = '$ID'",
		}},
		{"athena", `"`, []string{
			"items[1] = 'sku2'", "json_value(`$raw`, 'lax $.trace') = '$ID'",
			`file like '%\tool2.exe'`, `regexp_like(file, '\b(tool2|other)\b')`,
		}},
	} {
		r.run(r.cached, "set winnow.dialect="+c.dialect)
		r.run(r.plain, "set winnow.dialect="+c.dialect)
		for _, where := range slices.Concat(common, c.own) {
			sql := "select n from orders where " + strings.ReplaceAll(fill.Replace(where), "`", c.quote)
			if got := r.skipped(sql); got != 3 {
				t.Errorf("%s: %.80s: skipped %d files, want 3", c.dialect, where, got)
			}
		}
	}
}

func TestNoteOnSearchesThatReadEverything(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	r.orders()
	r.requests(1)
	r.logs()
	r.run(r.cached, "analyze table t compute statistics for columns n")
	prefix := grep(false, traceOf(1)[:12])
	for from, want := range map[string]string{
		"orders where " + prefix:                     "grep -w",
		"orders where `$raw` rlike '10.1.2.25'":      "grep -wF",
		"orders where trace like 'c4ca4238a0%'":      "search(",
		"orders where short = 'customer2'":           "name that column",
		"orders where " + grep(true, "wrote"):        "",
		"orders where " + grep(false, ""):            "",
		"orders where not " + prefix:                 "",
		"orders where n = 70000002 and " + prefix:    "",
		"orders where msg like '%rote%' or n = 5":    "",
		"orders where msg like '%rote%' and n > 5":   "",
		"orders where `$path` like '%c4ca4238a0b9%'": "",
		"t where id = 'customer2'":                   "run ANALYZE",
		"requests where " + prefix:                   "", // it is not in the index

		"orders where concat(trace, msg) like '%c4ca4238a0%'":          "this expression",
		"orders where replace(msg, '-', '') = 'c4ca4238a0'":            "this expression",
		"orders where cast(n as string) in ('1', '70000002')":          "this expression",
		"orders where find_in_set('customer2', msg) > 0":               "this expression",
		"orders where arrays_overlap(items, array('customer2'))":       "this expression",
		"orders where size(filter(items, i -> i = 'customer2')) > 0":   "this expression",
		"orders where coalesce(trace, 'customer2') = 'customer2'":      "this expression",
		"orders where 'customer2' in (trace, `$path`)":                 "this expression",
		"orders where (reverse(msg) = 'customer2' and n > 5) or n = 5": "this expression",
		"orders where msg rlike 'customer2[ab]'":                       "search(",
		"orders where lower(name) = 'νίκος'":                           "other ways",
		"orders where reverse(msg) <> 'customer2'":                     "",
		"orders where reverse(msg) not in ('customer2', 'a')":          "",
		"orders where find_in_set('customer2', msg) = 0":               "",
		"orders where replace(msg, 'customer2', '') = 'a'":             "",
		"orders where n % 10000000 = 2 and n + 1 > 10000000":           "",
		"orders where replace(msg, '-', '') = '20240301'":              "",
		"orders where unix_timestamp(msg) = 1700000000":                "",
		"orders where if(reverse(msg) = 'customer2', false, n > 5)":    "",
	} {
		_, sum := r.run(r.cached, "select 1 from "+from)
		notes := sum.Stats.WarningList().Where(warning.Warning.IsNote).WithCode(warning.Statistics)
		if len(notes) != min(1, len(want)) || (want != "" && !strings.Contains(notes[0].Text, want)) {
			t.Errorf("%s: got %v, want %q", from, notes, want)
		}
	}
}

// TestTermsKeepRows seeks the values that tables and functions make of unusual spellings.
func TestTermsKeepRows(t *testing.T) {
	id, uuid := traceOf(1), uuidOf(1)
	texts := []string{
		id, id, id[1:], id[:20], uuid, uuid[1:], "10.1.2.3", ".1.2.3", "7", "1e4", "12345", "Straße", "İ", "ﬀ", "\u212a",
		"é", " ", " ", "-", "kite", "\t", "\x1f", `\u000c`, `\\u000c`, `\n`, `\\n`, `\u0041`, `\\u0041`, `\\\\`, `\u0009`,
		`\\`, `\\`, `\t`, "bob", `\u00f6`, "ẞ", "ᾳ", "\u0345", "я", "%", `\"`,
	}
	numbers := []string{
		"%d", "-%d", "+%d", "00%d", "%d.9", "%de1", "%d.5E+2", "%d0e-1", ".%de5", "%d.e1", "%dd", "0x%d", "0x%d.8p1",
		"%d.99999999999999999999f", `\u0031%d`, `\t0%d `, "1 %.3s", "%d000000000000001e0",
	}
	inJSON := []string{
		`{"n":%s,"s":"%s","a":["%[2]s"]}`, `{"n":"%s","s":{"k":"%s"},"a":[%[1]s]}`, `{"n":"%s","s":"{\"k\":\"%s\"}"}`,
		`{"n":"%s","s":"{\"k\":[\"%s\"]}"}`, `{"s":{"k":%s,"%s":1}}`,
	}
	delimited := []string{"%s|%s|%[2]s", `%s|{"k":"%s"}`, `%s|{"k":["%s"]}`}
	tables := []struct {
		format  string
		records []string
	}{
		{"serde 'openx'", inJSON}, {"serde 'json'", inJSON}, {"delimited fields terminated by '|'", delimited},
		{"serde 'openx' with serdeproperties ('decimal.separator'='.')", inJSON},
	}
	values := []string{
		"s", "a[0]", "`$raw`", "get_json_object(s, '$.k')", "get_json_object(`$raw`, '$.s')",
		"json_extract_scalar(get_json_object(`$raw`, '$.s'), '$.k')", "get_json_object(upper(s), '$.K')",
		"coalesce(a[0], s)", "if(n > 5000, s, 'kite')",
	}
	functions := []string{
		"%s", "%s", "lower(%s)", "upper(%s)", "trim(%s)", "trim(%s, 'c1')", "substr(%s, 2)", "split_part(%s, '-', 1)",
		"split_part(%s, '4', 2)", "regexp_extract(%s, '[0-9a-f-]{4,36}', 0)",
	}
	for seed := range scaletest.AtLeast(t, len(tables)) {
		r, rnd := newRig(t, withoutDiskCache, withIndex(t.TempDir())), rand.New(rand.NewPCG(uint64(seed), 3))
		pick := func(list []string) string { return list[rnd.IntN(len(list))] }
		table := tables[seed%len(tables)]
		for i := range 12 {
			number := fmt.Sprintf(strings.Replace(pick(numbers), "%d", "%s", 1), fmt.Sprint(1000+rnd.IntN(8000)))
			r.write(fmt.Sprint("t/", i), fmt.Sprintf(pick(table.records)+"\n", number, pick(texts)+pick(texts)+pick(texts)))
		}
		r.run(r.cached, "create external table t (n bigint, s string, a array<string>) row format "+table.format+
			" location '$DIR/t'")
		r.run(r.cached, "analyze table t compute statistics for columns `$raw`")
		var skipped int64
		all, _ := r.run(r.plain, "select n from t where n is not null")
		for n := range strings.FieldsSeq(all) {
			skipped += r.skipped("select `$path` from t where n = " + n)
		}
		for range 8 {
			value := fmt.Sprintf(pick(functions), pick(values))
			all, _ := r.run(r.plain, "select "+value+" from t where length("+value+") > 0")
			for text := range strings.SplitSeq(all, "\n") {
				part := strings.ToValidUTF8(text[rnd.IntN(min(len(text), 14)+1):], "")
				where := pick([]string{conditionFor(rnd, value, text), "contains(" + value + ", " + ast.Quote(part) + ")"})
				skipped += r.skipped("select `$path` from t where " + where)
			}
		}
		if skipped == 0 {
			t.Errorf("seed %d: no file was skipped", seed)
		}
	}
}
