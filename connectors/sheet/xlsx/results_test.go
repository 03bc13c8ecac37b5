package xlsx

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// TestResults keeps the results that new rows cannot change.
func TestResults(t *testing.T) {
	for in, kept := range map[string]bool{
		`<c r="C5"><f>A5*$B5+LOG10(B5)</f><v>1</v></c>`:                     true,
		`<c r="C5"><f>A4+A5</f><v>1</v></c>`:                                false,
		`<c r="C5"><f>B5/SUM(B:B)</f><v>1</v></c>`:                          false,
		`<c r="C5"><f>A5*rate</f><v>1</v></c>`:                              false,
		`<c r="C5" t="str"><f aca="false">"x"&amp;A5</f><v>x1</v></c>`:      true,
		`<c r="C5"><f>Hits[[#This Row],[Bytes]]*2</f><v>1</v></c>`:          true,
		`<c r="C5"><f>SUM(Hits[Bytes])</f><v>1</v></c>`:                     false,
		`<c r="C5"><f>Data!A5</f><v>1</v></c>`:                              false,
		`<x:c r="C5"><x:f>SUM(A1:A4)</x:f><x:v>1</x:v></x:c>`:               false,
		`<c r="C5"><v>1</v></c><c r="D5"><f>C5</f></c>`:                     true,
		`<c r="C5"><f t="shared" si="0" ref="C5:C6">A5</f><v>1</v></c>`:     true,
		`<c r="C5"><f t="shared" si="1" ref="C5:C6">A$1*A5</f><v>1</v></c>`: false,
	} {
		text := `<sheetData><row r="5">` + in + `</row></sheetData>`
		for _, r := range []io.Reader{strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))} {
			got, err := io.ReadAll(withoutResults(r, map[string]bool{}))
			if err != nil || strings.Contains(string(got), "v>") != kept || kept && string(got) != text {
				t.Errorf("%s: %s, %v", in, got, err)
			}
		}
	}
}
