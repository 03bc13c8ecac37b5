package shell

import (
	"slices"
	"testing"
	"time"
)

func TestParseMoment(t *testing.T) {
	now := time.Date(2024, 5, 2, 0, 30, 0, 0, time.FixedZone("", 2*60*60))
	for text, want := range map[string]string{
		"2024-05-01": "2024-05-01 00:00:00", "2024-05-01 10": "2024-05-01 10:00:00", "2024-05-01T10:05": "2024-05-01 10:05:00",
		"2024-05-01 10:05:07.5": "2024-05-01 10:05:07", "2024-05-01T10:05:00Z": "2024-05-01 12:05:00", "10:30": "2024-05-02 10:30:00",
		"today": "2024-05-02 00:00:00", "yesterday": "2024-05-01 00:00:00", "1h30m": "2024-05-01 23:00:00", "3d": "2024-04-29 00:30:00",
		"1w": "2024-04-25 00:30:00", "2024-13-01": "", "5": "", "soon": "", "99999999d": "",
	} {
		got := ""
		if at, err := parseMoment(text, now); err == nil {
			got = at.Format(time.DateTime)
		}
		if got != want {
			t.Errorf("%s is %q, want %q", text, got, want)
		}
	}
}

func TestSplitArguments(t *testing.T) {
	got, err := splitArguments(`-E 'a\.b c' --where "s = 'x'"  '' t`)
	if want := []string{"-E", `a\.b c`, "--where", "s = 'x'", "", "t"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
	if _, err := splitArguments("it's"); err == nil {
		t.Error("an open quote is accepted")
	}
}

func TestEscapeControls(t *testing.T) {
	const text, want = "a\tb\x1b]0;x\a\r\u009b\xffé\ufffd", "a\tb" + `\x1b]0;x\x07\x0d\xc2\x9b\xff` + "é\ufffd"
	if got := escapeControls(text); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
