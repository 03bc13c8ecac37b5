package xlsx

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/connectors/sheet"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// settle updates the rest of the workbook after rows were added. Tables, filters and charts that ended at the old last row are extended to the new rows,
// and formulas are marked for recalculation when the workbook is opened.
func (b *book) settle(t *target, sections []*section) error {
	for _, p := range sections {
		if err := b.updateCharts(t, p); err != nil {
			return err
		}
		if p.fresh {
			continue
		}
		if err := b.growTables(p); err != nil {
			return err
		}
		if err := b.growNames(p); err != nil {
			return err
		}
		if err := b.growCharts(p); err != nil {
			return err
		}
	}
	if data, changed := b.styles.render(); changed {
		b.changed[b.stylesPart] = data
	}
	if b.isNew {
		return nil
	}
	return b.recompute()
}

// span matches a range of cells, such as $A$1:$C$9.
var span = lazyregexp.New(`(\$?[A-Z]{1,3}\$?)([0-9]+)(:\$?[A-Z]{1,3}\$?)([0-9]+)`)

// area is a range of cells. Its columns count from 0 and its rows from 1.
type area struct{ left, top, right, bottom int }

// areaOf parses the first cell range in refs, such as A1:C9.
func areaOf(refs string) (a area, ok bool) {
	m := span().FindStringSubmatch(refs)
	if m == nil {
		return a, false
	}
	a.left, _ = columnOf(strings.Trim(m[1], "$"))
	a.right, _ = columnOf(strings.Trim(m[3], ":$"))
	a.top, _ = strconv.Atoi(m[2])
	a.bottom, _ = strconv.Atoi(m[4])
	return a, true
}

// grow returns refs with its cell ranges extended to the new last row. A range is extended if it ended at the old last row. It is also extended if it
// included spare rows below the data, but too few for all the new rows.
func (p *section) grow(refs string) string {
	return span().ReplaceAllStringFunc(refs, func(ref string) string {
		a, _ := areaOf(ref)
		spare := a.bottom > p.was && a.top <= p.was+1 && a.left < p.width
		if a.bottom >= p.row || a.bottom != p.was && !spare {
			return ref
		}
		return strings.TrimRight(ref, "0123456789") + strconv.Itoa(p.row)
	})
}

// growList is like grow, but for a space-separated list of ranges. In such a list, a range that covers a single data row is written as one cell.
func (p *section) growList(refs string) string {
	list := strings.Fields(p.grow(refs))
	for i, ref := range list {
		a, ok := areaOf(ref + ":" + ref)
		if !strings.Contains(ref, ":") && ok && a.top == p.headRow+1 && a.top >= p.was && a.top < p.row && a.left < p.width {
			list[i] = ref + ":" + strings.TrimRight(ref, "0123456789") + strconv.Itoa(p.row)
		}
	}
	return strings.Join(list, " ")
}

// growRanges returns the edits that extend the cell range of e to the new rows, if e is a table, a filter, a conditional format or a data validation.
// Since Excel 2010, the last two can store their ranges in a child element.
func (p *section) growRanges(e *element) []edit {
	switch {
	case e.is("table", "autoFilter", "sortState", "sortCondition"):
		return e.withAttr("ref", p.grow)
	case e.is("conditionalFormatting", "dataValidation"):
		return e.withAttr("sqref", p.growList)
	case e.is("sqref") && e.parent.is("conditionalFormatting", "dataValidation"):
		return e.withText(p.growList)
	}
	return nil
}

// settleTail updates tail, the XML that follows the rows of a worksheet. It extends the cell ranges in it to the new rows, and inserts the worksheet's
// new drawing, if any.
func (p *section) settleTail(tail []byte) ([]byte, error) {
	drawn := p.drawing == ""
	return rewrite(tail, func(e *element) []edit {
		if next := followsDrawing(e); next != nil && !drawn {
			drawn = true
			return []edit{{next.start, next.start, p.drawingTag()}}
		}
		return p.growRanges(e)
	})
}

// growing is a reader of the XML that follows the rows of a worksheet. It applies settleTail to that XML.
type growing struct {
	in      io.Reader
	book    *book
	section *section
	text    *bytes.Reader
}

// Read implements io.Reader.
func (g *growing) Read(b []byte) (int, error) {
	if g.text == nil {
		tail, err := io.ReadAll(sheet.NewMeter(&limited{r: g.in, left: maxStrings}, g.book.memory))
		if err == nil {
			tail, err = g.section.settleTail(tail)
		}
		if err != nil {
			return 0, g.book.damaged(g.section.ref.part, err)
		}
		g.text = bytes.NewReader(tail)
	}
	return g.text.Read(b)
}

// sheetTable is an Excel table within a worksheet.
type sheetTable struct {
	area
	part   string
	Ref    string `xml:"ref,attr"`
	Totals int    `xml:"totalsRowCount,attr"` // rows at its end
}

// tables returns the tables of a worksheet as stored in the file.
func (b *book) tables(ref *sheetRef) (out []sheetTable, err error) {
	parts, err := b.targets(ref.part, "/table")
	if err != nil {
		return nil, err
	}
	for _, part := range parts {
		t := sheetTable{part: part}
		if err := b.unmarshal(t.part, &t); err != nil {
			return nil, err
		}
		var ok bool
		if t.area, ok = areaOf(t.Ref); ok {
			out = append(out, t)
		}
	}
	return out, nil
}

