package answertest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// lookupFamily has conditions between the column v of a log a and that of a list b. Both also have the integers id
// and k. A condition that begins with the name of a dialect is only for that one.
type lookupFamily struct {
	types      []string           // of v
	log, list  func(i int) string // usual values, which match if their numbers are close
	odd        []string           // values that are hard to look up
	conditions []string
}

func numbered(format string) func(int) string {
	return func(i int) string { return fmt.Sprintf(format, i) }
}

// spaced returns times around a change of the clocks in Berlin.
func spaced(step time.Duration) func(int) string {
	return func(i int) string {
		return time.Date(2024, 10, 27, 2, 0, 0, 0, time.UTC).Add(time.Duration(i-5) * step).Format(time.DateTime)
	}
}

var oddTimes = []string{
	"0001-01-03 00:00:00", "9999-12-29 23:59:59", "1969-12-31 23:59:00.5", "1970-01-01 00:00:01.2", "soon",
	"2024-03-31 01:59:30", "2024-03-31 02:00:10", "2024-03-31 03:00:10", "2024-10-27 02:59:59.999", "2024-10-27 03:00:01",
	"2024-10-26 02:30:00", "2024-10-28 02:15:00", "2024-01-31 12:00:00", "2024-02-29 12:00:00", "2024-03-31 11:00:00",
}

