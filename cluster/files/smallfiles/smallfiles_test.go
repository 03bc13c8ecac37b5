package smallfiles

import (
	"fmt"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/settings/property"
)

func TestGroups(t *testing.T) {
	const folder, write = "s3://b/t", "tag-w000000100000002"
	const balancer = "123456789012_elasticloadbalancing_ap-southeast-2_" +
		"app.k8s-producti-ingressn-0123456789.1234567890abcdef_20240317T"
	for _, c := range []struct{ pattern, layout, names, want string }{
		{"", "", "a.json.gz b.json.gz c.json d.json e.csv", "2:*.json.gz 2:*.json"},
		{"", "", "app-20240301-a app-20240301-b app-20240302-a err-20240301-a", "2:app-20240301-*"},
		{"", "", "E1.2024-03-01-10.a1.gz E1.2024-03-01-10.b2.gz E1.2024-03-01-11.c3.gz", "2:E1.2024-03-01-10.*.gz"},
		{"", "", "app-20240301-merged-" + write + "-0-0-0-0-00000.log app-20240301-z.log", "2:app-20240301-*.log"},
		{"", "", "part-" + write + "-0-0-0-0-00000 part-" + write + "-0-0-1-0-00000", "2:part-*"},
		{"", "", balancer + "2200Z_172.160.100.200_ced5669f.gz " + balancer + "2205Z_10.0.0.1_b.gz", "2:" + balancer + "2200Z_*.gz"},
		{"/app*", "", "app1 app2 b1 b2", "2:app1-* 2:*"},
		{"/*-access.log", "", "a-access.log b-access.log", "2:*-access.log"},
		{"/?.log", "", "a.log b.log", ""},
		{"", "{dd}.{MM}.{yyyy}_*", "01.03.2024_a 01.03.2024_b 02.03.2024_a", "2:01.03.2024_*"},
	} {
		table := &catalog.Table{Location: folder + c.pattern, Props: map[string]string{property.Layout.Key: c.layout}}
		var files []connectors.Object
		for name := range strings.FieldsSeq(c.names) {
			files = append(files, connectors.Object{Path: folder + "/" + name, Size: 1})
		}
		owners := catalog.At(folder).Filter(new(catalog.Resolver), table.Owners())
		groups, _ := Groups(files, newReaders(owners, false), 100)
		var got []string
		for _, g := range groups {
			got = append(got, fmt.Sprintf("%d:%s*%s", len(g.Files), g.Start, g.End))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", c.names, got, c.want)
		}
	}
}

func TestAlone(t *testing.T) {
	const folder, middle = "s3://b/t", "merged-tag-w000000100000002-0-0-0-0-00000"
	for _, c := range []struct{ pattern, name, want string }{
		{"", "a.json.gz", "a-*.json.gz"},
		{"", "a-" + middle + ".json", "a-*.json"},
		{"", "a_" + middle + ".json", "a_*.json"},
		{"", middle + ".json", "*.json"},
		{"/*-access.log", "a-access.log", "a-*-access.log"},
		{"/?.log", "a.log", ""},
	} {
		table := &catalog.Table{Location: folder + c.pattern}
		owners := catalog.At(folder).Filter(new(catalog.Resolver), table.Owners())
		got := ""
		if g, ok := Alone(connectors.Object{Path: folder + "/" + c.name}, newReaders(owners, false)); ok {
			got = g.Start + "*" + g.End
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
