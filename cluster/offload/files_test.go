package offload

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/connectors/remote/remotetest"
	"github.com/winnowdb/winnow/exec/values/datatype"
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
		err := Trino(&remotetest.Engine{}).otherFiles(table, parts, func() ([]string, error) {
			return []string{c.replaced[:max(0, strings.LastIndexByte(c.replaced, '/'))]}, nil
		})
		if c.want == "" && err != nil || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestORC: an engine stays the authority on the ORC tables of its metastore. Others must suit its matching by position.
func TestORC(t *testing.T) {
	for _, c := range []struct{ catalog, format, misplaced, want string }{
		{format: "ORC"},
		{format: "PARQUET", want: "is defined differently"},
		{format: "ORC", misplaced: "a file has b first", want: "by position, and a file has b first"},
		{catalog: "hive", format: "ORC", misplaced: "a file has b first"},
	} {
		table := &catalog.Table{
			Catalog: c.catalog, Database: "d", Name: "t", Kind: catalog.External, Location: "/t",
			Columns: []catalog.Column{{Name: "a", Type: datatype.Int}}, Format: catalog.Format{SerDe: "orc"},
		}
		shown := "CREATE TABLE d.t (a integer) WITH (format = '" + c.format + "', external_location = 'file:/t')"
		x := Trino(&remotetest.Engine{Answers: map[string]remotetest.Answer{
			"SHOW CREATE TABLE": {Types: []string{"varchar"}, End: io.EOF, Rows: [][]string{{shown}}},
		}})
		q := &Query{Sample: func(*catalog.Table, []string) (doctor.Unportable, error) {
			return doctor.Unportable{Misplaced: c.misplaced}, nil
		}}
		_, err := New(time.Now, x).table(t.Context(), x, q, table)
		if c.want == "" && err != nil || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
