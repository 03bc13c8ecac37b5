// Package querytest tests packages below the coordinator through SQL statements. The name of each file begins with the
// package that it tests. The package has only tests; start with rig in skipping_test.go.
//
// These tests are not beside their code, because each package would then link the whole engine, and Go would compile
// everything between that package and the engine again. The check race runs them, unlike the other tests of whole engines.
package querytest
