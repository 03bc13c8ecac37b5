package querytest

import (
	"strings"
	"testing"
)

// One rare line in the sample of a large file shapes its table, also if that table comes from the cache.
func TestRareLineInSample(t *testing.T) {
	long := strings.Repeat("z", 300)
	access := `192.0.2.1 - - [01/May/2024:10:00:00 +0000] "GET /` + long + ` HTTP/1.1" 200 5 "-" "curl"` + "\n"
	record, row := `{"n":1,"s":"`+long+`"}`+"\n", "1,,"+long+"\n"
	for _, c := range []struct{ file, header, usual, rare, columns string }{
		{"blank.log", "", access, "\n", "count(*)"},
		{"mixed.log", "", access, "2024/05/01 10:00:01 [error] 7#7: *1 no upstream\n", "count(time)"},
		{"comment.json", "", record, "# rotated\n", "count(*)"},
		{"key.json", "", record, `{"k":7}` + "\n", "max(k)"},
		{"star.json", "", record, `{"k":7}` + "\n", "distinct *"},
		{"wider.json", "", record, `{"n":1.5}` + "\n", "sum(n)"},
		{"sparse.csv", "n,m,s\n", row, "1,9,a\n1,10,b\n", "max(m)"},
		{"word.csv", "n,m,s\n", row, "A7,,a\n", "count_if(n = 'A7')"},
	} {
		t.Run(c.file, func(t *testing.T) {
			t.Parallel()
			r, start := newRig(t), c.header+strings.Repeat(c.usual, 300)+c.rare
			r.write("short/"+c.file, start+c.usual)
			r.write("t/"+c.file, start+strings.Repeat(c.usual, 7000))
			r.run(r.plain, "create table t like file '$DIR/short' location '$DIR/t'")
			want, _ := r.run(r.plain, "select "+c.columns+" from t")
			for _, cache := range []string{"cold", "warm"} {
				if got, _ := r.run(r.cached, "select "+c.columns+" from '$DIR/t'"); got != want {
					t.Errorf("%s: got %s, want %s", cache, got, want)
				}
			}
		})
	}
}

// A record beyond the sample corrects the table, although it is not in the result.
func TestUnwantedRecordCorrectsTable(t *testing.T) {
	const usual = `{"t":1,"n":1,"s":"usual","u":"some more text"}` + "\n"
	const wanted = `{"t":2,"n":5,"s":"rare","u":""}` + "\n"
	for _, c := range []struct{ odd, sql, want string }{
		{`{"t":0,"n":1.5}`, "select cast(n as string) from '$DIR/t' where s rlike 'rar.'", "5.0"},
		{`{"t":0,"n":1.5}`, "select cast(n as string) from '$DIR/t' where n > 2 and s = 'rare'", "5.0"},
		{`{"t":0,"n":1.5}`, "select concat(n, s, u) from (select t, n, s, u from '$DIR/t' order by t desc limit 1) x", "5.0"},
		{`{"t":0,"late":1}`, "select to_json(struct(*)) from (select * from '$DIR/t' order by t desc limit 1) x", "null"},
	} {
		r, quarter := newRig(t), strings.Repeat(usual, 20000)
		r.write("t/a.json", quarter+c.odd+"\n"+strings.Repeat(quarter, 3)+wanted)
		for run := range 2 {
			if got, _ := r.run(r.cached, c.sql); !strings.Contains(got, c.want) {
				t.Errorf("%s, run %d: got %s, want %s", c.sql, run, got, c.want)
			}
		}
	}
}
