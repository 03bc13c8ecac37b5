package scan

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
)

func TestOnlyTypedPartsOfJSONTextAreChecked(t *testing.T) {
	const shape = "struct<n:bigint,s:string,list:array<struct<ok:boolean,s:string>>,m:map<string,double>>"
	for paths, want := range map[string]bool{
		"": true, "n": true, "N": true, "n.x": true, "s n": true, "list": true, "list.[].ok": true, "list.ok": true,
		"m.x": true, "s": false, "s.x": false, "list.[].s": false, "unseen s": false,
	} {
		props := map[string]string{property.Shape.For("c").Key: shape}
		if got := newTextCheck(props, datatype.String, "c", strings.Fields(paths)) != nil; got != want {
			t.Errorf("%q: checked is %t", paths, got)
		}
		props[property.ClosedShape("c")] = "true"
		if newTextCheck(props, datatype.String, "c", strings.Fields(paths)) == nil {
			t.Errorf("%q: a closed shape is not checked", paths)
		}
	}
}
