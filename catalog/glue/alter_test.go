package glue_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// TestAlterKeepsUnknownMembers: the stored JSON differs only in what was edited.
func TestAlterKeepsUnknownMembers(t *testing.T) {
	const (
		columns = `{"Name":"a","Type":"int","Comment":"old","Parameters":{"pii":"yes"}},{"Name":"B","Type":"INT","New":1}`
		altered = `{"Name":"B","Type":"INT","New":1},{"Name":"c","Type":"int","Parameters":{"pii":"yes"}}`
		shared  = `"LastAccessTime":1700000000.5,"New":{"x":[null]},"Parameters":{"k":"old"},"StorageDescriptor":{
			"Columns":[` + columns + `],"SkewedInfo":{"SkewedColumnNames":["B"]},"SerdeInfo":{"New":true}}}`
	)
	server, s, table := start(t)
	server.AddPartition("d", "t", "x", "1")
	edit := func(sd *hmspb.StorageDescriptor, parameters map[string]string) error {
		sd.Cols[0].Name, sd.Cols[0].Comment = "c", nil
		sd.Cols[0], sd.Cols[1] = sd.Cols[1], sd.Cols[0]
		parameters["k"] = "new"
		return nil
	}
	for _, c := range []struct {
		key, stored string
		alter       func() error
	}{
		{"d|t", `{"Name":"t","Description":"text","Retention":7,` + shared, func() error {
			server.Register("d", "t")
			return s.AlterTable(t.Context(), "d", "t", func(t *hmspb.Table) error { return edit(t.Sd, t.Parameters) })
		}},
		{`d|t|["x" "1"]`, `{"Values":["x","1"],` + shared, func() error {
			return s.AlterPartitions(t.Context(), table, []string{"day=x/hour=1"},
				func(p *hmspb.Partition) error { return edit(p.Sd, p.Parameters) })
		}},
		{"d", `{"Name":"d","CreateTableDefaultPermissions":[],"Parameters":{"k":"old"}}`, func() error {
			return s.AlterDatabase(t.Context(), "d", func(db *hmspb.Database) error {
				db.Parameters["k"] = "new"
				return nil
			})
		}},
	} {
		fill := func(definition map[string]any, text string) {
			clear(definition)
			if err := json.Unmarshal([]byte(text), &definition); err != nil {
				t.Fatal(err)
			}
		}
		server.Edit(c.key, func(definition map[string]any) { fill(definition, c.stored) })
		if err := c.alter(); err != nil {
			t.Fatal(err)
		}
		want := map[string]any{}
		fill(want, strings.NewReplacer(columns, altered, `"k":"old"`, `"k":"new"`).Replace(c.stored))
		server.Edit(c.key, func(got map[string]any) {
			if delete(got, "VersionId"); !reflect.DeepEqual(got, want) {
				t.Errorf("%s is\n%v, want\n%v", c.key, got, want)
			}
		})
	}
}

func TestConcurrentAlter(t *testing.T) {
	_, s, _ := start(t)
	err := s.AlterTable(t.Context(), "d", "t", func(mine *hmspb.Table) error {
		mine.Parameters["by"] = "me"
		return s.AlterTable(t.Context(), "d", "t", func(theirs *hmspb.Table) error {
			theirs.Parameters["by"] = "them"
			return nil
		})
	})
	if diag.KindOf(err) != diag.Conflict {
		t.Errorf("got %v, want a conflict", err)
	}
	if now, err := s.Table(t.Context(), "d", "t"); err != nil || now.Parameters["by"] != "them" {
		t.Errorf("the table is %v, %v", now, err)
	}
}

// TestAlterManyPartitions: more partitions than a call takes are altered, although Glue defers a batch.
func TestAlterManyPartitions(t *testing.T) {
	server, s, table := start(t)
	var names []string
	for i := range 130 {
		server.AddPartition("d", "t", "x", fmt.Sprint(i))
		names = append(names, fmt.Sprint("day=x/hour=", i))
	}
	faults := map[string]string{"BatchUpdatePartition": "later"}
	server.Before = func(operation string) string {
		defer delete(faults, operation)
		return faults[operation]
	}
	err := s.AlterPartitions(t.Context(), table, names, func(p *hmspb.Partition) error {
		p.Sd.Location = new("/new")
		return nil
	})
	found, readErr := s.Partitions(t.Context(), table, names)
	if err != nil || readErr != nil || len(found) != len(names) {
		t.Fatal(err, readErr, len(found))
	}
	for _, p := range found {
		if p.Sd.GetLocation() != "/new" {
			t.Fatalf("%v is in %s", p.Values, p.Sd.GetLocation())
		}
	}
}
