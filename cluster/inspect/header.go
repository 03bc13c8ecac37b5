package inspect

import (
	"bufio"
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// header reports a header that the table reads as data. Users run doctor's output as a script, and a wrong guess would hide a row of each file. The
// finding therefore has a statement only if the line contains a column name of the table and all files have it.
func (d *doctor) header(ctx context.Context, g *infer.Guess, files []File) error {
	guessed, have := guessedProperties(g), d.t.Properties()
	n := property.Header.Get(guessed)
	if n == 0 || property.Header.Get(have) > 0 || slices.Contains(property.Detect.Get(have), property.DetectHeader) {
		return nil
	}
	prefix, guessedPrefix := have[property.CommentPrefix.Key], guessed[property.CommentPrefix.Key]
	var longest []string // the words of the longest header; later files may have more columns
	differ := false
	for _, f := range files {
		line, err := d.t.line(ctx, f, n, guessedPrefix)
		if err != nil {
			return err
		}
		if prefix != "" && strings.HasPrefix(line, prefix) { // the table skips it already
			return nil
		}
		words := strings.FieldsFunc(strings.ToLower(line), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
		if len(words) > len(longest) {
			words, longest = longest, words
		}
		differ = differ || !slices.Equal(words, longest[:len(words)])
	}
	switch {
	case differ:
		d.find("", "some files might have a header, but the files start with different lines: if all have one, set the table property '%s'='%d'", property.Header.Key, n)
	case !d.sharesName(g), prefix != "" && prefix != guessedPrefix:
		d.find("", "the files start with a line that might be a header: if it is one, set the table property '%s'='%d'", property.Header.Key, n)
	default:
		d.headerLines, d.headerFinding = n, len(d.found)
		d.find(d.set("tblproperties", property.Header.Key, strconv.FormatInt(n, 10)), "the files have a header, which is read as data")
	}
	return nil
}

// sharesName reports whether a column of the table has the same name and position in g.
func (d *doctor) sharesName(g *infer.Guess) bool {
	for i := range min(len(g.Columns), len(d.t.Columns)) {
		if strings.EqualFold(g.Columns[i].Name, d.t.Columns[i].Name) {
			return true
		}
	}
	return false
}

// skipRepeatedHeader returns the statement that skips a header wherever it occurs. It returns "" if the table already has a comment prefix, or if the
// statement would also skip one of the records with bad values. No other record can begin with the header, which has a column name in a column that is
// not a string.
//
// Lines with the comment prefix do not count as header lines, so the header count must be one less, or it would skip the first row of data. For the
// same reason, it withdraws the statement that header has suggested.
func (d *doctor) skipRepeatedHeader(ctx context.Context, header string) (string, error) {
	have := d.t.Properties()
	if have[property.CommentPrefix.Key] != "" {
		return "", nil
	}
	hidesData := false // found in a second pass, because a table can have too many bad records to keep in memory
	_, err := d.t.Faults(ctx, func(_ File, e Fault, _ int) {
		hidesData = hidesData || e.Record != header && strings.HasPrefix(e.Record, header)
	})
	if err != nil || hidesData {
		return "", err
	}
	if d.headerLines > 0 {
		d.found[d.headerFinding].Mend = ""
	}
	set := ast.Quote(property.CommentPrefix.Key) + " = " + ast.Quote(header)
	if n := property.Header.Get(have); n > 0 {
		set += ", " + ast.Quote(property.Header.Key) + " = " + ast.Quote(strconv.FormatInt(n-1, 10))
	}
	return "alter table " + d.name + " set tblproperties (" + set + ")", nil
}

// line returns line n of a file, counting from 1. Like inference, it ignores blank lines and lines that begin with comment. It returns "" if the file
// is shorter or damaged.
func (t Table) line(ctx context.Context, f File, n int64, comment string) (line string, err error) {
	if f.Size == 0 {
		return "", nil
	}
	err = t.open(ctx, f.Object, func(_ serde.Spec, table *serde.Table, raw io.Reader) error {
		in, err := table.OpenInput(f.Path, raw, warning.Discard)
		if err != nil {
			return nil // faults reports it
		}
		defer in.Close()
		lines := bufio.NewScanner(in)
		lines.Buffer(nil, int(table.MaxLine))
		for lines.Scan() {
			if lines.Text() == "" || comment != "" && strings.HasPrefix(lines.Text(), comment) {
				continue
			}
			if n--; n == 0 {
				line = lines.Text()
				return nil
			}
		}
		if err = lines.Err(); errors.As(err, new(*textfile.DamagedError)) || errors.Is(err, bufio.ErrTooLong) {
			return nil // faults reports it
		}
		return err
	})
	return line, err
}
