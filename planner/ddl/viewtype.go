package ddl

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// bareField matches the name of a field in a row that needs quotes. Presto stores such names without them.
var bareField = lazyregexp.New(`([(,] *)((?:\d|\w*[^\w "(),])[^ "(),]*) `)

// ViewType parses the type of a column in a stored view of Presto, Trino or Athena.
func ViewType(text string) (arrow.DataType, error) {
	t, err := parse.ParseTypeIn(dialect.Athena, text)
	if err != nil {
		t, err = parse.ParseTypeIn(dialect.Athena, bareField().ReplaceAllString(text, `$1"$2" `))
	}
	if err != nil {
		return nil, err
	}
	fitParams(t)
	return bind.Type(t)
}

// fitParams replaces the lengths and precisions in t that winnow lacks, such as varchar(0), the type of an empty literal.
func fitParams(t *ast.Type) {
	for _, elem := range t.Elems {
		fitParams(elem)
	}
	for _, f := range t.Fields {
		fitParams(f.Type)
	}
	const usualDigits, keptDigits = 3, 9
	switch isTime := strings.HasPrefix(t.Name, "time"); {
	case len(t.Params) != 1:
	case t.Name == "varchar" || t.Name == "char":
		if _, err := datatype.Params(t.Name, t.Params); err != nil {
			t.Name, t.Params = "string", nil
		}
	case isTime && t.Params[0] == usualDigits: // as a column of a table is described, whose values must not be rounded
		t.Params = nil
	case isTime:
		t.Params[0] = min(t.Params[0], keptDigits)
	}
}
