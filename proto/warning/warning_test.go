package warning

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func bad(column string, file int) Warning {
	path := fmt.Sprint("/logs/", file)
	return BadValues.Newf("bad %s in %s", column, path).InFile(path).OfColumn(column).Counting(2)
}

func TestGrouped(t *testing.T) {
	for _, c := range []struct {
		in   List
		want []string
	}{
		{List{bad("p50", 1), bad("p99", 1)}, []string{"bad p50 in /logs/1", "bad p99 in /logs/1"}},
		{List{bad("n", 2), bad("n", 1)}, []string{"bad n in /logs/1 (and in 1 more file)"}},
		{List{bad("n", 1), bad("n", 1)}, []string{"bad n in /logs/1 (4 in all)"}},
		{List{NoEffect.New("a"), Inferred.New("b"), BlankLines.New("c"), EmptyFile.New("d")}, []string{"d", "c", "a"}},
	} {
		if got := c.in.Grouped().Texts(); !slices.Equal(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestAFloodHidesNothing(t *testing.T) {
	const files = 100_000
	var l List
	for i := range files {
		l.Add(bad("p50", i))
		l.Add(FunctionFailed.Newf("pattern %d", i))
	}
	l.Add(bad("p99", 0))
	got := l.Grouped()
	if len(got) != maxTexts+2 || got[0].Count != 2*files || got[len(got)-1].Column != "p99" {
		t.Errorf("got %v", got)
	}
	for i := range 1000 {
		l.Add(bad(fmt.Sprint("c", i), 0))
	}
	l.Add(DamagedFile.New("last"))
	if len(l) > maxDistinct+1 || l.Grouped()[0].Text != "last" {
		t.Errorf("%d warnings, the first is %v", len(l), l.Grouped()[0])
	}
}

func TestTextsAreValidAndShort(t *testing.T) {
	w := BadValues.New("\xff" + strings.Repeat("é", 1<<20)).InFile("\xfe")
	if !utf8.ValidString(w.Text+w.File) || len(w.Text) > maxText+10 {
		t.Errorf("%d bytes: %.20q, %q", len(w.Text), w.Text, w.File)
	}
}

func TestPolicy(t *testing.T) {
	for _, k := range Kinds() {
		l := List{k.Code.New("secret").OnTable("secret").InFile("secret").OfColumn("secret").Counting(7)}
		affects := k.Class != Advice
		if _, refused := Refused(Refusal(l)); refused != (affects || k.Code == IgnoredOption) {
			t.Errorf("%s: refused is %v", k.Code, refused)
		}
		seen := l.Restricted()
		text := fmt.Sprintf("%#v", seen)
		reveals := strings.Contains(text, "secret") || strings.Contains(text, "Count:7")
		if seen.AffectsResult() != affects || reveals != (k.Code.AboutWritten() || k.Code == Trashed) {
			t.Errorf("a restricted user sees %s", text)
		}
	}
}

func TestRedacted(t *testing.T) {
	warningsWith := func(password string) List {
		path := "s3://key:" + password + "@b/logs"
		return List{
			BadValues.New("bad n in " + path).InFile(path + "/a").OnTable(path).OfColumn("n").Counting(2),
			EmptyFile.New("empty").InFile(path + "/b").AsNote(),
		}
	}
	original := warningsWith("secret")
	got := original.Redacted(strings.NewReplacer("secret", "***").Replace)
	if want := warningsWith("***"); !slices.Equal(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
	if !slices.Equal(original, warningsWith("secret")) {
		t.Errorf("the original has changed to %#v", original)
	}
}

func TestOneRefutationSettlesDoubts(t *testing.T) {
	var l List
	for _, found := range [][2]string{{"a", "x"}, {"a", ""}, {"a", "y"}, {"b", "z"}, {"b", "w"}, {"c", ""}} {
		l.Add(Doubt(found[0], found[1]))
	}
	if got := l.Settled(); len(got) != 1 || got[0] != SuspiciousSQL.New("w") {
		t.Errorf("got %v", got)
	}
}

func TestQuietShowsGuesses(t *testing.T) {
	for w, want := range map[Warning]bool{
		PrunedByPath.New("x"): true, OtherKinds.New("x"): true, OtherKinds.New("x").AsNote(): false, Unsure.New("x"): false,
		EarlierRows("t", "x"): true, SharedFolder.New("x").OnTable("t").InFile("x"): false,
	} {
		if w.ShownWhenQuiet() != want {
			t.Errorf("%s, %v: want %t", w.Code, w, want)
		}
	}
}

func TestUnwrittenKeysAreJoined(t *testing.T) {
	l := List{UnwrittenKey("t", "b"), UnwrittenKey("u", "c"), UnwrittenKey("t", "a"), UnwrittenKey("t", "b")}
	want := List{unwritten("t", `the keys "a", "b"`), UnwrittenKey("u", "c")}
	if got := l.Grouped().Grouped(); !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
}
