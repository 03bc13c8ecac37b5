package glue_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/glue"
	"github.com/winnowdb/winnow/catalog/glue/gluetest"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// sentExpression returns the filter with which Select asks for partitions, or "" if it does not ask.
func sentExpression(t *testing.T, table *hmspb.Table, conditions []catalog.KeyCondition) string {
	var request struct{ Expression string }
	recorder := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
			t.Error(err)
		}
		fmt.Fprint(w, `{"Partitions": []}`)
	}))
	defer recorder.Close()
	uri := gluetest.Start(t).URI()
	t.Setenv("AWS_ENDPOINT_URL_GLUE", recorder.URL)
	s, err := glue.New(uri, sys.Host(""))
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.Select(t.Context(), table, conditions); err != nil {
		t.Fatal(err)
	}
	return request.Expression
}

func TestExpression(t *testing.T) {
	key := func(name, of string) *hmspb.FieldSchema { return &hmspb.FieldSchema{Name: name, Type: of} }
	day, hour := key("day", "string"), key("hour", "int")
	on := func(column int, op string, values ...string) catalog.KeyCondition {
		return catalog.KeyCondition{Column: column, Op: op, Values: values}
	}
	for _, c := range []struct {
		keys       []*hmspb.FieldSchema
		conditions []catalog.KeyCondition
		want       string
	}{
		{[]*hmspb.FieldSchema{day, hour}, []catalog.KeyCondition{on(0, "=", "it's"), on(1, "=", "7")}, "day = 'it''s'"},
		{[]*hmspb.FieldSchema{day}, []catalog.KeyCondition{on(0, ">=", "1"), on(0, "in", "1", "2")}, "day >= '1' AND day IN ('1', '2')"},
		{[]*hmspb.FieldSchema{day}, []catalog.KeyCondition{on(0, "<", "ü"), on(0, "=", "ü")}, "day = 'ü'"},
		{[]*hmspb.FieldSchema{day}, []catalog.KeyCondition{on(0, "in", strings.Repeat("x", 3000)), on(0, "=", "1")}, "day = '1'"},
		{[]*hmspb.FieldSchema{day, key("kind", "varchar(3)")}, []catalog.KeyCondition{on(0, "=", "1")}, ""},
		{[]*hmspb.FieldSchema{day, hour}, []catalog.KeyCondition{on(1, "=", "7")}, ""},
	} {
		if got := sentExpression(t, &hmspb.Table{PartitionKeys: c.keys}, c.conditions); got != c.want {
			t.Errorf("%v: %s, want %s", c.conditions, got, c.want)
		}
	}
}