// growTables extends the Excel tables that hold the worksheet's data so that they include the new rows.
func (b *book) growTables(p *section) error {
	tables, err := b.tables(p.ref)
	if err != nil {
		return err
	}
	for _, t := range tables {
		if !p.covers(t.area) {
			continue
		}
		if t.Totals > 0 {
			return diag.Errorf(diag.Unsupported, "%s: cannot append rows, because the table at %s has a total row", b.where(p.ref), t.Ref).
				WithHint("switch the total row off in the table's design, and put the totals above the table or on another sheet")
		}
		if err := b.edit(t.part, func(data []byte) ([]byte, error) { return rewrite(data, p.growRanges) }); err != nil {
			return err
		}
	}
	return nil
}

// totalRows returns the numbers of the totals rows at the end of a worksheet's tables.
func (b *book) totalRows(ref *sheetRef) (map[int]bool, error) {
	tables, err := b.tables(ref)
	rows := map[int]bool{}
	for _, t := range tables {
		for i := range min(t.Totals, t.bottom, maxRows) {
			rows[t.bottom-i] = true
		}
	}
	return rows, err
}

// covers reports whether a range includes both the last data row and a column that is written to.
func (p *section) covers(a area) bool {
	return a.top <= p.was && p.was <= a.bottom && slices.ContainsFunc(p.positions, func(c int) bool { return c >= a.left && c <= a.right })
}

// oneCell matches a reference to one cell of a worksheet.
var oneCell = lazyregexp.New(`^([^!]+!)(\$?[A-Z]{1,3}\$?)([0-9]+)$`)

// growCell extends a chart's single-cell reference so that it covers all data rows. Spreadsheet programs write such a reference when a series has only
// one data row.
func (p *section) growCell(ref string) string {
	cell := oneCell().FindStringSubmatch(ref)
	if cell == nil || !p.isNamedIn(ref) || cell[3] != strconv.Itoa(p.was) || p.was != p.headRow+1 || p.row <= p.was {
		return ref
	}
	return fmt.Sprintf("%s:%s%d", ref, cell[2], p.row)
}

// onSheet is like grow, but extends the ranges in refs only if they refer to the worksheet of p. Each reference in refs includes its sheet name.
func (p *section) onSheet(refs string) string {
	if !p.isNamedIn(refs) {
		return refs
	}
	return p.grow(refs)
}

func (p *section) isNamedIn(refs string) bool {
	return strings.HasPrefix(refs, "'"+strings.ReplaceAll(p.ref.name, "'", "''")+"'!") || strings.HasPrefix(refs, p.ref.name+"!")
}

// growNames extends the named ranges that Excel creates for filters and print areas, so that they include the new rows. User-defined names stay
// unchanged.
func (b *book) growNames(p *section) error {
	return b.edit(b.workbook, func(data []byte) ([]byte, error) {
		return rewrite(data, func(e *element) []edit {
			if name := e.attr("name"); !e.is("definedName") || name != "_xlnm._FilterDatabase" && name != "_xlnm.Print_Area" {
				return nil
			}
			return e.withText(p.onSheet)
		})
	})
}

func isChart(part string) bool {
	return strings.Contains(part, "charts/chart") && strings.HasSuffix(part, ".xml")
}

// growCharts extends chart series that ended at the old last row, so that they include the new rows. The charts may be on any sheet.
func (b *book) growCharts(p *section) error {
	for _, f := range b.zip.File {
		if !isChart(f.Name) {
			continue
		}
		err := b.edit(f.Name, func(data []byte) ([]byte, error) {
			return rewrite(data, func(e *element) []edit {
				if !e.is("f") {
					return nil
				}
				return e.withText(func(ref string) string { return p.growCell(p.onSheet(ref)) })
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

var (
	calcTag    = lazyregexp.New(`<(?:\w+:)?calcPr\b[^>]*?(/?)>`)
	fullCalc   = lazyregexp.New(` fullCalcOnLoad="[^"]*"`)
	beforeCalc = lazyregexp.New(`</(?:\w+:)?(?:sheets|functionGroups|externalReferences|definedNames)>|<(?:\w+:)?(?:functionGroups|externalReferences|definedNames)[^>]*/>`)
	listed     = `<[^<>]*\b(?:PartName|Target)="[^"]*%s"[^<>]*/>`
)

// recompute makes spreadsheet programs recalculate all formulas when they open the book, because the stored values are out of date. It removes the
// calculation chain: programs rebuild it, and a wrong chain makes Excel repair the file.
func (b *book) recompute() error {
	chain, err := b.related("/calcChain")
	if err != nil {
		return err
	}
	if chain != nil {
		b.changed[chain.Name] = nil
		tag := regexp.MustCompile(fmt.Sprintf(listed, regexp.QuoteMeta(chain.Name[strings.LastIndexByte(chain.Name, '/')+1:])))
		for _, part := range []string{"[Content_Types].xml", relsOf(b.workbook)} {
			if err := b.edit(part, func(data []byte) ([]byte, error) { return tag.ReplaceAll(data, nil), nil }); err != nil {
				return err
			}
		}
	}
	err = b.edit(b.workbook, func(data []byte) ([]byte, error) {
		if at := calcTag().FindIndex(data); at != nil {
			tag := fullCalc().ReplaceAll(data[at[0]:at[1]], nil)
			end := len(tag) - 1
			if tag[end-1] == '/' {
				end--
			}
			tag = append(append(slices.Clone(tag[:end]), ` fullCalcOnLoad="1"`...), tag[end:]...)
			return slices.Concat(data[:at[0]], tag, data[at[1]:]), nil
		}
		all := beforeCalc().FindAllIndex(data, -1)
		if all == nil {
			return data, nil
		}
		at := all[len(all)-1][1]
		prefix := ""
		if m := regexp.MustCompile(`<(\w+:)?workbook\b`).FindSubmatch(data); m != nil {
			prefix = string(m[1])
		}
		return slices.Concat(data[:at], []byte("<"+prefix+`calcPr fullCalcOnLoad="1"/>`), data[at:]), nil
	})
	return err
}
