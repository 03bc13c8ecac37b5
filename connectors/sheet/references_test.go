package sheet

import (
	"cmp"
	"testing"
)

// twoMore inserts two rows below A2:C4.
var twoMore = Growth{Region: Region{Right: 2, First: 2, Last: 4, Next: 5}, Sheet: "Al's", Rows: 2, Inserted: true}

func TestGrowthOfFormulas(t *testing.T) {
	lastRow := func(above string) Place { return Place{Sheet: "Al's", Column: 2, Row: 4, Above: above} }
	for _, c := range []struct {
		formula, want string // want is "" if it stays
		at            Place
	}{
		{formula: "SUM(B2:B4)+$B$5+B4", want: "SUM(B2:B6)+$B$7+B4"},
		{formula: "=SUM(B1:B100,2:4,B5:B)", want: "=SUM(B1:B102,2:6,B7:B)"},
		{formula: "SUM(B2:B3,B3:B4,B:B,B2:B,B2:B1048576,H2:H4)"},
		{formula: "SUMIF(H2:H4,1,B2:B4)", want: "SUMIF(H2:H6,1,B2:B6)"},
		{formula: `"B5"&LOG10(1E5)&t[[B5]:[a']B5]]&x.B5&éB5&Other!B5&'[1]Al''s'!B5&Jan:Dec!B5`},
		{formula: "SUM('al''s'!B2:B4,B2:B4)", want: "SUM('al''s'!B2:B6,B2:B4)", at: Place{Sheet: "Other"}},
		{formula: "SUM('Al''s'!B$2:B4)", at: Place{Sheet: "Other", Above: "SUM('Al''s'!B$2:B3)"}},
		{formula: "SUM(B$2:B4)/SUM(B2:B4)", want: "SUM(B$2:B4)/SUM(B2:B6)", at: lastRow("SUM(B$2:B3)/SUM(B2:B4)")},
		{formula: "=B4 + B2 + B3-B5", want: "=SUM(B2:B6)-B7"},
		{formula: "B1*($B$2+$B$3+$B$4)/MAX(C2,C3,C4)", want: "B1*(SUM($B$2:$B$6))/MAX(C2:C6)"},
		{formula: "'Al''s'!B2+'Al''s'!B3+'Al''s'!B4+B2+B3+B4", want: "SUM('Al''s'!B2:B6)+B2+B3+B4", at: Place{Sheet: "Other"}},
		{formula: "B2+B4&B3+B4&B2+B2+B4&H2+H3+H4&B2+B3+B4*2&1-B2+B3+B4&IF(B2,B3,B4)&(B2+B3+B4)/3"},
		{formula: "B2+B3+B4", at: lastRow("B2+B3")},
		{formula: "AVERAGE(B2:B4)", at: lastRow("")},
		{formula: "SUM(B4:B$4)", want: "SUM(B4:B$6)", at: lastRow("SUM(B3:B$4)")},
	} {
		got := twoMore.Formula(c.formula, cmp.Or(c.at, Place{Sheet: "Al's", Row: 9}))
		if got != cmp.Or(c.want, c.formula) {
			t.Errorf("%s becomes %s", c.formula, got)
		}
	}
}

func TestGrowthOfRanges(t *testing.T) {
	if got := twoMore.Ranges("A1:C4 A1:C5 B3:B4 A4:C4 B5:B6 H2:H4"); got != "A1:C6 A1:C7 B3:B6 A4:C4 B7:B8 H2:H4" {
		t.Error(got)
	}
}

func TestShift(t *testing.T) {
	for formula, want := range map[string]string{
		"A1+$A$1+A$1+$A1": "B3+$A$1+B$1+$A3", "SUM(B2:B4)": "SUM(C4:C6)", "LOG10(A1)": "LOG10(B3)", `"A1"&A1`: `"A1"&B3`,
		"'A1 x'!A1+Q1!B2": "'A1 x'!B3+Q1!C4", "hits[[#This Row],[A1]]*2": "hits[[#This Row],[A1]]*2",
		"tax_A1*1E5": "tax_A1*1E5", "A0": "A0", "SUM(A:A,$A:B,1:2)": "SUM(B:B,$A:C,3:4)", "A1:INDEX(A:A,2)": "B3:INDEX(B:B,2)",
	} {
		if got := Shift(formula, 2, 1); got != want {
			t.Errorf("%s: %s, want %s", formula, got, want)
		}
	}
}

func TestInputsInRow(t *testing.T) {
	for formula, want := range map[string]bool{
		"A5*$B5+LOG10(B5)": true, `"x"&A5`: true, "Hits[[#This Row],[Bytes]]*2": true, "A4+A5": false, "B5/SUM(B:B)": false,
		"A5*rate": false, "SUM(Hits[Bytes])": false, "Data!A4": true, "home!A4": false, "OFFSET(A5,1,0)": false,
	} {
		if _, got := InputsInRow(formula, "Home", 5); got != want {
			t.Errorf("%s: %v", formula, got)
		}
	}
}

func FuzzReferences(f *testing.F) {
	for _, formula := range []string{"a!", "'a", "t['", "A1:", "$", "#REF!", "SUM(a!B$2:B4)"} {
		f.Add(formula)
	}
	f.Fuzz(func(t *testing.T, formula string) {
		NewSeries(twoMore).Add(formula, Place{Sheet: twoMore.Sheet})
		twoMore.Formula(formula, Place{Sheet: twoMore.Sheet, Above: formula})
		if got := Shift(formula, 0, 0); got != formula {
			t.Errorf("%q becomes %q", formula, got)
		}
	})
}
