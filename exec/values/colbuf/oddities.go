package colbuf

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file counts oddities: values that differ from their source text. Which oddities a scan reports depends on its predicates, so a scan that decodes
// for later queries also logs them with their rows.

// valueCounts counts the values of one column or nested child column that could not be parsed or were altered by parsing.
type valueCounts struct {
	bad       uint32 // strings that did not parse and became NULL
	fractions uint32 // values that NoteTruncated has recorded
	zoned     uint32 // timestamps with a time zone, converted to UTC
	examples  uint32 // length of Column.unread
}

// Oddity is a log entry for a value that could not be decoded faithfully, such as an unparsable string or a number that lost its fraction.
type Oddity struct {
	Row    int32
	vector uint32 // the column is 0; the vectors below it follow, each before its own children
	kind   oddKind
	text   string // of a bad value; "": none is shown
}

type oddKind uint8

const (
	oddBad oddKind = iota
	oddFraction
	oddZoned
	oddBytes // a string that is not UTF-8
	oddUnfit // see Unfit
)

// Unfit returns an Oddity that is not counted. It marks rows, up to the given one, of which some may not fit the type
// that was inferred for their column.
func Unfit(row int) Oddity { return Oddity{Row: int32(row), kind: oddUnfit} }

// IsUnfit reports whether o comes from Unfit.
func (o Oddity) IsUnfit() bool { return o.kind == oddUnfit }

// oddLog is the log of Oddity entries for one column or nested child column.
type oddLog struct {
	list    *Column  // the outermost list or map above the vector, whose next value is the current row; nil: the vector has one value per row
	values  []Oddity // one for each count in valueCounts
	notUTF8 []Oddity
}

// note logs an Oddity for value i if logging is enabled for the column.
func (c *Column) note(kind oddKind, i int, text []byte) {
	if c.log == nil {
		return
	}
	if c.log.list != nil {
		i = c.log.list.N
	}
	to := &c.log.values
	if kind == oddBytes {
		to = &c.log.notUTF8
	}
	*to = append(*to, Oddity{Row: int32(i), kind: kind, text: string(text[:min(len(text), maxShown)])})
}

// NoteFraction checks b, the source text of the next value of an integer column. If b has a fraction, it records that the fraction is lost, because Hive
// truncates it.
func (c *Column) NoteFraction(b []byte) {
	if v, ok := datatype.ParseDouble(b); ok && v != math.Trunc(v) {
		c.NoteTruncated()
	}
}

// NoteInfinite checks b, the source text of the next value, which is infinite. It records a number that was too large.
func (c *Column) NoteInfinite(b []byte) {
	if strings.ContainsAny(String(b), "123456789") {
		c.NoteTruncated()
	}
}

// NoteTruncated records that the next value does not hold all that its source text says.
func (c *Column) NoteTruncated() {
	c.fractions++
	c.note(oddFraction, c.N, nil)
}

// IsBad reports whether the value became NULL.
func (o Oddity) IsBad() bool { return o.kind == oddBad }

// NoteZoned records that the source text of the next value of a timestamp column has a time zone.
func (c *Column) NoteZoned() {
	c.zoned++
	c.note(oddZoned, c.N, nil)
}

// noteBad records that the last value could not be parsed, and saves its source text b for messages.
func (c *Column) noteBad(b []byte) {
	c.countBad(String(b[:min(len(b), maxShown)]))
	c.note(oddBad, c.N-1, b)
}

// MostUnread is the number of unparsed strings of a column that are retained for messages.
const MostUnread = 8

func (c *Column) countBad(text string) {
	c.bad++
	if len(c.unread) < MostUnread && text != "" && text[0] != 0 && !slices.Contains(c.unread, text) {
		c.unread = append(c.unread, strings.Clone(text))
		c.examples++
	}
}

func (c *Column) badValues() int64 {
	n := int64(c.bad)
	for _, k := range c.wanted {
		n += k.badValues()
	}
	return n
}

