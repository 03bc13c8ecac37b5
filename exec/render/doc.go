// Package render turns results into text: rows in the output formats, and the warnings of a statement.
package render
