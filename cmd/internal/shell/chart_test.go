package shell

import (
	"reflect"
	"testing"

	"github.com/winnowdb/winnow/proto/chart"
)

func TestChartArguments(t *testing.T) {
	columns := []chart.Column{{Name: "bytes"}, {Name: "sent by us"}}
	for arg, want := range map[string]chart.Options{
		"":                   {},
		"line bytes":         {Kind: chart.Line, Values: []string{"bytes"}},
		"bar sent by us":     {Kind: chart.Bar, Values: []string{"sent by us"}},
		"a,b , c by day":     {Values: []string{"a", "b", "c"}, X: "day", NoSeries: true},
		"bar BY day, status": {Kind: chart.Bar, X: "day", Series: "status"},
	} {
		if got, err := chartOptions(arg, columns); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %+v, %v", arg, got, err)
		}
	}
	for _, arg := range []string{"bytes by", "by a, b, c"} {
		if _, err := chartOptions(arg, columns); err == nil {
			t.Errorf("%q is accepted", arg)
		}
	}
}
