package sample

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet/xlsx"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/warning"
)

// cellXML returns a cell of a test. 'text is a text, #… an error, =v a formula with the result v, and v@n a number with cell style n.
func cellXML(cell string) string {
	number, style, _ := strings.Cut(cell, "@")
	_, notNumber := strconv.ParseFloat(number, 64)
	switch {
	case cell == "":
		return "<c/>"
	case cell == "TRUE":
		return `<c t="b"><v>1</v></c>`
	case cell[0] == '#':
		return `<c t="e"><v>` + cell + "</v></c>"
	case cell[0] == '=':
		return "<c><f>1</f><v>" + cell[1:] + "</v></c>"
	case notNumber == nil:
		return `<c s="0` + style + `"><v>` + number + "</v></c>"
	}
	return `<c t="inlineStr"><is><t>` + strings.TrimPrefix(cell, "'") + "</t></is></c>"
}

// workbook returns a file with the sheets S1, S2 and so on. A sheet is lines of cells between bars, and hidden if it begins with a minus. The cell
// styles from 1 are a date, a date with a time, a time of day, five digits, a month, and a duration.
func workbook(t *testing.T, sheets ...string) []byte {
	parts := map[string]string{"xl/styles.xml": `<styleSheet><numFmts><numFmt numFmtId="164" formatCode="00000"/>` +
		`<numFmt numFmtId="165" formatCode="mmm"/><numFmt numFmtId="166" formatCode="[h]mm"/></numFmts>` +
		`<cellXfs><xf/><xf numFmtId="14"/><xf numFmtId="22"/><xf numFmtId="21"/><xf numFmtId="164"/><xf numFmtId="165"/><xf numFmtId="166"/></cellXfs></styleSheet>`}
	list, links := "", `<Relationship Id="s" Type="/styles" Target="styles.xml"/>`
	for i, sheet := range sheets {
		state, data := "visible", ""
		if rest, hidden := strings.CutPrefix(sheet, "-"); hidden {
			state, sheet = "hidden", rest
		}
		for line := range strings.SplitSeq(sheet, "\n") {
			data += "<row>"
			for cell := range strings.SplitSeq(line, "|") {
				data += cellXML(cell)
			}
			data += "</row>"
		}
		parts[fmt.Sprintf("xl/%d.xml", i)] = "<worksheet><sheetData>" + data + "</sheetData></worksheet>"
		list += fmt.Sprintf(`<sheet name="S%d" state="%s" id="r%d"/>`, i+1, state, i)
		links += fmt.Sprintf(`<Relationship Id="r%d" Type="/worksheet" Target="%d.xml"/>`, i, i)
	}
	parts["xl/workbook.xml"] = "<workbook><sheets>" + list + "</sheets></workbook>"
	parts["xl/_rels/workbook.xml.rels"] = "<Relationships>" + links + "</Relationships>"
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for name, text := range parts {
		w, err := z.CreateHeader(&zip.FileHeader{Name: name})
		if err == nil {
			_, err = io.WriteString(w, text)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// readFolder returns the columns and the last three rows of the table that files make, and the summary; or the error in both.
func readFolder(t *testing.T, files map[string][]byte, o infer.Options) (table, summary string) {
	dir := t.TempDir()
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	m := sys.Host(dir)
	set := visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"": local.New(m)}})
	set.Handlers = map[string]connectors.Handler{"xlsx": xlsx.New(set, m)}
	found, err := Infer(t.Context(), set, dir, o)
	if err != nil {
		return err.Error(), err.Error()
	}
	var names, types, lines []string
	for _, c := range found.Columns {
		names, types = append(names, c.Name), append(types, c.Type)
	}
	props := map[string]string{"location": found.Location, "columns": strings.Join(names, ","), "columns.types": strings.Join(types, ":")}
	for _, p := range found.Table {
		props[p.Key] = p.Value
	}
	rows, err := set.Handlers[found.Handler].Read(t.Context(), props)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Release()
	for rows.Next() {
		for i := range int(rows.Record().NumRows()) {
			var values []string
			for _, column := range rows.Record().Columns() {
				values = append(values, strings.ReplaceAll(column.ValueStr(i), "(null)", ""))
			}
			lines = append(lines, strings.Join(values, "|"))
		}
	}
	if rows.Err() != nil || len(lines) != found.Records {
		t.Errorf("%d rows were read (%v), and %d were sampled", len(lines), rows.Err(), found.Records)
	}
	return props["columns"] + " " + props["columns.types"] + "\n" + strings.Join(lines[max(0, len(lines)-3):], "\n"), reportOf(found)
}

