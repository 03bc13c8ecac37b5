package visibility

import (
	"github.com/winnowdb/winnow/proto/warning"
)

// ContinuedFile is the code of a warning.
var ContinuedFile = warning.Define("CONTINUED_FILE", warning.RowsMissing, "lines that were appended to a replaced file are not read yet")