var lookupFamilies = map[string]lookupFamily{
	"substrings": {
		types: []string{"string"}, log: numbered("/item%d/"), list: numbered("/item%d/"),
		odd: []string{"", "%", "/ITEM1/", "/it_m2", `abc\%d`, "abc%d", `abc\xd`, "abc!%d", "abc!!d", "abc!d", "ŻÓŁW", "żółw",
			"\u212aelvin", "kelvin", "ab\xffcd", "AB\ufffdCD", "abcX%d"},
		conditions: []string{
			"a.v like b.v || '%'", "a.v like b.v escape '!'", "a.v ilike '%' || b.v", "a.v ilike b.v escape 'X'",
			"strpos(a.v, b.v) > 0", "strpos(a.v, b.v) = 1", "0 < instr(a.v, b.v)", "locate(b.v, a.v, 1) <> 0",
			"position(b.v in a.v) >= 1", "starts_with(a.v, b.v)", "ends_with(a.v, b.v) = true", "contains(a.v, b.v)",
			"a.v like b.v or a.id = b.id", "lower(a.v) like lower(b.v) and a.id >= b.id",
		},
	},
	"networks": {
		types: []string{"string"},
		log:   func(i int) string { return fmt.Sprintf([]string{"10.0.%d.255", "2001:db8::%x:0"}[i%2], i) },
		list:  func(i int) string { return fmt.Sprintf([]string{"10.0.%d.0/24", "2001:db8::%x:0/112"}[i%2], i) },
		odd: []string{"", "10.0.0.0/33", "0.0.0.0/0", "::/0", "10.0.3.9/22", "10.0.2.255/32", "::ffff:10.0.0.0/104",
			"8000::/1", "2001:db8::/64", "2001::/16", "::ffff:10.0.2.1", "fe80::1", "fe80::1%eth0", "::", "255.255.255.255"},
		conditions: []string{
			"ip_in_cidr(a.v, b.v)", "athena: contains(b.v, cast(a.v as ipaddress))",
			"athena: contains(b.v, try_cast(a.v as ipaddress))", "athena: try(contains(b.v, cast(a.v as ipaddress)))",
			"athena: regexp_like(b.v, '/(.|[126].+|32)$') and contains(b.v, try_cast(a.v as ipaddress))",
		},
	},
	"elements": {
		types: []string{"string"}, log: numbered("%d"), list: numbered("%[1]d,-%[1]d,%[1]d"),
		odd: []string{"", ",", "1,,2", "NaN", "NaN,NaN,0,-0.0", "-0.0", "x"},
		conditions: []string{
			"contains(split(b.v, ','), a.v)", "array_contains(split(a.v, ','), cast(b.id as varchar(9)))",
			"array_position(split(b.v, ','), a.v) > 0", "find_in_set(a.v, b.v) > 0 and a.id >= b.id",
			"contains(transform(split(b.v, ','), x -> try_cast(x as double)), try_cast(a.v as double))",
			"athena: contains(array[b.id, b.k - 9, null], a.id)",
		},
	},
	"numbers": {
		types: []string{"int", "bigint", "smallint", "double", "float", "decimal(38,1)"},
		log:   numbered("%d0"), list: numbered("%d3"),
		odd: []string{"2147483647", "-2147483648", "2000000000", "-200000000", "32767", "-32768", "9223372036854775807",
			"-9223372036854775808", "9007199254740993", "9007199254740996", "NaN", "Infinity", "-Infinity", "0.1", "-2.9"},
		conditions: []string{
			"abs(a.v - b.v) <= 3", "b.v - a.v = 3", "b.v >= a.v and 5 > b.v - a.v", "abs(a.v - b.v) < b.k + 3",
			"(a.v - b.v) / 8 between -1 and 0", "-(a.v - b.v) * 2 + 1 between 0 and 7", "floor((b.v - a.v) / 4e0) = 0",
			"abs(cast(a.v - b.v as int)) < 4", "round(abs(a.v - b.v) / 7.0) < 1", "hive: ceil((a.v - b.v) div 4) = 0",
		},
	},
	"minutes": {
		types: []string{"timestamp"}, log: spaced(50 * time.Second), list: spaced(51 * time.Second), odd: oddTimes,
		conditions: []string{
			"date_diff('minute', b.v, a.v) between 0 and 1", "abs(date_diff('second', a.v, b.v)) <= 60",
			"a.id > b.id and a.v >= b.v and a.v - b.v < interval '1' minute", "abs(to_milliseconds(a.v - b.v)) < 60000",
			"abs(to_unixtime(a.v) - to_unixtime(b.v)) < 60", "{fn timestampdiff(SQL_TSI_MINUTE, a.v, b.v)} = 0",
			"athena: date_diff('minute', with_timezone(a.v, 'Europe/Berlin'), b.v) = 0",
			"athena: with_timezone(a.v, 'Europe/Berlin') - b.v between interval '0' second and interval '1' minute",
		},
	},
	"times in strings": {
		types: []string{"string"}, log: spaced(time.Minute), list: spaced(time.Minute), odd: oddTimes,
		conditions: []string{"hive: (unix_timestamp(a.v) - unix_timestamp(b.v)) / 60 between 0 and 1"},
	},
	"days": {
		types: []string{"timestamp", "date"}, log: spaced(600 * time.Hour), list: spaced(601 * time.Hour), odd: oddTimes,
		conditions: []string{
			"datediff(a.v, b.v) between -1 and 6", "date_diff('month', a.v, b.v) = 1", "abs(months_between(a.v, b.v)) <= 1",
			"athena: date_diff('day', cast(a.v as timestamp with time zone), b.v) = 1",
		},
	},
}

var joinForms = []string{
	"select a.id, b.id from a join b on %s", "select a.id, b.id from b, a where %s",
	"select a.id, b.id from a left join b on %s", "select a.id, b.id from b left join a on %s",
	"select a.id, b.id from a right join b on %s", "select a.id, b.id from b right join a on %s",
	"select a.id, b.id from a full join b on %s", "select a.id, b.id from b full join a on %s",
	"select id from a where exists (select 1 from b where %s)", "select id from b where exists (select 1 from a where %s)",
	"select id from a where not exists (select 1 from b where %s)",
	"select id from b where not exists (select 1 from a where %s)",
}

