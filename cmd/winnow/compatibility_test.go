package main

import (
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

const pathFiles = `
-- logs/2024/03/a.json --
{"n":41}
-- mixed/web/2024/03/01/1.json --
{"url":"/a"}
-- mixed/web/2024/03/02/1.json --
{"url":"/b"}
-- mixed/jobs/2024/03/01/1.json --
{"n":1}
-- mixed/jobs/2024/03/02/1.json --
{"n":2}
-- pods/web/0.log --
2024-05-01T10:00:00Z stdout F 192.0.2.1 - - [01/May/2024:10:00:00 +0000] "GET / HTTP/1.1" 200 512 "-" "curl/8.5.0"
-- pods/api/0.log --
2024-05-01T10:00:00Z stdout F {"a":1}
-- pods/jobs/0.log --
2024-05-01T10:00:00Z stdout F started
-- docker/a.log --
{"log":"said \"hi\" to \u003cbob\u003e in C:\\tmp\n","stream":"stdout","time":"2024-05-01T10:00:00Z"}
{"log":"said hi\n","stream":"stdout","time":"2024-05-01T10:00:01Z"}
{"log":"left\n","stream":"stdout","time":"2024-05-01T10:00:02Z"}
-- cw/a --
{"messageType":"DATA_MESSAGE","logGroup":"g","logEvents":[{"timestamp":1500,"message":"{\"level\":\"error\"}"}]}
`

// checkEndings runs commands over pathFiles, each in its own folder, and compares the ends of their output.
func checkEndings(t *testing.T, cases [][2]string) {
	for _, c := range cases {
		dir := t.TempDir()
		for _, f := range txtar.Parse([]byte(pathFiles)).Files {
			enginetest.Write(t, dir, f)
		}
		if got := runShell(t, dir, c[0]); !strings.HasSuffix("\n"+strings.TrimSpace(got), "\n"+c[1]) {
			t.Errorf("%s: got %q, want %q", c[0], got, c[1])
		}
	}
}

func TestFormerTableNames(t *testing.T) {
	const march = "winnow logs/2024/03 -q --no-header -e "
	checkEndings(t, [][2]string{
		{march + "'select t03.n + logs.n from T03, logs'", "82"},
		{march + "'show tables' | xargs", "logs"},
		{march + "'create database d; use d; select count(*) from default.`t03$files`'", "1"},
		{"winnow logs/2024/03 -e 'describe t03' 2>&1 | grep former",
			"warning: t03 is a former table name: the table is now called logs"},
		{march + "'create table logs as select * from t03'; " + march + "'insert into logs select * from t03'; " +
			"winnow sql -q -e 'select sum(n) from logs'", "82"},
		{march + "'drop table logs; create table x as select 7; alter table x rename to logs; " +
			"create table if not exists logs (n int); select * from logs'", "7"},
		{"winnow sql -e 'create table t03 (n int)'; " + march + "'select n from t03'", "41"},
		{"winnow mixed -q -e 'select max(url), max(n) from t03, t03_2'", "/b\t2"},
		{"winnow pods -q -e 'select count(*) from t0_2'", "2"},
		{"winnow grep -c url mixed", "t03:2\nt03_2:0"},
		{"winnow infer logs/2024/03 | winnow sql; winnow sql -q -e 'select n from t03'", "41"},
	})
}

func TestGrepInEscapedPayloads(t *testing.T) {
	checkEndings(t, [][2]string{
		{`winnow grep -c 'said "hi"' docker`, "1"},
		{`winnow grep -cv 'said "hi"' docker`, "2"},
		{`winnow grep -cF 'to <bob> in C:\tmp' docker`, "1"},
		{`winnow grep -cF 'said \"hi\"' docker`, "1"},
		{`winnow grep -c '"stream":"stdout"' docker`, "3"},
		{`winnow grep -c '"level":"error"' cw`, "1"},
		{`winnow grep --dialect athena -c '"level":"error"' cw`, "1"},
	})
}
