package metastore

import (
	"slices"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/metastore/metastoretest"
)

func on(column int, op string, values ...string) catalog.KeyCondition {
	return catalog.KeyCondition{Column: column, Op: op, Values: values}
}

func TestFilter(t *testing.T) {
	table := metastoretest.Text("d", "t", "/t", nil, []string{"day string", "hour int", "at date", "a-b string"})
	for _, c := range []struct {
		conditions []catalog.KeyCondition
		want       string
	}{
		{[]catalog.KeyCondition{on(0, ">=", "2024-01-02"), on(1, "<", "7")}, `(day >= "2024-01-02") and (hour < 7)`},
		{[]catalog.KeyCondition{on(0, "in", "a", "B_1")}, `(day = "a" or day = "B_1")`},
		{[]catalog.KeyCondition{on(1, "=", "7")}, `((hour >= 7 and hour <= 7))`},
		{[]catalog.KeyCondition{on(0, "in", "a", `" or day = "`), on(0, "<", "a"), on(0, "=", ""), on(0, "in")}, ""},
		{[]catalog.KeyCondition{on(1, "=", "7.5"), on(2, "=", "2024-01-02"), on(3, "=", "a")}, ""},
		{[]catalog.KeyCondition{on(0, "in", slices.Repeat([]string{"a"}, mostChoices+1)...)}, ""},
	} {
		if got := filter(table, c.conditions); got != c.want {
			t.Errorf("%v: %s, want %s", c.conditions, got, c.want)
		}
	}
}

// TestFilterGivesUp: the list of all partitions serves where the metastore refuses a filter, or finds more than a page.
func TestFilterGivesUp(t *testing.T) {
	server := metastoretest.Start(t, false)
	logs(server, partitionsPage+1)
	s, _ := newSource(t, server.URI())
	for _, c := range []struct {
		key       string
		condition catalog.KeyCondition
		want      int // -1: it gives up
	}{
		{"day string", on(0, "in", "10007", "10009", "7"), 2},
		{"day string", on(0, ">", "10000"), partitionsPage},
		{"day string", on(0, ">=", "10000"), -1},
		{"day int", on(0, ">", "10999"), -1},
	} {
		found, ok, err := s.service.(Selector).Select(t.Context(), metastoretest.Text("d", "t", "", nil, []string{c.key}), []catalog.KeyCondition{c.condition})
		if err != nil || ok != (c.want >= 0) || ok && len(found) != c.want {
			t.Errorf("%v: %d partitions, %t, %v", c, len(found), ok, err)
		}
	}
}
