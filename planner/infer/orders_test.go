package infer

import (
	"regexp"
	"testing"
)

func TestIDNamesFollowTheirPattern(t *testing.T) {
	const pattern = `([^a]id|code|version|.number|(^|[_. -])(id|zip|plz|phone|tel|fax|fips|ean|isbn|key|sku|no|` +
		`nr|hash|sha|tag|ref|serial|name|ver|release|chapter|section|os|build|rev|revision))(_str)?$|[^a]ids$|^id_|` +
		`^(ids|account|ticket|invoice|order|customer|user)$`
	want := regexp.MustCompile(pattern)
	for _, word := range regexp.MustCompile(`\w+`).FindAllString(pattern, -1) {
		for _, before := range []string{"", "pa", "x", "é", "\n", "x_", ".", "x ", "-", "id_"} {
			for _, after := range []string{"", "s", "_", "_str", "_str_str", "\n"} {
				if name := before + word + after; isIDName(name) != want.MatchString(name) {
					t.Errorf("%q: got %t", name, isIDName(name))
				}
			}
		}
	}
}
