package ownership

import (
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
)

func TestLabelMatchesOnlyTheLastTable(t *testing.T) {
	const table, moved = "sales.daily", "(moved)"
	set := &connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(""))}}
	for _, c := range []struct {
		labels []string // in the order in which the folder gets them
		want   Match
	}{
		{nil, Unlabeled},
		{[]string{table}, SameName},
		{[]string{table, table}, SameName},
		{[]string{"sales.daily_old"}, OtherName},
		{[]string{"other.daily"}, OtherName},
		{[]string{table, "sales.weekly"}, OtherName},
		{[]string{"sales.weekly", table}, SameName},
		{[]string{table, ""}, Unlabeled},
		{[]string{moved}, Unlabeled},
		{[]string{"sales.weekly", moved}, OtherName},
	} {
		folder := t.TempDir()
		for _, label := range c.labels {
			var err error
			if label == moved {
				err = LabelMoved(t.Context(), set, folder)
			} else {
				err = Label(t.Context(), set, folder, label)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if got, err := MatchLabel(t.Context(), set, folder, table); got != c.want || err != nil {
			t.Errorf("%q: the match is %d, want %d: %v", c.labels, got, c.want, err)
		}
	}
}