// eachLookup calls test for each condition in each dialect, with tables whose values the function column returns.
func eachLookup(t *testing.T, rnd *rand.Rand, column func(f lookupFamily, isLog bool) []string,
	test func(conn *coord.Conn, cond string),
) {
	dir := t.TempDir()
	conn := enginetest.Connect(t, dir)
	run := func(format string, args ...any) { enginetest.SortedRows(t, conn, fmt.Sprintf(format, args...)) }
	run("set winnow.cache = false")
	run("set time zone 'Europe/Berlin'")
	for n, name := range slices.Sorted(maps.Keys(lookupFamilies)) {
		f := lookupFamilies[name]
		typ := f.types[rnd.IntN(len(f.types))]
		for _, table := range []string{"a", "b"} {
			file := txtar.File{Name: fmt.Sprintf("%s%d/rows", table, n)}
			for id, v := range column(f, table == "a") {
				file.Data = fmt.Appendf(file.Data, "%d\x01%d\x01%s\n", id, rnd.IntN(2), v)
			}
			enginetest.Write(t, dir, file)
			run("drop table if exists %s", table)
			run("create external table %s (id int, k int, v %s) location '%s/%[1]s%[4]d'", table, typ, dir, n)
		}
		for _, dialect := range []string{"athena", "hive"} {
			run("set winnow.dialect = %s", dialect)
			for _, cond := range f.conditions {
				if cond = strings.TrimPrefix(cond, dialect+": "); !strings.Contains(cond, ": ") {
					test(conn, cond)
					test(conn, "a.k = b.k and ("+cond+")")
				}
			}
		}
	}
}

func (f lookupFamily) usual(isLog bool, i int) string {
	if isLog {
		return f.log(i)
	}
	return f.list(i)
}

// TestDeclaredTraitsInJoins checks what functions imply: rows, errors and warnings are those of testing all pairs.
func TestDeclaredTraitsInJoins(t *testing.T) {
	for seed := range scaletest.Count(t, uint64(2)) {
		rnd := rand.New(rand.NewPCG(seed, 3))
		column := func(f lookupFamily, isLog bool) (values []string) {
			for range 40 + rnd.IntN(200) {
				values = append(values, f.usual(isLog, rnd.IntN(30)))
			}
			for range []int{40, 1}[seed%2] { // with few, more statements succeed
				values[rnd.IntN(len(values))] = f.odd[rnd.IntN(len(f.odd))]
			}
			return append(values, `\N`)
		}
		eachLookup(t, rnd, column, func(conn *coord.Conn, cond string) {
			sql := fmt.Sprintf(joinForms[rnd.IntN(len(joinForms))], cond)
			want, wantProblems := joinOutcome(t, conn, "joinsearch,joinside", sql)
			got, problems := joinOutcome(t, conn, "", sql)
			// EXISTS stops at the first match, so its errors and warnings depend on the order of the candidates.
			if strings.Contains(sql, "exists") {
				if problems == "error" || wantProblems == "error" {
					return
				}
				problems = wantProblems
			}
			if got != want || problems != wantProblems {
				t.Errorf("seed %d: %s: %d rows and %q, want %d and %q", seed, sql,
					strings.Count(got, "\n"), problems, strings.Count(want, "\n"), wantProblems)
			}
		})
	}
}

// joinOutcome returns the sorted rows of a query, and "error" or the codes of its warnings.
func joinOutcome(t *testing.T, conn *coord.Conn, rulesOff, sql string) (rows, problems string) {
	enginetest.SortedRows(t, conn, "set winnow.rules.off="+rulesOff)
	rows, summary, err := enginetest.Rows(conn, sql)
	if err != nil {
		if diag.KindOf(err) != diag.BadValue {
			t.Errorf("%s: %v", sql, err)
		}
		return "", "error"
	}
	var codes []string
	for _, w := range summary.Stats.CodedWarnings {
		codes = append(codes, w.Code)
	}
	slices.Sort(codes)
	return enginetest.Sort(rows), strings.Join(slices.Compact(codes), " ")
}

