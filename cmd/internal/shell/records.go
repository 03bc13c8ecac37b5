package shell

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/spf13/pflag"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/exec/javaregex"
	"github.com/winnowdb/winnow/exec/render"
)

// labelFlags selects the label that grep and tail write before a record.
type labelFlags struct{ paths, none bool }

func (l *labelFlags) register(fs *pflag.FlagSet) {
	fs.BoolVarP(&l.paths, "with-filename", "H", false, "prefix each line with the path of its file (default: the name of its table, if there are several)")
	fs.BoolVarP(&l.none, "no-filename", "h", false, "print lines without a file or table prefix")
	fs.Bool("help", false, "show this help") // so that -h is free
}

// recordWriter writes the records of logs as grep does.
type recordWriter struct {
	out     *bufio.Writer
	labels  labelFlags
	several bool                // records come from several tables
	escape  bool                // a terminal shows the output, so control characters must not reach it
	color   bool                // implies escape
	matches *javaregex.Searcher // finds what is coloured; nil: nothing
}

func (s *Shell) newRecordWriter(labels labelFlags, tables int) *recordWriter {
	return &recordWriter{out: s.out, labels: labels, several: tables > 1, escape: isTerminal(s.opts.Out) || s.color(), color: s.color()}
}

// The colours of grep.
const (
	matchColor, labelColor, separatorColor = "\x1b[01;31m", "\x1b[35m", "\x1b[36m"
	noColor                                = "\x1b[m"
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

// eachRow runs a query. It calls the first callback for every row, and the second one when the query has ended. It flushes the output after each batch.
// A returned error has already been shown to the user.
func (s *Shell) eachRow(ctx context.Context, sql string, each func(c cells, i int) error, end func(coord.Summary) error) error {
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
		return cmp.Or(end(rows.Summary()), s.out.Flush())
	})
}

// record writes each line of a record with its label, which ends in : for a match and in - for a context record. path may be "". It returns any error
// from writing the output.
func (w *recordWriter) record(source, path, text string, match bool) error {
	label, separator := "", "-"
	switch {
	case w.labels.none:
	case w.labels.paths && path != "":
		label = path
	case w.labels.paths || w.several:
		label = source
	}
	if match {
		separator = ":"
	}
	for line := range strings.SplitSeq(text, "\n") {
		if label != "" {
			w.write(labelColor, label)
			w.write(separatorColor, separator)
		}
		if w.escape {
			line = strings.TrimSuffix(line, "\r")
		}
		w.line(line, match)
		if err := w.out.WriteByte('\n'); err != nil {
			return err
		}
	}
	return nil
}

// gap writes the separator line between non-adjacent groups of records.
func (w *recordWriter) gap() {
	w.write(separatorColor, "--")
	_ = w.out.WriteByte('\n') // the next record reports an error
}

func (w *recordWriter) line(text string, match bool) {
	done := 0
	if match && w.color && w.matches != nil {
		_ = w.matches.Each(text, func(m []int) bool { // if the pattern is too slow for a line, the rest of it has no colour
			w.write("", text[done:m[0]])
			w.write(matchColor, text[m[0]:m[1]])
			done = m[1]
			return true
		})
	}
	w.write("", text[done:])
}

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
