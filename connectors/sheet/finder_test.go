package sheet

import "testing"

func TestGapAloneMakesNoNote(t *testing.T) {
	word, number := Cell{Kind: Text, Text: "x"}, Cell{Kind: Number, Number: 7}
	row := func(n int, a, b Cell) Row { return Row{Number: n, Cells: []RowCell{{Value: a}, {Column: 1, Value: b}}} }
	for name, c := range map[string]struct {
		row  Row
		role Role
		last int
	}{
		"values below a gap":        {row(5, word, number), DataRow, 5},
		"a lone text without a gap": {row(4, word, Cell{}), DataRow, 4},
		"a lone text below a gap":   {row(5, word, Cell{}), NoteRow, 3},
		"words below a gap":         {row(5, word, word), NoteRow, 3},
	} {
		titles := []string{"k", "n"}
		f := NewFinder(&Head{Texts: titles, Columns: Headers(titles), Positions: []int{0, 1}}, 1, "S")
		f.Add(row(2, word, number))
		f.Add(row(3, word, number))
		if role := f.Add(c.row); role != c.role || f.Last != c.last {
			t.Errorf("%s: the role is %d, and the last row %d", name, role, f.Last)
		}
	}
}
