// Package scaletest sets the length of the seeded random tests and of the slow tables of cases. go test runs a few of
// each, and .ci/run or a contributor runs more. A longer run includes the seeds and cases of a shorter one.
//
// Importing the package also makes the garbage collector run less often, so tests that allocate much import it for that.
package scaletest

import (
	"cmp"
	"flag"
	"hash/fnv"
	"os"
	"runtime/debug"
	"strconv"
	"testing"
)

// Tests have small heaps, which by default are collected so often that it takes a quarter of their time.
func init() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
}

// seedRatio is the number of seeds of which a run of all tests keeps one.
const seedRatio = 4

// Count returns n times WINNOW_TEST_SCALE. Without that variable it returns n if -run has chosen tests by name, and
// otherwise a quarter of n.
func Count[N int | uint64](t testing.TB, n N) N {
	t.Helper()
	text := os.Getenv("WINNOW_TEST_SCALE")
	if text == "" && !isChosenByName() {
		return (n + seedRatio - 1) / seedRatio
	}
	scale, err := strconv.Atoi(cmp.Or(text, "1"))
	if err != nil || scale < 1 {
		t.Fatalf("WINNOW_TEST_SCALE is %q, want a positive whole number", text)
	}
	return n * N(scale)
}

// AtLeast is like Count, but never returns less than n. It is for a test whose seeds also choose among n cases, or that
// needs n seeds to reach all its outcomes.
func AtLeast[N int | uint64](t testing.TB, n N) N {
	t.Helper()
	return max(n, Count(t, n))
}

// sampleRatio is the number of cases of which Sample keeps one.
const sampleRatio = 5

// Sample skips most subtests that call it, and always the same ones, unless -run has chosen tests by name. Call it
// in the body of the Test function, or in a helper that sampled_tests in .ci/lib/commands.sh names: that is how .ci/run
// finds the test, to run all its cases.
func Sample(t testing.TB) {
	t.Helper()
	if !isChosenByName() && !isSampled(t.Name()) {
		t.Skip("this case runs only with -run")
	}
}

func isChosenByName() bool { return flag.Lookup("test.run").Value.String() != "" }

func isSampled(name string) bool {
	hash := fnv.New32a()
	hash.Write([]byte(name)) // it never fails
	return hash.Sum32()%sampleRatio == 0
}
