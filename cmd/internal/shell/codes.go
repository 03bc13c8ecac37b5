package shell

import "github.com/winnowdb/winnow/proto/warning"

// The warnings of grep and tail.
var (
	NotSearched = warning.Define("NOT_SEARCHED", warning.RowsMissing, "grep or tail skipped a table, a file, or records without a time")
	SearchOrder = warning.Define("SEARCH_ORDER", warning.Advice, "advice about when and in which order grep prints records")
)
