package logsearch

import "testing"

func TestWordFlags(t *testing.T) {
	for p, want := range map[Pattern]string{
		{Text: "7f3a"}:                                      "-w",
		{Text: "7f3a", WholeWords: true}:                    "",
		{Text: "7f3a", Invert: true}:                        "",
		{Text: "timed out"}:                                 "",
		{Text: "10.1.2.3"}:                                  "-wF",
		{Text: "10.1.2.3", WholeWords: true}:                "",
		{Text: "10.1.2.3", WholeWords: true, Syntax: Basic}: "-wF",
	} {
		if got := p.WordFlags(); got != want {
			t.Errorf("%+v: got %q, want %q", p, got, want)
		}
	}
}
