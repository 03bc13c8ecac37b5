// Package sortby sorts slices that are short or rarely sorted. Its functions give the same order as slices.SortFunc and slices.SortStableFunc.
//
// The compiler instantiates the functions of package slices for each element type and in each calling package, at a cost of 10 to 20 kB of machine code
// each time. In this package, all types share the code of package sort, which is slower and allocates. Rows, files and partitions are sorted with
// package slices.
//
// Read Func first.
package sortby

import "sort"

// Func sorts s in the ascending order that compare defines.
func Func[E any](s []E, compare func(a, b E) int) {
	sort.Slice(s, func(i, j int) bool { return compare(s[i], s[j]) < 0 })
}

// StableFunc is like Func, but keeps the order of equal elements.
func StableFunc[E any](s []E, compare func(a, b E) int) {
	sort.SliceStable(s, func(i, j int) bool { return compare(s[i], s[j]) < 0 })
}
