package enginetest_test

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// archive is a store in memory that counts listings and opened files.
type archive struct {
	connectors.Store
	files            []archived // sorted by path
	listings, opened atomic.Int64
}

type archived struct{ path, text string }

func (a *archive) find(path string) int {
	at, _ := slices.BinarySearchFunc(a.files, path, func(f archived, p string) int { return strings.Compare(f.path, p) })
	return at
}

func (a *archive) list(folder string, deep bool) iter.Seq2[connectors.Object, error] {
	folder = strings.TrimSuffix(folder, "/") + "/"
	return func(yield func(connectors.Object, error) bool) {
		a.listings.Add(1)
		for i := a.find(folder); i < len(a.files) && strings.HasPrefix(a.files[i].path, folder); {
			o := connectors.Object{Path: a.files[i].path, Size: int64(len(a.files[i].text)), ETag: "1"}
			if name, _, below := strings.Cut(o.Path[len(folder):], "/"); below && !deep {
				o, i = connectors.Object{Path: folder + name + "/"}, a.find(folder+name+"0")
			} else {
				i++
			}
			if !yield(o, nil) {
				return
			}
		}
	}
}

func (a *archive) List(_ context.Context, folder string) iter.Seq2[connectors.Object, error] {
	if i := a.find(folder); i < len(a.files) && a.files[i].path == folder { // inference lists single files
		return func(yield func(connectors.Object, error) bool) {
			yield(connectors.Object{Path: folder, Size: int64(len(a.files[i].text)), ETag: "1"}, nil)
		}
	}
	return a.list(folder, true)
}

func (a *archive) ListDir(_ context.Context, folder string) iter.Seq2[connectors.Object, error] {
	return a.list(folder, false)
}

func (a *archive) OpenRange(_ context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	a.opened.Add(1)
	return io.NopCloser(bytes.NewReader([]byte(a.files[a.find(o.Path)].text[off : off+n]))), nil
}

// serve returns an engine that finds the archive at s3://.
func (a *archive) serve(t *testing.T, cl instance.Cluster) *instance.Engine {
	slices.SortFunc(a.files, func(x, y archived) int { return strings.Compare(x.path, y.path) })
	e := enginetest.Open(t, enginetest.Config(t.TempDir()), cl)
	e.Set.Stores["s3"] = a
	return e
}

// uncached returns a connection of a user on which only pruning skips files.
func uncached(t *testing.T, e *instance.Engine, user string) *coord.Conn {
	conn := e.Coord.Connect(user)
	t.Cleanup(func() { instance.Close(conn) })
	enginetest.SortedRows(t, conn, "set winnow.cache=false")
	return conn
}

