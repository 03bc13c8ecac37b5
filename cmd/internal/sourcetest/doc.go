// Package sourcetest tests the source code as text: the direction of imports, comments, exhaustive switches, the wording of errors, and the size of
// packages. It contains only tests.
package sourcetest
