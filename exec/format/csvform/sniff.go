package csvform

import (
	"bytes"
	"path"
	"slices"
	"strings"
)

// Hints holds the information about a file that is available before its content is read.
type Hints struct {
	Tabular bool  // its name says that it is a table
	Likely  byte  // the separator that its name or its neighbours suggest; 0: none
	Sep     byte  // the separator; 0: it is to be found
	Quote   *byte // nil: it is to be found
	Escape  *byte
}

// HintsOf derives hints from the name of a file.
func HintsOf(file string) Hints {
	parts := strings.Split(strings.ToLower(path.Base(file)), ".")
	for i := len(parts) - 1; i > 0; i-- {
		if sep, ok := map[string]byte{"csv": ',', "tsv": '\t', "tab": '\t', "psv": '|', "tbl": '|'}[parts[i]]; ok {
			return Hints{Tabular: true, Likely: sep}
		}
	}
	return Hints{}
}

// Found is a candidate dialect, together with its score and the rows that it produces.
type Found struct {
	Dialect
	Width int     // fields of most rows
	Even  float64 // the share of rows, below the titles, that have them
	score float64
	rows  []Row
}

// Limits on the amount of text with which Sniff tests each dialect.
const (
	sniffedRows  = 200
	sniffedBytes = 64 << 10
)

// Sniff returns the dialect that parses the start of a file most consistently. It prefers RFC 4180 unless there is evidence against it. The result's
// Width is 1 if no separator splits the text.
func Sniff(t Text, h Hints) Found {
	if len(t.Bytes) > sniffedBytes {
		if end := bytes.IndexAny(t.Bytes[sniffedBytes:], "\r\n"); end >= 0 {
			t.Bytes, t.Whole = t.Bytes[:sniffedBytes+end+1], false
		}
	}
	if h.Sep != 0 {
		return h.quoting(t, h.Sep)
	}
	var best Found
	for _, sep := range separatorsIn(t.Bytes) {
		if best.score >= rareMost && strings.IndexByte(rare, sep) >= 0 || best.score > 1 {
			break
		}
		if sep == ':' && h.Likely != ':' && hasOtherColons(t.Bytes) {
			continue
		}
		f := h.quoting(t, sep)
		if f.score *= h.prior(f); f.score > best.score {
			best = f
		}
	}
	if best.score < oneColumn || best.isOneColumn() || best.cutsTimes(h) {
		return h.undivided(t)
	}
	return best
}

// rare lists the uncommon separators, which are tried last, and rareMost is the highest score that they can reach.
const rare, rareMost = "^~: ", 0.6

// oneColumn is the score below which a file is treated as having a single column.
const oneColumn = 0.35

// separatorsIn returns the bytes of text that can be separators, the more usual ones first.
func separatorsIn(text []byte) (seps []byte) {
	var has [256]bool
	for _, c := range text {
		has[c] = true
	}
	all := []byte("\x01\t|;,")
	for c := byte(2); c < ' '; c++ {
		if !strings.ContainsRune("\t\n\r\x1a\x1b", rune(c)) {
			all = append(all, c)
		}
	}
	return slices.DeleteFunc(append(all, rare...), func(c byte) bool { return !has[c] })
}

// prior returns the prior likelihood of the separator of f, by which the dialect's score is multiplied. A character that is common in ordinary text
// counts only if it splits the rows almost perfectly.
func (h Hints) prior(f Found) float64 {
	switch {
	case f.Sep == h.Likely:
		return 1.05
	case f.Sep == ' ':
		if quoted, flaws := f.quotes(); f.Even < 0.95 && !f.hasValues(0.8) || h.Tabular && !f.hasValues(0.3) && (quoted <= len(f.rows) || flaws > 0) {
			return 0
		}
		return 0.5
	case f.Sep == '^', f.Sep == '~', f.Sep == ':':
		if f.Even < 0.98 || f.Width < 3 || len(f.rows) < 3 {
			return 0
		}
		return rareMost
	}
	return 1
}

// hasOtherColons reports whether text has colons that are not separators.
func hasOtherColons(text []byte) bool { return bytes.Contains(text, []byte("://")) || hasClock(text) }

// hasClock reports whether text contains a time of day such as 12:34:56.
func hasClock(text []byte) bool {
	for i := 1; i+4 < len(text); i++ {
		if text[i] == ':' && text[i+3] == ':' && text[i-1]-'0' <= 9 && text[i+1]-'0' <= 5 && text[i+2]-'0' <= 9 && text[i+4]-'0' <= 5 {
			return true
		}
	}
	return false
}

