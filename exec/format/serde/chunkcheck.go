package serde

import (
	"bytes"

	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file finds text in the chunks of a file that is not made of records.

// bannerLines is the number of lines that may precede the first entry of a log without a warning.
const bannerLines = 10

var mysqlBanner = lazyregexp.New(`^(?:.*, Version: .* started with:\r?\n(?i:tcp port).*\nTime\s+Id Command\s+Argument\s*)+$`)

// IsOnlyBanner reports whether text is all that MySQL and MariaDB write to a log that has no entry yet.
func IsOnlyBanner(text []byte) bool {
	return bytes.HasSuffix(bytes.TrimSpace(text), []byte("Argument")) && mysqlBanner().Match(text)
}

// CheckStart checks the first chunk of a log file. It warns if the chunk begins with a lot of text that is not a log entry, or if the file contains only
// such text.
func (t *Table) CheckStart(path string, c textfile.Chunk, warn warning.Func) {
	entries, ok := t.Framing.(textfile.Entries)
	if ok && !entries.Events && bytes.IndexByte(c.Data, '\n') < 0 && bytes.Count(c.Data, []byte{'\r'}) > 1 {
		warn(warning.MergedLines.Newf("the lines of %s end with CR alone, so they are one row: set '%s'='%s'",
			path, property.Detect.Key, property.DetectEvents))
	}
	if !ok || entries.Begins(c.Data) {
		return
	}
	rec, _ := entries.Next(c.Data, true)
	lines := bytes.Count(rec, []byte{'\n'}) + 1
	const hint = "its format may differ from the table's"
	switch {
	case c.Long:
		warn(warning.MergedLines.Newf("%s begins with text that is not a log entry and is too long for a row: %s",
			path, hint))
	case len(bytes.TrimSpace(rec)) == 0, IsOnlyBanner(rec):
	case c.Single:
		warn(warning.MergedLines.Newf("no log entry begins in %s, so all its text is one row: %s", path, hint))
	case lines > bannerLines:
		warn(warning.MergedLines.Newf("no log entry begins in the first %d lines of %s, so they are one row: %s",
			lines, path, hint))
	}
}

// nulRun is the number of consecutive NUL bytes that mark a block which was never written.
const nulRun = 512

// CheckNULs warns about the first block of NUL bytes in c, and reports whether there is one.
func CheckNULs(path string, c textfile.Chunk, warn warning.Func) bool {
	// Each such block covers at least one of these positions.
	for i := nulRun - 1; i < len(c.Data); i += nulRun {
		if c.Data[i] != 0 {
			continue
		}
		around := c.Data[i+1-nulRun : min(len(c.Data), i+nulRun)]
		if at := bytes.Index(around, make([]byte, nulRun)); at >= 0 {
			warn(warning.NULBytes.Newf("%s has a block of NUL bytes near byte %d", path, c.Offset+int64(i+1-nulRun+at)))
			return true
		}
	}
	return false
}
