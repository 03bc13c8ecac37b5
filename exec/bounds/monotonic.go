package bounds

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
)

func isTZ(t arrow.DataType) bool { return datatype.Equal(t, datatype.TimestampTZ) }

func orderedColumn(e expr.Expr) *expr.Column { return plainColumn(e) }

func (t *tester) through(e *expr.Call) summary {
	if col := plainColumn(e); col != nil {
		return summary{nulls: t.summarize(col).nulls}
	}
	return summary{}
}
