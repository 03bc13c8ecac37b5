package shell

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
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

func TestChartInAScript(t *testing.T) {
	engine := enginetest.Open(t, enginetest.Config(filepath.ToSlash(t.TempDir())), instance.Cluster{})
	conn := engine.Coord.Connect("ann")
	defer instance.Close(conn)
	var out strings.Builder
	s, err := New(Options{Client: client.Embedded{Conn: conn}, Out: &out, Err: &out, Quiet: true})
	if err != nil {
		t.Fatal(err)
	}
	err = s.Run(t.Context(), `select 'a' url, 1 n from (select explode(sequence(1, 2000))) s \chart`)
	if _, drawn, _ := strings.Cut(out.String(), "n by url"); err != nil || !strings.Contains(drawn, "█ 2,000") {
		t.Errorf("%v: %s", err, drawn)
	}
}