// TestTimeFiltersListLittle counts the requests for an hour of five years of hourly folders. Each folder has one row, at half past.
func TestTimeFiltersListLittle(t *testing.T) {
	a := &archive{}
	for at := time.Date(2020, 1, 1, 0, 30, 0, 0, time.UTC); at.Year() < 2025; at = at.Add(time.Hour) {
		a.files = append(a.files, archived{"s3://b/t/" + at.Format("year=2006/month=01/day=02/hour=15/a"), at.Format(time.DateTime) + "\n"})
	}
	rules, err := privileges.ParseRules([]byte(`{"tables": [{"user": "clerk", "table": "found", "filter": "year <> '2020'"},
		{"user": "guest", "table": "found", "columns": [{"name": "ts", "mask": "ts - interval '40' day"}]},
		{"user": "blind", "table": "found", "columns": [{"name": "ts", "mask": "if(hour = '10', timestamp '1999-01-01 00:00:00', ts)"}]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	policy := &privileges.Policy{Admins: []string{"root"}, Rules: rules}
	e := a.serve(t, instance.Cluster{Rights: func() *privileges.Policy { return policy }})
	e.Machine.Now = func() time.Time { return time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC) }
	const definition = ` (ts timestamp) partitioned by (year string, month string, day string, hour string) location 's3://b/t'
		tblproperties ('winnow.time.column'='ts', 'winnow.require.partition.filter'='true'`
	projection := ", 'projection.enabled'='true'"
	for _, c := range [][2]string{{"year", "2020,2024"}, {"month", "1,12"}, {"day", "1,31"}, {"hour", "0,23"}} {
		projection += fmt.Sprintf(", 'projection.%[1]s.type'='integer', 'projection.%[1]s.range'='%[2]s', 'projection.%[1]s.digits'='2'", c[0], c[1])
	}
	root := uncached(t, e, "root")
	for _, sql := range []string{
		"create external table found" + definition + ")", "create external table projected" + definition + projection + ")",
		"create view v as select ts + interval '2' hour as later from found", "grant select on table found to user clerk, user guest, user blind",
	} {
		enginetest.SortedRows(t, root, sql)
	}
	for _, test := range []struct {
		user, from       string
		params           []expr.Expr
		rows             int
		listings, opened int64
	}{
		{"root", "found where ts >= '2022-06-15 10:00:00' and ts < '2022-06-15 11:00:00'", nil, 1, 7, 3},
		{"root", "found where ts between '2022-06-15 10:00:00' and '2022-06-15 11:00:00'", nil, 1, 8, 4},
		{"root", "found where ts between '2022-06-15 23:20:00' and '2022-06-16 00:20:00'", nil, 1, 9, 4},
		{"root", "found where ts between '2022-06-30 23:20:00' and '2022-07-01 00:20:00'", nil, 1, 10, 4},
		{"root", "found where ts between '2022-12-31 23:20:00' and '2023-01-01 00:20:00'", nil, 1, 11, 4},
		{"root", "found where ts > now() - interval '1' hour", nil, 1, 6, 2},
		{"root", "found where ts >= ? and ts < ?", []expr.Expr{expr.String("2022-06-15 10:00:00"), expr.String("2022-06-15 11:00:00")}, 1, 7, 3},
		{"root", "found where date_trunc('hour', from_utc_timestamp(ts, 'Europe/Berlin')) = '2022-06-15 10:00:00'", nil, 1, 7, 3},
		{"root", "projected where ts between '2022-06-15 23:20:00' and '2022-06-16 00:20:00'", nil, 1, 7, 4},
		{"root", "v where later >= '2022-06-15 10:00:00' and later < '2022-06-15 11:00:00'", nil, 1, 7, 3},
		{"clerk", "found where date_trunc('hour', ts) = '2022-06-15 10:00:00'", nil, 1, 7, 3},
		{"guest", "found where ts >= '2022-06-15 10:00:00' and ts < '2022-06-15 11:00:00'", nil, 1, 7, 3},
		{"blind", "found where ts < '2000-01-01' and year = '2022' and month = '06' and day = '15'", nil, 1, 28, 24},
	} {
		conn := uncached(t, e, test.user)
		a.listings.Store(0)
		a.opened.Store(0)
		res, err := conn.Query(t.Context(), "select * from "+test.from, test.params...)
		if err != nil {
			t.Fatalf("%s: %v", test.from, err)
		}
		rows, err := enginetest.ReadRows(res)
		if err = cmp.Or(err, res.Close()); err != nil || strings.Count(rows, "\n") != test.rows || a.listings.Load() > test.listings || a.opened.Load() > test.opened {
			t.Errorf("%s: %s: %d listings and %d files, want %d and %d; rows %q, %v", test.user, test.from, a.listings.Load(), a.opened.Load(), test.listings, test.opened, rows, err)
		}
	}
}

// timeTable is a table with a time column ts, a number n and a unique id.
type timeTable struct {
	column, keys, props string
	folder              string                                 // as a layout of Go
	write               func(r *rand.Rand, t time.Time) string // a value of ts
	zone                *time.Location                         // of the folders
	hive, athena        []string                               // expressions that give the time
	raw                 func(t time.Time) string               // a constant to compare ts with
}

func oneOf[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

func timeTables(berlin *time.Location) []timeTable {
	quoted := func(layout string) func(time.Time) string {
		return func(t time.Time) string { return "'" + t.Format(layout) + "'" }
	}
	in := func(layout string, zones ...*time.Location) func(*rand.Rand, time.Time) string {
		return func(r *rand.Rand, t time.Time) string { return t.In(oneOf(r, zones...)).Format(layout) }
	}
	anyText := func(r *rand.Rand, t time.Time) string {
		if r.IntN(2) == 0 {
			return t.Format(oneOf(r, time.DateTime, time.DateOnly, "2006-01-02T15:04:05.000", "2006-01-02T15:04:05.999Z"))
		}
		return in(oneOf(r, time.RFC3339, "2006-01-02 15:04:05.999-0700"), berlin, time.FixedZone("", -11*3600), time.FixedZone("", 13*3600+2700))(r, t)
	}
	plain := []string{"ts"}
	parsed, tried := []string{"cast(ts as timestamp)", "from_iso8601_timestamp(ts)", "cast(from_unixtime(unix_timestamp(ts)) as timestamp)", "cast(substr(ts, 1, 19) as timestamp)"},
		[]string{"try_cast(ts as timestamp)", "try_cast(ts as date)", "try_cast(ts as timestamp with time zone)"}
	parsed = append(parsed, `to_timestamp(ts, "yyyy-MM-dd'T'HH:mm:ssXXX")`, "date_parse(ts, '%Y-%m-%dT%T.%fZ')",
		"to_timestamp(unix_timestamp(replace(replace(ts, 'T', ' '), 'Z', '')))")
	tried = append(tried, "try(parse_datetime(ts, 'yyyy-MM-dd''T''HH:mm:ssZ'))", "try(cast(replace(ts, 'T', ' ') as timestamp))")
	return []timeTable{
		{"timestamp", "year string, month string, day string, hour string", "", "year=2006/month=01/day=02/hour=15", in(time.DateTime, time.UTC), time.UTC, plain, plain, quoted(time.DateTime)},
		{"timestamp", "year int, month int, day int, hr int", ", 'winnow.time.zone'='Europe/Berlin'", "year=2006/month=1/day=2/hr=15", in(time.DateTime, time.UTC, berlin), berlin,
			plain, plain, quoted(time.DateTime)},
		{"date", "dt int", "", "dt=20060102", in(time.DateOnly, time.UTC), time.UTC, plain, []string{"cast(ts as timestamp)"}, quoted(time.DateOnly)},
		{"string", "dt string, hour string", "", "dt=2006-01-02/hour=15", anyText, time.UTC, parsed, tried, quoted(time.DateTime)},
		{"string", "ds string", ", 'winnow.time.example'='2024-01-01T00:00:00Z'", "ds=2006-01-02-15", in(time.RFC3339Nano, time.UTC), time.UTC, parsed,
			[]string{"from_iso8601_timestamp(ts)"}, quoted(time.RFC3339)},
		{"string", "p string", ", 'winnow.time.pattern'='dd.MM.yyyy_HH'", "p=02.01.2006_15", in(time.RFC3339, berlin, time.FixedZone("", -8*3600)), time.UTC, parsed,
			[]string{"from_iso8601_timestamp(ts)"}, quoted("2006-01-02T15")},
		{"bigint", "dt date, hour int", "", "dt=2006-01-02/hour=15", func(r *rand.Rand, t time.Time) string { return fmt.Sprint(oneOf(r, t.Unix(), t.UnixMilli())) }, time.UTC,
			[]string{"from_unixtime_ms(ts)", "cast(from_unixtime(ts) as timestamp)"}, []string{"from_unixtime(ts / 1000)"}, func(t time.Time) string { return fmt.Sprint(t.Unix()) }},
		{"bigint", "dt string", ", 'winnow.time.example'='1700000000000'", "dt=2006010215", func(_ *rand.Rand, t time.Time) string { return fmt.Sprint(t.UnixMilli()) }, time.UTC,
			[]string{"from_unixtime_ms(ts)", "cast(from_unixtime(ts div 1000) as timestamp)"}, []string{"from_unixtime(ts / 1000.0, 'Europe/Berlin')"},
			func(t time.Time) string { return fmt.Sprint(t.UnixMilli()) }},
	}
}

// someHour returns a time near New Year or a change of the clocks.
func someHour(r *rand.Rand) time.Time {
	base := oneOf(r, time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(2024, 3, 31, 1, 0, 0, 0, time.UTC), time.Date(2024, 10, 27, 1, 0, 0, 0, time.UTC))
	return base.Add(time.Duration(oneOf(r, r.IntN(7)-3, r.IntN(60)-30)) * time.Hour)
}

// predicate returns a random condition on the table.
func (tt timeTable) predicate(r *rand.Rand, athena bool, depth int) string {
	if depth > 0 {
		a, b := tt.predicate(r, athena, depth-1), tt.predicate(r, athena, r.IntN(depth))
		return oneOf(r, "("+a+" and "+b+")", "("+a+" and "+b+")", "("+a+" or "+b+")", "not ("+a+")")
	}
	at := someHour(r).Add(oneOf(r, 0, 0, -time.Second, 30*time.Minute))
	op, stamp := oneOf(r, " = ", " <> ", " < ", " <= ", " > ", " >= ", " < ", " >= "), "timestamp '"+at.Format(time.DateTime)+"'"
	x := oneOf(r, tt.hive...)
	shifts := []string{"%s", "%s", "date_trunc('day', %s)", "(%s + interval '90' minute)", "cast(%s as date)", "date_add('hour', -3, %s)", "(%s at time zone 'America/New_York')"}
	if athena {
		x = oneOf(r, tt.athena...)
		if strings.HasSuffix(x, "date)") {
			shifts = shifts[:1]
		}
	} else {
		shifts = append(shifts, "from_utc_timestamp(%s, 'Europe/Berlin')", "to_utc_timestamp(%s, 'Europe/Berlin')", "to_date(%s)")
	}
	x = fmt.Sprintf(oneOf(r, shifts...), x)
	switch r.IntN(12) {
	case 0:
		return "n" + op + strconv.Itoa(r.IntN(4))
	case 1:
		key, value, _ := strings.Cut(oneOf(r, strings.Split(at.Format(tt.folder), "/")...), "=")
		return key + op + "'" + value + "'"
	case 2:
		return oneOf(r, "ts", x) + oneOf(r, " is null", " is not null")
	case 3, 4:
		return "ts" + op + tt.raw(at)
	case 5:
		return x + oneOf(r, "", " not") + " between " + stamp + " and " + stamp + " + interval '1' hour"
	case 6:
		return fmt.Sprintf("%[1]s(%s)%s%[1]s(%[4]s)", oneOf(r, "month", "day", "hour"), x, op, stamp)
	case 7:
		return fmt.Sprintf("date_diff('%s', %s, %s)%s1", oneOf(r, "hour", "day"), x, stamp, op)
	}
	return x + op + stamp
}

// TestPruningChangesNoResult asks random conditions with and without pruning.
func TestPruningChangesNoResult(t *testing.T) {
	predicates := scaletest.Count(t, 100)
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	a, r, tables, id := &archive{}, rand.New(rand.NewPCG(1, 2)), timeTables(berlin), 0
	for i, tt := range tables {
		texts := map[string]string{}
		for k := range 24 {
			hour := someHour(r)
			folder := hour.In(tt.zone).Format(tt.folder)
			if key, rest, _ := strings.Cut(folder, "="); k < 2 { // its rows may have any time
				folder = key + "=" + []string{"__HIVE_DEFAULT_PARTITION__", "0"}[k] + strings.TrimLeft(rest, "0123456789-._")
			}
			for _, late := range []time.Duration{-time.Hour, 0, time.Duration(r.IntN(3600_000)) * time.Millisecond, 2*time.Hour - time.Millisecond} {
				id++
				texts[folder] += fmt.Sprintf("%s\x01%d\x01%d\n", oneOf(r, `\N`, tt.write(r, hour.Add(late)), tt.write(r, hour.Add(late)), tt.write(r, hour.Add(late))), r.IntN(4), id)
			}
		}
		for folder, text := range texts {
			a.files = append(a.files, archived{fmt.Sprintf("s3://b/t%d/%s/a", i, folder), text})
		}
	}
	e := a.serve(t, instance.Cluster{})
	with, without := uncached(t, e, "me"), uncached(t, e, "me")
	enginetest.SortedRows(t, without, "set winnow.rules.off=prunepartitions")
	for i, tt := range tables {
		enginetest.SortedRows(t, with, fmt.Sprintf("create external table t%d (ts %s, n int, id int) partitioned by (%s) location 's3://b/t%[1]d' tblproperties ('winnow.time.column'='ts'%[4]s)",
			i, tt.column, tt.keys, tt.props))
		if i%2 == 1 {
			enginetest.SortedRows(t, with, fmt.Sprintf("alter table t%d recover partitions", i))
		}
	}
	pruned, athena := 0, false
	for seed := range predicates {
		r, i := rand.New(rand.NewPCG(uint64(seed), 3)), seed%len(tables)
		if seed%25 == 0 {
			athena = seed/25%3 == 2
			zone := oneOf(r, "UTC", "Europe/Berlin", "America/Los_Angeles")
			for _, conn := range []*coord.Conn{with, without} {
				enginetest.SortedRows(t, conn, "set winnow.dialect="+map[bool]string{true: "athena", false: "hive"}[athena])
				enginetest.SortedRows(t, conn, "set time zone '"+zone+"'")
			}
		}
		sql := fmt.Sprintf("select id from t%d where %s", i, tables[i].predicate(r, athena, r.IntN(3)))
		want, all, err := enginetest.Rows(without, sql)
		if err != nil {
			t.Fatalf("seed %d: %s: %v", seed, sql, err)
		}
		got, some, err := enginetest.Rows(with, sql)
		if err != nil || enginetest.Sort(got) != enginetest.Sort(want) {
			t.Fatalf("seed %d, in %v: %s: %d rows, without pruning %d; %v", seed, with.Session.Zone(), sql, strings.Count(got, "\n"), strings.Count(want, "\n"), err)
		}
		if some.PartitionsKept < all.PartitionsKept {
			pruned++
		}
	}
	if t.Logf("%d of %d conditions removed partitions", pruned, predicates); pruned*2 < predicates {
		t.Error("that is too few")
	}
}
