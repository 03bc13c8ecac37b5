package scan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/javaregex"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/exec/textsearch"
	"github.com/winnowdb/winnow/exec/words"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// requiredLiterals returns a set of literals such that a record can pass the scan's filters on $raw only if it contains at least one of them.
// It returns nil if there is no such set.
//
// Records without any of the literals are not decoded, so their bad values are not counted. The result is therefore nil for a scan that must count all
// bad values. It is also nil for a scan that filters on data columns other than its time column. Such a scan may have to decode all rows to build
// statistics, and its counts must be the same whether or not it does.
func (s *scan) requiredLiterals() *textsearch.Set {
	if s.records == nil || s.bad.isError() || s.spec.Guessed || !settings.Cache.Get(s.env.Task.GetSession().GetSettings()) {
		return nil
	}
	if s.testsData() {
		return nil
	}
	for _, f := range s.filters {
		call, ok := f.(*expr.Call)
		if !ok || len(call.Args) != 2 {
			continue
		}
		column, isColumn := call.Args[0].(*expr.Column)
		literal, isLiteral := call.Args[1].(*expr.Literal)
		if !isColumn || !isLiteral || s.spec.Columns[column.Index].Source != winnowpb.ScanColumn_LINE {
			continue
		}
		if text, ok := literal.Value.(*array.String); ok && text.IsValid(0) {
			if set := literalsOf(strings.TrimPrefix(call.Name, dialect.Athena.Functions), text.Value(0)); set != nil {
				return set
			}
		}
	}
	return nil
}

// testsData reports whether a condition of the scan reads a column of the files other than the declared time column.
func (s *scan) testsData() bool {
	tests := len(s.columns.need.Where) > 0
	for _, f := range s.filters {
		expr.Walk(f, func(e expr.Expr) bool {
			if col, ok := e.(*expr.Column); ok {
				c := s.spec.Columns[col.Index]
				tests = tests || c.Source == winnowpb.ScanColumn_DATA && !s.times.mustSee(int(c.Index))
			}
			return true
		})
	}
	return tests
}

// literalsOf returns a set of literals such that the SQL call function(s, text) can be true only if s contains at least one of them. It returns nil if
// there is no such set.
func literalsOf(function, text string) *textsearch.Set {
	switch function {
	case "rlike", "regexp_like":
		re, err := javaregex.Compile(text, 0)
		if err != nil {
			return nil // the function reports it
		}
		set, _ := re.Required()
		return set
	case "search":
		return words.NewQuery(text).Rarest(nil, false)
	case "like":
		pieces := append(strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(`%_\`, r) }), "")
		text = slices.MaxFunc(pieces, func(a, b string) int { return cmp.Compare(len(a), len(b)) })
	case "contains":
	default:
		return nil
	}
	if text == "" {
		return nil
	}
	return textsearch.NewSet([]textsearch.Literal{textsearch.Exact(text[:min(len(text), textsearch.MaxLength)])})
}

// decodeCandidates decodes the records of a chunk that contain one of the required literals, and counts the other records as skipped. If the file's
// charset is converted, it also decodes every record with a non-ASCII byte, because that byte may become part of a literal.
func (s *scan) decodeCandidates(c textfile.Chunk) error {
	data, framing := c.Data, s.table.Framing
	literal, foreign := -1, -1 // the next of each; len(data): there is none
	if s.records.converter == nil {
		foreign = len(data)
	}
	for at := 0; at < len(data); {
		if literal < at {
			if literal, _ = s.required.Index(data, at); literal < 0 {
				literal = len(data)
			}
		}
		if foreign < at {
			foreign = at + textsearch.ASCIIPrefix(data[at:])
		}
		hit, start := min(literal, foreign), len(data)
		if hit < len(data) {
			start = at + framing.Last(data[at:hit])
		}
		if start > at {
			s.cols.Counts.LeftOut += int64(framing.Count(data[at:start]))
		}
		for at = start; at <= hit && at < len(data); {
			rec, n := framing.Next(data[at:], true)
			if err := s.decodeRecord(c.Offset+int64(at), rec); err != nil {
				return err
			}
			at += n
		}
	}
	return nil
}
