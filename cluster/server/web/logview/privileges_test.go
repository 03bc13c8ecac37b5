package logview

import (
	"strings"
	"testing"
)

// TestTimeKeepsRestrictions: $time shows no more than the columns that it is read from.
func TestTimeKeepsRestrictions(t *testing.T) {
	const table = " (secret string, n int)" + csv + "'$DIR/2021' tblproperties ('winnow.time.event'='secret')"
	f := newFixture(t, map[string]string{"2021/a": "May  1 10:00:00,1\n"},
		"create external table t"+table, "grant select on table t to user clerk",
		"grant select (n) on table t to user counter", "grant select (secret) on table t to user timer",
		"create view v as select * from t",
		"grant select (n) on table v to user counter", "grant select (secret) on table v to user timer")
	if got := f.as("clerk").first("select `$time` from t"); got != "NULL" {
		t.Errorf("with a mask: %s", got)
	}
	for _, name := range []string{"t", "v"} {
		if got := f.as("timer").first("select `$time` from " + name); got != "2021-05-01 10:00:00" {
			t.Errorf("%s with a grant of the column: %s", name, got)
		}
		for _, c := range [][2]string{{"counter", "$time"}, {"counter", "$time_utc"}, {"timer", "$path"}} {
			_, err := f.as(c[0]).row(t.Context(), "select `"+c[1]+"`, `$time` from "+name)
			if err == nil || !strings.Contains(err.Error(), c[1]) {
				t.Errorf("%s, %q: %v", name, c, err)
			}
		}
	}
}
