package eventtime

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

func TestFindFollowsDottedNames(t *testing.T) {
	typ, err := datatype.Parse("struct<c.d:struct<ts:bigint>,c:struct<at:date>,m:map<string,string>>")
	if err != nil {
		t.Fatal(err)
	}
	table := &catalog.Table{Columns: []catalog.Column{{Name: "a", Type: datatype.String}, {Name: "a.b", Type: typ}}}
	for name, want := range map[string]string{
		"A.b.C.d.TS": "c.d/ts", "a.b.c.at": "c/at", "a.b.m.X.y": "m/X.y", "a.b.c.ts": "", "a.bc": "",
	} {
		if f, ok := find(table, name); strings.Join(f.Path, "/") != want || ok != (want != "") {
			t.Errorf("%s: found %q, want %q", name, f.Path, want)
		}
	}
}
