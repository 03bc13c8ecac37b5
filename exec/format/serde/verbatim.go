package serde

import (
	"bytes"
	"slices"

	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file tells when the words in the text of a file are also those of a table's records and strings. One word
// filter then serves all tables and paths that read the file.

// ReadsVerbatim reports whether the records of a table are whole lines of its files, if IsVerbatim holds for those.
// The keys of the properties are in lower case.
func ReadsVerbatim(format string, properties map[string]string) bool {
	f, err := Lookup(format)
	return err == nil && f.readsVerbatim(properties)
}

func (f *Format) readsVerbatim(p props) bool {
	rewrites := f.Columnar != nil || f.unwrap != nil || f.reorders(p) || f.envelopeOf(p).Rewrites()
	end, hasEnd := p.first(property.RecordDelimiter.Key, property.LineDelimiter.Key)
	cutsLines := (hasEnd && unescapeDelimiter(end) != "\n") || p.has(property.MaxLine.Key)
	joinsValues := property.JSONRecords.Get(p) == property.RecordsAreValues
	charset, err := (&spec{props: p}).charset()
	return !rewrites && !cutsLines && !joinsValues && err == nil && charset.IsUTF8()
}

// ShowsAllWords reports whether the records of the file opened last are all its lines that have words,
// unless it is Undivided.
func (t *Table) ShowsAllWords() bool {
	skips := t.SkipsText() || isWordByte(t.sep)
	return t.own.Format.readsVerbatim(t.own.spec.props) && t.Format.readsVerbatim(t.spec.props) && !skips
}

// SkipsText reports whether lines of the file opened last may be left out although they are not blank.
func (t *Table) SkipsText() bool { return property.SkipsText(t.spec.props) || t.detector != nil }

func isWordByte(c byte) bool { return c > '~' || len(words.Of(string(c))) > 0 }

// IsVerbatim reports whether no table detects a reason to convert or unwrap a chunk of a file.
func IsVerbatim(c textfile.Chunk) bool {
	if c.Long || !textscan.ValidUTF8(c.Data) {
		return false
	}
	start := startIn(c)
	if len(start) == 0 {
		return true
	}
	for line := range bytes.Lines(start) {
		if line[0] == '#' || envelope.CRI.Wraps(line) || envelope.Docker.Wraps(line) {
			return false
		}
	}
	isDocument := beginsJSON(start) && textfile.NeedsValueLines(start)
	return !isDocument && bytes.IndexByte(start, 0) < 0 && envelope.OfJSON(c.Data) == nil
}

// AreObjects reports whether a JSON table that detects formats reads all lines of a chunk as JSON, and nothing else.
func AreObjects(c textfile.Chunk) bool {
	text := c.Data
	if len(text) == 0 {
		return true
	}
	breaks, hasCR := textscan.Lines(text[:len(text)-1], '\n')
	hasLoneCR := hasCR && textscan.HasLoneCR(text)
	if text[0] != '{' || hasLoneCR || textscan.CountPairs(text, '\n', '{') < breaks {
		return false
	}
	start := startIn(c)
	return !HoldLines(start) && !HoldLines(start[:min(len(start), textfile.HeadBytes)])
}

// startIn returns the part of c by which the format of its file may be detected.
func startIn(c textfile.Chunk) []byte {
	return c.Data[:min(int64(len(c.Data)), max(0, StartBytes-c.Offset))]
}

// ChangeOfStrings returns how the string columns of a table can differ from its records. ok is false if they can have
// other words, as a group of a pattern can; ANALYZE then records those in a summary.Supplement.
// For a table that detects formats it holds only where AreObjects does.
func ChangeOfStrings(format string, properties map[string]string) (_ words.Change, ok bool) {
	f, err := Lookup(format)
	p := props(properties)
	if err != nil || p.detects(property.DetectPayload) || p.has(property.JSONRest.Key) {
		return 0, false
	}
	switch f.Name {
	case "json", "cloudtrail":
		if !property.Exact.Get(p) {
			return words.Reprinted, true
		}
		return words.Decoded, true
	case "openx", "lines":
		return words.Decoded, true
	case "delimited":
		cutsWords := slices.ContainsFunc([]string{
			property.FieldDelimiter.Key, property.SerializationFormat.Key, property.ItemDelimiter.Key,
			property.ItemDelimiter.Older, property.MapKeyDelimiter.Key,
		}, func(key string) bool { return p[key] != "" && isWordByte(delimiter(p[key])) })
		return words.Decoded, !cutsWords && !p.has(property.Escape.Key) && !p.hasForms(f.Name)
	}
	return 0, false
}
