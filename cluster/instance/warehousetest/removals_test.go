package warehousetest

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

func TestReceipts(t *testing.T) {
	const (
		moved   = "moved 2 files (4 bytes) of default.t to the trash: "
		twoDays = moved + "2 partitions, day=9 to day=10; "
		undo    = "replaced by nothing; to get them back, run UNDELETE FROM default.t ENTRY '…'"
	)
	for sql, want := range map[string]string{
		"delete from t where day > 1":            twoDays + undo,
		"alter table t drop partition (day > 1)": twoDays + undo,
		"truncate table t partition (day = 1)":   moved + "1 partition, day=1; " + undo,
		"delete from t where day > 10":           "",
		"insert into t values (5, 1)":            "",
		"insert overwrite table t values (5, 2)": "",

		"insert overwrite table t values (5, 9), (6, 10), (7, 10)": twoDays + "replaced by 2 files (6 bytes, 3 rows)",
		"alter table t partition (day = 1) concatenate": moved +
			"1 partition, day=1; replaced by 1 file with the same rows",
		"load data local inpath '@/in' overwrite into table t partition (day = 1)": moved +
			"1 partition, day=1; replaced by 1 file (2 bytes)",
		"drop table t": "moved 4 files (8 bytes) of default.t to the trash: 3 partitions, day=1 to day=10; " +
			"replaced by nothing; to get them back, run UNDROP TABLE default.t",
		"insert overwrite directory '@/out' select 2": "moved 1 file (2 bytes) of @/out to the trash: written on …; " +
			"replaced by 1 file (2 bytes, 1 row)",
	} {
		shared, p := filepath.ToSlash(t.TempDir()), processIn(t, t.TempDir())
		p.deliver(shared+"/in", "5\n")
		p.do(`create table t (a int) partitioned by (day int) stored as textfile; insert into t values (1, 1), (3, 9), (4, 10);
			insert into t values (2, 1); insert overwrite directory '` + shared + `/out' select 1;
			set winnow.strict=true; set winnow.merge.min.age=0`)
		got := strings.ReplaceAll(p.receipt(strings.ReplaceAll(sql, "@", shared)), shared, "@")
		if got = regexp.MustCompile(`(ENTRY '|written on )[-\w]+`).ReplaceAllString(got, "$1…"); got != want {
			t.Errorf("%s:\n got %s\nwant %s", sql, got, want)
		}
	}
}

// TestFloor removes each partition in turn, in a session in Tokyo, where the floor is on the next day.
func TestFloor(t *testing.T) {
	keep := time.Since(time.Date(2026, 10, 11, 20, 30, 0, 0, time.UTC))
	for _, c := range []struct{ columns, properties, removable, kept string }{
		{"day string", "", "day=2026-10-10 day=unknown day=0024-01-05", "day=2026-10-11 day=2027-01-04 day=2030-01-01"},
		{"day date", "", "day=2026-10-10", "day=2026-10-11"},
		{"dt int", "", "dt=20261010", "dt=20261011"},
		{"day string, hour string", "", "day=2026-10-11/hour=19", "day=2026-10-11/hour=20 day=2027-01-04/hour=x"},
		{"tenant string, day string", "", "tenant=a/day=2026-10-10", "tenant=a/day=2026-10-11"},
		{"year int, month int, day int", "", "year=2026/month=10/day=10", "year=2026/month=10/day=11"},
		{"year int, month int", "", "year=2026/month=9", "year=2026/month=10"},
		{"day string", ", 'winnow.time.zone'='Pacific/Kiritimati'", "day=2026-10-11", "day=2026-10-12"},
		{"day string", ", 'winnow.time.pattern'='dd-MM-yyyy'", "day=31-12-2025 day=10-10-2026", "day=01-01-2027"},
		{"day string", "", "", "day=31-12-2025 day=01-01-2027"},
		{"region string", "", "", "region=eu"},
	} {
		t.Run(c.columns, func(t *testing.T) {
			shared, p := filepath.ToSlash(t.TempDir()), processIn(t, t.TempDir())
			for _, folder := range strings.Fields(c.removable + " " + c.kept) {
				p.deliver(shared+"/t/"+folder+"/a", "1\n")
			}
			p.do(fmt.Sprintf("create table t (a int) partitioned by (%s) stored as textfile location '%s/t'", c.columns, shared))
			p.tells(fmt.Sprintf("alter table t set tblproperties ('winnow.keep'='%.0fs'%s)", keep.Seconds(), c.properties), "")
			p.do("msck repair table t; set time zone 'Asia/Tokyo';" + forced)
			before, refusal := p.contents(shared+"/t"), "which protects"
			if c.removable == "" {
				refusal = "winnow.time.pattern"
			}
			p.fails("delete from t", refusal)
			p.fails("truncate table t", refusal)
			for _, spec := range partitionSpecs(c.kept) {
				p.fails("alter table t drop partition ("+spec+")", refusal)
				p.fails("truncate table t partition ("+spec+")", refusal)
				p.fails("delete from t where "+strings.ReplaceAll(spec, ",", " and "), refusal)
			}
			if left := p.contents(shared + "/t"); len(left) != len(before) {
				t.Errorf("refused statements have left %v", left)
			}
			for _, spec := range partitionSpecs(c.removable) {
				p.do("delete from t where " + strings.ReplaceAll(spec, ",", " and "))
			}
			if left := p.contents(shared + "/t"); len(left) != len(strings.Fields(c.kept)) {
				t.Errorf("the table has %v", left)
			}
		})
	}
}