func TestWorkbook(t *testing.T) {
	no, two := false, 2
	for _, c := range []struct {
		name, sheet, want, says string
		options                 infer.Options
	}{
		{name: "types", sheet: "n|x|ok|day|at\n1|1.5|TRUE|45413@1|45413.4166666667@2\n'2|2|||45414@1",
			want: "n,x,ok,day,at bigint:double:boolean:date:timestamp\n1|1.5|true|2024-05-01|2024-05-01 10:00:00Z\n2|2|||2024-05-02 00:00:00Z"},
		{name: "codes", sheet: "zip|padded|version|clock|n\n'01234|1234@4|'1.10|0.5@3|1\n20095|20095@4|'1.2|1.5@3|2",
			want: "zip,padded,version,clock,n string:string:string:string:bigint\n01234|01234|1.10|12:00:00|1\n20095|20095|1.2|36:00:00|2"},
		{name: "mixed", sheet: "a|b|n\n45413@1|12345678901234567|1\nsoon|0.5|2\n1E+15|1|3",
			want: "a,b,n string:string:bigint\n2024-05-01|12345678901234567|1\nsoon|0.5|2\n1000000000000000|1|3", says: `row 3 has "soon"`},
		{name: "late", sheet: "a|b" + strings.Repeat("\n1|2", 300) + "\nx|2.5|new",
			want: "a,b,column3 string:double:string\n1|2|\n1|2|\nx|2.5|new"},
		{name: "margins", sheet: "\nSales\n\n||item|qty\n||tea|1\n\n||milk|2\n||Total|3",
			want: "item,qty string:bigint\ntea|1\nmilk|2", says: "row 8 has totals"},
		{name: "totals without a result", sheet: "item|qty\ntea|1\nmilk|2\nTotal|=", want: "item,qty string:bigint\ntea|1\nmilk|2", says: "row 4 has totals"},
		{name: "totals above a footnote", sheet: "name|n\na|1\nb|3\nTotal|4\n\nSource: ERP", want: "name,n string:bigint\na|1\nb|3",
			says: "from row 6 on are treated as notes"},
		{name: "typed totals above rows", sheet: "name|n\na|1\nb|3\nTotal|4\n\nc|5", want: "name,n string:bigint\nb|3\nTotal|4\nc|5",
			says: "row 4 has totals, but is read as data"},
		{name: "scattered notes", sheet: "Many people\nwrite|||notes\nat|the||top\nor|||so\nname|job|age|kids\nAl|cook|60|TRUE\nBo|poet|70|TRUE",
			want: "name,job,age,kids string:string:bigint:boolean\nAl|cook|60|true\nBo|poet|70|true", says: "the rows above row 5"},
		{name: "months", sheet: "month|minutes\n45000@5|0.5@6\n45001@5|1@6", want: "month,minutes date:string\n2023-03-15|12:00:00\n2023-03-16|24:00:00"},
		{name: "no totals", sheet: "brand|qty\nEsso|1\nShell|2\nTotal|7", want: "brand,qty string:bigint\nEsso|1\nShell|2\nTotal|7"},
		{name: "units", sheet: "city|length\n|km\na|1\nb|2", want: "city,length string:bigint\na|1\nb|2", says: "row 2 has no values"},
		{name: "no header", sheet: "1|a\n2|b", want: "column1,column2 bigint:string\n1|a\n2|b"},
		{name: "odd header", sheet: "a|a||b, c\n1|2|3|4", want: "a,a_2,column3,b_c int:bigint:bigint:bigint\n1|2|3|4"},
		{name: "formulas", sheet: "a|b\n1|=2\n=3|=4\n#N/A|#DIV/0!", want: "a,b bigint:bigint\n1|2\n3|4\n|", says: "error are NULL (A4 and 1 more)"},
		{name: "formulas without results", sheet: "a|b\n1|=|=\n2|3", want: "a,b bigint:bigint\n1|\n2|3", says: "beside the table have no results"},
		{name: "options", sheet: "a|b\n1|2\n'007|3", want: "x,column2 int:string\n7|3",
			options: infer.Options{Skip: &two, Header: &no, Names: []string{"x"}, AllText: true, Types: []infer.StatedType{{Name: "x", Type: "int"}}}},
	} {
		got, summary := readFolder(t, map[string][]byte{"book": workbook(t, c.sheet)}, c.options)
		if got != c.want || !strings.Contains(summary, c.says) {
			t.Errorf("%s: got\n%s\nwant\n%s\nand %q in %q", c.name, got, c.want, c.says, summary)
		}
	}
}

func TestWorkbookChoice(t *testing.T) {
	book := workbook(t, "-a\n7", "", "b\n2", "c\n3")
	for _, c := range []struct {
		files       map[string][]byte
		sheet, says string
	}{
		{map[string][]byte{"a.xlsx": book, "~$a.xlsx": []byte("ann")}, "", "'S3' of a workbook, with a header (b bigint)\n: it also has the sheets 'S2', 'S4', 'S1'"},
		{map[string][]byte{"a.xlsm": book}, "s1", "(a bigint)"},
		{map[string][]byte{"a.xlsx": book}, "S2", "has no data on the sheets 'S2'"},
		{map[string][]byte{"a.xlsx": book}, "May", `has no worksheet "May"`},
		{map[string][]byte{"a.xlsx": book[:200]}, "", "is damaged"},
		{map[string][]byte{"a.xlsx": book, "b.xlsx": book}, "", "a workbook must be read on its own"},
		{map[string][]byte{"a": []byte(xlsMagic)}, "", "is an old .xls workbook"},
		{map[string][]byte{"a": []byte(zipMagic + odsMark)}, "", "is an .ods workbook"},
	} {
		if _, summary := readFolder(t, c.files, infer.Options{Sheet: c.sheet}); !strings.Contains(summary, c.says) {
			t.Errorf("got %q, want %q in it", summary, c.says)
		}
	}
}

func reportOf(t *Table) (text string) {
	t.Report("", false, func(w warning.Warning) { text += w.Text + "\n" })
	return text
}
