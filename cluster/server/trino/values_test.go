package trino

import (
	"fmt"
	"strings"
	"testing"
)

const eventsTable = "create table events as select timestamp '2024-03-10 00:05:00.123456' as ts, '2024-03-10' as day"

// TestTypes: a column has the type that typeof names, in the spelling of Trino 476.
func TestTypes(t *testing.T) {
	url, header := serve(t), map[string]string{"X-Trino-Client-Capabilities": "PARAMETRIC_DATETIME"}
	firstPage(t, url, eventsTable, nil)
	const zoned = "timestamp(3) with time zone"
	for _, tt := range []struct{ x, typ, value string }{
		{"null", "unknown", "null"},
		{"'né'", "varchar(2)", `"né"`},
		{"cast('a' as varchar)", "varchar", `"a"`},
		{"map(array['a', 'bc'], array['', null])", "map(varchar(2), varchar(0))", `{"a":"","bc":null}`},
		{"decimal '0.10'", "decimal(2, 2)", `"0.10"`},
		{"ts", "timestamp(9)", `"2024-03-10 00:05:00.123456"`},
		{"ts + interval '1' day", "timestamp(9)", `"2024-03-11 00:05:00.123456"`},
		{"map(array[ts], array[x'00'])", "map(timestamp(9), varbinary)", `{"2024-03-10 00:05:00.123456":"AA=="}`},
		{"map(array[x'00'], array[1])", "map(varbinary, integer)", `{"AA==":1}`},
		{"now()", zoned, ""},
		{"date_trunc('day', now() - interval '1' day)", zoned, ""},
		{"date_add('hour', 1, localtimestamp)", "timestamp(3)", ""},
		{"now() + interval '0.0001' second", "timestamp(9) with time zone", ""},
		{"from_unixtime(1.23456)", zoned, `"1970-01-01 00:00:01.235 UTC"`},
		{"date_parse(day || ' 123456', '%Y-%m-%d %f')", "timestamp(3)", `"2024-03-10 00:00:00.123"`},
		{"cast(day || ' 01:00:00.1234' as timestamp)", "timestamp(3)", `"2024-03-10 01:00:00.123"`},
		{"interval '-48:55' hour to minute", "INTERVAL DAY TO SECOND", `"-2 00:55:00.000"`},
		{"array[interval '-18' month]", "array(INTERVAL YEAR TO MONTH)", `["-1-6"]`},
		{"ipaddress '::1'", "ipaddress", `"::1"`},
		{"uuid '00000000-0000-4000-8000-00000000000a'", "uuid", `"00000000-0000-4000-8000-00000000000a"`},
		{"cast(null as qdigest(bigint))", "qdigest(bigint)", "null"},
	} {
		named := strings.Replace(strings.ToLower(tt.typ), "2, 2", "2,2", 1)
		for _, form := range []string{"select typeof(%s), %[1]s from events", "select typeof(x), x from (select %s x from events)"} {
			sql := fmt.Sprintf(form, tt.x)
			a, _ := firstPage(t, url, sql, header)
			if a.Error != nil {
				t.Fatalf("%s: %s", sql, a.Error.Message)
			}
			if a.Columns[1].Type != tt.typ || !strings.HasPrefix(string(a.Data), fmt.Sprintf("[[%q,%s", named, tt.value)) {
				t.Errorf("%s: %s %s", sql, a.Columns[1].Type, a.Data)
			}
		}
	}
	// A narrow type of one input must not stand for the values of the others.
	for _, sql := range []string{
		"select localtimestamp, 'a' union all select ts, day from events",
		"select ts, day from (select localtimestamp ts, 'a' day) a full join events using (ts, day)",
		"with recursive r (t, s) as (select localtimestamp, 'a' union all select ts, day from r, events where s = 'a') table r",
	} {
		a, _ := firstPage(t, url, sql, header)
		if a.Error != nil || a.Columns[0].Type != "timestamp(9)" || a.Columns[1].Type != "varchar" {
			t.Errorf("%s: %+v %+v", sql, a.Columns, a.Error)
		}
	}
}