// Truncated returns c or the first of its nested columns in which NoteTruncated has recorded a value since the counts
// were reset, or nil.
func (c *Column) Truncated() *Column {
	if c.fractions > 0 {
		return c
	}
	for _, k := range c.wanted {
		if found := k.Truncated(); found != nil {
			return found
		}
	}
	return nil
}

// Loss returns the code of the warning about the truncated values of c.
func (c *Column) Loss() warning.Code {
	switch c.Kind {
	case KindDate:
		return warning.TruncatedDates
	case KindVarchar, KindChar, KindFloat32, KindFloat64:
		return warning.LossyCast
	}
	return warning.LostFractions
}

// Zoned reports whether NoteZoned has recorded a timestamp with a time zone in c or any of its nested columns since the counts were reset.
func (c *Column) Zoned() bool {
	return c.zoned > 0 || slices.ContainsFunc(c.Children, (*Column).Zoned)
}

// firstUnread returns the saved samples of unparsable strings of c, and the column's type. If c has none, it returns the samples and type of the first
// nested column that has any.
func (c *Column) firstUnread() (arrow.DataType, []string) {
	if len(c.unread) > 0 {
		return c.typ, c.unread
	}
	for _, k := range c.wanted {
		if t, texts := k.firstUnread(); len(texts) > 0 {
			return t, texts
		}
	}
	return nil, nil
}

func (c *Column) resetBad() {
	c.valueCounts, c.unread = valueCounts{}, nil
	if c.log != nil {
		c.log.values, c.log.notUTF8 = c.log.values[:0], c.log.notUTF8[:0]
	}
	for _, k := range c.wanted {
		k.resetBad()
	}
}

// saveBad appends the counts of c and of all its nested columns to dst.
func (c *Column) saveBad(dst []valueCounts) []valueCounts {
	dst = append(dst, c.valueCounts)
	for _, k := range c.wanted {
		dst = k.saveBad(dst)
	}
	return dst
}

// restoreBad restores the counts of c and its nested columns from saved, which saveBad produced. It returns the unused rest of saved.
func (c *Column) restoreBad(saved []valueCounts) []valueCounts {
	if c.valueCounts != saved[0] {
		c.valueCounts = saved[0]
		c.unread = c.unread[:c.examples]
		if c.log != nil {
			c.log.values = c.log.values[:c.bad+c.fractions+c.zoned]
		}
	}
	saved = saved[1:]
	for _, k := range c.wanted {
		saved = k.restoreBad(saved)
	}
	return saved
}

// Undo removes the rows of out from index n onward, which must have been added since Save. It also reverts their value counts and their Oddity log
// entries.
func (s *SavedCounts) Undo(out *Columns, n int) {
	s.Restore(out, nil)
	out.Truncate(n)
	for _, c := range out.Cols {
		if c.log != nil {
			c.log.notUTF8 = slices.DeleteFunc(c.log.notUTF8, func(o Oddity) bool { return int(o.Row) >= n })
		}
	}
}

// LogOddities turns Oddity logging on or off for all columns. While logging is on, the counts of the columns must be zero whenever a decoder starts to
// fill them.
func (c *Columns) LogOddities(on bool) {
	for _, col := range c.Cols {
		col.logOddities(on, nil)
	}
}

func (c *Column) logOddities(on bool, list *Column) {
	if c.log = nil; on {
		c.logMemory = oddLog{list: list}
		c.log = &c.logMemory
	}
	if list == nil && (c.Kind == KindList || c.Kind == KindMap) {
		list = c
	}
	for _, k := range c.Children {
		k.logOddities(on, list)
	}
}

// TakeOddities appends the Oddity log of column i to dst, sorted by row, with row numbers relative to start. It removes the logged values from the
// counts.
func (c *Columns) TakeOddities(dst []Oddity, i, start int) []Oddity {
	col, first := c.Cols[i], len(dst)
	c.Counts.BadUTF8 -= int64(len(col.log.notUTF8))
	dst, _ = col.appendLog(dst, 0, int32(start))
	col.resetBad()
	slices.SortStableFunc(dst[first:], func(a, b Oddity) int { return cmp.Compare(a.Row, b.Row) })
	return dst
}

