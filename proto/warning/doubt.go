package warning

// This file has advice that holds only if no row of the whole statement speaks against it. Each task reports a doubt or
// its refutation, a List keeps one entry for each subject, and the coordinator settles them when the last task is done.

// doubt is the code of those entries. No user sees it.
const doubt Code = "DOUBT"

// Doubt returns the advice text about an expression, for List.Settled. An empty text refutes all doubts about the
// expression, because List.Add keeps the least text.
func Doubt(expression, text string) Warning { return doubt.New(text).OfColumn(expression).AsNote() }

// IsDoubt reports whether w is a result of Doubt.
func (w Warning) IsDoubt() bool { return w.Code == doubt }

// IsRefutation reports whether w is a result of Doubt for an empty text.
func (w Warning) IsRefutation() bool { return w.IsDoubt() && w.Text == "" }

// Settled returns l with advice in place of the doubts that stand, and without the others.
func (l List) Settled() (out List) {
	for _, w := range l {
		switch {
		case !w.IsDoubt():
			out = append(out, w)
		case !w.IsRefutation():
			out = append(out, SuspiciousSQL.New(w.Text))
		}
	}
	return out
}
