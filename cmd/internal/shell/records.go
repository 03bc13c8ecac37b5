package shell

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/spf13/pflag"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/logsearch"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/exec/output/render"
)

// recordStyle has the flags that say how grep and tail write a record.
type recordStyle struct {
	paths, none      bool // the label is the file; there is no label
	headings         bool // a line names the file of the next records
	numbers, offsets bool
	onlyMatches      bool
	nul              bool   // ends a label
	separator        string // between groups of context
	noSeparator      bool
}

func (l *recordStyle) register(fs *pflag.FlagSet) {
	fs.BoolVarP(&l.paths, "with-filename", "H", false, "prefix each line with the path of its file")
	fs.BoolVarP(&l.none, "no-filename", "h", false, "print lines without a file or table prefix")
	fs.Bool("help", false, "show this help") // so that -h is free
}

// record is a record of the output. Its fields are exported for package gob.
type record struct {
	Source, Path, Text string // Path may be ""
	Offset, Line       int64
	Match              bool // it is selected, and not context
	Gap                bool // a separator precedes it
}

// recordWriter writes the records of logs as grep does. An error of out is returned by the next record or Flush.
type recordWriter struct {
	recordStyle
	out      *bufio.Writer
	src      *logTables
	escape   bool               // a terminal shows the output, so control characters must not reach it
	color    bool               // implies escape
	matcher  *logsearch.Matcher // nil for tail
	inverted bool               // the context has the matches
	names    map[string]string  // of files, by their paths
	headed   string             // the last heading
}

func (s *Shell) newRecordWriter(style recordStyle, src *logTables) *recordWriter {
	return &recordWriter{
		recordStyle: style, out: s.out, src: src, names: map[string]string{},
		escape: isTerminal(s.opts.Out) || s.color(), color: s.color(),
	}
}

// The colours of grep.
const (
	matchColor, labelColor, separatorColor = "\x1b[01;31m", "\x1b[35m", "\x1b[36m"
	numberColor, noColor                   = "\x1b[32m", "\x1b[m"
)

// cells wraps an Arrow record batch with accessors for single values.
type cells struct{ arrow.Record }

// text returns the string in row i of the given column, or "" for NULL. The string is valid only as long as the batch is.
func (c cells) text(column, i int) string {
	if a, ok := c.Column(column).(interface{ Value(int) string }); ok && c.Column(column).IsValid(i) {
		return a.Value(i)
	}
	return ""
}

// number returns the value in row i of the given int or bigint column.
func (c cells) number(column, i int) int64 {
	if a, ok := c.Column(column).(*array.Int32); ok {
		return int64(a.Value(i))
	}
	return c.Column(column).(*array.Int64).Value(i)
}

// record returns row i of a batch with the columns of Search.Records.
func (c cells) record(i int) record {
	return record{Source: c.text(1, i), Path: c.text(2, i), Offset: c.number(3, i), Text: c.text(4, i), Match: true}
}

// eachRow runs a query. It calls the first callback for every row, and the second one when the query has ended. It flushes the output after each batch.
// A returned error has already been shown to the user.
func (s *Shell) eachRow(ctx context.Context, sql string, each func(c cells, i int) error, end func(coord.Summary), args ...any) error {
	return s.statement(ctx, sql, func(ctx context.Context, rows client.Rows, bar *progress) error {
		for rec, err := range render.Batches(ctx, rows.Next) {
			bar.stop()
			for i := 0; err == nil && i < int(rec.NumRows()); i++ {
				err = each(cells{rec}, i)
			}
			if err = cmp.Or(err, s.out.Flush()); err != nil && errors.Is(context.Cause(ctx), context.Canceled) {
				return errInterrupted
			} else if err != nil {
				return err
			}
		}
		end(rows.Summary())
		return nil
	}, args...)
}

// record writes each line of a record with its prefix.
func (w *recordWriter) record(rec record) error {
	if rec.Gap && !w.noSeparator {
		w.write(separatorColor, w.separator)
		w.end('\n')
	}
	if w.headings {
		w.heading(w.nameOf(origin{rec.Source, rec.Path}))
	}
	for line := range strings.SplitSeq(rec.Text, "\n") {
		if !w.onlyMatches {
			w.line(rec, line)
		} else if err := w.parts(rec, line); err != nil {
			return err
		}
		rec.Line++
		rec.Offset += int64(len(line)) + 1
	}
	_, err := w.out.Write(nil)
	return err
}