// hasValues reports whether at least the given share of the fields in the last rows are numbers, times or other values rather than words.
func (f Found) hasValues(share float64) bool {
	values, fields := 0, 0
	for _, r := range f.rows[max(0, len(f.rows)-20):] {
		for _, field := range r.Fields {
			if fields++; field != "" && kindOf(field) != word {
				values++
			}
		}
	}
	return float64(values) >= share*float64(fields)
}

// isOneColumn reports whether the text is really a single column: one column name above values that happen to contain the separator, such as "1,5" or
// "Lee, Ann".
func (f Found) isOneColumn() bool {
	if f.Sep != ',' && f.Sep != ' ' && f.Even >= 0.7 || len(f.rows) < 2 || len(f.rows[0].Fields) > 1 || f.rows[0].isComment() || len(f.rows[0].Fields[0]) > 30 ||
		strings.HasPrefix(f.rows[0].Fields[0], "```") {
		return false
	}
	l := FindLayout(f.rows, true)
	return (f.Width == 2 || f.Even < 0.9) && (l.Header == nil || !l.Sure || l.Titles == 0) && !slices.ContainsFunc(f.rows[1:], func(r Row) bool { return r.Quoted > 0 && len(r.Fields) > 1 })
}

// cutsTimes reports whether the separator wrongly splits rows that each hold a single date or time, such as "May 4, 2024". A column name may precede the
// rows.
func (f Found) cutsTimes(h Hints) bool {
	named := len(f.rows[0].Fields) == 1
	if f.Sep != ',' && (f.Sep != ' ' || !named && !h.Tabular) {
		return false
	}
	times, between := 0, string(rune(f.Sep))
	if f.Padded && f.Sep == ',' {
		between = ", "
	}
	for _, r := range f.rows {
		if r.Quoted == 0 && len(r.Fields) > 1 && isOneTime(strings.Join(r.Fields, between)) && (named || f.Sep == ' ' || !isClock(r.Fields[0])) {
			times++
		}
	}
	return times*2 >= len(f.rows)
}

// undivided returns a dialect in which each record of t is one field.
func (h Hints) undivided(t Text) (f Found) {
	for _, sep := range []byte{h.Likely, ',', '\t', 1} {
		if sep == 0 {
			continue
		}
		if f = h.quoting(t, sep); !slices.ContainsFunc(f.rows, func(r Row) bool { return len(r.Fields) > 1 && !r.isComment() }) {
			break
		}
	}
	return f
}

// quoting returns the dialect with separator sep whose quote and escape characters parse t best.
func (h Hints) quoting(t Text, sep byte) Found {
	d := Dialect{Sep: sep, Quote: '"', Padded: isPadded(t.Bytes, sep)}
	if h.Quote != nil {
		d.Quote = *h.Quote
	}
	if h.Escape != nil {
		d.Escape = *h.Escape
	}
	best := try(t, d)
	quoted, flaws := best.quotes()
	if h.Escape == nil && d.Quote != 0 && bytes.Contains(t.Bytes, []byte{'\\', d.Quote}) {
		escaped := try(t, Dialect{sep, d.Quote, '\\', d.Padded})
		if _, n := escaped.quotes(); n < flaws && escaped.score >= best.score || escaped.score > best.score {
			best = escaped
			quoted, _ = best.quotes()
		}
	}
	if !d.Padded && sep != ' ' && d.Quote != 0 && bytes.Contains(t.Bytes, []byte{sep, ' ', d.Quote}) {
		if padded := try(t, Dialect{sep, d.Quote, best.Escape, true}); padded.score > best.score {
			best = padded
			quoted, _ = best.quotes()
		}
	}
	if h.Quote != nil {
		return best
	}
	if quoted == 0 && (bytes.Contains(t.Bytes, []byte{sep, '\''}) || bytes.Contains(t.Bytes, []byte{'\'', sep})) {
		single := try(t, Dialect{Sep: sep, Quote: '\'', Padded: d.Padded})
		if n, bad := single.quotes(); single.score > best.score+0.001 && n > bad && (single.Even > best.Even || single.Width != best.Width) ||
			single.score >= best.score && bad == 0 && n >= len(single.rows)-1 && n > 1 {
			return single
		}
	}
	return h.orUnquoted(best, t)
}

