// Package answertest compares the answers to random queries with a naive evaluation that shares no code with the
// engine. Its generators write aggregates in all their forms, correlated subqueries, and expressions that fail on rows
// which the query has removed. The package has only tests; start with compare in compare_test.go.
package answertest