// appendLog appends the Oddity logs of c and its nested columns to dst. The columns are numbered in preorder, and vector is the number of c. It also
// returns the next unused number.
func (c *Column) appendLog(dst []Oddity, vector uint32, start int32) ([]Oddity, uint32) {
	for _, log := range [][]Oddity{c.log.values, c.log.notUTF8} {
		for _, o := range log {
			o.Row, o.vector = o.Row-start, vector
			dst = append(dst, o)
		}
	}
	vector++
	for _, k := range c.Children {
		dst, vector = k.appendLog(dst, vector, start)
	}
	return dst, vector
}

// vector returns the nested column with preorder number n, where c itself is 0. If there is none, it returns nil and n minus the number of columns
// visited.
func (c *Column) vector(n uint32) (*Column, uint32) {
	if n == 0 {
		return c, 0
	}
	n--
	for _, k := range c.Children {
		var found *Column
		if found, n = k.vector(n); found != nil {
			return found, 0
		}
	}
	return nil, n
}

// CountValues updates the counts of column i from an Oddity log, as if a decoder had parsed the given rows. The row numbers are ascending and relative
// to start.
func (c *Columns) CountValues(i int, oddities []Oddity, start int, rows []uint32) {
	eachAmong(oddities, start, rows, func(o *Oddity) {
		switch v, _ := c.Cols[i].vector(o.vector); {
		case v == nil:
		case o.kind == oddBad:
			v.countBad(o.text)
		case o.kind == oddFraction:
			v.fractions++
		case o.kind == oddZoned:
			v.zoned++
		}
	})
}

// CountTexts is like CountValues, but counts the strings that are not valid UTF-8. A decoder counts such strings only in the rows that it adds to its
// output.
func (c *Columns) CountTexts(oddities []Oddity, start int, rows []uint32) {
	eachAmong(oddities, start, rows, func(o *Oddity) {
		if o.kind == oddBytes {
			c.Counts.BadUTF8++
		}
	})
}

func eachAmong(oddities []Oddity, start int, rows []uint32, f func(*Oddity)) {
	for i := range oddities {
		row := int(oddities[i].Row) - start
		if row < 0 {
			continue
		}
		for len(rows) > 0 && int(rows[0]) < row {
			rows = rows[1:]
		}
		if len(rows) == 0 {
			return
		}
		if int(rows[0]) == row {
			f(&oddities[i])
		}
	}
}

// appendOddities serializes a result of TakeOddities and appends it to dst.
func appendOddities(dst []byte, oddities []Oddity) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(oddities)))
	row := int32(0)
	for _, o := range oddities {
		dst = binary.AppendUvarint(dst, uint64(o.Row-row))
		dst = binary.AppendUvarint(dst, uint64(o.vector)<<3|uint64(o.kind))
		if o.kind == oddBad {
			dst = append(append(dst, byte(len(o.text))), o.text...)
		}
		row = o.Row
	}
	return dst
}

var errOddities = errors.New("malformed list of unparsed values")

// readOddities decodes the oddities that appendOddities wrote at the start of b and appends them to dst. It also returns the rest of b. The strings in
// the oddities share memory with b.
func readOddities(dst []Oddity, b []byte) ([]Oddity, []byte, error) {
	ok := true
	number := func() uint64 {
		v, n := binary.Uvarint(b)
		ok, b = ok && n > 0, b[max(n, 0):]
		return v
	}
	var o Oddity
	for n := number(); n > 0 && ok; n-- {
		o.Row += int32(number())
		what := number()
		o.vector, o.kind, o.text = uint32(what>>3), oddKind(what&7), ""
		if o.kind == oddBad {
			size := number()
			if ok = ok && size <= uint64(len(b)); ok {
				o.text, b = String(b[:size]), b[size:]
			}
		}
		dst = append(dst, o)
	}
	if !ok {
		return dst, nil, errOddities
	}
	return dst, b, nil
}