// partitionSpecs turns names such as a=1/b=2 into a='1',b='2'.
func partitionSpecs(names string) []string {
	return strings.Fields(strings.ReplaceAll(regexp.MustCompile(`=([^/ ]+)`).ReplaceAllString(names, "='$1'"), "/", ","))
}

func TestCutoffSparesRecentDaysWithoutACentury(t *testing.T) {
	p, now := processIn(t, t.TempDir()), time.Now()
	p.do(fmt.Sprintf("create table t (a int) partitioned by (day string); insert into t values (1, '2020-01-01'), (2, '00%s')",
		now.Format("06-01-02")))
	p.fails("delete from t where day < '"+now.AddDate(0, 0, -90).Format(time.DateOnly)+"'", "begins with its full year")
}

func TestDeleteNamesFilesThatStayBehind(t *testing.T) {
	const projected = "tblproperties ('projection.enabled'='true', 'projection.day.type'='integer', " +
		"'projection.day.range'='2,9')"
	for _, c := range []struct{ keys, properties, before, after, want string }{
		{"day int", "", "day=2/a day=5/sub/a day=2/_SUCCESS", "", ""},
		{"day int", "", "day=2/a day=2/sub/a", "", "in subfolders, such as @/day=2/sub/a"},
		{"day int", "tblproperties ('recursive'='true')", "day=2/a day=2/sub/a", "", ""},
		{"day int, hour int", "", "day=2/hour=1/a day=2/b", "", "beside the folders of its partitions, such as @/day=2/b"},
		{"day int, hour int", "", "day=2/hour=1/a day=1/b", "", "beside the folders of its partitions, such as @/day=1/b"},
		{"day int, hour int", "", "day=2/hour=1/a day=3/b", "", ""},
		{"day int", projected, "day=1/a day=2/a", "", "outside its projection, such as @/day=1/a"},
		{"day int", projected, "day=2/a day=10/a", "", ""},
		{"day int", "tblproperties ('winnow.partitions'='catalog')", "day=2/a", "day=1/a", "not registered, such as @/day=1/a"},
	} {
		onEachStore(t, func(t *testing.T, shared string) {
			p, folder := processIn(t, t.TempDir()), shared+"/t"
			deliver := func(names string) {
				for _, name := range strings.Fields(names) {
					p.deliver(folder+"/"+name, "1\n")
				}
			}
			deliver(c.before)
			p.do(fmt.Sprintf("create external table t (a int) partitioned by (%s) location '%s' %s", c.keys, folder, c.properties))
			if c.after != "" {
				p.do("msck repair table t")
				deliver(c.after)
			}
			p.do("set winnow.strict=true;" + forced)
			p.tells("delete from t where day < 3", strings.ReplaceAll(c.want, "@", folder))
		})
	}
}

func TestDeleteDoesNotNameTheFilesOfANestedPartition(t *testing.T) {
	shared, p := filepath.ToSlash(t.TempDir()), processIn(t, t.TempDir())
	p.deliver(shared+"/x/a", "1\n")
	p.deliver(shared+"/x/y/a", "2\n")
	p.do("create external table t (a int) partitioned by (day int) location '" + shared + "/t';" + forced)
	p.do(fmt.Sprintf("alter table t add partition (day = 1) location '%s/x' partition (day = 2) location '%[1]s/x/y'", shared))
	p.tells("delete from t where day = 1", "")
	p.has("t", "2")
}

// A condition that has checked the rows of a day does not hold for a file that arrives later.
func TestDeleteSparesAFileThatItsSubqueryHasNotSeen(t *testing.T) {
	onEachStore(t, func(t *testing.T, shared string) {
		p := shipped(t, t.TempDir(), shared)
		p.do(forced)
		p.onceAt("scan.open", func() { p.deliver(shared+"/t/day=1/late", "9\n") })
		p.do("delete from t where day < 3 and day not in (select day from t where a > 2)")
		p.has("t", "3 4 9")
	})
}

func TestFilesTableSharesTheListing(t *testing.T) {
	bucket, p := enginetest.StartBucket(t), processIn(t, t.TempDir())
	for day := range 100 {
		bucket.Put(fmt.Sprintf("t/day=%d/a", day), []byte("1\n"))
	}
	p.do("create external table t (a int) partitioned by (day int) location 's3://b/t'")
	before := bucket.Requests("")
	p.shows("select count(*) from `t$files` where path in (select path from `t$files`)", "100")
	if n := bucket.Requests("") - before; n > 10 {
		t.Errorf("%d requests", n)
	}
}
