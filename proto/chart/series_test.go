package chart

import "testing"

func TestLevelsKeepTheirColours(t *testing.T) {
	drawn := []Series{{Name: "AUDIT"}, {Name: "ERROR"}, {Name: "FATAL"}, {Name: "INFO"}, {Name: "WARN"}, {Name: "warning"}}
	colour(drawn)
	for i, want := range []string{palette[2], red, palette[5], palette[0], palette[1], palette[3]} {
		if drawn[i].Colour != want {
			t.Errorf("%s is %s, want %s", drawn[i].Name, drawn[i].Colour, want)
		}
	}
}
