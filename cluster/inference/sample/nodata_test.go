package sample

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
)

func TestNamedAsNoData(t *testing.T) {
	for want, names := range map[bool]string{
		true:  "README License.TXT copying.rst ~$a.xlsx Thumbs.db a.b.JPEG .md ELBAccessLogTestFile",
		false: "readme.csv readme. readme.txt.txt a.json a.sql.gz ~$a.gz md a.txt",
	} {
		for name := range strings.FieldsSeq(names) {
			if namedAsNoData(connectors.Object{Path: "/logs/" + name}) != want {
				t.Errorf("%s: want %t", name, want)
			}
		}
	}
}
