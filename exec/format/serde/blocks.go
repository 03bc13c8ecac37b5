package serde

import (
	"fmt"
	"io"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file has what a table needs to read a file in blocks.

// FindPoints is textfile.Opener.FindPoints with the table's buffers.
func (t *Table) FindPoints(path, codec string, raw io.Reader, spacing int64) ([]textfile.Point, error) {
	return t.files.FindPoints(path, codec, raw, spacing)
}

// Enter is textfile.Opener.Enter for the file that was opened last, which must not be Undivided.
func (t *Table) Enter(path, codec string, raw io.Reader, at textfile.Point, warn warning.Func) (*Input, error) {
	text, err := t.files.Enter(path, codec, raw, at, warn)
	if err != nil {
		return nil, err
	}
	return &Input{Input: text}, nil
}

// LineRule names the rule by which a table divides a file into records, if those are single lines, and otherwise
// returns "". Tables with the same rule assign each word to the same block. It holds for files for whose start
// IsVerbatim does; objects says that AreObjects does too. The names are part of stored keys.
func LineRule(format string, properties map[string]string, objects bool) string {
	f, err := Lookup(format)
	s := &spec{props: newProps(properties)}
	if err != nil || !f.readsVerbatim(s.props) || s.props.detectsFields() {
		return ""
	}
	if mayBeOtherFormat := property.DetectsFormat(properties) && !(objects && f.JSON); mayBeOtherFormat {
		return ""
	}
	framing, err := s.framing(f)
	_, endsAtCR := framing.(textfile.AnyLine)
	_, keepsCR := framing.(textfile.Newline)
	if err != nil || !(endsAtCR || keepsCR) {
		return ""
	}
	return fmt.Sprint("lines ", endsAtCR)
}