// orUnquoted returns f, or the same dialect without quotes if the quotes in t are more likely data.
func (h Hints) orUnquoted(f Found, t Text) Found {
	quoted, flaws := f.quotes()
	isCSV := f.Sep == ',' || f.Sep == ';'
	areUnused := quoted == 0 && flaws == 0 && !isCSV && !h.Tabular
	areFlawed := flaws > 0 && 2*quoted <= flaws && !isCSV
	fewJoinLines := quoted <= 4 && slices.ContainsFunc(f.rows, func(r Row) bool { return r.Long })
	if !areUnused && !areFlawed && !fewJoinLines {
		return f
	}
	plain := try(t, Dialect{Sep: f.Sep, Padded: f.Padded})
	isEven := plain.Even == 1 && plain.Width > 1
	if areUnused || (isEven && (areFlawed || plain.score >= f.score)) {
		return plain
	}
	return f
}

// isPadded reports whether a space follows nearly every separator or, if the separator is a space, whether spaces occur in runs.
func isPadded(text []byte, sep byte) bool {
	if sep == ' ' {
		return bytes.Contains(text, []byte("  ")) || bytes.Contains(text, []byte("\n ")) || bytes.Contains(text, []byte(" \n")) || bytes.Contains(text, []byte(" \r"))
	}
	all, padded, quoted := 0, 0, false
	for i := 0; i+1 < len(text); i++ {
		switch c, next := text[i], text[i+1]; {
		case c == '"':
			quoted = !quoted
		case c == '\n':
			quoted = false
		case c == sep && !quoted && next != sep && next != '\n' && next != '\r':
			if all++; next == ' ' {
				padded++
			}
		}
	}
	return padded > 1 && padded*20 >= all*19
}

// quotes returns the number of quoted fields and the number of fields with malformed quotes.
func (f Found) quotes() (quoted, flaws int) {
	for _, r := range f.rows {
		quoted, flaws = quoted+r.Quoted, flaws+r.Flaws
	}
	return quoted, flaws
}

// try parses t with dialect d and scores the result. A row counts fully if it has the most common number of fields, and partly if it is a title or lacks
// the last fields of the header. Fields that contain another separator or stray quotes lower the score.
func try(t Text, d Dialect) Found {
	f := Found{Dialect: d}
	f.rows = d.Rows(t, sniffedRows)
	rows := slices.DeleteFunc(slices.Clone(f.rows), Row.isComment)
	if len(rows) == 0 {
		rows = f.rows
	}
	if f.Width = UsualWidth(rows); f.Width < 2 && (len(rows) == 0 || len(rows[0].Fields) < 2) {
		f.Even = 1
		return f
	}
	titles := 0
	for titles < min(mostTitles, len(rows)-1) && len(rows[titles].Fields) < max(2, f.Width-1) {
		titles++
	}
	head, sum, even, fields, unclean := len(rows[titles].Fields), 0.6*float64(titles), 0, 0, 0
	for i, r := range rows[titles:] {
		switch n := len(r.Fields); {
		case n == f.Width && n > 1:
			even++
			if sum += 0.85; head >= n-1 && head <= n {
				sum += 0.15
			}
		case n == head:
			sum += 0.9
		case n == 1:
			sum += 0.2
		case n < head:
			sum += 0.7
		default:
			sum += 0.45
		}
		if unclean += r.Flaws; i < 30 {
			fields, unclean = fields+len(r.Fields), unclean+uncleanFields(r, d.Sep)
		}
	}
	if head == f.Width-1 && even > 1 { // the header lacks the field of the names of the rows
		even++
	}
	f.Even = float64(even) / float64(len(rows)-titles)
	f.score = sum / float64(len(rows)) * (1 - 0.4*min(1, float64(unclean)/float64(fields)))
	return f
}

// uncleanFields returns the number of fields of r that look wrongly split: they contain another separator, or were split inside quotes.
func uncleanFields(r Row, sep byte) (n int) {
	for _, f := range r.Fields {
		if f = strings.TrimSpace(f); r.Quoted == 0 && hasSeparator(f, sep) || strings.Count(f, `"`)%2 == 1 && (f[0] == '"' || f[len(f)-1] == '"') {
			n++
		}
	}
	return n
}

func hasSeparator(f string, sep byte) bool {
	for i := range len(f) {
		if c := f[i]; c < ' ' && c != '\n' && c != 0x1b || sep >= ' ' && (c == ';' || c == '|' || c == ',' && !isNumber(f) && !isOneTime(f)) && (i+1 == len(f) || f[i+1] != ' ') {
			return true
		}
	}
	return false
}
