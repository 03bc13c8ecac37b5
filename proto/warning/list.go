package warning

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// List holds the warnings of a statement, or of a part of it, in the order of their arrival.
type List []Warning

// A List that has maxSimilar warnings takes only those about another table or column, and one that has maxDistinct only
// those with another code. So a flood of one kind hides no other kind, and memory is bounded.
const (
	maxSimilar  = 100
	maxDistinct = 300
)

// Add adds w. A warning that is there already, or for which there is no room, adds to the count of another.
func (l *List) Add(w Warning) {
	if w.Code == extremesCode {
		l.addExtremes(w)
		return
	}
	list := *l
	if at := slices.IndexFunc(list, w.repeats); at >= 0 {
		list[at].Count += w.Count
		list[at].More += w.More
		list[at].mistake = list[at].mistake || w.mistake
		list[at].Text = min(list[at].Text, w.Text) // equal runs should show the same example
		return
	}
	at := -1
	if len(list) >= maxSimilar {
		at = slices.IndexFunc(list, w.resembles)
	}
	if at < 0 && len(list) >= maxDistinct {
		at = slices.IndexFunc(list, func(have Warning) bool { return have.Code == w.Code && have.Note == w.Note })
	}
	if at < 0 {
		*l = append(list, w)
		return
	}
	list[at].Count += w.Count
	list[at].More += w.More + 1
	list[at].mistake = list[at].mistake || w.mistake
}

// AddNew adds the warnings that l lacks. It is for findings that can be made twice, such as in planning and in running.
func (l *List) AddNew(warnings ...Warning) {
	for _, w := range warnings {
		if w.mistake || !slices.ContainsFunc(*l, w.repeats) { // a mistake marks the advice that it repeats
			l.Add(w)
		}
	}
}

func (w Warning) resembles(other Warning) bool {
	return w.Code == other.Code && w.Column == other.Column && w.Table == other.Table && w.Note == other.Note
}

func (w Warning) repeats(other Warning) bool {
	onlyExamplesDiffer := w.IsDoubt() || (w.isUnconverted() && other.isUnconverted())
	return w.resembles(other) && w.File == other.File && (w.Text == other.Text || onlyExamplesDiffer)
}

// Where returns the warnings for which keep is true.
func (l List) Where(keep func(Warning) bool) (out List) {
	for _, w := range l {
		if keep(w) {
			out = append(out, w)
		}
	}
	return out
}

// WithCode returns the warnings that have one of the codes.
func (l List) WithCode(codes ...Code) List {
	return l.Where(func(w Warning) bool { return slices.Contains(codes, w.Code) })
}

// Texts returns the text of each warning.
func (l List) Texts() (texts []string) {
	for _, w := range l {
		texts = append(texts, w.Text)
	}
	return texts
}

// Codes returns the code of each warning.
func (l List) Codes() (codes []Code) {
	for _, w := range l {
		codes = append(codes, w.Code)
	}
	return codes
}

// Redacted returns a copy of l in which redact has removed the secrets.
func (l List) Redacted(redact func(string) string) List {
	out := slices.Clone(l)
	for i, w := range out {
		out[i].Text, out[i].File, out[i].Table = redact(w.Text), redact(w.File), redact(w.Table)
	}
	return out
}

func (c Class) rank() int { return slices.Index([]Class{RowsMissing, ValuesChanged, Advice}, c) }

// maxTexts is the number of warnings without a file that are shown for one code, table and column.
const maxTexts = 4

// Grouped returns what a user is shown: one warning for each code, table and column, whose text says how many files
// have the same problem. The most severe come first. Notes are left out.
func (l List) Grouped() List { return l.Where(func(w Warning) bool { return !w.IsNote() }).group() }

// Notes is like Grouped, but returns only the notes.
func (l List) Notes() List { return l.Where(Warning.IsNote).group() }

// ForPeople is like Grouped and Notes together, but counts receipts as notes.
func (l List) ForPeople() (warnings, notes List) {
	all := l.Grouped()
	isFault := func(w Warning) bool { return !w.IsReceipt() }
	return all.Where(isFault), append(l.Notes(), all.Where(Warning.IsReceipt)...)
}

func (l List) group() List {
	type key struct {
		code          Code
		table, column string
		ofFile        bool
	}
	var groups []List
	last, shown := map[key]int{}, map[key]int{}
	for _, w := range l.withKeysJoined() {
		k := key{w.Code, w.Table, w.Column, w.File != ""}
		full := shown[k] == maxTexts || (k.ofFile && shown[k] == 1)
		if full {
			groups[last[k]] = append(groups[last[k]], w)
		} else {
			last[k] = len(groups)
			shown[k]++
			groups = append(groups, List{w})
		}
	}
	var out List
	for _, g := range groups {
		out = append(out, g.sum())
	}
	slices.SortStableFunc(out, func(a, b Warning) int { return cmp.Compare(a.Class.rank(), b.Class.rank()) })
	return out
}

// sum returns one warning that stands for all those of a group.
func (l List) sum() Warning {
	// Files are read in any order, but equal runs should name the same one.
	sum := slices.MinFunc(l, func(a, b Warning) int { return cmp.Compare(a.File, b.File) })
	sum.Count, sum.More = 0, 0
	files, folded := map[string]bool{}, int64(0)
	for _, w := range l {
		sum.Count += w.Count
		folded += w.More
		files[w.File] = true
	}
	others, otherFiles := int64(len(l)-1)+folded, int64(len(files)-1)+folded
	countsTimeless := sum.Code == NotSearched && sum.Column != ""
	switch {
	case (sum.Code == LossyCast || countsTimeless) && sum.Count > 0: // its text is made before the count is known
		if count := fmt.Sprintf(" (%d in all)", sum.Count); !strings.HasSuffix(sum.Text, count) {
			sum.Text += count
		}
	case others == 0:
	case sum.File == "":
		sum.Text += fmt.Sprintf(" (and %d more of this kind)", others)
	case sum.Code == ClosedFiles:
		sum.Text = closedSum(slices.Collect(maps.Keys(files)), folded)
	case otherFiles == 1:
		sum.Text += " (and in 1 more file)"
	case otherFiles > 1:
		sum.Text += fmt.Sprintf(" (and in %d more files)", otherFiles)
	case sum.Count > 0:
		sum.Text += fmt.Sprintf(" (%d in all)", sum.Count)
	}
	return sum
}
