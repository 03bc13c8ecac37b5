package xlsx

import (
	"fmt"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
)

// linkedBook writes the worksheets Before, One, After and Last. One has the Excel table Hits, and Last the table Rates.
func linkedBook(t *testing.T, names string, worksheets ...string) string {
	more, sheets, rels := map[string]string{}, "", ""
	for i, name := range []string{"Before", "One", "After", "Last"} {
		part := "xl/worksheets/" + strings.ToLower(name) + ".xml"
		more[part] = worksheets[i]
		sheets += fmt.Sprintf(`<sheet name="%s" sheetId="%d" r:id="%[1]s"/>`, name, i+1)
		rels += fmt.Sprintf(`<Relationship Id="%s" Type="x/worksheet" Target="/%s"/>`, name, part)
	}
	for part, table := range map[string]string{gridPart: "Hits", "xl/worksheets/last.xml": "Rates"} {
		more[table] = `<table displayName="` + table + `" ref="A1:B3"/>`
		more[relsOf(part)] = `<Relationships><Relationship Type="x/table" Target="/` + table + `"/></Relationships>`
	}
	defined := ""
	for _, definition := range strings.Fields(names) {
		name, formula, _ := strings.Cut(definition, "=")
		defined += `<definedName name="` + name + `">` + formula + `</definedName>`
	}
	more["xl/workbook.xml"] = "<workbook><sheets>" + sheets + "</sheets><definedNames>" + defined + "</definedNames></workbook>"
	more["xl/_rels/workbook.xml.rels"] = "<Relationships>" + rels + "</Relationships>"
	return parts(t, "", more)
}

const beforePart = "xl/worksheets/before.xml"

func tableOfOne(file string) map[string]string {
	props := table(file, "a string", "b int")
	props["xlsx.sheet"] = "One"
	return props
}

func TestOnlyDependentsLoseTheirResults(t *testing.T) {
	const names = "all=One!$B:$B twice=SUM(all)*2 rate=Last!$A$2 loop=loop+1 share=_xlfn.LAMBDA(x,x/SUM(all))"
	const shared = `<f t="shared" si="0" ref="A2:A3">%s</f><v>99</v>;<f t="shared" si="0"/><v>99</v>`
	const array = `<f t="array" ref="A2:A3">%s</f><v>99</v>;99`
	for rows, isStale := range map[string]bool{
		"=B9*$E$1": false, "=Last!A2*rate+loop": false, "=SUM(Rates[b])": false, `="One!B2"`: false,
		"=[1]One!B2": false, "=OFFSET(B2,1,1)": false, "=SUM(Last:Last!B2)": false,
		fmt.Sprintf(shared, "Last!A2"): false, fmt.Sprintf(array, "Last!A2:A3"): false,

		"=SUM('one'!B:B);=A2": true, "=After!A2": true, "=twice": true, "=share(B2)": true, "=SUM(Hits[b])": true,
		"=ROWS(hits)": true, "=Hits[[#This Row],[b]]": true, "=INDIRECT(B2)": true, "=SUM(Before:Last!B4)": true,
		fmt.Sprintf(shared, "One!B3"): true, fmt.Sprintf(array, "One!B3:B4"): true,
	} {
		h, _ := newHandler()
		before := grid(rows, "")
		file := linkedBook(t, names, before, grid("x|1;y|2", ""), grid("=SUM(all)", ""), grid("=B9", ""))
		appendRows(t, h, tableOfOne(file), "z|5")
		after := partText(t, file, beforePart)
		lostOnlyResults := !strings.Contains(after, "99") && strings.Count(after, "<f") == strings.Count(before, "<f")
		if (isStale && !lostOnlyResults) || (!isStale && after != before) {
			t.Errorf("%s becomes %s", rows, after)
		}
	}
}

func TestComputedColumnsKeepTheirResults(t *testing.T) {
	for formula, keeps := range map[string]bool{
		"B2*Last!$B$2": true, "VLOOKUP(One!A2,Last!A:B,2)": true,
		"B2*After!$A$2": false, "B2*one!B4": false, "SUM(Before:One!B4)": false, "SUMIF(Last!A1:A3,1,B2)": false,
	} {
		h, _ := newHandler()
		file := linkedBook(t, "", grid("", ""), grid("x|1|="+formula+";y|2", ""), grid("=One!B4", ""), grid("", ""))
		appendRows(t, h, tableOfOne(file), "z|5")
		if got := partText(t, file, gridPart); strings.Contains(got, "<v>99") != keeps {
			t.Errorf("%s: %s", formula, got)
		}
	}
}

func TestStretchedRangesAreNamed(t *testing.T) {
	h, _ := newHandler()
	summary, rows := grid("=MAX(One!B3:B5);=SUM(One!B:B)", ""), grid("x|1;y|2;;;Total|=SUM(B2:B3)", "")
	props := tableOfOne(linkedBook(t, "", summary, rows, grid("", ""), grid("", "")))
	added, err := h.Append(t.Context(), props, connectors.Run{}, rowsOf(t, props, "z|5"))
	if err != nil || !strings.Contains(fmt.Sprint(added.Warnings), "in Before!A2 became longer") {
		t.Error(added.Warnings, err)
	}
}

func TestRulesOfUnrelatedSheetsFollow(t *testing.T) {
	h, _ := newHandler()
	before := grid("=B9", "<dataValidation><formula1>One!A2:A3</formula1></dataValidation>")
	file := linkedBook(t, "", before, grid("x|1;y|2", ""), grid("", ""), grid("", ""))
	appendRows(t, h, tableOfOne(file), "z|5")
	if got := partText(t, file, beforePart); got != strings.Replace(before, "A2:A3", "A2:A4", 1) {
		t.Error(got)
	}
}

func TestRewrittenCellsAreNamed(t *testing.T) {
	const periods = `<f t="shared" si="0" ref="A2:A4">SUM(One!B2:B3)</f>;;<f t="shared" si="0"/>;=MAX(One!B2:B3)`
	for grows, want := range map[string]struct{ note, end string }{
		"true":  {"[note: the ranges in One!C2:C3, the name all, Before!A5 were extended", "4"},
		"false": {"[]", "3"},
	} {
		h, _ := newHandler()
		file := linkedBook(t, "all=One!A2:B3 may=One!B2:B3 june=One!B4:B5",
			grid(periods, ""), grid("x|1|=B2/SUM(B2:B3);y|2|=B3/SUM(B2:B3)", ""), grid("", ""), grid("", ""))
		props := tableOfOne(file)
		props["ranges.grow"] = grows
		added, err := h.Append(t.Context(), props, connectors.Run{}, rowsOf(t, props, "z|5"))
		if err != nil || !strings.HasPrefix(fmt.Sprint(added.Warnings), want.note) {
			t.Errorf("%s: %v, %v", grows, added.Warnings, err)
		}
		got := partText(t, file, beforePart) + partText(t, file, "xl/workbook.xml")
		for _, text := range []string{"SUM(One!B2:B3)", `"may">One!B2:B3`, "MAX(One!B2:B" + want.end, "One!A2:B" + want.end} {
			if !strings.Contains(got, text) {
				t.Errorf("%s: no %s in %s", grows, text, got)
			}
		}
	}
}
