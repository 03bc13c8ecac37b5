package sheet

import (
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/array"
)

func TestUpdatedRowsAreNotAppended(t *testing.T) {
	columns := Headers([]string{"k"})
	rows := array.NewJSONReader(strings.NewReader(`{"k":"a"} {"k":"b"} {"k":"c"} {"k":"d"}`), Schema(columns), array.WithChunk(3))
	defer rows.Release()
	u, err := NewUpsert(t.Context(), map[string]string{"key.columns": "k"}, columns, rows, 100)
	if err != nil {
		t.Fatal(err)
	}
	defer u.Release()
	for key, index := range map[string]int{"b": 1, "d": 3} {
		cells, err := u.Match("S", index+2, []int{0}, []Cell{{Kind: Text, Text: key}})
		if err != nil || cells == nil || u.Index(cells) != index {
			t.Fatalf("%s is updated to %v: %v", key, cells, err)
		}
	}
	rest, err := u.Rest()
	if err != nil {
		t.Fatal(err)
	}
	defer rest.Release()
	var appended []string
	for rest.Next() {
		for i := range int(rest.Record().NumRows()) {
			appended = append(appended, rest.Record().Column(0).ValueStr(i))
		}
	}
	if !slices.Equal(appended, []string{"a", "c"}) || u.Updated() != 2 {
		t.Errorf("%d rows are updated, and %q appended", u.Updated(), appended)
	}
}

func TestKeysCompareAsValues(t *testing.T) {
	text := func(s string) Cell { return Cell{Kind: Text, Text: s} }
	number := func(v float64) Cell { return Cell{Kind: Number, Number: v} }
	for _, c := range []struct {
		typ   string
		a, b  Cell
		equal bool
	}{
		{"date", number(40883), text(" 2011-12-06"), true},
		{"string", Cell{Kind: Date, Number: 40883}, text("2011-12-06"), true},
		{"string", number(500), text("500"), true},
		{"string", text("007"), text("7"), false},
		{"string", text("a"), text("A"), false},
		{"string", text(""), Cell{}, true},
		{"int", text("007"), number(7), true},
		{"int", Cell{}, number(0), false},
		{"bigint", text("9007199254740993"), text("9007199254740992"), false},
		{"decimal(5,2)", text("1.50"), number(1.5), true},
		{"double", number(1.0 / 3), text("0.333333333333333"), true},
		{"float", number(0.10000000149011612), text("0.1"), true},
		{"boolean", text("TRUE"), Cell{Kind: Bool, Number: 1}, true},
		{"timestamp", number(40883.0833333333), text("2011-12-06 02:00:00"), true},
		{"timestamp", number(40883.0833333333), text("2011-12-06 02:00:00.001"), false},
	} {
		typ, err := Type(c.typ)
		if err != nil {
			t.Fatal(err)
		}
		a, okA := keyText(c.a, typ)
		b, okB := keyText(c.b, typ)
		if !okA || !okB || (a == b) != c.equal {
			t.Errorf("%s: %q (%v) and %q (%v)", c.typ, a, okA, b, okB)
		}
	}
}
