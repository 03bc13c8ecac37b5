package querytest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/warning"
)

// timeForm is a way to write and declare the column ts. Its rows take turns among the layouts.
type timeForm struct {
	typ, zone string
	layouts   []string
}

const (
	zoned     = `"` + time.RFC3339 + `"`
	unzoned   = `"` + time.DateTime + `"`
	epoch     = "UNIX"
	timeFiles = 30
)

var timeForms = []timeForm{
	{"timestamp", "", []string{zoned}},
	{"timestamp", "", []string{unzoned}},
	{"timestamp", "", []string{zoned, unzoned}},
	{"timestamp", "America/New_York", []string{zoned, unzoned}},
	{"timestamp with local time zone", "", []string{zoned}},
	{"string", "", []string{`"02/Jan/2006:15:04:05 -0700"`}},
	{"string", "", []string{zoned, unzoned, epoch}},
	{"string", "Europe/Berlin", []string{unzoned}},
	{"bigint", "", []string{epoch}},
}

// hoursAround creates the table t, with a file for each hour.
func (r *rig) hoursAround(middle time.Time, form timeForm) {
	for file := range timeFiles {
		text := ""
		for n := file * 6; n < file*6+6; n++ {
			at := middle.Add(time.Duration(n-timeFiles*3) * 10 * time.Minute)
			written := strings.Replace(at.Format(form.layouts[n%len(form.layouts)]), epoch, fmt.Sprint(at.Unix()), 1)
			text += fmt.Sprintf("{\"n\":%d,\"ts\":%s}\n", n, written)
		}
		r.write(fmt.Sprint("t/", file, ".json"), text)
	}
	r.run(r.cached, "create external table t (n int, ts "+form.typ+") stored as jsonfile location '$DIR/t'")
	if form.zone != "" {
		r.run(r.cached, "alter table t set tblproperties ('winnow.time.event'='ts; zone="+form.zone+"')")
	}
}

func (r *rig) setZone(zone string) {
	r.run(r.cached, "set time zone '"+zone+"'")
	r.run(r.plain, "set time zone '"+zone+"'")
}

func TestRecordedTimesServeEveryZone(t *testing.T) {
	const hour = "`$time` >= timestamp '2025-01-02 10:00:00' and `$time` < timestamp '2025-01-02 11:00:00'"
	for i, form := range timeForms {
		for _, r := range []*rig{newRig(t), newRig(t, withoutDiskCache, withIndex(t.TempDir()))} {
			r.hoursAround(time.Date(2025, 1, 2, 10, 0, 0, 0, time.UTC), form)
			r.setZone([]string{"UTC", "America/Denver"}[i%2])
			r.run(r.cached, "analyze table t compute statistics")
			for zone, condition := range map[string]string{
				"UTC": hour, "Asia/Tokyo": hour, "Europe/Berlin": hour + " or `$time` is null", // as grep has it
				"America/Los_Angeles": strings.ReplaceAll(hour, "$time", "$time_utc"),
			} {
				r.setZone(zone)
				most := int64(2)
				if form.zone == "America/New_York" { // each file spans six hours
					most = 12
				}
				if read := timeFiles - r.skipped("select n from t where "+condition); read > most {
					t.Errorf("%v in %s: read %d files, want at most %d", form, zone, read, most)
				}
			}
		}
	}
}

func TestPruningChangesNoResultInAnyZone(t *testing.T) {
	changes := []struct{ zone, at string }{
		{"Europe/Berlin", "2024-03-31T01:00:00Z"}, {"Europe/Berlin", "2024-10-27T01:00:00Z"},
		{"America/New_York", "2024-03-10T07:00:00Z"}, {"America/New_York", "2024-11-03T01:00:00-05:00"},
		{"Australia/Lord_Howe", "2024-04-06T15:00:00Z"}, {"Pacific/Apia", "2011-12-30T10:00:00Z"},
		{"Asia/Kathmandu", "2024-06-01T00:00:00+05:45"},
	}
	var skipped int64
	for seed := range scaletest.AtLeast(t, len(timeForms)) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			random, change := rand.New(rand.NewPCG(uint64(seed), 1)), changes[seed%len(changes)]
			pick := func(from ...string) string { return from[random.IntN(len(from))] }
			r := newRig(t)
			if random.IntN(3) > 0 {
				r = newRig(t, withoutDiskCache, withIndex(t.TempDir()))
			}
			middle, err := time.Parse(time.RFC3339, change.at)
			r.check(err)
			r.hoursAround(middle.Add(30*time.Minute), timeForms[seed%len(timeForms)]) // a file spans the change
			r.write("t/odd.json", pick(`{"n":-1}`, `{"n":-1,"ts":"9999-12-31T23:00:00Z"}`))
			r.setZone(pick("UTC", "Asia/Tokyo"))
			r.run(r.cached, "analyze table t compute statistics")
			r.setZone(change.zone)
			for range 25 {
				column := pick("`$time`", "`$time`", "`$time_utc`")
				row := timeFiles*3 + int(random.NormFloat64()*10)
				at, _ := r.run(r.plain, fmt.Sprintf("select cast(%s as string) from t where n = %d", column, row))
				rest := pick("where @ = #", "where @ = # or @ is null", "where @ >= # and @ < # + interval '20' minute",
					"where @ <= #", "where not @ < #", "where hour(@) = hour(#)", "where `$time` >= # and `$time_utc` <= #",
					"order by @ desc, n limit 90", "order by @, n limit 90")
				rest = strings.NewReplacer("@", column, "#", "timestamp '"+at+"'").Replace(rest)
				skipped += r.skipped("select n from t " + rest)
			}
		})
	}
	if skipped == 0 {
		t.Error("no file was skipped")
	}
}

func TestUnknownZoneDependsOnTheSession(t *testing.T) {
	r := newRig(t)
	form := timeForm{"string", "", []string{`"2006-01-02 15:04:05 CST"`}}
	r.hoursAround(time.Date(2025, 1, 2, 10, 0, 0, 0, time.UTC), form)
	r.run(r.cached, "analyze table t compute statistics")
	for zone, warns := range map[string]bool{"America/Chicago": false, "Asia/Tokyo": true} {
		r.setZone(zone)
		_, sum := r.run(r.cached, "select n from t where `$time` < '2020-01-01'")
		if got := sum.Stats.WarningList().WithCode(warning.UnknownZone); (len(got) > 0) != warns {
			t.Errorf("%s: got the warnings %v", zone, got)
		}
	}
}