func (w *recordWriter) line(rec record, text string) {
	w.prefix(rec, 0)
	if w.escape {
		text = strings.TrimSuffix(text, "\r")
	}
	done := 0
	if w.color && w.matcher != nil && rec.Match != w.inverted {
		_ = w.matcher.Each(text, func(start, end int) { // if the pattern is too slow for a line, its rest has no colour
			w.write("", text[done:start])
			w.write(matchColor, text[start:end])
			done = end
		})
	}
	w.write("", text[done:])
	w.end('\n')
}

// parts writes each match in a line on a line of its own.
func (w *recordWriter) parts(rec record, text string) error {
	if rec.Match == w.inverted {
		return nil
	}
	return w.matcher.Each(text, func(start, end int) {
		w.prefix(rec, start)
		w.write(matchColor, text[start:end])
		w.end('\n')
	})
}

// prefix writes the label and the position of the text that begins at the given byte of a line.
func (w *recordWriter) prefix(rec record, at int) {
	mark := "-"
	if rec.Match {
		mark = ":"
	}
	w.label(origin{rec.Source, rec.Path}, mark)
	if w.numbers {
		w.write(numberColor, strconv.FormatInt(rec.Line, 10))
		w.write(separatorColor, mark)
	}
	if w.offsets {
		w.write(numberColor, strconv.FormatInt(rec.Offset+int64(at), 10))
		w.write(separatorColor, mark)
	}
}

func (w *recordWriter) label(of origin, mark string) {
	switch {
	case w.none:
		return
	case w.paths:
		w.write(labelColor, w.nameOf(of))
	case len(w.src.tables) > 1 && !w.headings:
		w.write(labelColor, of.source)
	default:
		return
	}
	if w.nul {
		w.end(0)
	} else {
		w.write(separatorColor, mark)
	}
}

// nameOf returns the name of a file, or that of its table if the file is not known.
func (w *recordWriter) nameOf(of origin) string {
	if of.path == "" {
		return of.source
	}
	if w.names[of.path] == "" {
		path := strings.Clone(of.path)
		w.names[path] = w.src.asWritten(path)
	}
	return w.names[of.path]
}

// count writes a line of grep -c.
func (w *recordWriter) count(of origin, n int64) {
	w.label(of, ":")
	w.write("", strconv.FormatInt(n, 10))
	w.end('\n')
}

// name writes a line of grep -l.
func (w *recordWriter) name(of origin) {
	if w.write(labelColor, w.nameOf(of)); w.nul {
		w.end(0)
	} else {
		w.end('\n')
	}
}

// heading announces a file as tail does, unless it is that of the last heading.
func (w *recordWriter) heading(name string) {
	if name == w.headed {
		return
	}
	if w.headed != "" {
		w.end('\n')
	}
	w.headed = strings.Clone(name)
	w.write("", "==> "+name+" <==")
	w.end('\n')
}

func (w *recordWriter) end(c byte) { _ = w.out.WriteByte(c) }

// write writes text in a colour, or without one if color is "". Write errors are deferred until the end of the line.
func (w *recordWriter) write(color, text string) {
	if w.escape {
		text = escapeControls(text)
	}
	if w.color && color != "" && text != "" {
		text = color + text + noColor
	}
	_, _ = w.out.WriteString(text)
}

// escapeControls replaces terminal control characters and invalid UTF-8 bytes with escapes such as \x1b. Tabs are left unchanged.
func escapeControls(text string) string {
	unsafe := func(r rune) bool { return r != '\t' && unicode.IsControl(r) || r == utf8.RuneError }
	if !strings.ContainsFunc(text, unsafe) {
		return text
	}
	var b strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		if unsafe(r) && size < utf8.RuneLen(utf8.RuneError) {
			for i := range size {
				fmt.Fprintf(&b, `\x%02x`, text[i])
			}
		} else {
			b.WriteString(text[:size])
		}
		text = text[size:]
	}
	return b.String()
}
