package systables

import (
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// typedRows builds rows from Go values. nil, an empty string and the zero time are NULL.
type typedRows struct{ rows *logical.Values }

// newTyped returns a table without rows. columns are pairs of a name and a value of the column's type.
func newTyped(columns ...any) typedRows {
	t := typedRows{&logical.Values{}}
	for i := 0; i < len(columns); i += 2 {
		var of arrow.DataType
		switch columns[i+1].(type) {
		case int64:
			of = datatype.BigInt
		case float64:
			of = datatype.Double
		case bool:
			of = datatype.Bool
		case time.Time:
			of = datatype.Timestamp
		default:
			of = datatype.String
		}
		t.rows.Out = append(t.rows.Out, logical.Field{Name: columns[i].(string), T: of})
	}
	return t
}

func (t typedRows) add(cells ...any) {
	row := make([]expr.Expr, len(cells))
	for i, c := range cells {
		switch c := c.(type) {
		case nil:
			row[i] = expr.Null(t.rows.Out[i].T)
		case bool:
			row[i] = expr.Bool(c)
		case int64:
			row[i] = expr.BigInt(c)
		case float64:
			row[i] = expr.Double(c)
		case time.Time:
			row[i] = timestamp(c)
		case string:
			if row[i] = expr.String(c); c == "" {
				row[i] = expr.Null(datatype.String)
			}
		}
	}
	t.rows.Rows = append(t.rows.Rows, row)
}

// timestamp returns t in its own time zone, or NULL for the zero time.
func timestamp(t time.Time) expr.Expr {
	if t.IsZero() {
		return expr.Null(datatype.Timestamp)
	}
	_, offset := t.Zone()
	at := datatype.TimestampOf(t.Unix()+int64(offset), int32(t.Nanosecond()))
	l, err := expr.NewLiteral(at, datatype.Timestamp, diag.Span{})
	if err != nil {
		return expr.Null(datatype.Timestamp) // it is of that type
	}
	return l
}
