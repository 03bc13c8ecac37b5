package skipping

import (
	"encoding/base64"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// A bad value or a corrupt row might have met the condition by which its file is skipped. So a summary is stored with
// the codes of the warnings that affect it, and a query that skips the file still gives them.

// flaw is such a warning.
type flaw struct {
	code   warning.Code
	column string // "": it is about whole records
}

// endOfNotes stands between the notes and the data of a stored summary.
var endOfNotes = []byte{0}

// notesOf returns what is stored before the data of a summary: its flaws and the header of its file.
func notesOf(sum *winnowpb.FileSummary) (notes []byte) {
	for _, w := range sum.Flaws {
		notes = append(notes, w.Code+" "+strings.ReplaceAll(w.Column, "\x00", "")+"\x01"...)
	}
	header, _ := proto.Marshal(sum.Header) // its names are valid UTF-8
	return base64.StdEncoding.AppendEncode(notes, header)
}

// takeNotes decodes the notes of a summary of the file range i.
func (z *zones) takeNotes(i int, notes []byte) {
	flaws, header := z.parseNotes(notes)
	if flaws != nil {
		z.flaws[i] = append(z.flaws[i], flaws...)
	}
	if header != nil {
		z.headers[i] = header
	}
}

// parseNotes is the inverse of notesOf.
func (z *zones) parseNotes(notes []byte) (flaws []flaw, header *winnowpb.Header) {
	for text := range strings.SplitSeq(string(notes), "\x01") {
		if code, column, ok := strings.Cut(text, " "); ok {
			flaws = append(flaws, flaw{warning.Code(code), column})
		} else if text != "" {
			header = z.decodeHeader(text)
		}
	}
	return flaws, header
}

// decodeHeader returns a stored header, or nil if it is damaged.
func (z *zones) decodeHeader(text string) *winnowpb.Header {
	if z.decoded[text] == nil {
		h := &winnowpb.Header{}
		if b, err := base64.StdEncoding.DecodeString(text); err == nil && proto.Unmarshal(b, h) == nil {
			z.decoded[text] = h
		}
	}
	return z.decoded[text]
}

// warning returns the warning for a query that skips the file.
func (f flaw) warning(table, file string) warning.Warning {
	where := "it"
	if f.column != "" {
		where = "its column " + f.column
	}
	w := f.code.Newf("%s was skipped by its statistics, but when %s was last read, %s", file, where, f.code.Meaning())
	return w.OnTable(table).InFile(file).OfColumn(f.column)
}
