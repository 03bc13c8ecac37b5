// Package sourcetest tests the source code as text: the direction of imports, comments, exhaustive switches, the wording
// of errors, the size of packages, and what their tests link. It contains only tests.
package sourcetest
