package enginetest_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/catalog/metastore/metastoretest"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// TestInListEqualsComparisons checks that an IN list of numbers with mixed types finds the rows that the OR of its comparisons finds.
func TestInListEqualsComparisons(t *testing.T) {
	dir := t.TempDir()
	values := "0.1 1 01 1.00 1.5 5 9007199254740992 9007199254740993 9007199254740993.00 1.00000000000000000001 9223372036854775806 9223372036854775808 abc"
	enginetest.Write(t, dir, txtar.File{Name: "t/a", Data: []byte(strings.ReplaceAll(values, " ", "\n"))})
	conn := enginetest.Connect(t, dir)
	enginetest.SortedRows(t, conn, "create external table t (s string) location '"+dir+"/t'")
	numbers := strings.Fields("1 5 5L 9223372036854775807 9007199254740993 9007199254740992 0.1 1.5 1.5e0 1.00000000000000000001BD null")
	texts := strings.Fields("'9223372036854775808' '9007199254740993' '9007199254740993.0' concat('900719925474099',3) '' '1.5' 'abc' s")
	random := rand.New(rand.NewPCG(1, 2))
	for _, typ := range []string{"string", "int", "bigint", "float", "double", "decimal(10,2)", "decimal(38,20)"} {
		items := numbers
		if typ != "string" { // a string is compared with a list that has strings as a string
			items = append(texts, numbers...)
		}
		var differences []string
		for range 60 {
			list := make([]string, 1+random.IntN(3))
			for i := range list {
				list[i] = items[random.IntN(len(items))]
			}
			in := "x in (" + strings.Join(list, ", ") + ")"
			differences = append(differences, fmt.Sprintf("if(nvl(%s, false) <> nvl(x = %s, false), concat(s, \" %[1]s\"), null)", in, strings.Join(list, " or x = ")))
		}
		sql := fmt.Sprintf("select concat_ws('; ', %s) from (select s, cast(s as %s) x from t) v", strings.Join(differences, ", "), typ)
		if got := strings.TrimSpace(enginetest.SortedRows(t, conn, sql)); got != "" {
			t.Errorf("IN and = differ for %s:\n%s", typ, got)
		}
	}
}

// TestMetastoreStringKeyAndNumbers checks that a metastore is not asked for the text of a number, which a partition may write differently.
func TestMetastoreStringKeyAndNumbers(t *testing.T) {
	dir := t.TempDir()
	server := metastoretest.Start(t, false)
	server.AddDatabase("logs", "file:"+dir)
	server.AddTable(metastoretest.Text("logs", "t", "file:"+dir+"/t", []string{"a int"}, []string{"hour string"}))
	server.AddPartition("logs", "t", "07")
	enginetest.Write(t, dir, txtar.File{Name: "t/hour=07/a", Data: []byte("1\n")})
	for _, condition := range []string{"hour in (7, 8)", "hour in (7L)", "hour = 7L"} {
		cfg := enginetest.Config(t.TempDir())
		cfg.Metastore = server.URI()
		conn := enginetest.ConnectTo(t, enginetest.Open(t, cfg, instance.Cluster{}))
		if got := strings.TrimSpace(enginetest.SortedRows(t, conn, "select a from hive.logs.t where "+condition)); got != "1" {
			t.Errorf("%s: got %q, want 1", condition, got)
		}
	}
}
