package athena

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/exec/output/rowtext"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// In a CSV file of Athena every value has quotes, and NULL is an empty field without them.

func csvFormat(columns, digits int) *rowtext.Format {
	return &rowtext.Format{
		Before: rowtext.Separated("", ",", columns), After: "\n",
		Special: rowtext.Special(func(b byte) bool { return b == '"' }), StringQuote: '"', IntegerQuote: '"',
		Cell: func(a arrow.Array) rowtext.Cell {
			var text []byte
			return func(dst []byte, i int) []byte {
				text = appendValue(text[:0], a, i, digits)
				return appendQuoted(dst, text)
			}
		},
	}
}

func appendQuoted(dst, text []byte) []byte {
	dst = append(dst, '"')
	for {
		before, after, found := bytes.Cut(text, []byte{'"'})
		dst = append(append(dst, before...), '"')
		if !found {
			return dst
		}
		dst, text = append(dst, '"'), after
	}
}

// resultText is the content of the result file of a statement. It reads the rows as they are needed.
type resultText struct {
	ctx    context.Context
	result *coord.Result
	format *rowtext.Format
	schema *arrow.Schema // of result, with the precisions that its header gives to timestamps

	batch  arrow.Record  // nil before the first
	rows   *rowtext.Rows // the rest of batch
	buffer []byte
	unread []byte // the end of buffer
	size   int64  // read so far
	err    error  // of the statement; io.EOF after its last row
}

// newResultText returns the text of res in a CSV file. The caller calls release.
func newResultText(ctx context.Context, res *coord.Result) *resultText {
	fields := res.Schema.Fields()
	t := &resultText{ctx: ctx, result: res, format: csvFormat(len(fields), res.Header.Digits)}
	for i, f := range fields {
		t.unread = appendQuoted(append(t.unread, t.format.Before[i]...), []byte(f.Name))
		if digits, declared := datatype.Digits(res.Header.Columns[i].Type); declared {
			fields[i].Type = datatype.WithDigits(f.Type, digits)
		}
	}
	t.schema = arrow.NewSchema(fields, nil)
	t.unread = append(t.unread, t.format.After...)
	return t
}

// Read implements io.Reader.
func (t *resultText) Read(p []byte) (int, error) {
	for len(t.unread) == 0 {
		if t.err != nil {
			return 0, t.err
		}
		t.fill(len(p))
	}
	n := copy(p, t.unread)
	t.unread = t.unread[n:]
	t.size += int64(n)
	return n, nil
}

// fill formats rows until there are enough bytes, or fetches the next batch if no row is left.
func (t *resultText) fill(enough int) {
	if t.batch != nil && t.rows.More() {
		t.buffer = t.rows.Append(t.buffer[:0], max(enough, 1))
		t.unread = t.buffer
		return
	}
	t.release()
	batch, err := t.result.Next(t.ctx)
	if err != nil {
		t.err = err
		return
	}
	defer batch.Release()
	t.batch = datatype.RelabelRecord(batch, t.schema)
	t.rows = t.format.Rows(t.batch)
}

func (t *resultText) release() {
	if t.batch != nil {
		t.batch.Release()
		t.batch = nil
	}
}

// failure returns the error of the statement, or nil.
func (t *resultText) failure() error {
	if errors.Is(t.err, io.EOF) {
		return nil
	}
	return t.err
}

// row is a row of a result, as the API sends it.
type row struct{ Data []datum }

type datum struct {
	VarCharValue *string `json:",omitempty"` // nil is NULL
}

// readRow reads the next row of a file, and returns its length in bytes.
func readRow(in *bufio.Reader, file fileKind) (row, int, error) {
	line, err := in.ReadString('\n')
	endsText := file == textFile && line != "" && errors.Is(err, io.EOF)
	if err != nil && !endsText {
		return row{}, 0, cutShort(err)
	}
	if file != csvFile {
		value := strings.TrimSuffix(line, "\n")
		return row{[]datum{{&value}}}, len(line), nil
	}
	record := []byte(line)
	for quotes := bytes.Count(record, []byte{'"'}); quotes%2 == 1; { // a value contains a line break
		more, err := in.ReadBytes('\n')
		if err != nil {
			return row{}, 0, cutShort(err)
		}
		record = append(record, more...)
		quotes += bytes.Count(more, []byte{'"'})
	}
	data, err := splitCSV(record)
	return row{data}, len(record), err
}

// splitCSV returns the values of a record that has an even number of quotes and ends with a line break.
func splitCSV(record []byte) (data []datum, err error) {
	for len(record) > 0 {
		var d datum
		if record[0] == '"' {
			end := 0 // after the closing quote; a doubled quote closes the value and opens it again
			for record[end] == '"' {
				end += bytes.IndexByte(record[end+1:], '"') + 2
			}
			value := string(bytes.ReplaceAll(record[1:end-1], []byte(`""`), []byte{'"'}))
			d.VarCharValue, record = &value, record[end:]
		}
		if record[0] != ',' && record[0] != '\n' {
			return nil, errNotARow
		}
		data, record = append(data, d), record[1:]
	}
	return data, nil
}

var errNotARow = diag.Errorf(diag.BadValue, "no row begins here: NextToken is not valid, or the result file was changed")

func cutShort(err error) error {
	if errors.Is(err, io.EOF) {
		return errNotARow
	}
	return err
}
