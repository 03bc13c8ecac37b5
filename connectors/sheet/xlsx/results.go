package xlsx

import (
	"bytes"
	"html"
	"io"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// resultStripper is a reader that filters the XML of a worksheet. It removes the stored results of formulas that new rows can affect. Excel computes
// missing results when it opens the workbook, while LibreOffice shows every stored result even if it is stale. Results that depend only on their own row
// are retained.
type resultStripper struct {
	in     io.Reader
	err    error
	buf    []byte // input that has not been scanned yet
	out    []byte // to be read
	shared map[string]bool
}

func withoutResults(in io.Reader, shared map[string]bool) io.Reader {
	return &resultStripper{in: in, shared: shared}
}

// formulaCell matches a cell with a formula and a result. Its groups are the cell's attributes, the formula's attributes, the formula and the result.
var (
	formulaCell = lazyregexp.New(`<(?:\w+:)?c\b([^>]*)>\s*<(?:\w+:)?f\b([^>]*?)(?:/>|>([^<]*)</(?:\w+:)?f>)\s*(<(?:\w+:)?v>[^<]*</(?:\w+:)?v>)`)
	cellRow     = lazyregexp.New(`\br="[A-Z]+([0-9]+)"`)
	sharedIndex = lazyregexp.New(`\bsi="([0-9]+)"`)
	wholeColumn = lazyregexp.New(`\w\[(?:[^@\[]|\[[^#]|\[#[^T])`) // of a table, not [#This Row]
	rowEnd      = lazyregexp.New(`</(?:\w+:)?row>`)
)

// Read implements io.Reader.
func (f *resultStripper) Read(p []byte) (int, error) {
	for len(f.out) == 0 {
		if f.err != nil {
			return 0, f.err
		}
		chunk := make([]byte, 1<<16)
		var n int
		n, f.err = f.in.Read(chunk)
		f.buf = append(f.buf, chunk[:n]...)
		end := len(f.buf)
		if f.err == nil { // only complete rows are scanned
			last := rowEnd().FindAllIndex(f.buf, -1)
			if last == nil {
				continue
			}
			end = last[len(last)-1][1]
		}
		f.out, f.buf = f.strip(f.buf[:end]), append([]byte(nil), f.buf[end:]...)
	}
	n := copy(p, f.out)
	f.out = f.out[n:]
	return n, nil
}

// hasFormulas reports whether the XML of a worksheet has an element <f>.
func hasFormulas(in io.Reader) (bool, error) {
	buf, carried := make([]byte, 1<<16), 0
	for {
		n, err := in.Read(buf[carried:])
		text := buf[:carried+n]
		if bytes.Contains(text, []byte("<f>")) || bytes.Contains(text, []byte("<f ")) || bytes.Contains(text, []byte(":f>")) || bytes.Contains(text, []byte(":f ")) {
			return true, nil
		}
		if err == io.EOF {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		carried = copy(buf, text[max(0, len(text)-2):]) // an element may begin at the end
	}
}

func (f *resultStripper) strip(rows []byte) []byte {
	if !bytes.Contains(rows, []byte("<f")) && !bytes.Contains(rows, []byte(":f")) {
		return rows
	}
	var edits []edit
	for _, m := range formulaCell().FindAllSubmatchIndex(rows, -1) {
		group := func(i int) string {
			if m[2*i] < 0 {
				return ""
			}
			return string(rows[m[2*i]:m[2*i+1]])
		}
		row := 0
		if at := cellRow().FindStringSubmatch(group(1)); at != nil {
			row, _ = strconv.Atoi(at[1])
		}
		formula := group(3)
		local := ofOneRow(html.UnescapeString(formula), row)
		if si := sharedIndex().FindStringSubmatch(group(2)); si != nil {
			if formula == "" {
				local = f.shared[si[1]]
			}
			f.shared[si[1]] = local
		}
		if !local {
			edits = append(edits, edit{int64(m[8]), int64(m[9]), ""})
		}
	}
	return apply(rows, edits)
}

// ofOneRow reports whether formula refers only to cells in the given row.
func ofOneRow(formula string, row int) bool {
	if strings.Contains(formula, "!") || wholeColumn().MatchString(formula) {
		return false
	}
	for _, m := range references().FindAllStringSubmatchIndex(formula, -1) {
		text, next := formula[m[0]:m[1]], formula[m[1]:]
		switch {
		case strings.HasSuffix(text, "("), strings.HasPrefix(next, "("): // a function
		case m[8] >= 0:
			if n, err := strconv.Atoi(formula[m[8]:m[9]]); err != nil || n != row {
				return false
			}
		case strings.ContainsRune(`"[.0123456789`, rune(text[0])):
		case strings.HasPrefix(next, "["): // a table
		default: // a name, or the letter of a whole column
			return false
		}
	}
	return true
}
