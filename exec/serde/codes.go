package serde

import "github.com/winnowdb/winnow/proto/warning"

// Warnings about records and bytes that a table leaves out.
var (
	RowAsHeader  = warning.Define("ROW_AS_HEADER", warning.RowsMissing, "a row of data was skipped as a header")
	RowAsFooter  = warning.Define("ROW_AS_FOOTER", warning.RowsMissing, "a row of data was skipped as a footer")
	EmptyRows    = warning.Define("EMPTY_ROWS", warning.RowsMissing, "rows whose fields are all empty were skipped")
	SkippedLines = warning.Define("SKIPPED_LINES", warning.RowsMissing, "lines that look like titles or units were skipped")
	LostEscapes  = warning.Define("LOST_ESCAPES", warning.ValuesChanged, "escape characters that escape nothing were removed from values")
)