// TestLookupsTestFewPairs: in every kind of join, a row of the log has a few candidates among the 200 of the list.
func TestLookupsTestFewPairs(t *testing.T) {
	const logRows, listRows = 1000, 200
	column := func(f lookupFamily, isLog bool) (values []string) {
		for i := range map[bool]int{true: logRows, false: listRows}[isLog] {
			values = append(values, f.usual(isLog, i%listRows))
		}
		return values
	}
	turn := 0
	eachLookup(t, rand.New(rand.NewPCG(1, 3)), column, func(conn *coord.Conn, cond string) {
		for range 5 { // the conditions of a family take the forms in turn
			turn++
			sql := fmt.Sprintf(joinForms[turn%len(joinForms)], cond)
			_, summary, err := enginetest.Rows(conn, sql)
			if pairs := pairsOf(summary); err != nil || pairs == 0 || pairs > 6*logRows {
				t.Errorf("%s: %d pairs, %v", sql, pairs, err)
			}
		}
	})
}

// A malformed address that the condition guards against must not bring back all pairs.
func TestLookupsSurviveMalformedValues(t *testing.T) {
	conn := enginetest.Connect(t, t.TempDir())
	enginetest.SortedRows(t, conn, "set winnow.dialect = athena")
	const query = `select count(*)
		from (select n, format('10.0.%d.1', n) as ip from unnest(sequence(1, 300)) t(n)) a
		join (select n, format('10.0.%d.0/24', n) as cidr from unnest(sequence(1, 200)) t(n)) b on `
	for _, cond := range []string{
		"try(contains(cidr, cast(ip as ipaddress)))",
		"coalesce(try(contains(cidr, cast(ip as ipaddress))), false)",
		"a.n between b.n and b.n + 1 and contains(cidr, cast(ip as ipaddress))",
	} {
		rows, summary, err := enginetest.Rows(conn, query+cond)
		if pairs := pairsOf(summary); err != nil || rows != "200\n" || pairs > 400 {
			t.Errorf("%s: %q after %d pairs, %v", cond, rows, pairs, err)
		}
	}
}

func TestExistsStopsBeforeAMalformedNetwork(t *testing.T) {
	conn := enginetest.Connect(t, t.TempDir())
	enginetest.SortedRows(t, conn, "set winnow.dialect = athena")
	const query = `select count(*) from unnest(sequence(1, 200)) a(n) where exists (
		select 1 from (select if(k = 20, 'none', format('%d.0.0.0/8', k)) as cidr from unnest(sequence(1, 20)) t(k))
		where contains(cidr, cast(format('1.0.0.%d', n) as ipaddress)))`
	if rows := enginetest.SortedRows(t, conn, query); strings.TrimSpace(rows) != "200" {
		t.Errorf("got %q", rows)
	}
}

func TestLookupsWarnOfUnreadableStrings(t *testing.T) {
	conn := enginetest.Connect(t, t.TempDir())
	const query = `select count(*) from (select explode(sequence(1, 99)) as n) a
		left join (select explode(split('1,2,3,4,5,6,7,8,9,1x', ',')) as s) b on abs(n - s) < 1`
	for guard, warns := range map[string]bool{"": true, " and length(s) * n = n": false} {
		if _, problems := joinOutcome(t, conn, "joinside", query+guard); (problems != "") != warns {
			t.Errorf("with %q, the warnings are %q", guard, problems)
		}
	}
}

func pairsOf(s coord.Summary) (pairs int64) {
	for _, node := range s.Stats.GetNodes() {
		pairs += node.Pairs
	}
	return pairs
}

func TestExplainTellsOfAllPairs(t *testing.T) {
	conn := enginetest.Connect(t, t.TempDir())
	enginetest.SortedRows(t, conn, "create table t (n int, s string)")
	for cond, want := range map[string]bool{
		"a.s like b.s": false, "abs(a.n - b.n) < 5": false, "a.n = b.n or a.s = b.s": false, "a.n = b.n": false,
		"a.s rlike b.s": true, "abs(a.n - b.n) > 5": true, "a.n = b.n or a.s <> b.s": true, "instr(a.s, b.s) >= 0": true,
		"a.s not like b.s and a.n > 1": true, "a.n < b.n + rand()": true,
	} {
		plan := enginetest.SortedRows(t, conn, "explain select * from t a left join t b on "+cond)
		if strings.Contains(plan, "testing all pairs") != want {
			t.Errorf("%s:\n%s", cond, plan)
		}
	}
}
