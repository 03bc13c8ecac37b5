package trino

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// client sends back what the server has set, as the protocol asks.
type client struct {
	url     string
	headers map[string]string
	lists   map[string]map[string]string // Session and Prepared-Statement
}

// run returns the rows of a statement and its warnings, or its error.
func (c *client) run(t *testing.T, sql string) string {
	for name, list := range c.lists {
		var pairs []string
		for k, v := range list {
			pairs = append(pairs, k+"="+v)
		}
		c.headers["X-Trino-"+name] = strings.Join(pairs, ",")
	}
	got := ""
	for a, h, _ := call(t, "POST", c.url+statement, sql, c.headers); ; a, h, _ = call(t, "GET", a.NextURI, "", nil) {
		if a.Error != nil {
			return "error: " + a.Error.Message
		}
		c.follow(h)
		got += string(a.Data)
		if a.NextURI == "" {
			for _, w := range a.Warnings {
				got += " warning: " + w.Message
			}
			return got
		}
	}
}

func (c *client) follow(h http.Header) {
	for told, sent := range map[string]string{"Set-Schema": "Schema", "Set-Catalog": "Catalog", "Started-Transaction-Id": "Transaction-Id"} {
		if v := h.Get("X-Trino-" + told); v != "" {
			c.headers["X-Trino-"+sent] = v
		}
	}
	if h.Get("X-Trino-Clear-Transaction-Id") != "" {
		c.headers["X-Trino-Transaction-Id"] = noTransaction
	}
	for list, told := range map[string][2]string{"Session": {"Set-Session", "Clear-Session"}, "Prepared-Statement": {"Added-Prepare", "Deallocated-Prepare"}} {
		for _, pair := range h.Values("X-Trino-" + told[0]) {
			k, v, _ := strings.Cut(pair, "=")
			c.lists[list][k] = v
		}
		for _, k := range h.Values("X-Trino-" + told[1]) {
			delete(c.lists[list], k)
		}
	}
}

