package infer

import "github.com/winnowdb/winnow/proto/warning"

// Unsure is the code of a doubt about an inferred table.
var Unsure = warning.Define("UNSURE", warning.Advice, "the files of an inferred table can be read in another way too")

// MixedFormats is the code for files that are read by a format that is not theirs.
var MixedFormats = warning.Define("MIXED_FORMATS", warning.ValuesChanged, "files of several formats were read as one table")
