package xlsx

import (
	"fmt"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// TestSettled adds three rows below a header, and looks at what follows them and at the other parts.
func TestSettled(t *testing.T) {
	const sheet, tablePart = "xl/worksheets/one.xml", "xl/tables/t.xml"
	shared := func(row int, formulas ...string) (text string) {
		for i, f := range formulas {
			text += fmt.Sprintf(`<c r="%c%d">%s</c>`, 'B'+i, row, f)
		}
		return fmt.Sprintf(`<row r="%d">%s</row>`, row, text)
	}
	const follower = `<f t="shared" si="0"/>`
	for name, c := range map[string]struct{ below, tail, table, property, value, part, want string }{
		"a new table": {
			table: `<table ref='A1:B2'><autoFilter ref="A1:B2"/></table>`,
			part:  tablePart, want: `<table ref="A1:B4"><autoFilter ref="A1:B4"/></table>`,
		},
		"a table with room": {table: `<table ref="A1:B9"/>`, part: tablePart, want: `"A1:B9"`},
		"a table beside":    {table: `<table ref="D1:E2"/>`, part: tablePart, want: `"D1:E2"`},
		"ranges with spare rows": {
			tail: `<dataValidations><dataValidation prompt="a > b" sqref="B2:B3 H2:H3 A2:A9"/></dataValidations>`,
			want: `sqref="B2:B4 H2:H3 A2:A9"`,
		},
		"single cells": {
			tail: `<dataValidations><dataValidation sqref="B2 H2 B1"/></dataValidations>`,
			want: `sqref="B2:B4 H2 B1"`,
		},
		"ranges of Excel 2010": {
			tail: `<extLst><ext><x14:dataValidation><xm:sqref>B2:B3</xm:sqref></x14:dataValidation></ext></extLst>`,
			want: `<xm:sqref>B2:B4</xm:sqref>`,
		},
		"a chart after an extension of a rule": {
			tail:     `<conditionalFormatting><cfRule><extLst/></cfRule></conditionalFormatting><!-- <picture/> --><pageSetup/>`,
			property: property.Chart.Key, value: "line", want: `<pageSetup/><drawing `,
		},
		"a chart before controls": {
			tail:     `<pageSetup/><mc:AlternateContent><mc:Choice><controls/></mc:Choice></mc:AlternateContent><extLst/>`,
			property: property.Chart.Key, value: "line", want: `<pageSetup/><drawing `,
		},
		"a shared formula below": {
			below: shared(2, `<f t="shared" ref="B2:B6" si="0">A2&amp;$A$1</f>`) + shared(4, follower) + shared(6, follower),
			want:  `</row>` + shared(6, `<f>A6&amp;$A$1</f>`) + `</sheetData>`,
		},
		"a shared formula beside": {
			below: shared(3, `<f t="shared" ref="B3:C3" si="0">A3</f>`, follower),
			want:  `<c r="C3"><f>B3</f></c></row><row r="4">`,
		},
		"a name with a percent sign": {property: property.XLSXSheet.Key, value: "5%drop", part: "xl/workbook.xml", want: `<x:sheet name="5%drop" sheetId="5"`},
	} {
		more := map[string]string{}
		if c.table != "" {
			more[tablePart] = c.table
			more[relsOf(sheet)] = `<Relationships><Relationship Type="http://x/table" Target="../tables/t.xml"/></Relationships>`
		}
		file := parts(t, "<worksheet><sheetData>"+header+c.below+"</sheetData>"+c.tail+"</worksheet>", more)
		h, _ := newHandler()
		props := table(file, "a string", "b int")
		props[c.property] = c.value
		appendRows(t, h, props, "x|1", "y|2", "z|3")
		if c.part == "" {
			c.part = sheet
		}
		if got := partText(t, file, c.part); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// TestManyRuns lists more runs than one property can hold.
func TestManyRuns(t *testing.T) {
	h, _ := newHandler()
	file := t.TempDir() + "/x.xlsx"
	props := table(file, "i int")
	for _, want := range []int64{1, 0} {
		for _, id := range []string{strings.Repeat("a", 200), strings.Repeat("b", 200), strings.Repeat("c", 300), "two words"} {
			if n, err := h.Append(t.Context(), props, connectors.Run{ID: id}, rowsOf(t, props, "1")); err != nil || n.Rows != want {
				t.Errorf("run %.9s: %d rows, %v", id, n.Rows, err)
			}
		}
	}
	err := walk([]byte(partText(t, file, "docProps/custom.xml")), func(e *element) {
		if len(e.text) > maxProperty {
			t.Errorf("a property has %d characters", len(e.text))
		}
	})
	if err != nil {
		t.Error(err)
	}
}

// TestValidButUnread reads workbooks that are not damaged, in forms that are not supported.
func TestValidButUnread(t *testing.T) {
	for _, more := range []map[string]string{
		{"xl/workbook.xml": `<?xml version="1.0" encoding="ISO-8859-1"?><workbook/>`},
		{"xl/workbook.xml": "\xff\xfe<\x00a\x00/\x00>\x00"},
		{"xl/workbook.bin": "\x83\x01", "_rels/.rels": `<Relationships><Relationship Type="x/officeDocument" Target="xl/workbook.bin"/></Relationships>`},
	} {
		h, _ := newHandler()
		if _, err := read(t, h, table(parts(t, "", more), "a string")); diag.KindOf(err) != diag.Unsupported {
			t.Errorf("%q: %v", more, err)
		}
	}
}
