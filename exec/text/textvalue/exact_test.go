package textvalue

import (
	"testing"
)

func TestScanNumber(t *testing.T) {
	for text, want := range map[string]Number{
		"0": {Whole: true}, "-1200": {true, 4, 0, 2}, "0.00": {}, ".050": {false, 0, 2, 1}, "10.": {false, 2, 0, 1},
		"+10.010": {false, 2, 2, 4}, "1.5E3": {false, 4, 0, 2}, "12e-3": {false, 0, 3, 2}, "0.01e2": {false, 1, 0, 1},
	} {
		if got, ok := ScanNumber([]byte(text)); !ok || got != want {
			t.Errorf("%s: got %v, %t", text, got, ok)
		}
	}
	for _, text := range []string{"", "-", ".", "007", "01.5", "+4930123", "12E3", "1e", "1e+1234", "1.2.3", "1x"} {
		if _, ok := ScanNumber([]byte(text)); ok {
			t.Errorf("%q is a number", text)
		}
	}
}
