package timerange

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// TestRows checks values against the range of 2031-05-01 from 09:00 to 12:00 in UTC, with one hour of slack. The folders' clocks are five hours ahead.
func TestRows(t *testing.T) {
	const nine = 1935392400
	file := &winnowpb.FileRange{Time: &winnowpb.TimeRange{First: nine, Last: nine + 3*hour - 1, FirstClock: nine + 5*hour, LastClock: nine + 8*hour - 1}}
	type forms = []*winnowpb.TimeForm
	utc, both := forms{{Clock: winnowpb.TimeForm_UTC}}, forms{{Clock: winnowpb.TimeForm_UTC}, {Clock: winnowpb.TimeForm_FOLDERS}}
	units := forms{{PerSecond: 1}, {PerSecond: 1e3}, {PerSecond: 1e9}}
	spaced := forms{{Clock: winnowpb.TimeForm_UTC, Between: ' '}}
	for _, c := range []struct {
		typ          arrow.DataType
		forms        forms
		values, want string // want has the slack and the value of each stray
	}{
		{datatype.Timestamp, utc, "2031-05-01 09:00:00|NULL|2031-05-01 11:59:59.999", ""},
		{datatype.Timestamp, utc, "2031-05-01 10:00:00|2031-05-01 12:00:00", "3601 2031-05-01 12:00:00;"},
		{datatype.Timestamp, utc, "2031-05-01 10:00:00|2031-05-01 12:00:00|2031-05-01 08:00:00|0001-01-01 00:00:00", "7200 2031-05-01 08:00:00;0 0001-01-01 00:00:00;"},
		{datatype.Timestamp, both, "2031-05-01 10:00:00|2031-05-01 16:00:00|2031-05-01 13:50:00", "4200 2031-05-01 13:50:00;"},
		{datatype.Date, utc, "2031-05-01|2031-05-01|2031-04-30", "36001 2031-04-30;"},
		{datatype.Int, units[:1], "1935392400|1935392399", "3601 2031-05-01 08:59:59 UTC;"},
		{datatype.BigInt, units, "1935392400|1935392400000|1935403199999999999|NULL", ""},
		{datatype.BigInt, units, "1935392400000|1935403200000|-1|9223372036854775807", "3601 2031-05-01 12:00:00 UTC;0 -1;"},
		{datatype.Double, units, "1935392400.5|1935403199.5|1935403200.5|NaN", "3601 2031-05-01 12:00:00 UTC;0 NaN;"},
		{datatype.Decimal(13, 3), units, "1935392400.001|1935392399.999", "3601 2031-05-01 08:59:59 UTC;"},
		{datatype.String, spaced, "2031-05-01 09:00:00|2031-05-01 11:59:59,999|2031-05-01 10:00|NULL", ""},
		{datatype.String, spaced, "2031-05-01 10:00:00|2031-05-01 12:00:00.1|2031-05-01T10:00:00", "3601 2031-05-01 12:00:00;0 2031-05-01T10:00:00;"},
		{datatype.String, spaced, "2031-05-01 10:00:00|2031-05-01 10:00:00+05:00", "0 2031-05-01 10:00:00+05:00;"},
		{datatype.String, spaced, "2031-05-01 10:00:00|-|", "0 ;"},
		{datatype.String, utc, "2031-05-01|2031-05-02", "46801 2031-05-02;"},
		{datatype.String, forms{{Between: 'T', AnyOffset: true}}, "2031-05-01T12:00:00+02:00|2031-05-01T12:00:00.5Z", "3601 2031-05-01 12:00:00 UTC;"},
		{datatype.String, forms{{Between: 'T', AnyOffset: true}}, "2031-05-01T12:00+02:00|2031-05-01T12:00+04:00", "7200 2031-05-01 08:00:00 UTC;"},
	} {
		var texts []*string
		for text := range strings.SplitSeq(c.values, "|") {
			if texts = append(texts, &text); text == "NULL" {
				texts[len(texts)-1] = nil
			}
		}
		a, got := textvalue.Values(c.typ, texts), ""
		for _, s := range New(&winnowpb.TimeColumn{Forms: c.forms, SlackSeconds: hour}).Rows(a, 0, a.Len(), file) {
			got += fmt.Sprintf("%d %s;", s.SlackSeconds, s.Value)
		}
		if a.Release(); got != c.want {
			t.Errorf("%s %s: got %q, want %q", datatype.Name(c.typ), c.values, got, c.want)
		}
	}
}

func TestSlackText(t *testing.T) {
	for seconds, want := range map[int64]string{1: "1m", 59 * minute: "59m", hour: "1h", hour + 1: "2h", 47*hour + 1: "2d", mostSlack: "3660d"} {
		if got := SlackText(seconds); got != want {
			t.Errorf("%d seconds: got %s, want %s", seconds, got, want)
		}
	}
}
