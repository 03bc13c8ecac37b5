// Package render turns results into text: rows in the output formats, and the warnings of a statement. It knows nothing of where the text goes; the
// width of a terminal is an option.
//
// Read NewWriter first.
package render
