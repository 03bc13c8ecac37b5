package scan

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// cellParser returns the kernel that reads the text of a workbook's cells as the type t, like the fields of a CSV file.
// notation is a decimal mark or a list of time patterns. The kernel counts in bad what it cannot read.
func cellParser(t arrow.DataType, notation, currency string, bad *connectors.Misfit) (funcs.Kernel, error) {
	parser := textvalue.Parser{Exact: true, Counts: &colbuf.Counts{}}
	parser.Columns = []textvalue.Notation{{Currency: currency, Stated: currency == ""}}
	var err error
	if notation == "." || notation == "," {
		parser.Point = notation[0]
	} else if parser.Formats, err = textvalue.TimePatterns(notation); err != nil {
		return nil, err
	}
	return func(c *funcs.Ctx, args []funcs.Vec, n int) (arrow.Array, error) {
		cells, out := args[0].Array.(*array.String), colbuf.NewColumn(t, c.Mem)
		out.Number = 1
		var text []byte
		for i := range n {
			text = append(text[:0], cells.Value(i)...)
			parser.Append(out, text)
			if !out.IsNull(i) || textvalue.IsMissing(datatype.TrimBlanks(text)) {
				continue
			}
			if bad.Count++; bad.Count == 1 {
				bad.Example = string(text)
			}
		}
		return out.Finish(), nil
	}, nil
}
