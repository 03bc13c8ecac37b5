package sessions

import (
	"github.com/winnowdb/winnow/proto/warning"
)

// UndefinedVariable is the code of a warning.
var UndefinedVariable = warning.Define("UNDEFINED_VARIABLE", warning.ValuesChanged, "a variable has no value, and was taken as text")
