package discover

import (
	"github.com/winnowdb/winnow/proto/warning"
)

// UnprojectedFolder is the code of a warning.
var UnprojectedFolder = warning.Define("UNPROJECTED_FOLDER", warning.RowsMissing, "a folder was not read, because the table's projection just misses its name")
