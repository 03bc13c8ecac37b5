package offload

import (
	"fmt"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog"
)

// TestOtherFiles: the same definition is not enough where an engine may find other files by it.
func TestOtherFiles(t *testing.T) {
	const usual = "/data/orders/year=2024"
	for _, c := range []struct{ catalog, recursive, partition, replaced, want string }{
		{partition: usual},
		{partition: usual, replaced: "/data/orders2/a"},
		{partition: usual, replaced: usual + "/a", want: "replaced files"},
		{partition: usual, recursive: "true", want: "subfolders"},
		{partition: "s3a://b/old", want: "a folder or a format of its own"},
		{catalog: "hive", partition: "s3a://b/old"},
		{catalog: "hive", partition: "s3a://b/old", replaced: "s3://b/old/a", want: "replaced files"},
	} {
		table := orders(t)
		table.Catalog, table.Props = c.catalog, map[string]string{"recursive": c.recursive}
		parts := []catalog.PartitionSpec{{Values: []catalog.Value{{Text: "2024"}}, Location: c.partition}}
		err := Trino(&Fake{}).otherFiles(table, parts, func() ([]string, error) {
			return []string{c.replaced[:max(0, strings.LastIndexByte(c.replaced, '/'))]}, nil
		})
		if c.want == "" && err != nil || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
