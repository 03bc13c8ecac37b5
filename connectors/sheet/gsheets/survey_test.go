package gsheets

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet/gsheets/sheetstest"
)

// keyedRows returns n rows whose values are their numbers times factor.
func keyedRows(n, factor int) (rows []string) {
	for i := range n {
		rows = append(rows, fmt.Sprintf("k%d|%d", i, i*factor))
	}
	return rows
}

func withTotal(rows []string) string {
	return fmt.Sprintf("k|n;%s;Total|=SUM(B2:B%d)", strings.Join(rows, ";"), len(rows)+1)
}

func fakeWith(t *testing.T, cells string) *sheetstest.Server {
	f := newFake(t, "S")
	f.Tabs[0].Cells = grid(cells)
	f.Tabs[0].Rows = int64(len(f.Tabs[0].Cells))
	return f
}

func TestOneScanForAllChunks(t *testing.T) {
	const chunks = 5
	rows := keyedRows(chunks*chunkRows, 2)
	for _, old := range []int{2, len(rows) / 2, len(rows)} {
		f := fakeWith(t, withTotal(keyedRows(old, 1)))
		if err := insert(t, handler(f), "k", strings.Join(rows, ";")); err != nil || typed(f.Tabs[0]) != withTotal(rows) {
			t.Errorf("%d old rows: %d rows, %v", old, len(f.Tabs[0].Cells), err)
		}
		if f.Requests["get"] > 3 || f.Requests["search"] > 2 || f.Requests["values"] > 5+2*chunks || f.Formulas > 1 {
			t.Errorf("%d old rows: %v, and %d formulas written", old, f.Requests, f.Formulas)
		}
	}
}

func TestEditedBetweenChunks(t *testing.T) {
	const many = chunkRows + 5
	for name, c := range map[string]struct {
		old   int
		edit  func(cells [][]any)
		typed []string
	}{
		"all rows sorted":   {old: many, edit: func(cells [][]any) { slices.Reverse(cells[1 : many+1]) }},
		"later rows sorted": {old: many, edit: func(cells [][]any) { slices.Reverse(cells[many-2 : many+1]) }},
		"a row typed":       {2, func(cells [][]any) { cells[chunkRows+1] = []any{"mine", 7.0} }, []string{"mine|7"}},
	} {
		f := fakeWith(t, withTotal(keyedRows(c.old, 1)))
		f.Fault = func(op string) sheetstest.Fault {
			if op != "batch" && f.Requests["batch"] == 1 {
				c.edit(f.Tabs[0].Cells)
				f.Fault = nil
			}
			return sheetstest.Fault{}
		}
		want := keyedRows(many, 2)
		err := insert(t, handler(f), "k", strings.Join(want, ";"))
		want = append(want, c.typed...)
		got := strings.Split(typed(f.Tabs[0]), ";")[1:][:len(want)]
		slices.Sort(got)
		slices.Sort(want)
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: the rows differ, %v", name, err)
		}
	}
}

func TestRepeatedRunUsesItsRoom(t *testing.T) {
	rows, props := keyedRows(chunkRows+9, 1), tableWithKey("")
	f := fakeWith(t, withTotal(rows[:2]))
	f.Fault = func(op string) sheetstest.Fault {
		if op == "batch" && f.Requests[op] == 2 {
			return sheetstest.Fault{Status: 403}
		}
		return sheetstest.Fault{}
	}
	for _, fails := range []bool{true, false} {
		_, err := handler(f).Append(t.Context(), props, connectors.Run{ID: "r"}, rowsOf(t, props, rows[2:]...))
		if (err != nil) != fails {
			t.Fatal(err)
		}
		if fails && !strings.Contains(err.Error(), "S!B2011 were extended") {
			t.Error(err)
		}
	}
	if got := typed(f.Tabs[0]); got != withTotal(rows) {
		t.Errorf("the sheet ends in %s", got[len(got)-99:])
	}
}