// TestSessions: each case is one client. A step is a statement and its result after " => "; a result that ends with … has only its beginning. A
// statement without a result has to succeed without a warning.
func TestSessions(t *testing.T) {
	url := serve(t)
	for _, tt := range []struct {
		header string
		steps  []string
	}{
		{"", []string{"create schema other", "create table other.t as select 'other' as s", "create table log (n int)"}},
		{"", []string{"/* a */ use /* b */ winnow.other -- c", `select s, current_catalog from t => [["other","winnow"]]`, `show catalogs -- all => [["winnow"]]`,
			"use nothere => error: UNKNOWN…", "use other; use default => error: SYNTAX…", "use system.runtime", "select count(*) from nodes => [[1]]"}},
		{"Schema: other", []string{`/* a */ describe t -- b => [["s","varchar","",""]]`, `show schemas from winnow like 'oth*' => [["other"]]`,
			`show session like 'winnow.on\_bad%' escape '\' => [["winnow.on_bad_file"…`}},
		{"Client-Capabilities: PARAMETRIC_DATETIME", []string{eventsTable,
			`describe events => [["ts","timestamp(9)"…`, "set session winnow.timestamp.digits = 3",
			`describe events => [["ts","timestamp(3)"…`,
			`select ts, typeof(ts) from events => [["2024-03-10 00:05:00.123","timestamp(3)"]]`,
			`select interval '0.0015' second as i => [["0 00:00:00.001"]] warning: intervals in column i were cut…`}},
		{"", []string{"show create view log => error: UNSUPPORTED: log is a table, not a view…",
			`show functions like 'rand' => [["rand","","","scalar",false,"rand…`,
			"select ? => error: TYPE: Incorrect number of parameters: expected 1 but found 0",
			"prepare p from select 1.0 as a", `describe output p => [["a","","","","decimal(2,1)",8,true]]`}},
		{"", []string{`select array[cast('::1' as ipaddress)] => [[["::1"]]]`}},
		{"", []string{`select typeof(1.5) => [["decimal(2,1)"]]`, "set winnow.decimal.literals=double",
			`select typeof(1.5) => [["double"]]`, "reset", `select typeof(1.5) => [["decimal(2,1)"]]`}},
		{"Catalog: hive", []string{"use other", `select current_catalog => [["hive"]]`, `show catalogs => [["hive"]]`,
			`select table_name from system.jdbc.tables where table_cat = 'hive' and table_schem = 'other' => [["t"]]`,
			`select table_name from system.jdbc.tables where table_cat = 'winnow' and table_schem = 'other' => [["t"]]`}},
		{"", []string{`describe system.runtime.nodes => [["node_id","varchar"…`, `show schemas like 'i%' => [["information_schema"]]`,
			`select count(system.runtime.nodes.node_id) from system.runtime.nodes => [[1]]`,
			`select count(information_schema.views.table_name) from information_schema.views => [[0]]`,
			`show schemas from system => [["jdbc"],["metadata"],["runtime"]]`, `show tables from system.runtime => [["nodes"]…`,
			`select count(*) from information_schema.columns where table_schema = 'information_schema' and table_name = 'views' => [[5]]`,
			`select table_schem from system.jdbc.tables where table_cat = 'system' and table_name = 'nodes' => [["runtime"]]`}},
		{"Catalog: system", []string{`select count(runtime.nodes.node_id) from runtime.nodes => [[1]]`,
			`select count(*) from information_schema.columns where table_schema = 'runtime' and table_name = 'nodes' => [[5]]`}},
		{"", []string{"select * from runtime.nodes => error: UNKNOWN…",
			"show roles from hive => error: UNSUPPORTED: privileges cannot be managed without authentication…",
			"create table codes (a varchar(3), b char(2))",
			`select column_size from system.jdbc.columns where table_name = 'codes' => [[3],[2]]`,
			"copy (values 1, 2) to '" + t.TempDir() + "/a.csv' => [[2]]"}},
		{"Catalog: tpch", []string{`select 1 => [[1]] warning: there is no catalog "tpch"…`}},
		{"Time-Zone: GMT+08:00", []string{`select current_timezone() => [["+08:00"]]`, "set /* a */ time zone 'Asia/Tokyo' -- b", `select current_timezone() => [["Asia/Tokyo"]]`,
			"set time zone interval -'3:30' hour to minute", `select current_timezone() => [["-03:30"]]`, "set time zone local", `select current_timezone() => [["+08:00"]]`,
			"set time zone 'Mars/Olympus' => error: CONFIG…"}},
		{"", []string{"set winnow.dialect=hive", "select 7 / 2 => [[3.5]]", "reset", "select 7 / 2 => [[3]]",
			"set session winnow.dialect = 'hive' -- a", "select 7 / 2 => [[3.5]]", "reset /* a */ session winnow.dialect", "select 7 / 2 => [[3]]"}},
		{"", []string{"set hivevar:Day=a,b=c", "set path=/logs", "set max_recursion_depth=x", "set hive.exec.parallel=false => [[true]] warning: hive.exec.parallel has no effect…",
			`select '${Day}', '${path}', '${max_recursion_depth}' => [["a,b=c","/logs","x"]]`}},
		{"Session: winnow.strict=true", []string{
			`select '${env:PATH}', '${system:user.dir}', '${x}' => [["${env:PATH}","${system:user.dir}","${x}"]]`,
			`select '${hiveconf:winnow.dialect}', '${winnow.strict}' => [["${hiveconf:winnow.dialect}","true"]]`,
			"set hivevar:name=PATH", "set hivevar:a=${env:PATH}", "set b=${winnow.dialect}",
			`select '${env:${name}}', '${a}', '${b}' => [["${env:PATH}","${env:PATH}","${winnow.dialect}"]]`,
			"prepare p from select '${env:PATH}', ?", `execute p using '${env:HOME}' => [["${env:PATH}","${env:HOME}"]]`,
			`execute immediate 'select ''${env:PATH}'' a' => [["${env:PATH}"]]`,
			"insert overwrite table log select 1 where '${env:PATH}' = '' => error: UNKNOWN…"}},
		{"Session: max_recursion_depth=5", []string{`set winnow.max.recursion => [["winnow.max.recursion=5"]]`, "set winnow.max.recursion=7",
			`set winnow.max.recursion => [["winnow.max.recursion=7"]]`, "reset session max_recursion_depth", `set winnow.max.recursion => [["winnow.max.recursion=1000"]]`}},
		{"", []string{`set session nonsense = 'x' => [[true]] warning: an option is not applied: no session property "nonsense"…`,
			"set session hive.nonsense = 1 => [[true]] warning: an option is not applied…", "set session winnow.strict = 1 => error: CONFIG…",
			"set session winnow.max.partitions = 'x' => error: CONFIG…", "set session query_max_scan_physical_bytes = '1.5kB'", `set winnow.max.scan.bytes => [["winnow.max.scan.bytes=1536"]]`,
			"set session hive.insert_existing_partitions_behavior = 'OVERWRITE'",
			`set winnow.insert_existing_partitions_behavior => [["winnow.insert_existing_partitions_behavior=OVERWRITE"]]`,
			"set session winnow.compression_codec = 'ZSTD' => [[true]] warning: winnow.compression_codec has no effect in winnow",
			"select 1 => [[1]] warning: winnow.compression_codec has no effect in winnow"}},
		{"Session: nonsense=1", []string{"select 1 => [[1]] warning: an option is not applied: no session property…",
			"reset session nonsense => [[true]] warning: an option is not applied…", "select 1 => [[1]]"}},
		{"Session: nonsense=1,winnow.strict=true", []string{"select 1 => error: CONFIG…"}},
		{"Session: winnow.strict=true", []string{"create temporary table tmp (n int) => error: CONFIG: a temporary table is lost…"}},
		{"Session: winnow.max.partitions=abc", []string{"select 1 => error: CONFIG…"}},
		{"", []string{"-- a\nstart transaction isolation level read committed, read write", "insert into log values (1) => error: UNSUPPORTED: a write inside a transaction…",
			"execute immediate 'insert into log values (?)' using 1 => error: UNSUPPORTED: a write…", "drop table log => error: UNSUPPORTED: a write…",
			"select count(*) from log => [[0]]", "rollback work", "insert into log values (1) => [[1]]", "rollback => error: UNSUPPORTED: cannot roll back: no transaction is open…"}},
		{"", []string{`/* a */ prepare "a b" from select ? + 1 -- b`, `execute "a b" /* c */ using 2 => [[3]]`, `deallocate prepare "a b"`, `execute "a b" using 2 => error: UNKNOWN…`,
			"prepare u from use other", "execute u", `select current_schema => [["other"]]`, "prepare e from execute e", "execute e => error: UNSUPPORTED…"}},
		{"", []string{"create temporary table tmp (n int) => [[0]] warning: a temporary table is lost…",
			"select * from tmp => error: UNKNOWN…", "create temporary macro m(x int) x + 1 => [[0]] warning: a temporary macro is lost…",
			"set role all", "set role admin => error: UNSUPPORTED…", "set path a.b => error: UNSUPPORTED…", "set session authorization bob => error: UNSUPPORTED…"}},
		{"", []string{"selec 1 => error: SYNTAX…", "prepare p from selec 2 => error: SYNTAX…", "execute immediate 'selec 3' => error: SYNTAX…",
			"select count(*) from system.runtime.queries where state = 'FAILED' and query like '%selec %' => [[3]]"}},
		{"Client-Capabilities: PATH,PARAMETRIC_DATETIME", []string{`select timestamp '2024-01-02 03:04:05.123456' => [["2024-01-02 03:04:05.123456"]]`}},
		{"", []string{`select timestamp '2024-01-02 03:04:05.123456' => [["2024-01-02 03:04:05.123"]]`}},
	} {
		c := &client{url: url, headers: map[string]string{}, lists: map[string]map[string]string{"Session": {}, "Prepared-Statement": {}}}
		if name, value, _ := strings.Cut(tt.header, ": "); name == "Session" {
			k, v, _ := strings.Cut(value, "=")
			c.lists[name][k] = v
		} else if name != "" {
			c.headers["X-Trino-"+name] = value
		}
		for _, step := range tt.steps {
			sql, want, given := strings.Cut(step, " => ")
			got := c.run(t, sql)
			begin, open := strings.CutSuffix(want, "…")
			if given && got != want && !(open && strings.HasPrefix(got, begin)) || !given && (strings.Contains(got, "error: ") || strings.Contains(got, "warning: ")) {
				t.Errorf("%s\ngot  %s\nwant %s\nproperties %v", sql, got, want, slices.Sorted(maps.Keys(c.lists["Session"])))
			}
		}
	}
}

