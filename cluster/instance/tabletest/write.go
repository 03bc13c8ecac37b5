package tabletest

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf16"
)

// form describes how a file is written.
type form struct {
	json             string // "lines" or "array"; "": delimited text
	absent           bool   // JSON has no key for NULL
	sep, end         string
	quoteAll         bool
	backslash        bool // within quotes, a backslash escapes quotes and backslashes
	header, trailing bool
	title            string
	unfinished       bool   // the last line has no line break
	point, thousands string // in numbers
	encoding         string
	extension        string
	gzip             bool
}

func newForm(r *rand.Rand, json bool, width int) form {
	f := form{
		end: pick(r, "\n", "\n", "\r\n"), unfinished: oneIn(r, 4), gzip: oneIn(r, 6), point: ".",
		encoding: pick(r, "UTF-8", "UTF-8", "UTF-8", "UTF-8 with BOM", "UTF-16LE", "UTF-16BE", "Windows-1252"),
	}
	if json {
		f.json, f.absent, f.header, f.extension = pick(r, "lines", "lines", "array"), oneIn(r, 2), true, pick(r, ".json", ".json", ".log")
		return f
	}
	f.sep, f.thousands = pick(r, ",", ",", ",", ";", ";", "\t", "\t", "|", "\x01", "\x1f"), pick(r, ",", ",", "'")
	f.quoteAll, f.backslash, f.header, f.trailing = oneIn(r, 4), oneIn(r, 6), !oneIn(r, 4), width > 1 && oneIn(r, 10)
	if oneIn(r, 8) {
		f.end = "\r"
	}
	if f.header && width > 1 && oneIn(r, 6) {
		f.title = pick(r, "Sales report", "Export of 2024-05-01\n", "# made by a tool", "Quarterly figures\nAll regions")
	}
	if f.sep == ";" && oneIn(r, 2) || oneIn(r, 10) {
		f.point, f.thousands = ",", pick(r, ".", ".", " ", "\u00a0")
	}
	f.extension = pick(r, ".csv", ".csv", ".txt", "")
	if f.sep == "\t" && oneIn(r, 2) {
		f.extension = ".tsv"
	}
	if width == 1 { // without the name it is lines of text, and commas without quotes or a header are those of several columns
		if f.extension = ".csv"; !f.header || f.sep != ";" {
			f.sep = ","
		}
	}
	if f.sep == "," && f.point == "," { // its 1.234 would be indistinguishable from 1.234 in most other files
		f.thousands = " "
	}
	return f
}

// plainerForms returns changes that each remove one peculiarity from a form.
func plainerForms() []func(*form) {
	return []func(*form){
		func(f *form) { f.gzip = false },
		func(f *form) { f.encoding = "UTF-8" },
		func(f *form) { f.end = "\n" },
		func(f *form) { f.unfinished = false },
		func(f *form) { f.title = "" },
		func(f *form) { f.trailing = false },
		func(f *form) { f.backslash = false },
		func(f *form) { f.quoteAll = false },
		func(f *form) { f.header = true },
	}
}

// fit adapts v so that the format f can represent it.
func (f *form) fit(v value) value {
	if f.encoding == "Windows-1252" {
		v.text = strings.Map(func(c rune) rune {
			if c > 0xff && c != '€' {
				return 'ø'
			}
			return c
		}, v.text)
	}
	if f.json != "" && v.sort == null {
		v.text = ""
	}
	if f.json != "" && v.sort == boolean {
		v.text = strings.ToLower(v.text)
	}
	return v
}

// written returns the text of v, without quotes.
func (f *form) written(v value) string {
	if v.sort != number && v.sort != double {
		return v.text
	}
	whole, rest, hasPoint := strings.Cut(v.text, ".")
	for i := len(whole) - 3; v.grouped && i > 0 && whole[i-1] != '-'; i -= 3 {
		whole = whole[:i] + f.thousands + whole[i:]
	}
	if hasPoint {
		return whole + f.point + rest
	}
	return whole
}

func (f *form) quoted(s string) string {
	switch {
	case f.backslash && strings.ContainsAny(s, `"\`):
		return `"` + strings.ReplaceAll(strings.ReplaceAll(s, `\`, `\\`), `"`, `\"`) + `"`
	case f.quoteAll || strings.ContainsAny(s, f.sep+"\"\r\n"):
		return `"` + strings.ReplaceAll(s, `"`, `""`) + `"`
	}
	return s
}

func (f *form) record(fields []value) string {
	out := make([]string, len(fields))
	for i, v := range fields {
		out[i] = f.quoted(f.written(v))
	}
	if f.trailing {
		out = append(out, "")
	}
	return strings.Join(out, f.sep)
}

func (f *file) object(headers []string, row []value) string {
	var pairs []string
	for _, i := range f.columns {
		v := row[i]
		switch s := f.written(v); {
		case v.sort == null && f.absent:
			continue
		case v.sort == null:
			v.text = "null"
		case v.sort == text || v.sort == moment:
			b, _ := json.Marshal(s) // a string can always be marshalled
			v.text = string(b)
		}
		pairs = append(pairs, `"`+headers[i]+`":`+v.text)
	}
	return "{" + strings.Join(pairs, ",") + "}"
}

// headerRow returns the headers as a row of strings.
func headerRow(headers []string) []value {
	row := make([]value, len(headers))
	for i, h := range headers {
		row[i] = value{sort: text, text: h}
	}
	return row
}

func (f *file) text(headers []string) string {
	var lines []string
	if f.title != "" {
		lines = strings.Split(f.title, "\n")
	}
	if f.header && f.json == "" {
		lines = append(lines, f.record(f.fields(headerRow(headers))))
	}
	for _, row := range f.rows {
		if f.json == "" {
			lines = append(lines, f.record(f.fields(row)))
		} else {
			lines = append(lines, f.object(headers, row))
		}
	}
	if f.json == "array" {
		lines = []string{"[", strings.Join(lines, ","+f.end), "]"}
	}
	if !f.unfinished {
		lines = append(lines, "")
	}
	return strings.Join(lines, f.end)
}

func (f *form) encode(s string) (b []byte) {
	switch f.encoding {
	case "UTF-8":
		return []byte(s)
	case "UTF-8 with BOM":
		return []byte("\ufeff" + s)
	case "Windows-1252":
		for _, c := range s {
			if c == '€' {
				c = 0x80
			}
			b = append(b, byte(c))
		}
		return b
	}
	var order binary.AppendByteOrder = binary.LittleEndian
	if f.encoding == "UTF-16BE" {
		order = binary.BigEndian
	}
	for _, unit := range utf16.Encode([]rune("\ufeff" + s)) {
		b = order.AppendUint16(b, unit)
	}
	return b
}

func (t *Table) name(i int) string {
	name := fmt.Sprintf("part%d%s", i, t.files[i].extension)
	if t.files[i].gzip {
		name += ".gz"
	}
	return name
}

// Write writes the files into an empty folder, and returns the path by which the table is read.
func (t *Table) Write(dir string) (string, error) {
	for i, f := range t.files {
		data := f.encode(f.text(t.headers))
		if f.gzip {
			var b bytes.Buffer
			w := gzip.NewWriter(&b)
			_, err := w.Write(data)
			if err = errors.Join(err, w.Close()); err != nil {
				return "", fmt.Errorf("pack %s: %w", t.name(i), err)
			}
			data = b.Bytes()
		}
		if err := os.WriteFile(filepath.Join(dir, t.name(i)), data, 0o644); err != nil {
			return "", err
		}
	}
	if len(t.files) == 1 {
		return filepath.Join(dir, t.name(0)), nil
	}
	return dir, nil
}
