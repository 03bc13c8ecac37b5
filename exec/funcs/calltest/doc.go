// Package calltest tests the scalar functions through the expressions that call them. The package has only tests; start
// with evalCall in scalar_test.go. They are apart from package funcs because they import packages that import it.
package calltest
