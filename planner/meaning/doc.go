// Package meaning has the coercion rules for strings with a meaning: datatype.Mixed, Ordered and Extracted.
//
// A column of numbers with a few words is a string, so that no word is lost. The other rows must still give the answers
// that they would give without the words. So each use of such a string gets one of these forms:
//
//	text       as in the file          results, functions of strings, comparisons with a word
//	value      NULL for a word         casts, arithmetic, comparisons of order or with typed values
//	canonical  one text for each value equality, groups and partitions; a word equals only itself
//	sort key   words after all values  ORDER BY, and functions that sort or choose within containers
//
// A string of datatype.Untyped keeps its text in all uses but sort keys, casts and comparisons with typed values. One of
// datatype.Ordered keeps it in all but sort keys, tests of order and casts to times.
//
// ColumnTypes gives the columns of a table their types, which then pass through operators and containers like any other.
// The binder builds all expressions with NewCall, NewCast, NewCase and Arguments. These choose the form from the casts
// that a function asks for and the funcs.Uses that it declares. Erase ends the meanings, so that the optimizer, workers
// and clients see plain strings.
package meaning