// TestTransactionWithoutID: a client that never sends the ID of its transaction is in it all the same, until it ends it.
func TestTransactionWithoutID(t *testing.T) {
	c := &client{url: serve(t), headers: map[string]string{}, lists: map[string]map[string]string{"Session": {}, "Prepared-Statement": {}}}
	for _, step := range []string{"create table log (n int)", "start transaction", "reset", "!insert into log values (1)", "!delete from log", "rollback",
		"insert into log values (2)", "begin", "!drop table log", "commit", "begin", "set autocommit true", "set autocommit true", "drop table log"} {
		c.headers["X-Trino-Transaction-Id"] = noTransaction
		sql, refused := strings.CutPrefix(step, "!")
		got := c.run(t, sql)
		warns := strings.Contains(got, "warning") && !strings.Contains(got, "to the trash")
		if refused != strings.Contains(got, "a write inside a transaction") || !refused && !strings.HasPrefix(got, "[") || warns {
			t.Errorf("%s: %s", step, got)
		}
	}
}

// TestPresto: the response has the headers of the family of the request.
func TestPresto(t *testing.T) {
	a, h := firstPage(t, serve(t), "set session winnow.run.id = 'it''s'", map[string]string{"X-Presto-User": "me"})
	if got := h.Get("X-Presto-Set-Session"); got != "winnow.run.id=it%27s" || a.UpdateType != "SET SESSION" {
		t.Errorf("%q, %+v", got, a)
	}
}
