// Package parse turns the text of HiveQL into planner/ast. The grammar is that of Hive 4, plus a few non-conflicting forms from Athena, Spark and Trino.
// The parser uses recursive descent and is not generated. It does not use the catalog: it neither looks up names nor checks types.
//
// Tokens come from the Tokenizer of github.com/xwb1989/sqlparser, which is designed for MySQL: lex.go takes only the token positions from it and
// interprets the source text itself.
//
// All errors are *diag.Error. The error code is Syntax, with the position; Unsupported, for Hive statements that winnow rejects; or Limit, for input
// that is too long or too deeply nested.
//
// Read Parse first, then parser in parser.go.
package parse
